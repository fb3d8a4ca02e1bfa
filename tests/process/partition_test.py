"""`cairn fault partition` and `cairn fault heal`."""

import signal

from harness.case import ProcessTest, report_of
from harness.cluster import wait_until


class Partition(ProcessTest):
    def fault(self, words, code=0):
        done = self.cluster.cairn("fault", *words.split())
        self.assertEqual(done.code, code, done)
        return done.err

    def await_cuts(self, expected):
        def cuts(node):
            links = report_of(self.cluster, node)["links"]
            return sorted(int(peer) for peer, state in links.items() if state == "cut")

        wait_until(f"the cut links are {expected}",
                   lambda: {n: cuts(n) for n in expected} == expected)

    def test_heal_ends_a_partition_and_every_other_fault(self):
        self.cluster = self.make_cluster(3).form()
        for wrong in ("partition", "partition 1,2,3", "partition 1,4", "partition x",
                      "failLink 1,2,3"):
            self.fault(wrong, code=2)
        self.await_cuts({1: [], 2: [], 3: []})
        for side in ("1,2", "2 1 1"):
            self.assertEqual(self.fault(f"partition {side}"),
                             "nodes 1 and 2 are cut off from node 3\n")
        self.await_cuts({1: [3], 2: [3], 3: [1, 2]})
        for fault in ("failLink 1,2", "delay 1 50 2", "hold 1 accepted", "hold 1 decided",
                      "slowDisk 2 5", "fullDisk 2 on", "pause 3", "crash 3 after"):
            self.fault(fault)
        self.assertIn("restored 3 links", self.fault("heal"))
        self.await_cuts({1: [], 2: [], 3: []})
        for node in self.cluster.nodes:
            self.assertNotIn("ends it", str(report_of(self.cluster, node)))
        self.assertEqual(self.fault("heal"), "no injected fault is active\n")
        self.cluster.settle(1, 2, 3)

    def test_both_work_at_the_prompt_while_nodes_are_down(self):
        self.cluster = self.make_cluster(3).form()
        self.cluster.kill(2, 3)
        done = self.cluster.cairn("client", "1", stdin=b"fault partition 1,2\n")
        self.assertEqual(done.code, 4, done)
        self.assertIn("nodes 2 and 3 are both down, so their link is not cut", done.text)
        self.cluster.start(3)
        self.await_cuts({1: [3], 3: [1]})
        self.cluster.kill(3)
        done = self.cluster.cairn("client", "1", stdin=b"fault heal\n")
        self.assertIn("still down: nodes 2 and 3", done.text)
        self.cluster.start(3)
        self.cluster.settle(1, 3)

    def test_a_frozen_node_is_not_taken_for_a_dead_one(self):
        self.cluster = self.make_cluster(2).form()
        self.cluster[2].signal(signal.SIGSTOP)
        self.fault("heal --timeout 1", code=4)

    def test_a_cluster_without_faults_refuses_a_partition(self):
        self.cluster = self.make_cluster(2, allow_faults=False).form()
        self.assertIn("allow_faults", self.fault("partition 1", code=7))
