"""Test cases over clusters: what was started is ended, and a failure shows what the nodes said."""

import sys
import unittest

from harness.cluster import Cluster, slow_clock, wait_until
from harness.stalls import repeat_after_stalls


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

    def make_steady_cluster(self, size, **options):
        """Like make_cluster, for checks that an election or a node's timeout would break."""
        cluster = self.make_cluster(size, **options)
        cluster.wrap_of = slow_clock
        return cluster

    def undisturbed(self, scenario, tries=3):
        """`scenario` returns whether the leader stayed, or a handover was in time, and asserts all
        else. A false result is void, and measured again, if the machine stalled meanwhile. A
        failed assertion is final."""
        name = type(self).__name__
        if not name.endswith(("Alone", "AloneSoak")):
            self.fail(f"move this test from {name} to a class whose name ends in Alone, so that "
                      "ctest runs nothing beside it")
        repeat_after_stalls(f"{self.id()}: the rule was broken", scenario, tries)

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
