"""Clusters whose nodes have a base, which `cairn-make-base` gives to a stopped directory."""

import pathlib
import random
import shutil

from case import report_of
from cluster import PROGRAM, run_cairn, wait_until
from load import Shell

MAKE_BASE = pathlib.Path(PROGRAM).with_name("cairn-make-base")
# Bytes. The state of a node keeps only the place of such a value, and each one fills a part.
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
        self.base = self.at_base["slot"]
        self.third = self.put("k", b"third")
        self.make_durable()

    @staticmethod
    def large(number):
        return random.Random(number).randbytes(LARGE)

    def put(self, key, value):
        done = self.cluster.cairn("put", "--json", "--timeout", "60", key, "-", stdin=value)
        assert done.code == 0, done
        self.values[key] = value
        return done.json

    def make_durable(self):
        """A disk learns that a block is decided with the next block."""
        self.cluster.settle()
        self.put("later", b"above the base")
        self.cluster.settle()

    def prune(self, *ids, slot=None):
        """Gives these stopped nodes a base."""
        for node_id in ids:
            done = run_cairn(self.cluster[node_id].data, str(slot or self.base), program=MAKE_BASE)
            assert done.code == 0, done

    def file_of(self, node_id, slot=None):
        return self.cluster[node_id].data / "checkpoints" / str(slot or self.base)

    def delete_derived(self, node_id):
        """Deletes all that a node can make from its base and its blocks."""
        for name in ("state", "versions"):
            shutil.rmtree(self.cluster[node_id].data / name, ignore_errors=True)

    def await_base(self, node_id, slot=None):
        wait_until(
            f"node {node_id} has the base",
            lambda: report_of(self.cluster, node_id).get("base") == (slot or self.base),
        )

    def check(self, node_id):
        """Waits until the node has applied all blocks, and compares its own values."""
        self.cluster.leader()
        self.cluster.settle()
        for key, value in self.values.items():
            words = ("--stale", "--node", str(node_id), "--timeout", "60")
            assert self.cluster.get(key, *words) == value, f"node {node_id} has another {key}"
