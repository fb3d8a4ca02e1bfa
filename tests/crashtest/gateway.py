"""A small client of etcd's JSON gateway, for the Python applications of this folder."""

import base64
import http.client
import json
import os
import time
import urllib.request

ERRORS = (OSError, http.client.HTTPException)
_DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def encode(text):
    return base64.b64encode(text.encode()).decode()


def decode(text):
    return base64.b64decode(text).decode()


def post(path, **body):
    return _DIRECT.open(f"{os.environ['ETCDCTL_ENDPOINTS']}/v3/{path}", json.dumps(body).encode())


def call(path, **body):
    with post(path, **body) as response:
        return json.load(response)


def retry(action, pause=0.2):
    """Repeats the action until it raises no error of the connection or the cluster."""
    while True:
        try:
            return action()
        except ERRORS:
            time.sleep(pause)


def get(key):
    """Returns the key's value and its revision, or "" and 0."""
    entry = call("kv/range", key=encode(key)).get("kvs", [{}])[0]
    return decode(entry.get("value", "")), int(entry.get("mod_revision", 0))


def put(key, value, lease=0):
    """Returns the operation, for a transaction."""
    return {"request_put": {"key": encode(key), "value": encode(value), "lease": lease}}


def txn(revisions, *operations):
    """Runs the operations if the keys have these revisions. Returns the new revision, or 0."""
    compare = [{"key": encode(key), "target": "MOD", "mod_revision": revision}
               for key, revision in revisions.items()]
    response = call("kv/txn", compare=compare, success=operations)
    return int(response["header"]["revision"]) if response.get("succeeded") else 0
