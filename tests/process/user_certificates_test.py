"""Users with certificates: odd names, pins, cairn:any-certificate, and a new authority."""

import hashlib
import shutil
import subprocess

from harness.tools import require
from harness.users import ACCEPTED, FORBIDDEN, UNKNOWN_CERTIFICATE, UNKNOWN_TOKEN, UserTest

ANY = "cairn:any-certificate"


class UserCertificates(UserTest):
    """One node, which also trusts a team's own authority."""

    def setUp(self):
        self.form(1)
        self.make("team", "/CN=team", ())
        with (self.folder / "certs/ca.pem").open("a") as file:
            file.write((self.folder / "team.pem").read_text())
        self.must("keys", "reload")

    def openssl(self, *words):
        return subprocess.run([require("openssl"), *words], cwd=self.folder, check=True,
                              capture_output=True).stdout

    def make(self, file, subject, signer=("-CA", "team.pem", "-CAkey", "team-key.pem")):
        """Returns the pin of the new certificate."""
        self.openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                     "-nodes", "-days", "2", "-utf8", "-subj", subject, *signer,
                     "-keyout", f"{file}-key.pem", "-out", f"{file}.pem")
        key = self.openssl("pkey", "-in", f"{file}-key.pem", "-pubout", "-outform", "DER")
        return hashlib.sha256(key).hexdigest()

    def assert_puts(self, key="a/1", **expected):
        self.assertEqual({file: self.puts(key, certificate=file) for file in expected}, expected)

    def test_a_wrong_file_gets_an_answer_in_json_and_changes_no_user(self):
        self.must("user", "add", "ann")
        users = self.users()
        (self.folder / "directory").mkdir()
        (self.folder / "empty").write_bytes(b"")
        self.make("ann", "/CN=ann")
        (self.folder / "cut").write_bytes((self.folder / "ann.pem").read_bytes()[:-32])
        (self.folder / "binary").write_bytes(bytes(range(255, -1, -1)))
        paths = (b"no/such \xff file", "directory", "empty", "cut", "binary", "ann.key")
        for command in (("add", "bob"), ("renew", "ann")):
            for option in ("--out", "--certificate"):
                for path in paths:
                    with self.subTest(command=command, option=option, path=path):
                        done = self.cairn("user", *command, option, path, "--json")
                        self.assertIn(done.code, range(1, 20), done)
                        self.assertFalse(done.json["ok"], done)
                        self.assertTrue(done.json["message"], done)
        self.assertEqual(self.users(), users)

    def test_a_file_of_certificates_is_used_whole_or_refused(self):
        pins = [self.make(file, "/CN=ann") for file in ("old", "new")]
        self.make("bob", "/CN=bob")
        old, new, bob, team, key = ((self.folder / f"{file}.pem").read_text()
                                    for file in ("old", "new", "bob", "team", "old-key"))
        self.must("user", "add", "ann")
        for text, expected in ((old + team, pins[:1]), (old + new, pins), (key + old, pins[:1]),
                               (old + team + new + team, pins), (f"name=ann\n{new}end", pins[1:]),
                               (old + bob, None), (team + old, None), (old + new[:-40], None)):
            with self.subTest(text):
                before = self.users()["ann"]["certificates"]
                (self.folder / "all.pem").write_text(text)
                self.must("user", "renew", "ann", "--certificate", "all.pem",
                          code=0 if expected else 2)
                self.assertEqual(self.users()["ann"]["certificates"], expected or before)

    def test_no_command_creates_a_client_that_accepts_a_strangers_certificate(self):
        commands = ("keys new {} --add", "keys token --add {}", "keys certs {}", "keys new {}",
                    "user add {}", "user add {} --with token", "user add {} --with certificate")
        names = [f"client{number}" for number in range(len(commands))]
        for name, command in zip(names, commands):
            printed = self.must(*command.format(name).split()).text
            if printed.startswith("[[client]]"):
                with self.cluster.config.open("a") as file:
                    file.write(f"\n{printed}")
            self.make(f"strange-{name}", f"/CN={name}")
        self.must("keys", "reload")
        self.assertLessEqual(set(names), set(self.users()))
        self.assert_puts(**{f"strange-{name}": UNKNOWN_CERTIFICATE for name in names})

    def test_the_generated_admin_accepts_only_the_certificate_that_cairn_issues_for_it(self):
        self.make("stranger", "/CN=admin")
        self.assert_puts(stranger=UNKNOWN_CERTIFICATE)
        self.must("user", "add", ANY, "--prefix", "a/")
        self.assert_puts(stranger=UNKNOWN_CERTIFICATE)
        self.assertIn("certificate_sha256 = []", self.must("member", "list", "--toml").text)
        for options in (["--keys"], ["--hosts", "db1,db2,db3"]):
            folder = self.folder / options[0].strip("-")
            self.must("init", folder, *options)
            self.assertIn("certificate_sha256 = []", (folder / "cluster.toml").read_text())
        self.must("keys", "certs", "admin")
        self.must("keys", "reload")
        shutil.copy(self.folder / "certs/admin.pem", self.folder / "own.pem")
        shutil.copy(self.folder / "certs/admin.key", self.folder / "own-key.pem")
        self.assert_puts(stranger=UNKNOWN_CERTIFICATE, own=ACCEPTED)
        self.edit(self.users()["admin"]["certificates"][0], "0" * 64)
        report = self.must("keys", "certs", "--renew", "--json", code=8).json
        self.must("keys", "certs")
        self.assertEqual([client["state"] for client in report["clients"]], ["withdrawn"])
        without_table = self.cluster.config.read_text()
        self.must("keys", "certs", "former")
        self.cluster.config.write_text(without_table)
        self.assertIn("refuses", self.must("keys", "certs", "former", code=2).err)
        self.assertIn("refuses", self.must("keys", "certs", "admin", code=2).err)

    def test_any_name_works_and_only_with_the_pinned_key(self):
        for subject, name in (("/CN=system:node:worker7", "system:node:worker7"),
                              ('/CN=Zoë "Z" O\'Neil', 'Zoë "Z" O\'Neil'),
                              (r"/CN=..\/up", "../up"), ("/CN=*.example.org", "*.example.org"),
                              ("/O=no name", None), ("/CN=two/CN=admin", None)):
            with self.subTest(subject):
                pin = self.make("own", subject)
                self.make("twin", subject)
                name = name or f"sha256:{pin}"
                self.assert_puts(own=UNKNOWN_CERTIFICATE)
                self.must("user", "add", name, "--certificate", "own.pem", "--prefix", "a/")
                self.assertEqual(self.users()[name]["certificates"], [pin])
                self.assert_puts(own=ACCEPTED, twin=UNKNOWN_CERTIFICATE)
                self.assert_puts("b/1", own=FORBIDDEN)
        self.assertEqual(list(self.folder.glob("*.key")), [])

    def test_new_pins_withdraw_the_certificate_of_a_user_and_of_a_file_client(self):
        pins = {file: self.make(file, "/CN=system:app") for file in ("old", "new")}
        first = self.cluster.config.read_text("utf-8")

        def pin_in_file(*files):
            line = f"certificate_sha256 = {[pins[file] for file in files]}" if files else ""
            self.cluster.config.write_text(
                f'{first}\n[[client]]\nname = "system:app"\nrole = "writer"\n{line}\n', "utf-8")
            self.must("keys", "reload")

        def pin_user(*files):
            self.must("user", "renew", "system:app",
                      *(f"--certificate={file}.pem" for file in files))

        def check(pin):
            self.assert_puts(old=ACCEPTED, new=ACCEPTED)
            pin("old", "new")
            self.assert_puts(old=ACCEPTED, new=ACCEPTED)
            lost, kept = (self.etcd_watch("a/1", certificate=file) for file in pins)
            pin("new")
            self.assert_puts(old=UNKNOWN_CERTIFICATE, new=ACCEPTED)
            self.assert_ends_without_events(lost)
            self.assertIn(b"events", kept.readline())

        pin_in_file()
        check(pin_in_file)
        self.cluster.config.write_text(first, "utf-8")
        self.must("keys", "reload")
        token = self.must("user", "add", "ops", "--role", "admin", "--with", "token").text.strip()
        user = {"name": "system:app", "options": {"no_password": True}}
        self.assertEqual(self.etcd("auth/user/add", user, token=token).status, 200)
        self.assert_puts(old=FORBIDDEN)
        self.must("user", "grant", "system:app", "--role", "writer")
        check(pin_user)

    def test_any_certificate_admits_only_free_names(self):
        for file in ("free", "other", "user", "filed", "node2"):
            self.make(file, f"/CN={file}")
        self.make("twin", "/CN=user")
        self.make("reserved", f"/CN={ANY}")
        self.make("forged", "/CN=sha256:00")
        self.make("nameless", "/O=team")
        self.must("user", "add", "user", "--certificate", "user.pem", "--prefix", "b/")
        first = self.cluster.config.read_text("utf-8")
        self.cluster.config.write_text(f'{first}\n[[client]]\nname = "filed"\nrole = "reader"\n')
        self.must("keys", "reload")
        self.must("user", "add", ANY, "--prefix", "a/")
        self.assert_puts(user=FORBIDDEN, filed=FORBIDDEN, nameless=ACCEPTED, free=ACCEPTED,
                         other=ACCEPTED, **dict.fromkeys(("twin", "node2", "reserved", "forged"),
                                                         UNKNOWN_CERTIFICATE))
        self.assertEqual(len({each["author"] for each in
                              self.must("history", "a/1", "--json").lines}), 3)
        self.assert_puts("b/1", free=FORBIDDEN)

        self.cluster.config.write_text(first, "utf-8")
        for _ in ("the first reload", "a repeated reload"):
            reloaded = self.cairn("keys", "reload")
            self.assertNotEqual(reloaded.code, 0)
            self.assertRegex(reloaded.err, 'cairn user remove "?filed')
        watch = self.etcd_watch("a/1", certificate="other")
        for name in ("filed", "user", "other"):
            removed = self.must("user", "remove", name).err
            self.assertIn("Removed" if name == "user" else "There was no user", removed)
            self.assertEqual(self.users()[name]["source"], "removed")
        self.assert_puts(free=ACCEPTED, **dict.fromkeys(("filed", "user", "twin", "other"),
                                                        UNKNOWN_CERTIFICATE))
        self.assert_ends_without_events(watch)
        self.must("keys", "reload")
        self.must("user", "add", "user", "--certificate", "twin.pem", "--prefix", "a/")
        self.assert_puts(twin=ACCEPTED, user=UNKNOWN_CERTIFICATE)
        self.must("user", "remove", ANY)
        self.assert_puts(free=UNKNOWN_CERTIFICATE, twin=ACCEPTED)
        self.assertEqual(set(self.users()), {"admin", "user"})

    def test_a_token_and_a_login_need_a_certificate_if_the_file_requires_it(self):
        self.make("any", "/CN=anybody")
        token = self.must("user", "add", "app", "--with", "key,token").text.strip()
        self.must("user", "add", "person", "--with", "password", stdin=b"secret")
        lost = self.etcd_watch("a/1", token=token)
        self.edit("[cluster]\n", "[cluster]\nrequire_client_certificate = true\n")
        self.must("keys", "reload")
        self.assertEqual(self.puts("a/1", token=token), UNKNOWN_CERTIFICATE)
        self.assertEqual(self.puts("a/1", token="wrong", certificate="any"), UNKNOWN_TOKEN)
        self.assertEqual(self.puts("a/1", token=token, certificate="any"), ACCEPTED)
        self.assertIsNone(self.log_in("person", "secret"))
        self.assertIsNone(self.log_in("app", token))
        self.assertTrue(self.log_in("person", "secret", certificate="any"))
        self.must("put", "a/1", "", "--key", "app.key")
        for port, path in ((self.cluster.http_port(1), "/readyz"),
                           (self.cluster.etcd_port(1), "/metrics")):
            self.assertEqual(self.request(port, path).status, 200)
        self.assert_ends_without_events(lost)
        self.assertIn("require_client_certificate", self.must("member", "list", "--toml").text)
        self.edit("http_client_ca", "# http_client_ca")
        self.assertIn("http_client_ca", self.must("keys", "reload", code=2).err)

    def test_no_client_is_locked_out_while_the_authority_is_replaced(self):
        """Follows "Replace the authority" in docs/operate/security.md."""
        certs = self.folder / "certs"

        def keep_file_client(name):
            shutil.copy(certs / "kube.pem", self.folder / f"{name}.pem")
            shutil.copy(certs / "kube.key", self.folder / f"{name}-key.pem")

        self.must("keys", "certs", "kube")
        self.must("keys", "reload")
        keep_file_client("old_kube")
        self.must("user", "add", "app", "--with", "certificate")
        for suffix in (".pem", "-key.pem"):
            (self.folder / f"app{suffix}").rename(self.folder / f"old_app{suffix}")
        old = certs.rename(self.folder / "certs.old")
        self.edit("http_client_ca", "# http_client_ca")
        self.must("keys", "certs", "kube")
        keep_file_client("kube")
        new = (certs / "ca.pem").read_text()
        (certs / "ca.pem").write_text(new + (old / "ca.pem").read_text())
        self.must("keys", "reload")
        self.must("user", "renew", "app", "--with", "certificate", "--certificate", "old_app.pem")
        self.assert_puts(old_kube=ACCEPTED, kube=ACCEPTED, old_app=ACCEPTED, app=ACCEPTED)
        (certs / "ca.pem").write_text(new)
        self.must("keys", "reload")
        self.assert_puts(kube=ACCEPTED, app=ACCEPTED)
        for file in ("old_kube", "old_app"):
            with self.assertRaises(OSError):
                self.puts("a/1", certificate=file)
