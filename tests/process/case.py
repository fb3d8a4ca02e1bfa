"""Test cases over clusters: what was started is ended, and a failure shows what the nodes said."""

import functools
import sys
import traceback
import unittest

from cluster import Cluster, wait_until
from stalls import repeat_after_stalls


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


def with_one_leader(test):
    """Decorates a test whose checks hold only if one node leads throughout. Each try gets a new
    cluster from the method `form` of the class, and calls `test(self, cluster, leader)`. A failed
    check counts at once, unless there was an election: then `undisturbed` decides."""

    def passes(self):
        cluster = self.form()
        leader = steady_leader(cluster)
        ballot = report_of(cluster, leader)["ballot"]
        try:
            test(self, cluster, leader)
        except AssertionError:
            if report_of(cluster, leader)["ballot"] == ballot:
                raise
            print(f"node {leader} lost the leadership.\n{traceback.format_exc()}", file=sys.stderr)
            cluster.kill()
            return False
        return True

    return functools.wraps(test)(lambda self: self.undisturbed(lambda: passes(self)))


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
