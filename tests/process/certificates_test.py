"""Clients with certificates at both HTTP ports: `cairn keys certs`, rights, refusals, reloads."""

import base64
import datetime
import http.client
import json
import os
import re
import select
import signal
import socket
import ssl
import subprocess

from harness.case import ProcessTest
from harness.cluster import PATIENCE, die_with_the_tests, wait_until
from harness.tools import require

NEW_KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")
# Only `openssl ca` takes any times.
SIGNING = ("[ca]\ndefault_ca = c\n[c]\ndatabase = index\nnew_certs_dir = .\nrand_serial = yes\n"
           "default_md = sha256\nunique_subject = no\npolicy = p\n[p]\ncommonName = supplied\n")
BROKEN = (OSError, http.client.HTTPException)


def encoded(text):
    return base64.b64encode(text.encode()).decode()


class Certificates(ProcessTest):
    """One node, with certificates for "kube" and for "billing", which has a prefix and a token."""

    def setUp(self):
        self.cluster = self.make_cluster(1, http=True, etcd=True)
        self.certs = self.cluster.directory / "certs"
        self.must("keys", "init")
        self.printed = self.must("keys", "certs", "kube").text
        self.must("keys", "certs", "billing")
        made = self.must("keys", "token", "--json").json
        self.token = {"Authorization": f"Bearer {made['token']}"}
        self.edit('name = "billing"\n',
                  'name = "billing"\nprefixes = ["billing/"]\n'
                  f'token_sha256 = "{made["token_sha256"]}"\n')
        # Without its pin, "kube" also accepts the certificates that these tests make.
        self.edit(re.search(r'certificate_sha256 = \[".*', self.cluster.config.read_text())[0], "")
        self.authority = (self.certs / "ca.pem").read_text()
        self.cluster.form()
        self.http, self.etcd = self.cluster.http_port(1), self.cluster.etcd_port(1)

    def must(self, *words):
        done = self.cluster.cairn(*words)
        self.assertEqual(done.code, 0, done)
        return done

    def edit(self, old, new):
        self.cluster.config.write_text(self.cluster.config.read_text().replace(old, new))

    def openssl(self, *words):
        subprocess.run([require("openssl"), *words], cwd=self.certs, check=True,
                       capture_output=True)

    def make(self, file, subject, by="ca", *more):
        """A certificate from elsewhere. `by` None: it signs itself."""
        signer = ("-CA", f"{by}.pem", "-CAkey", f"{by}.key") if by else ()
        self.openssl("req", "-x509", *NEW_KEY, "-days", "2", "-subj", subject, *signer, *more,
                     "-keyout", f"{file}.key", "-out", f"{file}.pem")

    def make_for_a_time(self, file, begin, end):
        """For "kube", valid between so many seconds from now."""
        (self.certs / "signing").write_text(SIGNING)
        (self.certs / "index").touch()
        self.openssl("req", *NEW_KEY, "-subj", "/CN=kube", "-keyout", f"{file}.key",
                     "-out", "request")
        now = datetime.datetime.now(datetime.timezone.utc)
        begin, end = (f"{now + datetime.timedelta(seconds=s):%y%m%d%H%M%SZ}" for s in (begin, end))
        self.openssl("ca", "-batch", "-config", "signing", "-cert", "ca.pem", "-keyfile", "ca.key",
                     "-startdate", begin, "-enddate", end, "-in", "request", "-out", f"{file}.pem")

    def context(self, who, version=ssl.TLSVersion.TLSv1_3):
        context = ssl.create_default_context(cadata=self.authority)
        context.verify_flags |= ssl.VERIFY_X509_STRICT
        context.maximum_version = version
        if who:
            context.load_cert_chain(self.certs / f"{who}.pem", self.certs / f"{who}.key")
        return context

    def connect(self, who, port, **options):
        connection = http.client.HTTPSConnection("127.0.0.1", port, timeout=PATIENCE,
                                                 context=self.context(who, **options))
        self.addCleanup(connection.close)
        return connection

    def status(self, connection, path, body=None, headers=None):
        """None: the node has ended the connection."""
        try:
            connection.request("GET" if body is None else "POST", path, body, headers or {})
            reply = connection.getresponse()
            reply.read()
            return reply.status
        except BROKEN:
            return None

    def puts(self, who, key, headers=None, **options):
        """The statuses of a put at `http_port` and at `etcd_port`."""
        body = json.dumps({"key": encoded(key)})
        at_http, at_etcd = (self.connect(who, port, **options) for port in (self.http, self.etcd))
        return [self.status(at_http, f"/put?key={key}", "", headers),
                self.status(at_etcd, "/v3/kv/put", body, headers)]

    def watch(self, who, key):
        """The lines of a watch through the gateway, after the one that says that it has begun."""
        connection = self.connect(who, self.etcd)
        request = {"create_request": {"key": encoded(key)}}
        connection.request("POST", "/v3/watch", json.dumps(request))
        reply = connection.getresponse()
        self.assertIn(b"created", reply.readline())
        return reply

    def assert_ends_without_events(self, watch):
        try:
            rest = watch.read()
        except http.client.IncompleteRead as cut:
            rest = cut.partial
        except ConnectionError:
            rest = b""
        self.assertNotIn(b"events", rest)

    def etcdctl(self, who, *words):
        process = subprocess.Popen(
            [require("etcdctl"), "--endpoints", f"https://localhost:{self.etcd}",
             "--cacert", self.certs / "ca.pem",
             "--cert", self.certs / f"{who}.pem", "--key", self.certs / f"{who}.key", *words],
            env={**os.environ, "ETCDCTL_API": "3"},
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            text=True, preexec_fn=die_with_the_tests)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def says(self, who, *words):
        return self.etcdctl(who, "--command-timeout=60s", *words).communicate(timeout=PATIENCE)[0]

    def test_a_certificate_has_the_rights_and_the_name_of_its_client(self):
        self.assertIn(f"--etcd-servers=https://127.0.0.1:{self.etcd}", self.printed)
        self.assertIn(f"--etcd-keyfile={self.certs}/kube.key", self.printed)
        self.assertEqual(self.puts("kube", "secret"), [200, 200])
        self.assertEqual(self.puts("billing", "billing/1", version=ssl.TLSVersion.TLSv1_2),
                         [200, 200])
        self.assertEqual(self.puts("billing", "secret"), [403, 403])
        self.assertEqual(self.puts(None, "secret"), [401, 401])
        for port, path in ((self.http, "/livez"), (self.http, "/metrics"), (self.etcd, "/health"),
                           (self.etcd, "/metrics")):
            self.assertEqual(self.status(self.connect(None, port), path), 200, path)

        self.assertEqual(self.puts(None, "billing/1", self.token), [200, 200])
        self.assertEqual(self.puts("kube", "secret", self.token), [403, 403], "the token counts")
        self.assertEqual(self.puts("kube", "secret", {"Authorization": "Bearer wrong"}), [401, 401])

        self.assertEqual(self.says("kube", "put", "color", "green"), "OK\n")
        self.assertIn("permission denied", self.says("billing", "get", "color"))
        self.assertEqual(self.must("history", "color", "--json").json["author"], "kube")
        receipt = self.cluster.directory / "receipt"
        self.must("receipt", "--of", "color", "-o", receipt)
        key = self.must("key").text.strip()
        verify = ("prove", "verify", receipt, "--cluster-key", key, "--author")
        self.assertIn("by kube,", self.must(*verify, "kube").text)
        other = self.cluster.cairn(*verify, "billing")
        self.assertEqual(other.code, 6)
        self.assertIn("a name matches only a client without a key", other.err)

    def test_a_page_of_another_origin_can_not_use_a_browsers_certificate(self):
        own = {"Origin": f"https://127.0.0.1:{self.http}", "Sec-Fetch-Site": "same-origin"}
        self.assertEqual(self.puts("kube", "a", own), [200, 403])
        for origin, statuses in (("https://elsewhere.example", [403, 403]),
                                 (f"https://localhost:{self.http}", [401, 403])):
            self.assertEqual(self.puts("kube", "a", {"Origin": origin}), statuses)
        foreign = {"Sec-Fetch-Site": "cross-site"}
        self.assertEqual(self.status(self.connect("kube", self.http), "/keys", None, foreign), 401)

    def test_a_bad_certificate_gets_nothing_and_the_log_says_why(self):
        self.make_for_a_time("past", -7200, -3600)
        self.make_for_a_time("future", 3600, 7200)
        self.make("own", "/CN=kube", None)
        self.make("other-ca", "/CN=other", None)
        self.make("other", "/CN=kube", "other-ca")
        # The log takes five lines at once from the handshakes, and five from the requests.
        for who, why in (("past", '"kube" from 127.0.0.1: it expired at 2'),
                         ("future", "not yet valid"),
                         ("own", "it is self-signed"), ("other", "it is of another authority"),
                         ("node1", "it is not for clients")):
            self.assertEqual(self.puts(who, "a"), [None, None], who)
            self.cluster[1].says(f"refused the certificate .*{why}")
        for subject, why in (("/CN=kube\n\x1b[2J", r'"kube\\n\\x1b\[2J" .*no control char'),
                             ("/CN=billing", "no user or .* accepts its key"),
                             ("/O=kube", "not have exactly one common name"),
                             ("/CN=kube/CN=admin", "exactly one(?s:.*)exactly one"),
                             ("/CN=node1", "the name of a node")):
            self.make("odd", subject)
            self.assertEqual(self.puts("odd", "a"), [401, 403], subject)
            self.assertEqual(self.status(self.connect("odd", self.etcd), "/metrics"), 200)
            self.cluster[1].says(f"refused the certificate .*{why}")
        self.assertIn("permission denied", self.says("odd", "put", "a", "1"))
        self.assertEqual(self.cluster.cairn("get", "a").code, 3)
        for _ in range(20):
            self.puts("own", "a")
        self.assertLess(self.cluster[1].log().count("self-signed"), 20)

    def test_a_client_without_a_table_loses_its_streams_and_the_others_keep_theirs(self):
        lost, kept = self.watch("kube", "billing/1"), self.watch("billing", "billing/1")
        self.must("put", "billing/1", "before")
        self.assertIn(b"events", lost.readline())
        self.assertIn(b"events", kept.readline())
        over_grpc = self.etcdctl("kube", "watch", "--rev=1", "billing/1")
        self.assertTrue(select.select([over_grpc.stdout], [], [], PATIENCE)[0])
        connection = self.connect("kube", self.http)
        self.assertEqual(self.status(connection, "/status"), 200)
        self.edit('"kube"', '"kube2"')
        self.edit("token_sha256", "# token_sha256")
        self.must("keys", "certs", "--renew")
        self.must("keys", "reload")
        self.must("put", "billing/1", "after")
        self.assertIn(encoded("after").encode(), kept.readline())
        self.assert_ends_without_events(lost)
        self.assertNotIn("after", over_grpc.communicate(timeout=PATIENCE)[0])
        self.assertEqual(self.status(connection, "/status"), 401)
        self.assertEqual(self.puts("billing", "billing/1"), [200, 200], "it was renewed")

    def test_a_reload_adds_and_removes_authorities(self):
        self.make("root", "/CN=root", None)
        self.make("second", "/CN=second", "root")
        self.make("new", "/CN=kube", "second")
        file, second = self.certs / "ca.pem", (self.certs / "second.pem").read_text()
        for text, why in (("", "it has no certificate"),
                          (self.authority + second[:300], "is damaged")):
            file.write_text(text)
            done = self.cluster.cairn("keys", "reload")
            self.assertEqual(done.code, 2, done)
            self.assertIn(why, done.err)
        self.assertEqual(self.puts("new", "a"), [None, None])
        file.write_text(self.authority + second)
        self.must("keys", "reload")
        lost, kept = self.watch("kube", "a"), self.watch("new", "a")
        connection = self.connect("kube", self.http)
        self.assertEqual(self.status(connection, "/status"), 200)
        file.write_text(second)
        self.cluster[1].signal(signal.SIGHUP)
        self.cluster[1].says("its authority is no longer in http_client_ca")
        self.must("put", "a", "1")
        self.assertIn(b"events", kept.readline())
        self.assert_ends_without_events(lost)
        self.assertIsNone(self.status(connection, "/status"))
        self.assertEqual(self.puts("kube", "a"), [None, None])

    def test_no_session_is_resumed_and_a_connection_ends_with_its_certificate(self):
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            context, session = self.context("kube", version), None
            for _ in range(2):
                plain = socket.create_connection(("127.0.0.1", self.http), PATIENCE)
                with context.wrap_socket(plain, session=session,
                                         server_hostname="127.0.0.1") as tls:
                    tls.sendall(b"GET /status HTTP/1.0\r\n\r\n")
                    self.assertIn(b" 200 ", tls.recv(100))
                    self.assertFalse(tls.session_reused)
                    session = tls.session

        def watch_in_time():
            self.make_for_a_time("brief", -60, 3)
            try:
                return self.watch("brief", "a")
            except BROKEN:
                return None

        self.assert_ends_without_events(wait_until("a watch begins", watch_in_time))
        self.cluster[1].says('"kube" from 127.0.0.1: it expired at')
