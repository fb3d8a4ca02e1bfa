"""P2, S2: a node whose state is wrong, although its checksums hold, finds that out and rebuilds."""

import os
import pathlib
from unittest import mock

from harness import power_loss
from harness.case import ProcessTest, report_of
from harness.cluster import PROGRAM, run_cairn, wait_until
from harness.preload import preloading
from recovery.crash_load import CRASH_PROGRAM
from harness.pruned import Past
from harness.steps import Steps, put_back


class _WrongState(ProcessTest):
    def setUp(self):
        # Otherwise the comparison after a node's start would find the wrong state first.
        library = pathlib.Path(PROGRAM).with_name("libcairn-blind-comparison.so")
        variables = preloading(library)[1:]
        self.enterContext(mock.patch.dict(os.environ, (each.split("=", 1) for each in variables)))
        self.cluster = self.make_cluster(3).form()
        self.past = Past(self.cluster)

    def falsify(self, node_id):
        """Restarts the node with another value of the key `last`, which it then serves."""
        node = self.cluster[node_id]
        self.assertEqual(node.stop(), 0)
        done = run_cairn("falsify", "--data", node.data, "--key", "last", program=CRASH_PROGRAM)
        self.assertEqual(done.code, 0, done)
        if self.cluster.wrap_of is power_loss.wrap:
            power_loss.assume_synced(node.data, power_loss.journal_of(node))
        node.start()
        self.cluster.leader()
        self.cluster.settle()
        served = self.cluster.get("last", "--stale", "--node", str(node_id), "--timeout", "60")
        self.assertEqual(served, b"below the basd")
        self.assertFalse(report_of(self.cluster, node_id)["wrong_digest"])


class WrongDigest(_WrongState):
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
                (cluster.directory / "proof").unlink(missing_ok=True)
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

    def test_status_fails_until_the_wrong_node_agrees_again(self):
        cluster, node = self.cluster, self.cluster[2]
        self.falsify(2)
        (node.data / "quarantine").write_text("This file keeps the node from rebuilding its state.")

        def is_reported():
            cluster.cairn("get", "last", "--node", "1", "--proof", cluster.directory / "proof")
            (cluster.directory / "proof").unlink(missing_ok=True)
            return "THE STATES DIFFER" in cluster.cairn("status").text

        wait_until("status reports the difference", is_reported)
        self.assertEqual(node.wait_exit(), 1)
        self.assertEqual(cluster.cairn("status").code, 6)
        (node.data / "quarantine").unlink()
        node.start()
        wait_until("status passes", lambda: cluster.cairn("status").code == 0)
        self.assertNotIn("THE STATES DIFFER", cluster.cairn("status").text)

    def test_a_follower_that_has_never_pruned(self):
        wrong = self.cluster.follower()
        self.falsify(wrong)
        self.assert_a_pruning_repairs(wrong)

    def test_a_leader_that_has_a_base(self):
        self.past.prune()
        self.falsify(1)
        self.cluster.lead(1)
        self.assert_a_pruning_repairs(1)


class WrongStateAndCrash(_WrongState):
    def ask_for_proof(self, node_id):
        (self.cluster.directory / "proof").unlink(missing_ok=True)
        self.cluster.start_client("get", "last", "--node", str(node_id),
                                  "--proof", self.cluster.directory / "proof")

    def assert_right_alone(self, node):
        """No peer runs that could show the difference again."""
        # A power loss between the two syncs of a move may leave both names.
        copies = max(1, len([*node.data.glob("state.wrong"), *node.data.glob("quarantine/state*")]))
        node.start(wrap=())
        node.says("listens on")  # A client gives up early on a port that refuses connections.
        served = self.cluster.get("last", "--stale", "--node", str(node.id), "--timeout", "60")
        self.assertEqual(served, b"below the base")
        self.assertEqual(len(list(node.data.glob("quarantine/state*"))), copies)
        self.assertFalse((node.data / "state.wrong").exists())

    def falsify_and_store(self, node):
        self.past.put("later", b"so that the ledger knows the key's block as decided")
        self.falsify(node.id)

    def test_no_crash_after_the_report_brings_the_wrong_value_back(self):
        cluster, node = self.cluster, self.cluster[1]
        self.assertEqual(cluster.stop(), [0, 0, 0])
        for each in cluster.nodes.values():
            power_loss.assume_synced(each.data, power_loss.journal_of(each))
        cluster.wrap_of = power_loss.wrap
        cluster.start(1, 2, 3)
        cluster.settle()
        self.falsify_and_store(node)
        steps = Steps(node)
        unreported = 0

        def is_over():
            nonlocal unreported
            if "DIFFER" not in node.log():
                unreported = len(steps.images)
            return "replayed" in node.log().partition("DIFFER")[2]

        self.ask_for_proof(1)
        images = steps.follow(is_over)
        for number, image in enumerate(images):
            if number < unreported and not (image.folder / "node1/state.wrong").exists():
                continue
            with self.subTest(str(image)):
                put_back(cluster, image.folder)
                try:
                    self.assert_right_alone(node)
                finally:
                    node.kill()

    def test_a_state_that_cannot_be_quarantined_is_not_served(self):
        cluster, node = self.cluster, self.cluster[1]
        self.falsify_and_store(node)
        (node.data / "quarantine").write_text("a file in place of the folder")
        self.ask_for_proof(1)
        node.says("ITS STATE DIFFERS")
        self.assertEqual(node.wait_exit(), 1)
        cluster.kill(2, 3)
        (node.data / "quarantine").unlink()
        self.assert_right_alone(node)
        node.says("ITS STATE DIFFERS")
