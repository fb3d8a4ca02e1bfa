"""Test cases over clusters: what was started is ended, and a failure shows what the nodes said."""

import sys
import unittest

from cluster import Cluster, wait_until
from stalls import Stalls

# Seconds. A processor that stands still for so long can cost a leader.
STALL = 0.1


def report_of(cluster, node_id):
    """The node's part of the status. On a busy machine a node may miss a question."""

    def answer():
        report = next(each for each in cluster.status()["nodes"] if each["id"] == node_id)
        return report if report["reachable"] else None

    return wait_until(f"node {node_id} answers", answer)


def steady_leader(cluster):
    """Waits until all nodes hear each other and no election is under way; returns the leader."""

    def steady():
        nodes = cluster.status()["nodes"]
        linked = all(node["links"] and set(node["links"].values()) == {"up"} for node in nodes)
        leaders = [node["id"] for node in nodes if node["role"] == "leader"]
        return linked and all(node["ballot"] == nodes[0]["ballot"] for node in nodes) and leaders

    return wait_until("all nodes follow one leader", steady)[0]


class ProcessTest(unittest.TestCase):
    """A test with clusters of its own."""

    @classmethod
    def setUpClass(cls):
        cls._clusters = []

    def make_cluster(self, size=5, **options):
        """Not started."""
        cluster = Cluster(size, **options)
        self.addCleanup(cluster.close)
        type(self)._clusters.append(cluster)
        return cluster

    def undisturbed(self, scenario, tries=3):
        """`scenario` must return true: for rules about leaders that stay. A machine that stalls
        costs a leader by itself, so a failed try is repeated if a stall was measured during it."""
        for _ in range(tries):
            with Stalls() as stalls:
                if scenario():
                    return
            longest = f"the longest pause of a processor was {stalls.longest * 1000:.0f} ms"
            if stalls.longest < STALL:
                self.fail(f"the rule was broken, and the machine did not stall: {longest}")
            print(f"{self.id()}: a try failed while the machine stalled: {longest}", file=sys.stderr)
        self.fail(f"the rule was broken in {tries} tries, and the machine stalled in each")

    def run(self, result=None):
        failures, errors = len(result.failures), len(result.errors)
        super().run(result)
        if reasons := result.failures[failures:] + result.errors[errors:]:
            # The reason comes first, because logs of test runs are often cut short.
            print(f"\n{self.id()} failed.\n{reasons[0][1]}", file=sys.stderr)
            for cluster in self._clusters:
                print(cluster.tails(), file=sys.stderr)
        # Those of a single test are closed by now; that of the class stays.
        type(self)._clusters = [c for c in self._clusters if c.directory.exists()]
        return result


class SharedClusterTest(ProcessTest):
    """Tests that leave a formed cluster as they found it and share it."""

    size = 3
    options = {}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster = Cluster(cls.size, **cls.options)
        cls.addClassCleanup(cls.cluster.close)
        cls._clusters.append(cls.cluster)
        try:
            cls.cluster.form()
        except BaseException:
            print(cls.cluster.tails(), file=sys.stderr)
            raise
