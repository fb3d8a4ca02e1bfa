#!/usr/bin/env python3
"""A load balancer follows a registry of backends, while three backends register.
The bug: after `compacted`, it resumes at the compacted revision and does not list again."""

import os
import pathlib
import sys
import threading
import time

import gateway

TABLE = pathlib.Path(os.environ["CAIRN_RUN_DIR"], "backends")
BACKENDS = ["backends/a", "backends/b", "backends/c"]
RANGE = {"key": gateway.encode("backends/"), "range_end": gateway.encode("backends0")}


class Balancer:
    def __init__(self):
        self.backends = set()
        self.revision = None  # The watch resumes here. None: a list comes first.
        self.is_watching = threading.Event()

    def follow(self):
        if self.revision is None:
            listed = gateway.call("kv/range", **RANGE)
            self.backends = {gateway.decode(entry["key"]) for entry in listed.get("kvs", [])}
            self.revision = int(listed["header"]["revision"]) + 1
        for result in gateway.watch(**RANGE, start_revision=self.revision):
            self.is_watching.set()
            self.take(result)
            if BACKENDS[-1] in self.backends:
                return

    def take(self, result):
        if "compact_revision" in result:
            self.revision = int(result["compact_revision"]) if sys.argv[1] == "buggy" else None
        for event in result.get("events", []):
            self.backends.add(gateway.decode(event["kv"]["key"]))
            self.revision = int(event["kv"]["mod_revision"]) + 1


def register(balancer):
    balancer.is_watching.wait()
    for backend in BACKENDS:
        gateway.retry(lambda key=backend: gateway.txn({}, gateway.put(key, "up")))
    while True:  # The last backend sends heartbeats.
        time.sleep(4)
        gateway.retry(lambda: gateway.txn({}, gateway.put(BACKENDS[-1], "up")))


def main():
    balancer = Balancer()
    threading.Thread(target=register, args=(balancer,), daemon=True).start()
    gateway.retry(balancer.follow)
    TABLE.write_text(" ".join(sorted(balancer.backends)))


if sys.argv[1] == "check":
    known = TABLE.read_text().split()
    sys.exit(0 if known == BACKENDS else f"the balancer knows only {known}")
elif sys.argv[1] != "setup":
    main()
