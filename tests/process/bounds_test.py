"""What one unauthenticated connection or one client may take of a node."""

import http.client
import json
import pathlib
import re
import resource
import socket
import struct

from harness.case import ProcessTest
from harness.cluster import PATIENCE, wait_until
from process.tokens_test import WithTokens, encoded

MIB = 1 << 20


def address_space(node):
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text("ascii")
    return int(re.search(r"VmSize:\s*(\d+) kB", status)[1]) * 1024


def is_closed(connection):
    try:
        while connection.recv(4096, socket.MSG_DONTWAIT):
            pass
    except BlockingIOError:
        return False
    except ConnectionResetError:
        pass
    return True


class PeerPortBounds(ProcessTest):
    def assert_announcements_take_no_memory(self, cluster, mechanism):
        node = cluster[1]
        before = address_space(node)
        greeting = (b"\xff" + bytes(8) + b"\x7f\x03\x01" + mechanism).ljust(64, b"\0")
        connections = []
        for _ in range(32):
            connections.append(socket.create_connection(("127.0.0.1", cluster.peer_port(1))))
            self.addCleanup(connections[-1].close)
            connections[-1].sendall(greeting + b"\x06" + struct.pack(">Q", 64 * MIB))

        def all_closed():
            self.assertLess(address_space(node), before + 512 * MIB)
            return all(map(is_closed, connections))

        wait_until("the node closes the connections", all_closed)
        value = bytes(range(256)) * 6000
        done = cluster.cairn("put", "large", "-", stdin=value)
        self.assertEqual(done.code, 0, done)
        cluster.settle()
        for node_id in cluster.nodes:
            self.assertEqual(cluster.get("large", "--stale", "--node", str(node_id)), value)

    def test_announced_frames_take_no_memory_without_keys(self):
        self.assert_announcements_take_no_memory(self.make_cluster(2).form(), b"NULL")

    def test_announced_frames_take_no_memory_with_keys(self):
        cluster = self.make_cluster(2)
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        self.assert_announcements_take_no_memory(cluster.form(), b"CURVE")

    def test_a_node_that_runs_out_of_memory_reports_it(self):
        cluster = self.make_cluster(1).form()
        node = cluster[1]
        maps = pathlib.Path(f"/proc/{node.process.pid}/maps").read_text("utf-8")
        resource.prlimit(node.process.pid, resource.RLIMIT_CORE, (0, 0))
        resource.prlimit(node.process.pid, resource.RLIMIT_AS, (address_space(node),) * 2)
        cluster.start_client("bench", "--op", "put", "--value-size", str(MIB), "--clients", "64",
                             "--seconds", str(PATIENCE))
        node.says("cairn: out of memory" if "mimalloc" in maps else "bad_alloc|(?i:out of memory)")


class ClientShares(WithTokens, ProcessTest):
    def begin(self, who, path, request, size=0):
        """Sends a request that is padded to `size` bytes, and returns its connection."""
        connection = http.client.HTTPSConnection("127.0.0.1", self.cluster.etcd_port(1),
                                                 timeout=PATIENCE, context=self.trust)
        self.addCleanup(connection.close)
        connection.request("POST", "/v3/" + path, json.dumps(request).ljust(size),
                           {"Authorization": self.tokens[who]})
        return connection

    def open_until_refused(self, most, path, request, size=0):
        """Opens calls of the client "billing", and returns their connections."""
        connections = []
        while len(connections) < most:
            connections.append(self.begin("billing", path, request, size))
            line = connections[-1].getresponse().readline()
            if b"result" not in line:
                self.assertIn(b"too many requests", line)
                break
        return connections

    def assert_admin_can_lock(self):
        reply = self.begin("admin", "lock/lock", {"name": encoded("other")}).getresponse()
        self.assertIn("key", json.load(reply))

    def test_padded_observers_of_one_client_block_no_lock_of_another(self):
        name = {"name": encoded("billing/q")}
        self.assertEqual(self.begin("billing", "election/campaign", name).getresponse().status, 200)
        connections = self.open_until_refused(4, "election/observe", name, 2 * MIB)
        self.assert_admin_can_lock()
        for connection in connections:
            connection.close()
        wait_until("the client has its share back", lambda: b"result" in self.begin(
            "billing", "election/observe", name, 2 * MIB).getresponse().readline())

    def test_padded_watches_of_one_client_block_no_large_write_of_another(self):
        watch = {"create_request": {"key": encoded("billing/k")}}
        self.open_until_refused(16, "watch", watch, 2 * MIB - 1)
        put = {"key": encoded("large"), "value": encoded("v" * MIB)}
        self.assertEqual(self.begin("admin", "kv/put", put).getresponse().status, 200)

    def test_the_watches_of_one_client_leave_connections_for_another(self):
        self.cluster.stop()
        self.cluster[1].start(wrap=("prlimit", "--nofile=900"))
        most = int(self.cluster[1].says(r"(\d+) at etcd_port")[1])
        self.cluster.leader()
        self.open_until_refused(most, "watch", {"create_request": {"key": encoded("billing/k")}})
        self.assert_admin_can_lock()
