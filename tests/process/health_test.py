"""Health checks, metrics and the log say how a node is, to whoever asks."""

import http.client
import pathlib
import re

from harness.case import ProcessTest
from harness.cluster import wait_until
from harness.slow_disk import slow_down

ALERTS = pathlib.Path(__file__).resolve().parents[2] / "data" / "monitoring" / "alerts.yaml"


def ask(port, path, method="GET", body=None, headers=None, at="127.0.0.1"):
    """Status and text."""
    connection = http.client.HTTPConnection(at, port, timeout=60)
    try:
        connection.request(method, path, body, headers or {})
        reply = connection.getresponse()
        return reply.status, reply.read().decode()
    finally:
        connection.close()


class Health(ProcessTest):
    def metric(self, name):
        text = ask(self.cluster.http_port(1), "/metrics")[1]
        return float(re.search(f"^{name} (.*)", text, re.M)[1])

    def test_a_node_that_hangs_in_a_sync_does_not_claim_to_be_well(self):
        self.cluster = self.make_cluster(1, http=True).form()
        wait_until("it is ready", lambda: self.metric("cairn_ready") == 1)
        end = slow_down(self.cluster[1], 600)
        self.cluster.start_client("put", "a", "1")
        wait_until("it is not ready", lambda: self.metric("cairn_ready") == 0, patience=20)
        self.assertEqual(self.metric("cairn_has_quorum"), 0)
        self.assertEqual(self.metric("cairn_is_leader"), 0)
        self.assertGreaterEqual(self.metric("cairn_loop_stalled_seconds"), 3)
        self.assertIn("expr: cairn_loop_stalled_seconds >", ALERTS.read_text("utf-8"))
        status, text = ask(self.cluster.http_port(1), "/readyz")
        self.assertEqual(status, 503)
        self.assertIn("has done nothing for", text)
        end()
        wait_until("it is ready again", lambda: self.metric("cairn_ready") == 1)

    def test_options_gets_the_answer_that_get_would(self):
        cluster = self.make_cluster(2, http=True)
        cluster.start(1)
        cluster[1].says("listens on")
        self.assertEqual(ask(cluster.http_port(1), "/readyz", "OPTIONS")[0], 503)
        self.assertEqual(ask(cluster.http_port(1), "/livez", "OPTIONS"), (200, "ok\n"))

    def test_health_and_metrics_answer_to_any_name(self):
        port = self.make_cluster(1, http=True).form().http_port(1)
        wait_until("it is ready", lambda: ask(port, "/readyz")[0] == 200)
        for name in (f"db1.example:{port}", "127.0.0.1:9", "balancer"):
            for path in ("/livez", "/readyz", "/metrics"):
                self.assertEqual(ask(port, path, headers={"Host": name})[0], 200, (name, path))
            self.assertEqual(ask(port, "/keys", headers={"Host": name})[0], 403, name)

    def test_damage_is_a_warning_and_an_ordinary_start_is_none(self):
        cluster = self.make_cluster(1).form()
        node = cluster[1]
        self.assertRegex(node.log(), r" info \d+ blocks? verified")
        self.assertRegex(node.log(), r" info node 1 of cluster")
        cluster.stop()
        for file in ("state/CURRENT", "identity"):
            (node.data / file).write_text("rot")
        node.start(["env", "CAIRN_LOG_LEVEL=warning"])
        cluster.leader()
        self.assertRegex(node.log(), "warning .*quarantine/state-1")
        self.assertRegex(node.log(), "warning .*quarantine/identity")
