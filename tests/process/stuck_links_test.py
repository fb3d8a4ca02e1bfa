"""A bridge port with a small MTU passes heartbeats, and silently drops the packets of blocks."""

import re
import subprocess
import sys

from harness.bridge import Bridge
from harness.case import ProcessTest
from harness.cluster import PATIENCE, wait_until

FETCH = """
import http.client, sys
connection = http.client.HTTPConnection(sys.argv[1], timeout=30)
connection.request("GET", sys.argv[2])
print(connection.getresponse().read().decode(), end="")
"""


class StuckLinks(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(3, etcd=True)
        self.bridge = Bridge(self.cluster)
        self.cluster.form()
        self.cluster.lead(1)
        self.cluster.settle()

    def fetch(self, node_id, path):
        """Asks on the node's own host, because a long reply could not pass its port."""
        address = f"{self.bridge.host(node_id)}:{self.cluster.etcd_port(node_id)}"
        return subprocess.run(
            [*self.bridge.inside(node_id), sys.executable, "-c", FETCH, address, path],
            capture_output=True, text=True, check=True, timeout=PATIENCE).stdout

    def is_ready(self, node_id):
        return self.fetch(node_id, "/readyz") == "ok\n"

    def stuck_peers(self, node_id):
        metrics = self.fetch(node_id, "/metrics")
        return re.findall(r'(?m)^cairn_peer_stuck\{peer="(\d)"\} 1$', metrics)

    def put_large_value(self):
        """The client runs on the host of node 1, so the request itself passes no bridge port."""
        return self.cluster.cairn("put", "large", "x" * 3000, "--node", "1", "--timeout", "2",
                                  wrap=self.bridge.inside(1))

    def assert_is_reported(self, node_id, cause, peer):
        self.cluster[node_id].says(f"{cause}.*check the MTU")
        wait_until("/readyz names the cause",
                   lambda: re.search(cause, self.fetch(node_id, "/readyz")))
        wait_until("status names the cause",
                   lambda: re.search(cause, self.cluster.cairn("status").text))
        wait_until("the metric of the alert names the link",
                   lambda: str(node_id) in self.stuck_peers(peer))
        wait_until(f"node {peer} is ready", lambda: self.is_ready(peer))
        done = self.cluster.cairn("member", "lead", str(node_id), "--timeout", "5")
        self.assertEqual(done.code, 4, done)
        self.assertRegex(done.err, "do not arrive|not connected to the leader")

    def assert_recovers(self, node_id):
        self.bridge.set_mtu(node_id, 1500)
        wait_until("no link is stuck",
                   lambda: not any(self.stuck_peers(each) for each in self.cluster.nodes))
        wait_until(f"node {node_id} is ready", lambda: self.is_ready(node_id))
        self.cluster[node_id].says("no longer reported as stuck")
        self.cluster.lead(node_id)
        self.cluster.put("large", "y" * 3000)
        self.cluster.settle()

    def test_the_leader_gives_way(self):
        self.bridge.set_mtu(1, 1400)
        self.assertEqual(self.put_large_value().code, 5)
        self.cluster.put("small", "1", "--node", "2")
        self.assert_is_reported(1, "blocks from node 1 do not arrive at nodes 2 and 3",
                                self.cluster.leader(other_than=1))
        self.assert_recovers(1)

    def test_a_follower_is_reported(self):
        self.bridge.set_mtu(3, 1400)
        self.cluster.put("large", "x" * 3000, "--node", "1")
        self.assert_is_reported(3, r"blocks from nodes? [12].* do not arrive at node 3", 1)
        self.assert_recovers(3)
