"""P2, S2: a node whose state is wrong, although its checksums hold, finds that out and rebuilds."""

from harness.case import ProcessTest, report_of
from harness.cluster import run_cairn, wait_until
from recovery.crash_load import CRASH_PROGRAM
from harness.pruned import Past


class WrongDigest(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(3).form()
        self.past = Past(self.cluster)

    def falsify(self, node_id):
        """Restarts the node with another value of the key `last`, which it then serves."""
        node = self.cluster[node_id]
        self.assertEqual(node.stop(), 0)
        done = run_cairn("falsify", "--data", node.data, "--key", "last", program=CRASH_PROGRAM)
        self.assertEqual(done.code, 0, done)
        node.start()
        self.cluster.leader()
        self.cluster.settle()
        served = self.cluster.get("last", "--stale", "--node", str(node_id), "--timeout", "60")
        self.assertEqual(served, b"below the basd")
        self.assertFalse(report_of(self.cluster, node_id)["wrong_digest"])

    def assert_a_pruning_repairs(self, wrong):
        cluster, node = self.cluster, self.cluster[wrong]
        self.past.prune()
        node.says("ITS STATE DIFFERS")
        wait_until("it loads the agreed state", lambda: not (node.data / "wrong-state").exists())
        wait_until("status tells", lambda: report_of(cluster, wrong)["wrong_digest"])
        for node_id in cluster.nodes:
            self.past.check(node_id)
            self.assertEqual(report_of(cluster, node_id)["wrong_digest"], node_id == wrong)
        (file,) = node.data.glob("quarantine/wrong-checkpoint-*")
        self.assertIn(b"below the basd", file.read_bytes())
        self.assertEqual(len(list(node.data.glob("quarantine/state*"))), 1)
        self.assertEqual(len({self.past.file_of(each).read_bytes() for each in cluster.nodes}), 1)

        # Without one of the others, a write needs the vote of the repaired node.
        other = cluster[wrong % 3 + 1]
        self.assertEqual(other.stop(), 0)
        self.past.put("after", b"the repair")
        self.assertEqual(cluster.stop(), [0, 0])
        cluster.verify_all()

    def test_a_proof_repairs_the_wrong_node_whichever_node_is_asked(self):
        cluster = self.cluster
        for wrong in (1, 2):
            self.falsify(wrong)

            def has_stopped(node=cluster[wrong]):
                cluster.cairn("get", "last", "--node", "1", "--proof", cluster.directory / "proof")
                return any(node.data.glob("quarantine/state*"))

            wait_until("the state is in quarantine", has_stopped)
            cluster[wrong].says("ITS STATE DIFFERS")
            cluster.settle()  # The ledger may not know its last block as decided.
            served = cluster.get("last", "--stale", "--node", str(wrong), "--timeout", "60")
            self.assertEqual(served, b"below the base")
        rebuilds = [len(list(cluster[each].data.glob("quarantine/state*"))) for each in (1, 2, 3)]
        self.assertEqual(rebuilds, [1, 1, 0])
        self.assertEqual(cluster.stop(), [0, 0, 0])
        cluster.verify_all()

    def test_a_follower_that_has_never_pruned(self):
        wrong = self.cluster.follower()
        self.falsify(wrong)
        self.assert_a_pruning_repairs(wrong)

    def test_a_leader_that_has_a_base(self):
        self.past.prune()
        self.falsify(1)
        self.cluster.lead(1)
        self.assert_a_pruning_repairs(1)
