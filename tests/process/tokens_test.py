"""HTTP and the API of etcd in a cluster with keys: TLS, tokens, roles and prefixes."""

import base64
import json
import os
import re
import ssl
import subprocess
import urllib.error
import urllib.request

from harness.case import ProcessTest
from harness.tools import require


def encoded(text):
    return base64.b64encode(text.encode()).decode()


class WithTokens:
    """One node under TLS, with tokens for "admin" and for "billing", which has a prefix."""

    def setUp(self):
        self.cluster = self.make_cluster(1, http=True, etcd=True)
        folder = self.cluster.directory
        self.make_certificate()
        self.assertEqual(self.cluster.cairn("keys", "init").code, 0)
        text = self.cluster.config.read_text()
        text = text.replace("[cluster]", '[cluster]\nhttp_cert = "http.pem"\nhttp_key = "http.key"', 1)
        self.tokens = {}
        for name in ("admin", "billing"):
            if name != "admin":
                table = self.cluster.cairn("keys", "new", name, "--out", str(folder / f"{name}.key"))
                text += "\n" + table.text + 'prefixes = ["billing/"]\n'
            made = self.cluster.cairn("keys", "token", "--json").json
            self.tokens[name] = made["token"]
            text += f'token_sha256 = "{made["token_sha256"]}"\n'
        self.cluster.config.write_text(text)
        self.cluster.form()

    def make_certificate(self):
        folder = self.cluster.directory
        subprocess.run(
            [require("openssl"), "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2",
             "-subj", "/CN=cairn",
             "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", folder / "http.key",
             "-out", folder / "http.pem"], check=True, capture_output=True)
        self.trust = ssl.create_default_context(cafile=folder / "http.pem")

    def ask(self, path, who=None, data=None, port=None, scheme="https"):
        """Status and text."""
        port = port or self.cluster.http_port(1)
        request = urllib.request.Request(f"{scheme}://127.0.0.1:{port}{path}", data)
        if who:
            request.add_header("Authorization", f"Bearer {self.tokens.get(who, who)}")
        try:
            with urllib.request.urlopen(request, timeout=60, context=self.trust) as reply:
                return reply.status, reply.read().decode()
        except urllib.error.HTTPError as error:
            with error:
                return error.code, error.read().decode()


