"""A daemon that keeps a setting in a local file, for the services of this folder. It takes one
argument: setup, scenario, check, buggy or correct."""

import contextlib
import os
import pathlib
import sys
import time

import gateway

COPY = pathlib.Path(os.environ["CAIRN_RUN_DIR"], "mode")
WATCHING = COPY.with_name("watching")
KEY = gateway.encode("mode")


def copy_setting():
    """Returns the revision of the copy."""
    gateway.timeout = 2
    response = gateway.call("kv/range", key=KEY)
    COPY.write_text(gateway.decode(response.get("kvs", [{}])[0].get("value", "")))
    return int(response["header"]["revision"])


def changes(revision, timeout):
    """Yields once for each change after the revision."""
    gateway.timeout = timeout
    for response in gateway.watch(key=KEY, start_revision=revision + 1):
        WATCHING.touch()
        yield from response.get("events", [])


def follow(timeout=2):
    for _ in changes(copy_setting(), timeout):
        copy_setting()


def stored():
    return gateway.retry(lambda: gateway.get("mode"))[0]


def main(buggy, errors=gateway.ERRORS):
    """Repeats `buggy` or the correct loop, and survives `errors` in the former."""
    gateway.timeout = 2
    if sys.argv[1] == "setup":
        gateway.txn({}, gateway.put("mode", "day"))
    elif sys.argv[1] == "scenario":
        while not WATCHING.exists():
            time.sleep(0.1)
        gateway.retry(lambda: gateway.txn({}, gateway.put("mode", "night")))
        # The daemon's read is a call of the scenario, but a daemon with a bug may never make it.
        deadline = time.monotonic() + 5
        while COPY.read_text() != "night" and time.monotonic() < deadline:
            time.sleep(0.05)
    elif sys.argv[1] == "check":
        sys.exit(0 if COPY.read_text() == stored() else f"the copy says {COPY.read_text()!r}")
    while sys.argv[1] in ("buggy", "correct"):
        with contextlib.suppress(*(errors if sys.argv[1] == "buggy" else gateway.ERRORS)):
            buggy() if sys.argv[1] == "buggy" else follow()
        time.sleep(0.2)
