"""Both versions of HTTP at both ports of a real node: curl, many connections, and a stop."""

import re
import resource
import socket
import ssl
import subprocess

from harness.case import ProcessTest
from harness.cluster import PATIENCE
from harness.tools import require

# The preface of HTTP/2, and empty SETTINGS.
PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + b"\0\0\0\4\0\0\0\0\0"
GOAWAY = 7


def frames(connection):
    """The type and the payload of each HTTP/2 frame, until the connection ends."""
    with connection.makefile("rb") as stream:
        while head := stream.read(9):
            yield head[3], stream.read(int.from_bytes(head[:3], "big"))


class _TransportsCase(ProcessTest):
    def form(self, tls=False):
        cluster = self.make_cluster(1, http=True, etcd=True)
        if tls:
            subprocess.run(
                [require("openssl"), "req", "-x509", "-newkey", "ec",
                 "-pkeyopt", "ec_paramgen_curve:P-256",
                 "-nodes", "-days", "2", "-subj", "/CN=cairn", "-keyout", "http.key",
                 "-addext", "subjectAltName=IP:127.0.0.1", "-out", "http.pem"],
                cwd=cluster.directory, check=True, capture_output=True)
            cluster.config.write_text(cluster.file_text().replace(
                "[cluster]", '[cluster]\nhttp_cert = "http.pem"\nhttp_key = "http.key"', 1))
        return cluster.form()


class Transports(_TransportsCase):
    def check_curl(self, cluster, scheme, options):
        for option, version in options:
            def curl(port, path, *words, body=None):
                done = subprocess.run(
                    [require("curl"), "-qsS", "--noproxy", "*", option, "--cacert", "http.pem",
                     "-w", "%{stderr}%{http_version} %{http_code}", *words,
                     *(["--data-binary", "@-"] if body else []),
                     f"{scheme}://127.0.0.1:{port}{path}"],
                    cwd=cluster.directory, input=body, capture_output=True, timeout=PATIENCE)
                self.assertEqual(done.returncode, 0, (option, path, done.stderr))
                self.assertRegex(done.stderr.decode(), f"^{version} ")
                return int(done.stderr.split()[1]), done.stdout

            http, etcd = cluster.http_port(1), cluster.etcd_port(1)
            value = option.encode().ljust(1 << 20, b"v")
            self.assertEqual(curl(http, "/put?key=a", body=value)[0], 200)
            self.assertEqual(cluster.get("a"), value)
            self.assertEqual(curl(http, "/put?key=a", body=value * 2)[0], 413)
            self.assertEqual(curl(http, "/status", "-H", "Host: evil.example")[0], 403)
            self.assertEqual(curl(http, "/put?key=a", "-H", "Origin: http://b", body=b"x")[0], 403)
            self.assertIn(b"x-content-type-options: nosniff", curl(http, "/", "--head")[1].lower())
            for port in (http, etcd):
                self.assertIn(b"cairn_connections", curl(port, "/metrics")[1])
            put = b'{"key":"YQ==","value":"MQ=="}'
            self.assertEqual(curl(etcd, "/v3/kv/put", body=put)[0], 200)
            self.assertEqual(cluster.get("a"), b"1")

    def test_curl_gets_the_same_over_each_version_in_the_clear(self):
        self.check_curl(self.form(), "http", (
            ("--http1.0", "1.1"), ("--http1.1", "1.1"), ("--http2", "1.1"),
            ("--http2-prior-knowledge", "2")))

    def test_curl_gets_the_same_over_each_version_under_tls(self):
        self.check_curl(self.form(tls=True), "https", (("--http1.1", "1.1"), ("--http2", "2")))

    def test_sigterm_sends_goaway(self):
        cluster = self.form()
        with socket.create_connection(("127.0.0.1", cluster.etcd_port(1)), PATIENCE) as connection:
            connection.sendall(PREFACE)
            received = frames(connection)
            next(received)
            cluster[1].stop()
            self.assertIn((GOAWAY, bytes(8)), list(received))


class ConnectionMemory(_TransportsCase):
    def crowd(self, cluster, count, wrap):
        """Holds so many connections at etcd_port. Returns the node's bytes of memory for each."""
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        self.addCleanup(resource.setrlimit, resource.RLIMIT_NOFILE, (soft, hard))
        cluster[1].says(r"holds up to \d+ connections at client_port")
        count = min(count, int(re.search(r"(\d+) at etcd_port", cluster[1].log())[1]))
        self.assertTrue(count >= 1000 or hard < 4096)

        def resident():
            with open(f"/proc/{cluster[1].process.pid}/status") as status:
                return int(re.search(r"VmRSS:\s+(\d+) kB", status.read())[1]) * 1024

        address = ("127.0.0.1", cluster.etcd_port(1))
        before, connections = resident(), []
        for _ in range(count):
            connection = wrap(socket.create_connection(address, PATIENCE))
            self.addCleanup(connection.close)
            connection.sendall(PREFACE)
            self.assertTrue(connection.recv(1000))
            connections.append(connection)
        each = (resident() - before) / count
        cluster.put("a", "1")
        ping = b"\0\0\10\6\0\0\0\0\0still on"
        for connection in connections:
            connection.sendall(ping)
        for connection in connections:
            self.assertIn((6, b"still on"), frames(connection))
        return each

    def test_ten_thousand_idle_connections_stay_and_cost_little(self):
        self.assertLess(self.crowd(self.form(), 10_000, lambda connection: connection), 40_000)

    def test_an_idle_connection_under_tls_holds_no_buffers(self):
        cluster = self.form(tls=True)
        trust = ssl.create_default_context(cafile=cluster.directory / "http.pem")
        each = self.crowd(
            cluster, 2000, lambda plain: trust.wrap_socket(plain, server_hostname="127.0.0.1"))
        self.assertLess(each, 60_000)
