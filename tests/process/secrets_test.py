"""No message repeats a secret that was given in the wrong place."""

import base64
import itertools
import re

from harness.case import ProcessTest
from harness.cluster import clean_environment, run_cairn


class MisplacedSecrets(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(1, http=True)
        for words in (("init",), ("certs",)):
            self.assertEqual(self.cluster.cairn("keys", *words).code, 0)
        self.key = (self.cluster.directory / "keys" / "client.key").read_text().strip()
        self.pem = (self.cluster.directory / "certs" / "ca.key").read_text().strip()
        self.token = re.search("[0-9a-f]{64}", self.cluster.cairn("keys", "token").text)[0]
        self.halves = re.findall(r"secret (\S+)", self.key)
        self.files = [self.key, self.pem, base64.b64encode(self.key.encode()).decode()]
        self.secrets = [*self.files, self.token, self.halves[0]]

    def check(self, *words, message="", stdin=b"", **variables):
        """The command must exit with 2, and print no part of a secret."""
        environment = clean_environment(**{"CAIRN_CONFIG": self.cluster.config, **variables})
        done = run_cairn(*words, environment=environment, cwd=self.cluster.directory, stdin=stdin)
        output = done.text + done.err
        for secret in (*self.halves, self.token, self.files[2], *self.pem.splitlines()[1:-1]):
            for at in range(0, len(secret) - 16, 8):
                self.assertNotIn(secret[at:at + 16], output, done)
        self.assertEqual((done.code, message in output), (2, True), done)

    def test_a_secret_in_place_of_a_key_file_or_a_cluster_file(self):
        for secret in self.secrets:
            for words in (("get", "color"), ("get", "color", "--json"),
                          ("server", "1", "--log", "json")):
                self.check(*words, message="path", CAIRN_KEY=secret)
                self.check(*words, message="path", CAIRN_CONFIG=secret)
                self.check(*words, f"--key={secret}", message="path")
            self.check("keys", "show", "--", secret, message="path")

    def test_a_secret_in_place_of_a_path_to_read(self):
        for secret, form in itertools.product(self.secrets, ((), ("--json",))):
            for words in (("inspect",), ("verify",), ("restore", "--out", "new"), ("recover",),
                          ("import", "--out", "new"), ("backup", "verify"), ("prove", "show"),
                          ("prove", "verify", "--cluster-key", "cairn/" + "0" * 64)):
                self.check(*words, *form, "--", secret, message="path")

    def test_a_hidden_path_leaves_the_json_fields_as_they_are(self):
        for words in (("verify",), ("prove", "verify", "--cluster-key", "cairn/" + "0" * 64)):
            plain, hidden = (self.cluster.cairn(*words, "--json", path).json
                             for path in ("missing", self.token))
            self.assertEqual(list(hidden), list(plain))
            self.assertIn("blocks" if words == ("verify",) else "file", hidden)

    def test_a_key_file_in_place_of_any_other_argument(self):
        for secret in self.files:
            for words in (("verify", "--"), ("restore", "--out", "new", "--"), ("dev", "--"),
                          ("prove", "show", "--"), ("server", "1", "--data"),
                          ("server", "1", "--listen"), ("keys", "new", "ann", "--out"),
                          ("member", "add", "2", "--host"), ("put", "a", "b", "--lease")):
                self.check(*words, secret, message="path")

    def test_a_secret_that_the_parser_rejects(self):
        for secret in self.secrets:
            for words in ((), ("status",), ("get", "color", "--node"), ("status", "--timeout"),
                          ("server", "1", "--log")):
                self.check(*words, secret)
            self.check("verify", "-", "--cluster-key", secret, stdin=b"cairnbak")

    def test_a_secret_in_the_cluster_file(self):
        text = self.cluster.config.read_text()
        client = '\n[[client]]\nname = "ann"\nrole = "reader"\n'
        one_line = self.pem.replace("\n", "\\n")
        for wrong in (re.sub("http_key = .*", lambda _: f'http_key = """{self.pem}"""', text),
                      re.sub("http_key = .*", lambda _: f'http_key = "{one_line}"', text),
                      text + f'{client}key = """{self.key}"""',
                      text + f'{client}token = "{self.token}"',
                      text + f'{client}password = "{self.token[:24]}"',
                      text + f'{client}token_sha256 = "{self.token[:24]}"',
                      text.replace("http_port", f'http_urls = ["https://a:{self.token[:24]}@b"]\n'
                                   "http_port"),
                      self.token):
            self.cluster.config.write_text(wrong)
            self.check("status", message="cluster.toml:")

    def test_a_token_in_place_of_a_lease_id_or_a_name(self):
        before = self.cluster.config.read_text()
        for words in (("put", "a", "b", "--lease"), ("lease", "ttl"), ("lease", "revoke"),
                      ("lease", "keep-alive"), ("retain",), ("keys", "token", "--add"),
                      ("keys", "new", "--add"), ("keys", "certs")):
            self.check(*words, self.token)
        self.check("txn", stdin=f"\nput a b --lease={self.token}".encode())
        self.assertEqual(self.cluster.config.read_text(), before)

    def test_a_file_with_a_token_as_input(self):
        self.check("import", "-", "--out", "new", stdin=self.token.encode())
        self.cluster.form()
        for command in ("batch", "txn"):
            self.check(command, stdin=self.token.encode())

    def test_a_key_file_is_still_a_valid_value(self):
        self.cluster.form()
        for secret in self.files:
            self.assertEqual(self.cluster.cairn("put", "--", "a", secret).code, 0)
            self.assertEqual(self.cluster.cairn("cas", "--", "a", secret, secret + "!").code, 0)
            self.assertEqual(self.cluster.get("a"), secret.encode() + b"!")
