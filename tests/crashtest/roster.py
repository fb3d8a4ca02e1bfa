#!/usr/bin/env python3
"""Two workers add their names to a roster, each under a lock with a lease, unless an operator
has paused the roster.
The bug: the write is not fenced, so it can land after its worker has lost the lock."""

import contextlib
import sys
import threading
import time

import gateway

WORKERS = ["east", "west"]


def keep_alive(lease, is_released):
    while not is_released.wait(0.5):
        with contextlib.suppress(*gateway.ERRORS):
            gateway.call("lease/keepalive", ID=lease)


@contextlib.contextmanager
def lock(name):
    """Yields the lock's revision, or 0 if another worker was faster."""
    while gateway.get("lock")[1]:
        time.sleep(0.2)
    lease = gateway.call("lease/grant", TTL=2)["ID"]
    is_released = threading.Event()
    threading.Thread(target=keep_alive, args=(lease, is_released), daemon=True).start()
    try:
        yield gateway.txn({"lock": 0}, gateway.put("lock", name, lease))
    finally:
        is_released.set()
        with contextlib.suppress(*gateway.ERRORS):
            gateway.call("lease/revoke", ID=lease)


def enrol(name):
    """Returns whether the name is on the roster."""
    with lock(name) as token:
        if not token:
            return False
        names = {*gateway.get("roster")[0].split(), name}
        fence = {"paused": 0, "lock": token} if sys.argv[1] == "correct" else {"paused": 0}
        return bool(gateway.txn(fence, gateway.put("roster", " ".join(sorted(names)))))


def work(name):
    while not gateway.retry(lambda: enrol(name)):
        pass


if sys.argv[1] == "check":
    roster = gateway.get("roster")[0].split()
    sys.exit(0 if roster == WORKERS else f"the roster has only {roster}")
elif sys.argv[1] != "setup":
    for worker in WORKERS:
        threading.Thread(target=work, args=(worker,)).start()
