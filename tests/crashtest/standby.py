#!/usr/bin/env python3
"""A standby watches for the order to take over, which an operator gives once the watch is open.
The bug: the watch does not require a leader, so it stays quiet at a node that is cut off."""

import os
import pathlib
import sys
import threading

import gateway

PROMOTED = pathlib.Path(os.environ["CAIRN_RUN_DIR"], "promoted")
is_watching = threading.Event()


def operate():
    is_watching.wait()
    gateway.retry(lambda: gateway.txn({}, gateway.put("primary", "standby")))


def await_order():
    listed = gateway.call("kv/range", key=gateway.encode("primary"))
    if "kvs" in listed:
        return
    after_the_list = int(listed["header"]["revision"]) + 1
    for result in gateway.watch(key=gateway.encode("primary"), start_revision=after_the_list):
        is_watching.set()
        if "events" in result:
            return


if sys.argv[1] == "check":
    sys.exit(0 if PROMOTED.exists() else "the standby never took over")
elif sys.argv[1] != "setup":
    gateway.watches_require_a_leader = sys.argv[1] == "correct"
    threading.Thread(target=operate, daemon=True).start()
    gateway.retry(await_order)
    PROMOTED.touch()
