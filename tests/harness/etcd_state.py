"""Fills and reads a store by etcd's API, whether etcd or cairn serves it."""

import base64
import contextlib
import http.client
import json
import os
import subprocess

from harness.tools import require


def encoded(data):
    return base64.b64encode(data if isinstance(data, bytes) else data.encode()).decode()


EVERYTHING = {"key": encoded("\0"), "range_end": encoded("\0")}


def connect(port):
    return http.client.HTTPConnection("127.0.0.1", port, timeout=120)


def post(port, path, **request):
    """Status and body."""
    with contextlib.closing(connect(port)) as connection:
        connection.request("POST", "/v3/" + path, json.dumps(request))
        reply = connection.getresponse()
        return reply.status, json.loads(reply.read())


def ask(port, path, **request):
    status, body = post(port, path, **request)
    assert status == 200, (path, status, body)
    return body


def put(port, key, value, **options):
    """The revision of the write."""
    done = ask(port, "kv/put", key=encoded(key), value=encoded(value), **options)
    return int(done["header"]["revision"])


def etcdctl(port, *words, program="etcdctl"):
    """Its standard output. Without a port, it works on files."""
    endpoint = [f"--endpoints=127.0.0.1:{port}"] if port else []
    done = subprocess.run([require(program), *endpoint, *map(str, words)],
                          capture_output=True, text=True,
                          timeout=600, env={**os.environ, "ETCDCTL_API": "3"})
    assert done.returncode == 0, (words, done.stdout, done.stderr)
    return done.stdout


def state_of(port):
    """The revision, all keys with all their fields, and the granted seconds of all leases."""
    found = ask(port, "kv/range", **EVERYTHING)
    ids = [lease["ID"] for lease in ask(port, "lease/leases").get("leases", [])]
    return {"revision": int(found["header"]["revision"]), "kvs": found.get("kvs", []),
            "leases": {each: ask(port, "lease/timetolive", ID=each)["grantedTTL"] for each in ids}}


def fill(port):
    """Leaves what a snapshot can have: old versions, deletions, revisions with many keys, values
    of many pages, leases with and without keys, a compaction, and a revision above every key's."""
    for lease, seconds in ((7, 3600), (-2, 7200), (1 << 62, 86400), (9, 3600)):
        ask(port, "lease/grant", ID=str(lease), TTL=seconds)
    put(port, "again", "first life")
    put(port, "twice", "1", lease="7")
    ask(port, "kv/deleterange", key=encoded("again"))
    ask(port, "kv/compaction", revision=put(port, "twice", "2"), physical=True)
    for start in (2, 0, 1):
        puts = [{"request_put": {"key": encoded(f"many/{n:03}"), "value": encoded(f"{n}," * 40)}}
                for n in range(start, 300, 3)]
        ask(port, "kv/txn", success=puts)
    put(port, "again", "second life", lease="7")
    put(port, "twice", "3")
    put(port, b"\xff\0binary", bytes(range(256)), lease="-2")
    put(port, "empty", "")
    put(port, "large", "0123456789" * 20_000)
    put(port, "revoked", "with its lease", lease="9")
    ask(port, "lease/revoke", ID="9")
    ask(port, "kv/deleterange", key=encoded("many/100"), range_end=encoded("many/110"))
