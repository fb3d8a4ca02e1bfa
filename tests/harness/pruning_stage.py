"""A cluster with small and large values that prunes by `cairn prune`, for tests that crash or
damage its nodes and then ask whether anything is lost."""

import random

from harness.case import report_of
from harness.cluster import wait_until
from harness.load import Shell

TIMEOUT = ("--timeout", "60")
# Bytes. The state keeps such a value in a blob file.
LARGE = 200_000


class PruningStage:
    def __init__(self, cluster):
        self.cluster = cluster
        self.values = {}
        self._writes = 0

    def ok(self, *words, **options):
        done = self.cluster.cairn(*words, *TIMEOUT, **options)
        assert done.code == 0, done
        return done

    def write(self, blocks=5):
        """Adds a large value, overwrites another one, and overwrites a small one `blocks` times."""
        self._writes += 1
        for key in (f"large/{self._writes}", "large/again"):
            self.values[key] = random.Random(f"{key}{self._writes}").randbytes(LARGE // 2).hex()
            self.ok("put", key, "-", stdin=self.values[key].encode())
        shell = Shell(self.cluster, self.cluster.leader(), timeout=60)
        for number in range(blocks):
            self.values["small"] = f"{self._writes}-{number}"
            answer = shell.ask(f"put small {self.values['small']}")
            assert answer["ok"], answer
        shell.close()

    def prune(self):
        """Returns the base, when all nodes that run have it."""
        done = self.cluster.cairn("prune", "--yes", "--json", *TIMEOUT)
        assert done.code in (0, 8), done  # 8: a node is stopped, or has files in quarantine
        base = done.json["base"]
        for node_id in self.cluster.running():
            wait_until(f"node {node_id} has the base {base}",
                       lambda n=node_id: report_of(self.cluster, n)["base"] >= base)
        return base

    def await_whole(self):
        """Waits until all nodes vote, lack nothing and have read all their files."""

        def is_whole(report):
            assert self.cluster[report["id"]].running, f"node {report['id']} ended by itself"
            return (report["role"] in ("leader", "follower") and not report["lost"]
                    and not report["lost_parts"] and "verifies" not in str(report["notes"]))

        wait_until("all nodes are whole",
                   lambda: all(map(is_whole, self.cluster.status()["nodes"])))

    def check_values(self):
        """Each node has all values in its own files."""
        self.ok("get", "small")
        self.cluster.settle()
        for node_id in self.cluster.nodes:
            words = ("get", "", "--prefix", "--stale", "--node", str(node_id), "--json")
            found = {entry["key"]: entry["value"] for entry in self.ok(*words).lines}
            wrong = {key for key, _ in found.items() ^ self.values.items()}
            assert not wrong, f"node {node_id} has other values of {wrong}"
