#!/usr/bin/env python3
"""A worker pays a bill under a lock with a long lease. A standby that sees the lock pays the bill
if the lock ends without a payment.
The bug: the payment is not conditional, so it can land after that of the standby."""

import sys
import threading
import time

import gateway

PAYERS = ("worker", "standby")
finished = threading.Event()


def read(key):
    return gateway.retry(lambda: gateway.get(key))[0]


def pay(name):
    unpaid = {f"paid/{each}": 0 for each in PAYERS} if sys.argv[1] == "correct" else {}
    gateway.retry(lambda: gateway.txn(unpaid, gateway.put(f"paid/{name}", "10")))


def stand_by():
    if not finished.wait(1) and read("lock"):  # The standby steps in only if the worker is slow.
        while read("lock"):
            time.sleep(0.3)
        if not read("paid/worker"):
            pay("standby")


def lock():
    gateway.txn({}, gateway.put("lock", "worker", gateway.call("lease/grant", TTL=600)["ID"]))


if sys.argv[1] == "check":
    payers = [name for name in PAYERS if read(f"paid/{name}")]
    sys.exit(0 if len(payers) == 1 else f"the bill was paid by {payers}")
elif sys.argv[1] != "setup":
    gateway.retry(lock)
    threading.Thread(target=stand_by).start()
    pay("worker")
    gateway.retry(lambda: gateway.call("kv/deleterange", key=gateway.encode("lock")))
    finished.set()
