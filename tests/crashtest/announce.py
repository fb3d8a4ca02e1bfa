#!/usr/bin/env python3
"""A service announces itself under a lease, and then only renews that lease.
The bug: it does not notice that the lease is gone, so it never announces itself again."""

import os
import pathlib
import sys
import time

import gateway

LAST_TTL = pathlib.Path(os.environ["CAIRN_RUN_DIR"], "last-ttl")


def announce():
    lease = gateway.call("lease/grant", TTL=3)["ID"]
    gateway.txn({}, gateway.put("services/web", "up", lease))
    return lease


def serve():
    lease = gateway.retry(announce)

    def renew():
        return int(gateway.call("lease/keepalive", ID=lease)["result"].get("TTL", 0))

    for _ in range(3):
        time.sleep(0.3)
        while not (ttl := gateway.retry(renew)) and sys.argv[1] == "correct":
            lease = gateway.retry(announce)
    LAST_TTL.write_text(str(ttl))


if sys.argv[1] == "check":
    sys.exit(0 if int(LAST_TTL.read_text()) else "the service ran on, but its key was gone")
elif sys.argv[1] != "setup":
    serve()
