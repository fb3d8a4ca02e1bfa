#!/usr/bin/env python3
"""A worker registers under a lease when it starts.
The bug: after a quick restart it finds its key and relies on it, but that key expires with the
lease of the dead process."""

import os
import pathlib
import sys

import gateway

OWN_LEASE = pathlib.Path(os.environ["CAIRN_RUN_DIR"], "lease")
KEY = "workers/east"


def register(needs_key):
    lease = gateway.call("lease/grant", TTL=600)["ID"]
    if needs_key:
        gateway.txn({}, gateway.put(KEY, "up", lease))
    OWN_LEASE.write_text(lease)


if sys.argv[1] == "check":
    keys = gateway.call("lease/timetolive", ID=OWN_LEASE.read_text(), keys=True).get("keys")
    sys.exit(0 if keys == [gateway.encode(KEY)] else "the key has another lease than the worker")
elif sys.argv[1] != "setup":
    is_registered = sys.argv[1] == "buggy" and gateway.retry(lambda: gateway.get(KEY))[1]
    gateway.retry(lambda: register(needs_key=not is_registered))
