"""Clusters whose nodes have a base, and a known past below and above it."""

import random
import shutil

from harness.case import report_of
from harness.cluster import wait_until
from harness.load import Shell

# Bytes. Each such value fills a part of a checkpoint.
LARGE = 200_000
# Blocks. The history tree has files only for whole tiles of so many.
TILE = 256


class Past:
    """Writes a past into a running cluster, and remembers what its nodes must have."""

    def __init__(self, cluster, blocks=0):
        """`blocks`: so many more of them lie below the base."""
        self.cluster = cluster
        self.values = {}
        self.first = self.put("k", b"first")
        shell = Shell(cluster, 1, timeout=60)
        for number in range(blocks):
            assert shell.ask(f"put small {number}")["ok"]
        shell.close()
        for number in range(6):
            self.put(f"large/{number}", self.large(number))
        self.put("gone", b"soon")
        assert cluster.cairn("del", "gone").code == 0
        self.values["gone"] = None
        self.second = self.put("k", b"second")
        self.at_base = self.put("last", b"below the base")
        self.base = None
        cluster.settle()

    @staticmethod
    def large(number):
        return random.Random(number).randbytes(LARGE)

    def put(self, key, value):
        done = self.cluster.cairn("put", "--json", "--timeout", "60", key, "-", stdin=value)
        assert done.code == 0, done
        self.values[key] = value
        return done.json

    def prune(self, *ids):
        """Prunes all blocks so far, waits for the base of these nodes or of all that run, and
        writes a block above it."""
        done = self.cluster.cairn("prune", "--yes", "--no-wait", "--json", "--timeout", "60")
        assert done.code == 0, done
        self.base = done.json["base"]
        for node_id in ids or self.cluster.running():
            self.await_base(node_id)
        self.put("k", b"third")
        self.cluster.settle()

    def file_of(self, node_id):
        return self.cluster[node_id].data / "checkpoints" / str(self.base)

    def delete_derived(self, node_id):
        """Deletes all that a node can make from its base and its blocks."""
        for name in ("state", "versions"):
            shutil.rmtree(self.cluster[node_id].data / name, ignore_errors=True)

    def await_base(self, node_id):
        wait_until(
            f"node {node_id} has the base",
            lambda: report_of(self.cluster, node_id).get("base") == self.base,
        )

    def check(self, node_id):
        """Waits until the node has applied all blocks, and compares its own values."""
        self.cluster.leader()
        self.cluster.settle()
        for key, value in self.values.items():
            words = ("--stale", "--node", str(node_id), "--timeout", "60")
            assert self.cluster.get(key, *words) == value, f"node {node_id} has another {key}"
