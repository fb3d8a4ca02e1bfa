"""How streams at the etcd port share rounds and connections, and what ends them."""

import http.client
import json
import os
import signal
import socket
import subprocess

from harness.case import ProcessTest
from harness.cluster import PATIENCE
from harness.etcd_port import EtcdPort, b64
from harness.grpc_connection import GrpcConnection, field
from harness.tools import require
from harness.watch import Watch

SETTINGS, GOAWAY = 4, 7
PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes([0, 0, 0, SETTINGS, 0, 0, 0, 0, 0])


def frame_types(stream):
    """The types of the HTTP/2 frames (RFC 9113, section 4.1) until the connection ends."""
    while head := stream.read(9):
        stream.read(int.from_bytes(head[:3], "big"))
        yield head[3]


class EtcdStreams(ProcessTest):
    def test_the_keep_alives_of_a_stream_share_rounds_and_keep_their_order(self):
        cluster = self.make_cluster(3, etcd=True)
        watch = Watch(cluster)
        cluster.form().lead(1)
        for lease in (1, 2, 3):
            EtcdPort(cluster, 1).call("lease/grant", {"ID": lease, "TTL": 600 + lease})
        for node in cluster.nodes:
            self.assertEqual(cluster.cairn("fault", "delay", str(node), "2").code, 0)
        leases = [1, 2, 3] * 400
        for node in (1, 2):
            since = len(watch.events)
            connection = GrpcConnection(cluster.etcd_port(node))
            self.addCleanup(connection.close)
            responses = connection.messages(connection.send(
                "LeaseKeepAlive", *(field(1, lease) for lease in leases), service="Lease"))
            for lease, response in zip(leases, responses, strict=True):
                self.assertTrue(response.endswith(field(2, lease) + field(3, 600 + lease)))
            cluster.put("the trace", "ends here")
            watch.sees(since, {"event": "Probe"}, {"event": "Accept"})
            probes = [event for event in watch.events[since:] if event["event"] == "Probe"]
            self.assertLess(len(probes), len(leases) / 2)

    def test_a_connection_outlasts_any_number_of_cancelled_calls(self):
        cluster = self.make_cluster(1, etcd=True)
        cluster.form()
        cluster.put("key", "value")
        connection = GrpcConnection(cluster.etcd_port(1))
        self.addCleanup(connection.close)
        for _ in range(3000):
            connection.cancel(connection.send("Watch", field(1, field(1, b"key")), service="Watch"))
        read = connection.send("Range", field(1, b"key"))
        self.assertIn(b"value", connection.responses([read])[0])

    def test_a_prune_within_a_message_ends_one_watch_and_not_its_stream(self):
        cluster = self.make_cluster(1, etcd=True)
        cluster.form()
        port = EtcdPort(cluster, 1)
        for key in range(8):
            port.call("kv/put", {"key": b64(f"large/{key}"), "value": b64("v" * 1_000_000)})
        deleted = port.call("kv/deleterange", {"key": b64("large/"), "range_end": b64("large0")})
        revision = int(deleted["header"]["revision"])
        connection = GrpcConnection(cluster.etcd_port(1))
        self.addCleanup(connection.close)
        with_previous_values = (field(1, b"large/") + field(2, b"large0") + field(3, revision)
                                + field(6, 1) + field(7, 7))
        stream = connection.send("Watch", field(1, field(1, b"other")),
                                 field(1, with_previous_values), service="Watch")
        connection.await_bytes(10_000)
        self.assertEqual(cluster.cairn("prune", "--yes").code, 0)
        messages = connection.messages(stream)
        compacted = field(2, 7) + field(4, 1) + field(5, revision + 1)
        next(message for message in messages if message.endswith(compacted))
        cluster.put("other", "still watched")
        self.assertIn(b"still watched", next(messages))

    def test_a_json_watch_tells_proxies_not_to_buffer_it(self):
        cluster = self.make_cluster(1, etcd=True)
        cluster.form()
        connection = http.client.HTTPConnection("127.0.0.1", cluster.etcd_port(1), timeout=PATIENCE)
        self.addCleanup(connection.close)
        connection.request("POST", "/v3/watch", json.dumps({"create_request": {"key": b64("key")}}))
        self.assertEqual(connection.getresponse().getheader("X-Accel-Buffering"), "no")

    def test_a_lease_gets_the_ttl_that_was_asked_for_or_is_refused(self):
        cluster = self.make_cluster(1, etcd=True)
        cluster.form()
        port, year = EtcdPort(cluster, 1), 365 * 24 * 3600
        for ttl in (1, year):
            self.assertEqual(port.call("lease/grant", {"TTL": ttl})["TTL"], str(ttl))
        for ttl in (year + 1, 5 * year, 2**32 + 5, 9_000_000_000, 2**63 - 1):
            self.assertEqual(port.call("lease/grant", {"TTL": str(ttl)}).get("message"),
                             "etcdserver: too large lease TTL")

    def test_sigterm_sends_goaway(self):
        cluster = self.make_cluster(1, etcd=True)
        cluster.form()
        with socket.create_connection(("127.0.0.1", cluster.etcd_port(1)), PATIENCE) as client:
            client.sendall(PREFACE)
            with client.makefile("rb") as stream:
                types = frame_types(stream)
                self.assertEqual(next(types), SETTINGS)
                cluster[1].signal(signal.SIGTERM)
                self.assertIn(GOAWAY, list(types))

    def test_a_watch_that_requires_a_leader_ends_without_one(self):
        cluster = self.make_cluster(3, etcd=True)
        cluster.form()
        cluster.put("key", "value")
        words = ["--endpoints", f"127.0.0.1:{cluster.etcd_port(1)}", "watch", "key", "--rev", "1"]
        with subprocess.Popen([require("etcdctl"), *words], env={**os.environ, "ETCDCTL_API": "3"},
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as watch:
            try:
                self.assertEqual(watch.stdout.readline(), "PUT\n")
                cluster.kill(2, 3)
                self.assertIn("etcdserver: no leader", watch.communicate(timeout=PATIENCE)[1])
            finally:
                watch.kill()
