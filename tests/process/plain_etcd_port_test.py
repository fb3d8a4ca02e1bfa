"""The etcd port without TLS, as on a private network of containers."""

from harness.case import ProcessTest
from harness.etcd_port import EtcdPort, b64

PUT = {"key": b64("color"), "value": b64("green")}


class PlainEtcdPort(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(1, etcd=True)

    def add_keys(self):
        self.assertEqual(self.cluster.cairn("keys", "init").code, 0)
        return self.cluster.cairn("keys", "token", "--add", "admin").text.strip()

    def start_insecure(self):
        cluster = self.cluster
        cluster.server_words = ("--listen", "0.0.0.0")
        done = cluster.cairn("server", "1", *cluster.server_words)
        self.assertEqual((done.code, "insecure = true" in done.err), (2, True), done)
        text = cluster.config.read_text("utf-8")
        cluster.config.write_text(text.replace("[cluster]", "[cluster]\ninsecure = true"), "utf-8")
        cluster.form()

    def test_insecure_opens_the_port_with_a_warning_but_not_to_web_pages(self):
        self.start_insecure()
        self.cluster[1].says(r"etcd's API on 0\.0\.0\.0:\d+ without keys")
        page = EtcdPort(self.cluster, 1, Origin="http://example.org")
        self.assertIn("pages in a browser", page.call("kv/put", PUT)["message"])
        EtcdPort(self.cluster, 1).call("kv/put", PUT)
        self.assertEqual(self.cluster.get("color"), b"green")

    def test_with_keys_the_port_still_needs_a_password(self):
        token = self.add_keys()
        self.start_insecure()
        self.cluster[1].says("without TLS")
        self.assertEqual(EtcdPort(self.cluster, 1).call("kv/put", PUT)["code"], 16)
        EtcdPort(self.cluster, 1, Authorization=token).call("kv/put", PUT)
        self.assertEqual(self.cluster.get("color"), b"green")

    def test_missing_credentials_are_not_reported_as_a_wrong_password(self):
        user = "--user=admin:" + self.add_keys()
        port = EtcdPort(self.cluster.form(), 1)
        # Older releases of etcdctl make this call without credentials for --cluster.
        self.assertIn("in --endpoints instead", port.ctl("member", "list").stderr)
        self.assertNotIn("invalid", port.ctl(user, "endpoint", "status", "--cluster").stderr)
        self.assertEqual(port.ctl(user, "endpoint", "status").returncode, 0)
        self.assertIn("user name is empty", port.ctl("get", "a").stderr)
        self.assertIn("invalid user ID or password", port.ctl(user + "x", "get", "a").stderr)
