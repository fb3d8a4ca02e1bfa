"""The links between real nodes: a peer that stands still costs bounded memory at both ends, and
connections leave the disk its descriptors."""

import pathlib
import re
import signal
import socket

from harness.case import ProcessTest, steady_leader
from harness.cluster import wait_until

MIB = 1024 * 1024


def resident(node):
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    return int(re.search(r"VmRSS:\s+(\d+) kB", status).group(1)) * 1024


class StoppedPeerMemory(ProcessTest):
    def stand_still(self, stop, go_on):
        cluster = self.make_cluster(3).form()
        leader = steady_leader(cluster)
        follower = cluster[1 + leader % 3]
        before = resident(follower)
        stop(cluster, follower)
        for _ in range(150):
            done = cluster.cairn("put", "large", "-", "--node", str(leader), stdin=b"v" * MIB)
            self.assertEqual(done.code, 0, done)
        self.assertLess(resident(follower), before + 64 * MIB)
        go_on(cluster, follower)
        cluster.settle(*cluster.nodes)
        for node in cluster.nodes.values():
            self.assertTrue(node.running)

    def test_a_stopped_peer_catches_up(self):
        self.stand_still(
            lambda _, node: node.signal(signal.SIGSTOP), lambda _, node: node.signal(signal.SIGCONT)
        )

    def test_a_paused_peer_whose_sockets_go_on_reading_holds_little(self):
        def fault(name):
            def do(cluster, node):
                done = cluster.cairn("fault", name, str(node.id))
                self.assertEqual(done.code, 0, done)

            return do

        self.stand_still(fault("pause"), fault("resume"))


class Links(ProcessTest):
    def test_idle_connections_leave_a_node_of_nine_descriptors_at_its_lowest_limit(self):
        cluster = self.make_cluster(9)
        cluster.form(wrap_of=lambda _: ["prlimit", "--nofile=192:192"])
        steady_leader(cluster)
        connections = []
        for port in (cluster.client_port(1), cluster.peer_port(1)):
            for _ in range(100):
                connections.append(socket.create_connection(("127.0.0.1", port), timeout=30))
                self.addCleanup(connections[-1].close)
        files = pathlib.Path(f"/proc/{cluster[1].process.pid}/fd")
        cluster.put("key", "value", "--node", "1")
        wait_until("the node has cut off enough", lambda: len(list(files.iterdir())) <= 184)
        self.assertTrue(cluster[1].running)
