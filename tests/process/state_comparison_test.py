"""C1 to C3: nodes compare their states without a checkpoint, a proof or a command."""

import re
import urllib.error
import urllib.request

from harness.case import ProcessTest
from harness.cluster import run_cairn, wait_until
from recovery.crash_load import CRASH_PROGRAM


class StateComparison(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(3, http=True, etcd=True).form()
        self.cluster.put("color", "green")
        self.cluster.put("later", "so that each ledger knows the first block as decided")
        self.cluster.settle()

    def stop_and_falsify(self, node_id):
        node = self.cluster[node_id]
        self.assertEqual(node.stop(), 0)
        done = run_cairn("falsify", "--data", node.data, "--key", "color", program=CRASH_PROGRAM)
        self.assertEqual(done.code, 0, done)

    def fetch(self, node_id, path, port=None):
        try:
            url = f"http://127.0.0.1:{port or self.cluster.http_port(node_id)}{path}"
            with urllib.request.urlopen(url, timeout=50) as reply:
                return reply.status, reply.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def metric(self, node_id, name):
        return float(re.search(rf"^{name} (\S+)$", self.fetch(node_id, "/metrics")[1], re.M)[1])

    def rebuilds(self):
        return [len(list(self.cluster[each].data.glob("quarantine/state*"))) for each in (1, 2, 3)]

    def assert_node_1_rebuilds(self):
        cluster = self.cluster
        cluster[1].says("ITS STATE DIFFERS")
        cluster.settle()
        wait_until("the states are equal", lambda: cluster.cairn("verify", "--cluster").code == 0)
        self.assertEqual(cluster.get("color", "--stale", "--node", "1"), b"green")
        self.assertEqual(self.rebuilds(), [1, 0, 0])
        self.assertNotIn("DIFFER", cluster.cairn("status").text)

    def test_a_node_that_starts_with_a_changed_row_rebuilds_by_itself(self):
        self.stop_and_falsify(1)
        self.cluster.start(1)
        self.assert_node_1_rebuilds()
        wait_until("the metric counts it", lambda: self.metric(2, "cairn_state_mismatches_total"))
        self.assertEqual(self.cluster.stop(), [0, 0, 0])
        self.cluster.verify_all()

    def test_without_a_majority_for_either_state_the_nodes_report_it_and_destroy_nothing(self):
        cluster = self.cluster
        self.assertEqual(cluster[3].stop(), 0)
        self.stop_and_falsify(1)
        cluster.start(1)
        for node_id in (1, 2):
            cluster[node_id].says("THE STATES DIFFER.*no majority confirms either")
            self.assertEqual(self.fetch(node_id, "/readyz")[0], 503)
            for path in ("/health", "/readyz/data_corruption"):
                self.assertEqual(self.fetch(node_id, path, cluster.etcd_port(node_id))[0], 503)
        for words in (("get", "color"), ("put", "color", "blue"), ("export",)):
            refused = cluster.cairn(*words, "--timeout", "1")
            self.assertEqual(refused.code, 4, refused)
        status = cluster.cairn("status")
        self.assertEqual(status.code, 6, status)
        self.assertIn("THE STATES DIFFER", status.text)
        verified = cluster.cairn("verify", "--cluster", "--full")
        self.assertEqual(verified.code, 6, verified)
        self.assertIn("THE STATES DIFFER", verified.err)
        self.assertEqual(self.rebuilds(), [0, 0, 0])

        cluster.start(3)
        self.assert_node_1_rebuilds()
        wait_until("node 2 is ready", lambda: self.fetch(2, "/readyz")[0] == 200)

    def test_a_wrong_majority_rebuilds_and_prune_keeps_the_true_value(self):
        cluster = self.cluster
        self.stop_and_falsify(1)
        self.stop_and_falsify(2)
        cluster.start(1, 2)
        for node_id in (1, 2):
            cluster[node_id].says("ITS STATE DIFFERS from the state that node 3 has just rebuilt")
        wait_until("the states are equal", lambda: cluster.cairn("verify", "--cluster").code == 0)
        self.assertEqual(self.rebuilds(), [1, 1, 1])
        pruned = cluster.cairn("prune", "--yes")
        self.assertEqual(pruned.code, 8, pruned)  # The quarantined states keep pruned values.
        for node_id in (1, 2, 3):
            self.assertEqual(cluster.get("color", "--stale", "--node", str(node_id)), b"green")

    def test_a_single_voter_does_not_outvote_its_learner(self):
        cluster = self.cluster = self.make_cluster(1).form()
        cluster.put("color", "green")
        cluster.add(learner=True)
        cluster.settle()
        self.stop_and_falsify(1)
        cluster.start(1)
        for node_id in (1, 2):
            cluster[node_id].says("THE STATES DIFFER.*no majority confirms either")
        self.assertEqual(cluster.cairn("verify", "--cluster").code, 6)
        self.assertEqual(list(cluster.directory.glob("*/quarantine/state*")), [])

    def test_verify_compares_the_states_now_and_the_metric_shows_the_age(self):
        def age():
            return self.metric(1, "cairn_state_comparison_age_seconds")

        wait_until("the last comparison ages", lambda: age() >= 3)
        before = age()
        verified = self.cluster.cairn("verify", "--cluster", "--json")
        self.assertEqual([node["equal_state"] for node in verified.json["nodes"]], [True] * 3)
        wait_until("the age begins anew", lambda: age() < before)