class Tokens(WithTokens, ProcessTest):
    def test_a_token_has_the_rights_of_its_client(self):
        self.assertEqual(self.ask("/livez"), (200, "ok\n"))
        self.assertIn("main.js", self.ask("/")[1], "the page itself is for everybody")
        for path, data in (("/status", None), ("/keys?prefix=", None), ("/put?key=billing/1", b"x")):
            self.assertEqual(self.ask(path, None, data)[0], 401)
            self.assertEqual(self.ask(path, "0" * 64, data)[0], 401)
        self.assertEqual(self.ask("/put?key=secret", "admin", b"treasure")[0], 200)
        self.assertEqual(self.ask("/put?key=billing/1", "billing", b"2")[0], 200)
        self.assertEqual(self.ask("/put?key=secret", "billing", b"x")[0], 403)
        self.assertEqual(self.ask("/keys?prefix=", "billing")[0], 403)
        self.assertEqual(self.ask("/fault?do=pause", "billing", b"")[0], 403)
        self.assertEqual(self.ask("/events", "billing")[0], 403)
        self.assertIn('"2"', self.ask("/keys?prefix=billing/", "billing")[1])
        chain = self.ask("/chain", "billing")[1]
        self.assertIn("billing/1", chain)
        self.assertIn('"hidden"', chain)
        self.assertNotIn("secret", chain)
        self.assertIn("secret", self.ask("/chain", "admin")[1])
        self.assertEqual(self.cluster.cairn("history", "billing/1", "--json").json["author"], "billing")
        with self.assertRaises(OSError):
            self.ask("/livez", scheme="http")
        # Who is taken out of the file has no access from then on.
        text = self.cluster.config.read_text()
        self.cluster.config.write_text("".join(text.splitlines(True)[:-1]))
        self.assertEqual(self.cluster.cairn("keys", "reload").code, 0)
        self.assertEqual(self.ask("/status", "billing")[0], 401)
        self.assertEqual(self.ask("/status", "admin")[0], 200)

    def test_a_renewed_certificate_is_used_after_a_reload(self):
        self.make_certificate()
        with self.assertRaises(urllib.error.URLError):
            self.ask("/livez")
        self.assertEqual(self.cluster.cairn("keys", "reload").code, 0)
        self.assertEqual(self.ask("/livez")[0], 200)
        self.assertEqual(self.ask("/health", port=self.cluster.etcd_port(1))[0], 200)

    def test_a_client_changes_its_own_table(self):
        text = self.cluster.config.read_text()
        token = re.search('token_sha256 = "(.*)"', text)[1]
        self.cluster.config.write_text(text.replace(token, "0" * 64))
        self.assertEqual(self.cluster.cairn("keys", "reload").code, 0)
        self.assertEqual(self.ask("/status", "admin")[0], 401)

    def test_a_client_of_etcd_logs_in_with_its_name_and_its_token(self):
        def call(path, message, who=None):
            status, text = self.ask(f"/v3/{path}", who, json.dumps(message).encode(),
                                    self.cluster.etcd_port(1))
            return status, json.loads(text)

        put = {"key": encoded("billing/1"), "value": encoded("1")}
        self.assertEqual(call("kv/put", put), (401, {
            "error": "etcdserver: invalid auth token", "message": "etcdserver: invalid auth token",
            "code": 16}))
        self.assertTrue(call("auth/status", {})[1]["enabled"])
        self.assertEqual(self.ask("/readyz", port=self.cluster.etcd_port(1))[0], 200)
        lock = {"name": encoded("billing/lock")}
        self.assertEqual(call("lock/lock", lock)[0], 401)
        self.assertEqual(call("lock/lock", lock, "billing")[0], 200)
        self.assertEqual(call("lock/lock", {"name": encoded("secret")}, "billing")[0], 403)
        self.assertEqual(call("election/observe", {"name": encoded("secret")}, "billing")[0], 403)
        self.assertEqual(call("cluster/member/list", {"linearizable": True}, "billing")[0], 200)
        login = {"name": "billing", "password": self.tokens["billing"]}
        self.assertEqual(call("auth/authenticate", {**login, "name": "admin"})[0], 400)
        status, reply = call("auth/authenticate", login)
        self.assertEqual(status, 200)
        self.assertEqual(call("kv/put", put, reply["token"])[0], 200)
        self.assertEqual(self.ask("/status", reply["token"])[0], 200)
        self.assertEqual(call("kv/put", {**put, "key": encoded("secret")}, reply["token"])[0], 403)
        self.assertEqual(self.cluster.get("billing/1"), b"1")

    def test_etcdctl_logs_in_and_has_the_rights_of_its_client(self):
        def ctl(who, *words):
            return subprocess.run(
                [require("etcdctl"),
                 "--endpoints", f"https://127.0.0.1:{self.cluster.etcd_port(1)}",
                 "--cacert", self.cluster.directory / "http.pem", "--user", f"{who}:{self.tokens[who]}", *words],
                env={**os.environ, "ETCDCTL_API": "3"}, capture_output=True, text=True, timeout=60, check=False)

        self.assertEqual(ctl("admin", "put", "secret", "treasure").returncode, 0)
        self.assertEqual(ctl("billing", "put", "billing/1", "2").returncode, 0)
        self.assertEqual(ctl("billing", "get", "billing/1").stdout, "billing/1\n2\n")
        self.assertIn("permission denied", ctl("billing", "get", "secret").stderr)
        # It ends after one change.
        watch = ctl("billing", "watch", "--rev=1", "billing/1", "--", "sh", "-c", "echo changed; kill $PPID")
        self.assertIn("changed", watch.stdout, watch.stderr)
