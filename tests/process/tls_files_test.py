"""A node warns before its certificates expire, loads renewed files, and names their mistakes."""

import datetime
import re
import socket
import ssl
import subprocess
import urllib.request

from harness.case import ProcessTest, report_of
from process.certificates_test import NEW_KEY, SIGNING
from harness.cluster import PATIENCE, wait_until
from harness.tools import require

DAY = 86400
SERVER = "subjectAltName = IP:127.0.0.1\nextendedKeyUsage = serverAuth\n"
CLIENT = "extendedKeyUsage = clientAuth\n"
AUTHORITY = "basicConstraints = critical,CA:TRUE\n"
EXPIRY = 'cairn_certificate_expiry_timestamp_seconds{{file="{}"}}'


class TlsFiles(ProcessTest):
    """One node with node.pem, node.key and trusted.pem. The authority "root" signs by default."""

    def setUp(self):
        self.cluster = self.make_cluster(1, http=True, etcd=True)
        self.folder = self.cluster.directory
        self.assertEqual(self.cluster.cairn("keys", "init").code, 0)
        self.edit("[cluster]", '[cluster]\nhttp_cert = "node.pem"\nhttp_key = "node.key"\n'
                  'http_client_ca = "trusted.pem"')
        self.put({"signing": SIGNING.encode(), "index": b""})
        self.make("root", AUTHORITY, by="root")
        self.make("first")
        self.good = self.files("first") | {"trusted.pem": self.read("root.pem")}
        self.put(self.good)

    def edit(self, old, new):
        self.cluster.config.write_text(self.cluster.config.read_text().replace(old, new, 1))

    def openssl(self, *words):
        return subprocess.run([require("openssl"), *words], cwd=self.folder, check=True,
                              capture_output=True).stdout

    def make(self, name, extensions=SERVER, by="root", begin=-DAY, end=400 * DAY):
        """Writes NAME.pem and NAME.key, and returns the expiry in Unix time."""
        (self.folder / "extensions").write_text(extensions)
        self.openssl("req", *NEW_KEY, "-subj", f"/CN={name}", "-keyout", f"{name}.key",
                     "-out", "request")
        now = datetime.datetime.now(datetime.timezone.utc)
        begin, end = (now + datetime.timedelta(seconds=seconds) for seconds in (begin, end))
        self.openssl("ca", "-batch", "-notext", "-config", "signing", "-extfile", "extensions",
                     *(("-selfsign",) if by == name else ("-cert", f"{by}.pem")),
                     "-keyfile", f"{by}.key", "-in", "request", "-out", f"{name}.pem",
                     "-startdate", f"{begin:%y%m%d%H%M%SZ}", "-enddate", f"{end:%y%m%d%H%M%SZ}")
        return int(end.timestamp())

    def read(self, *names):
        return b"".join((self.folder / name).read_bytes() for name in names)

    def files(self, name, *chain):
        return {"node.pem": self.read(*(f"{each}.pem" for each in (name, *chain))),
                "node.key": self.read(f"{name}.key")}

    def put(self, files):
        for name, content in files.items():
            (self.folder / name).write_bytes(content)

    def served(self, client=None):
        """Returns the names in the certificates of both ports; None if a request fails there."""
        context = ssl.create_default_context(cafile=self.folder / "root.pem")
        context.verify_flags = ssl.VERIFY_DEFAULT
        if client:
            context.load_cert_chain(self.folder / f"{client}.pem", self.folder / f"{client}.key")

        def name_at(port):
            try:
                with context.wrap_socket(socket.create_connection(("127.0.0.1", port), PATIENCE),
                                         server_hostname="127.0.0.1") as tls:
                    tls.sendall(b"GET /metrics HTTP/1.0\r\n\r\n")
                    return tls.getpeercert()["subject"][0][0][1] if tls.recv(1) else None
            except OSError:
                return None

        return {name_at(port) for port in (self.cluster.http_port(1), self.cluster.etcd_port(1))}

    def await_metric(self, sample, value):
        def has_it():
            url = f"https://127.0.0.1:{self.cluster.http_port(1)}/metrics"
            with urllib.request.urlopen(url, context=ssl._create_unverified_context()) as reply:
                found = re.search(f"(?m)^{re.escape(sample)} (.*)", reply.read().decode())
            self.assertIsNotNone(found, sample)
            return float(found[1]) == value

        wait_until(f"{sample} is {value}", has_it)

    def notes(self):
        return [note for note in report_of(self.cluster, 1)["notes"]
                if re.search(r"\.pem|\.key|_port", note)]

    def await_warning(self, pattern):
        line = re.compile(f"(?m)^node 1: .*{pattern}")
        wait_until(f"the status has {pattern}",
                   lambda: line.search(self.cluster.cairn("status").text))
        self.cluster[1].says(f"warning .*{pattern}")

    def reload(self, code):
        done = self.cluster.cairn("keys", "reload")
        self.assertEqual(done.code, code, done)
        return done.err

    def assert_rejected(self, cases):
        for why, files in cases:
            with self.subTest(why):
                self.put(self.good | files)
                self.assertRegex(self.reload(2), why)
                self.assertEqual(self.served(), {"first"})

    def test_an_expiry_shows_in_the_metrics_the_status_and_the_log(self):
        middle = self.make("middle", AUTHORITY, end=10 * DAY + 3600)
        other = self.make("other", AUTHORITY, by="other", end=20 * DAY + 3600)
        self.make("short", by="middle")
        self.put(self.files("short", "middle"))
        self.put({"trusted.pem": self.read("root.pem", "other.pem")})
        self.cluster.form()
        self.await_metric(EXPIRY.format("http_cert"), middle)
        self.await_metric(EXPIRY.format("http_client_ca"), other)
        self.await_warning(r'the certificate "/CN=middle" in \S+node.pem expires in 10 days, at 2')
        self.await_warning(r'the authority "/CN=other" in \S+trusted.pem expires in 20 days, at 2')
        self.put(self.good)
        self.reload(0)
        self.assertEqual(self.notes(), [])
        self.assertEqual(self.cluster[1].log().count("expires in"), 2)

    def test_a_node_loads_renewed_files_by_itself(self):
        self.make("past", end=-60)
        self.put(self.files("past"))
        self.cluster.form()
        self.await_warning(r"the certificate \S+node.pem expired at 2")
        renewed = self.make("renewed")
        self.make("other", AUTHORITY, by="other")
        self.make("client", CLIENT, by="other")
        self.put(self.files("renewed") | {"trusted.pem": self.read("root.pem", "other.pem")})
        wait_until("both ports are renewed", lambda: self.served("client") == {"renewed"})
        self.await_metric(EXPIRY.format("http_cert"), renewed)

        self.put({"node.pem": self.read("first.pem")})
        self.await_warning("keeps its old TLS settings: .*it is not the key of")
        self.await_metric("cairn_certificate_rejected", 1)
        self.assertEqual(self.served(), {"renewed"})
        self.put({"node.key": self.read("first.key")})
        self.await_metric("cairn_certificate_rejected", 0)
        self.assertEqual(self.served(), {"first"})

    def test_a_change_that_may_cut_off_clients_waits_for_a_reload(self):
        self.cluster.form()
        self.make("other", AUTHORITY, by="other")
        self.make("client", CLIENT)
        self.put({"trusted.pem": self.read("other.pem")})
        self.await_warning('it lacks the authority "/CN=root"; run `cairn keys reload`')
        self.assertEqual(self.served("client"), {"first"})
        self.make("next", by="other")
        self.put(self.files("next") | {"trusted.pem": self.read("other.pem", "root.pem")})
        self.await_warning("it is of a new authority; run `cairn keys reload`")
        self.assertEqual(self.served(), {"first"})
        self.reload(0)
        self.assertEqual(self.notes(), [])
        self.put({"root.pem": self.read("other.pem")})
        self.assertEqual(self.served(), {"next"})

    def test_each_mistake_in_a_file_is_named(self):
        self.cluster.form()
        pem, key, root = self.good.values()
        locked = ("-in", "first.key", "-aes128", "-passout", "pass:secret")
        der = self.openssl("x509", "-in", "first.pem", "-outform", "DER")
        self.assert_rejected([
            ("node.key: the key has a passphrase", {"node.key": self.openssl("pkey", *locked)}),
            ("node.key: the key has a passphrase", {"node.key": self.openssl("ec", *locked)}),
            ("node.key: .* DER, convert",
             {"node.key": self.openssl("pkey", "-in", "first.key", "-outform", "DER")}),
            ("node.pem: .* DER, convert", {"node.pem": der}),
            *((f"{name}: it has no .* in PEM", {name: b""}) for name in self.good),
            ("node.pem: it has no certificate in PEM", {"node.pem": key, "node.key": pem}),
            ("node.key: it has no valid private key in PEM", {"node.key": pem}),
            ("node.pem: it has no certificate in PEM", {"node.pem": self.read("request")}),
            ("trusted.pem: .* CR without LF", {"trusted.pem": root.replace(b"\n", b"\r")}),
            ("node.pem: .* UTF-16", {"node.pem": pem.decode().encode("utf-16")}),
            ("node.pem: it is larger than 1.0 MiB", {"node.pem": pem + b"\n" * 2**20}),
            ("node.pem: a certificate in it is damaged", {"node.pem": pem[:300]}),
            ("node.key: it has no valid private key", {"node.key": key[:100]}),
            ("must begin with the node's own certificate", {"node.pem": root + pem}),
            *(("trusted.pem: a certificate in it is not read", {"trusted.pem": bundle})
              for bundle in (root + b"> " + root, b"> " + root + root, root + root[1:],
                             root + root.replace(b"CERTIFICATE", b"PKCS7"))),
            ("trusted.pem: a certificate in it is damaged", {"trusted.pem": root + root[:300]}),
        ])

    def test_the_layout_of_a_bundle_hides_no_authority(self):
        self.cluster.form()
        self.make("other", AUTHORITY, by="other")
        self.make("client", CLIENT, by="other")
        root, other = self.read("root.pem"), self.read("other.pem")
        for bundle in (root + re.sub(rb"(?m)^", b"  ", other), root.rstrip() + other,
                       root.rstrip() + b"\xef\xbb\xbf" + other, root.rstrip() + b" " + other,
                       (root + other).replace(b"\n", b"\r\n")):
            self.put({"trusted.pem": bundle})
            self.reload(0)
            self.assertEqual(self.served("client"), {"first"})
        both = self.read("first.key", "first.pem")
        self.put({"node.pem": both, "node.key": both,
                  "trusted.pem": root + re.sub(rb"(?m)^", b"# ", other)})
        self.reload(0)
        self.assertEqual([self.served(), self.served("client")], [{"first"}, {None}])

    def test_files_that_clients_would_reject_replace_no_good_ones(self):
        self.make("middle", AUTHORITY)
        self.make("first", by="middle")
        self.good |= self.files("first", "middle")
        self.put(self.good)
        self.cluster.form()
        self.make("future", begin=DAY)
        self.make("client", "subjectAltName = IP:127.0.0.1\n" + CLIENT)
        self.make("elsewhere", "subjectAltName = DNS:elsewhere.example\n")
        self.make("past", AUTHORITY, end=-60)
        self.make("late", by="past")
        self.make("other", AUTHORITY, by="other")
        self.make("foreign", by="other")
        self.assert_rejected([
            ("it is not valid before", self.files("future")),
            ("it is not for servers", self.files("client")),
            ('it is not valid for "127.0.0.1"', self.files("elsewhere")),
            ("an authority in it has expired", self.files("late", "past")),
            ('it lacks the intermediate certificate "/CN=middle"', self.files("first")),
            ("none of its other certificates has signed", self.files("first", "other")),
            (r"no authority in \S+ has signed it", self.files("foreign")),
            ("it has no authority that is valid", {"trusted.pem": self.read("past.pem")}),
            ("it has no authority that is valid", {"trusted.pem": self.read("first.pem")}),
        ])
        self.put(self.good)
        self.edit('"node.pem"\nhttp_key = "node.key"', '"foreign.pem"\nhttp_key = "foreign.key"')
        self.reload(0)

    def test_the_status_shows_ports_that_are_down_after_a_start(self):
        self.put({"node.key": b""})
        with socket.create_server(("127.0.0.1", self.cluster.etcd_port(1))):
            self.cluster.form()
            self.await_warning("its TLS ports are down: .*node.key: it has no valid private key")
            self.await_warning("no etcd API for now: .*etcd_port")
        self.put(self.good)
        wait_until("both ports serve", lambda: self.served() == {"first"})
        self.assertEqual(self.notes(), [])
