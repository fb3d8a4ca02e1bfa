"""`cairn keys reload` takes new settings as a whole or not at all, and says which."""

import pathlib
import re
import ssl
import subprocess
import urllib.request

from harness.case import ProcessTest
from harness.tools import require

EC = ("ec", "-pkeyopt", "ec_paramgen_curve:P-256")


class Reload(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(1, http=True, etcd=True)
        self.folder = self.cluster.directory
        self.cluster.config.write_text(
            self.cluster.file_text() + 'http_cert = "old.pem"\nhttp_key = "old.key"\n')
        self.make("old", "rsa:2048")
        self.make("new", *EC)

    def openssl(self, *words):
        subprocess.run([require("openssl"), *words], cwd=self.folder, check=True,
                       capture_output=True)

    def make(self, name, *kind):
        self.openssl("req", "-x509", "-newkey", *kind, "-nodes", "-days", "2", "-subj", "/CN=cairn",
                     "-addext", "subjectAltName=IP:127.0.0.1",
                     "-keyout", f"{name}.key", "-out", f"{name}.pem")

    def change(self, old, new):
        self.cluster.config.write_text(self.cluster.config.read_text().replace(old, new))

    def reload(self, code):
        done = self.cluster.cairn("keys", "reload")
        self.assertEqual(done.code, code, done)
        return done.err

    def assert_serves(self, trust):
        for port in (self.cluster.http_port(1), self.cluster.etcd_port(1)):
            urllib.request.urlopen(f"https://127.0.0.1:{port}/metrics", context=trust).close()

    def trust(self, name):
        return ssl.create_default_context(cafile=self.folder / f"{name}.pem")

    def test_a_certificate_that_would_not_work_changes_nothing(self):
        self.assertEqual(self.cluster.cairn("keys", "init").code, 0)
        self.cluster.form()
        old = self.trust("old")
        table = self.cluster.cairn("keys", "new", "ann", "--out", self.folder / "ann.key").text
        self.cluster.config.write_text(self.cluster.config.read_text() + "\n" + table)
        (self.folder / "old.pem").write_bytes((self.folder / "new.pem").read_bytes())
        self.assertIn("old.key: it is not the key of", self.reload(2))
        self.make("old", "ec", "-pkeyopt", "ec_paramgen_curve:secp256k1")  # not in TLS 1.3
        self.assertIn("a handshake with it fails", self.reload(2))
        self.make("past", *EC)
        self.openssl("x509", "-in", "past.pem", "-signkey", "past.key", "-days", "0",
                     "-out", "old.pem")
        (self.folder / "past.key").replace(self.folder / "old.key")
        self.assertIn("it has expired", self.reload(2))
        self.assert_serves(old)
        self.assertEqual(self.cluster.cairn("get", "a", "--key", self.folder / "ann.key").code, 7)
        self.change('"old.', '"new.')
        self.reload(0)
        self.assert_serves(self.trust("new"))
        self.assertEqual(self.cluster.cairn("get", "a", "--key", self.folder / "ann.key").code, 3)

    def test_a_reload_that_withdraws_its_own_key_is_not_reported_as_unapplied(self):
        """Follows the replacement of the admin's key in docs/operate/security.md."""
        cluster, own = self.cluster, self.folder / "keys/client.key"
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        cluster.form()
        old = cluster.cairn("keys", "show", own, "--json").json["key"]
        self.change(f'key = "{old}"\n', "")
        self.assertEqual(cluster.cairn("keys", "new", "admin", "--add", cwd=self.folder).code, 0)
        done = cluster.cairn("keys", "reload", "--timeout", "10")
        self.assertEqual(done.code, 5, done)
        self.assertIn("no longer accepts your key", done.err)
        self.assertEqual(cluster.cairn("get", "k").code, 7)
        (self.folder / "admin.key").rename(own)
        done = cluster.cairn("keys", "reload", "--key", self.folder / "keys/node1.key")
        self.assertEqual(done.code, 0, done)
        cluster.put("k", "v")

    def test_a_cluster_without_keys_takes_a_new_certificate_too(self):
        self.cluster.form(lambda _: ["env", f"HOME={self.folder}"])
        self.change('"old.', '"~/new.')
        self.assertIn(f"{self.folder}/new.pem", self.reload(0))
        self.assert_serves(self.trust("new"))

    def test_a_setting_that_needs_a_restart_fails_each_reload_but_delays_no_client(self):
        self.assertEqual(self.cluster.cairn("keys", "init").code, 0)
        self.cluster.form()
        key = self.folder / "ann.key"
        ann = self.cluster.cairn("keys", "new", "ann", "--out", key).text
        text = self.cluster.config.read_text() + "\n" + ann
        changes = {
            "allow_faults": ("allow_faults = true", ""),
            "etcd_progress_seconds": ("[cluster]", "[cluster]\netcd_progress_seconds = 5"),
            "etcd_port": ("etcd_port", "# etcd_port"),
            "http_port": ("http_port", "# http_port"),
            "http_urls": ("[[node]]", '[[node]]\nhttp_urls = ["https://proxy.example"]'),
            "http_cert": ('http_cert = "old.pem"\nhttp_key = "old.key"', "")}
        # Other tests show that a reload applies these, or refuses the whole file.
        others = {"name", "key", "insecure", "plain_links", "http_key", "http_client_ca", "id",
                  "host", "client_port", "peer_port", "require_client_certificate"}
        page = pathlib.Path(__file__).parents[2] / "docs/reference/configuration.md"
        settings = re.findall(r"(?m)^\| `(\w+)` ", page.read_text().split("## `[[client]]`")[0])
        self.assertEqual(set(settings), others | set(changes))
        for name, (old, new) in changes.items():
            with self.subTest(name):
                changed = text.replace(old, new)
                if name == "http_cert":  # With keys, HTTP and etcd's API need TLS.
                    changed = re.sub(r"(http|etcd)_port.*", "", changed)
                self.cluster.config.write_text(changed)
                for _ in range(2):
                    self.assertRegex(self.reload(8), "restart this node to apply the change to .*"
                                     + name.replace("http_cert", "TLS"))
        self.assertEqual(self.cluster.cairn("get", "a", "--key", key).code, 3)
        self.cluster.config.write_text(text)
        self.reload(0)


class MissedFiles(ProcessTest):
    """Each node has its own copy of the cluster file."""

    def setUp(self):
        cluster = self.cluster = self.make_cluster(3)
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        self.plain = cluster.config.read_text() + "\n"
        self.key = cluster.directory / "ann.key"
        self.ann = cluster.cairn("keys", "new", "ann", "--out", self.key).text
        self.install(self.plain + self.ann, 1, 2, 3)
        cluster.form(lambda node: ["env", f"CAIRN_CONFIG={cluster.directory}/{node.id}.toml"])

    def install(self, text, *nodes):
        for name in ("cluster", *nodes):
            (self.cluster.directory / f"{name}.toml").write_text(text)

    def reload(self, code, *words):
        done = self.cluster.cairn("keys", "reload", *words)
        self.assertEqual(done.code, code, done)
        return done

    def test_a_revocation_that_misses_nodes_names_them_and_the_client(self):
        self.install(self.plain)
        err = self.reload(6).err
        self.assertEqual(err.count('still has client "ann"'), 3, err)
        self.assertRegex(err, "reload: .* is not in effect on nodes 1, 2 and 3")
        self.assertEqual([line["ok"] for line in self.reload(6, "--json").lines], [False] * 3)
        self.install(self.plain, 1, 3)
        self.assertRegex(self.reload(6).err, 'node 2: .*still has client "ann"')
        self.install(self.plain, 2)
        self.assertNotIn("not in effect", self.reload(0).err)
        self.assertEqual(self.cluster.cairn("put", "k", "v", "--key", self.key).code, 7)

    def test_a_pending_restart_does_not_hide_a_missed_revocation(self):
        self.install((self.plain + self.ann).replace("allow_faults = true", ""), 1, 2, 3)
        self.reload(8)
        self.install(self.plain)
        self.assertRegex(self.reload(6).err, "(?s)has other clients.*restart nodes 1, 2 and 3")

    def test_other_changes_of_access_that_miss_a_node_fail_too(self):
        current = self.plain + self.ann
        for stale, difference in (
            (self.plain, 'lacks client "ann"'),
            (current.replace('"writer"', '"admin"'), 'has different settings for client "ann"'),
            (current.replace("[cluster]", "[cluster]\nplain_links = true"),
             "still has plain_links"),
        ):
            self.install(stale, 2)
            self.install(current)
            lines = self.reload(6, "--json").lines
            self.assertEqual([(line["ok"], line["differences"]) for line in lines],
                             [(True, []), (False, [difference]), (True, [])])
