"""A small client of etcd's JSON gateway, for the Python applications of this folder."""

import base64
import contextlib
import http.client
import json
import os
import time
import urllib.request

ERRORS = (OSError, http.client.HTTPException)
_DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))

# An application may change these settings.
endpoints = os.environ["ETCDCTL_ENDPOINTS"].split(",")  # Calls go to the first one.
timeout = None
watches_require_a_leader = True


def encode(text):
    return base64.b64encode(text.encode()).decode()


def decode(text):
    return base64.b64decode(text).decode()


@contextlib.contextmanager
def _post(path, body, headers):
    """Yields the response. After an error, the next call goes to another endpoint."""
    endpoint = endpoints[0]
    request = urllib.request.Request(f"{endpoint}/v3/{path}", json.dumps(body).encode(), headers)
    try:
        with _DIRECT.open(request, timeout=timeout) as response:
            yield response
    except ERRORS:
        endpoints[:] = sorted(endpoints, key=lambda each: each == endpoint)
        raise


def call(path, **body):
    with _post(path, body, {}) as response:
        return json.load(response)


def watch(**request):
    """Yields the watch's responses, and raises an error when the watch ends."""
    headers = {"Grpc-Metadata-Hasleader": "true"} if watches_require_a_leader else {}
    with _post("watch", {"create_request": request}, headers) as feed:
        for message in map(json.loads, feed):
            if "result" not in message:
                break
            yield message["result"]
            if message["result"].get("canceled"):
                break
        raise ConnectionError("the watch has ended")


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
