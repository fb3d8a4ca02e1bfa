"""`cairn user`: credentials, rights, refusals, secrets, and what keeps or restores the users."""

import base64
import hashlib
import itertools
import json
import shutil
import signal

from harness.cluster import PATIENCE, wait_until
from harness.samples import SAMPLES, unpack
from harness.users import (ACCEPTED, DENIED, FORBIDDEN, UNKNOWN_CERTIFICATE, UNKNOWN_TOKEN,
                           UserTest)

USAGE, NOT_FOUND, UNAVAILABLE, INTEGRITY, PARTLY_DONE = 2, 3, 4, 6, 8
PASSWORD = "correct horse é"


class Users(UserTest):
    def test_every_node_accepts_and_refuses_each_credential_at_once(self):
        cluster = self.form(3)

        def create(command, folder, *words):
            """Returns a function that tries the new credentials at a node."""
            token = self.must("user", command, "app", "--with", "key,token,certificate", *words)
            (self.folder / folder).mkdir()
            for name in ("app.key", "app.pem", "app-key.pem"):
                path = (self.folder / name).rename(self.folder / folder / name)
                self.assertEqual(path.stat().st_mode & 0o077 == 0, name != "app.pem", name)
            return lambda key, node: (
                self.cairn("put", key, "", "--key", f"{folder}/app.key", "--node", node).code,
                self.puts(key, node, token=token.text.strip()),
                self.puts(key, node, certificate=f"{folder}/app"))

        def assert_all(attempt, key, expected):
            self.assertEqual([attempt(key, node) for node in cluster.nodes], [expected] * 3, key)

        accepted, forbidden = (0, ACCEPTED, ACCEPTED), (DENIED, FORBIDDEN, FORBIDDEN)
        unknown = (DENIED, UNKNOWN_TOKEN, UNKNOWN_CERTIFICATE)
        first = create("add", "first", "--prefix", "a/")
        assert_all(first, "a/1", accepted)
        assert_all(first, "b/1", forbidden)
        self.assertEqual(self.must("history", "a/1", "--json").lines[0]["author"],
                         self.users()["app"]["author"])
        self.must("user", "grant", "app", "--prefix", "b/")
        assert_all(first, "b/1", accepted)
        self.must("user", "revoke", "app", "--prefix", "a/")
        assert_all(first, "a/1", forbidden)
        second = create("renew", "second")
        assert_all(second, "b/1", accepted)
        assert_all(first, "b/1", unknown)

        self.must("user", "renew", "app", "--with", "password", stdin=f"{PASSWORD}\r\n".encode())
        assert_all(second, "b/1", (0, UNKNOWN_TOKEN, ACCEPTED))
        self.assertIsNone(self.log_in("app", PASSWORD + "x"))
        login = self.log_in("app", PASSWORD, 3)
        self.assertEqual([self.puts("b/1", node, token=login) for node in (1, 2)], [ACCEPTED] * 2)
        self.assertEqual(self.puts("b/1", token="correct horse"), UNKNOWN_TOKEN)
        self.must("user", "renew", "app", "--with", "password", stdin=PASSWORD.encode())
        self.assertEqual(self.puts("b/1", 2, token=login), UNKNOWN_TOKEN)

        self.must("user", "remove", "app")
        assert_all(second, "b/1", unknown)
        self.assertIsNone(self.log_in("app", PASSWORD))
        self.must("user", "add", "app", "--read-prefix", "c/")
        assert_all(second, "b/1", unknown)
        self.assertEqual([grant["from"] for grant in self.users()["app"]["grants"]], ["c/"])

    def test_a_revocation_ends_only_the_watches_that_needed_the_right(self):
        cluster = self.form(3)
        token = self.must("user", "add", "app", "--with", "key,token", "--read-prefix", "lost",
                          "--read-prefix", "kept").text.strip()
        cluster.put("lost", "before")
        native = [self.background(f"watch{node}", "watch", "lost", "--from", 1, "--node", node,
                                  "--key", "app.key") for node in cluster.nodes]
        for _, path in native:
            self.await_text(path, "before")
        lost, kept = ([self.etcd_watch(key, node, token=token) for node in cluster.nodes]
                      for key in ("lost", "kept"))
        self.must("user", "revoke", "app", "--read-prefix", "lost")
        cluster.put("lost", "secret")
        cluster.put("kept", "public")
        for process, path in native:
            self.assertEqual(process.wait(PATIENCE), DENIED)
            self.assertNotIn("secret", path.read_text("utf-8"))
        for watch in lost:
            self.assert_ends_without_events(watch)
        for watch in kept:
            self.assertIn(b"events", watch.readline())


class UserCommands(UserTest):
    def test_each_option_gives_its_rights_and_no_others(self):
        cluster = self.form(1, tls=False)
        cluster.put("a/old", "1")
        cluster.put("other", "1")
        calls = {"get": ("get", "a/old"), "create": ("put", "a/{}", "1"),
                 "overwrite": ("put", "a/old", "1"), "get_all": ("get", "", "--prefix"),
                 "put_all": ("put", "other", "1"), "lease": ("lease", "grant", "60"),
                 "backup": ("backup", "{}.cairn"), "list": ("user", "list"),
                 "grant": ("user", "grant", "{}", "--role", "admin"), "reload": ("keys", "reload")}
        writer = "get create overwrite lease"
        for number, (options, allowed) in enumerate((
                ("", f"{writer} get_all put_all"), ("--role reader", "get get_all"),
                ("--role admin", " ".join(calls)), ("--prefix a/", writer),
                ("--role reader --prefix a/", "get"), ("--read-prefix a/", "get"),
                ("--append-prefix a/", "get create lease"), ("--read-prefix b/", ""),
                ("--member-of cairn:backup", "get get_all backup"))):
            name = f"user{number}"
            self.must("user", "add", name, *options.split())
            codes = {call: self.cairn(*(word.format(name) for word in words),
                                      "--key", f"{name}.key").code for call, words in calls.items()}
            self.assertEqual(codes, {call: 0 if call in allowed.split() else DENIED
                                     for call in calls}, options)
            self.must("user", "list", name, "--key", f"{name}.key")
        public = self.must("keys", "new", "remote", "--json").json["key"]
        self.must("user", "add", "elsewhere", "--public-key", public)
        self.must("get", "other", "--key", "remote.key")
        self.assertFalse((self.folder / "elsewhere.key").exists())
        self.must("user", "list", "user2", "--key", "user0.key", code=DENIED)
        self.must("user", "revoke", "user7", "--read-prefix", "b/")
        for reader in ("user1", "user4", "user5", "user6", "user7", "user8"):
            refused = self.must("user", "grant", reader, "--prefix", "c/", code=USAGE)
            self.assertIn("--role writer", refused.err)
            self.must("user", "grant", reader, "--prefix", "c/", "--role", "writer")
            self.must("user", "grant", reader, "--prefix", "d/")
            self.must("put", "d/new", "1", "--key", f"{reader}.key")
        self.must("user", "revoke", "user0", "--role", "writer")
        self.must("get", "other", "--key", "user0.key", code=DENIED)

    def test_a_revocation_succeeds_only_if_no_part_of_the_right_remains(self):
        cluster = self.form(1, tls=False)
        cluster.put("a/old", "1")
        rights = ("--prefix a/", "--read-prefix a/", "--append-prefix a/", "--read-prefix a/o",
                  "--role reader", "--role writer")
        pairs = list(itertools.combinations_with_replacement(rights, 2))
        codes = set()
        for number, (held, revoked) in enumerate(itertools.product(pairs, rights[:3])):
            with self.subTest(held=held, revoked=revoked):
                name = f"user{number}"
                self.must("user", "add", name, *held[0].split())
                self.must("user", "grant", name, *held[1].split())
                before = self.users()[name]
                code = self.cairn("user", "revoke", name, *revoked.split()).code
                codes.add(code)
                if code == NOT_FOUND:
                    self.assertEqual(self.users()[name], before)
                else:
                    self.must("get", "a/old", "--key", f"{name}.key", code=0 if code else DENIED)
                    self.must("put", "a/new", "1", "--key", f"{name}.key", code=DENIED)
        self.assertEqual(codes, {0, NOT_FOUND, PARTLY_DONE})

    def test_a_refused_change_leaves_the_users_and_the_files_as_they_were(self):
        self.form(1)
        self.must("user", "add", "root", "--role", "admin", "--with", "certificate")
        self.must("user", "add", "app", "--prefix", "a/", "--prefix", "a/b/", "--out", "taken.key")
        own, admins, nodes = (self.must("keys", "show", path, "--json").json["key"] for path in
                              ("taken.key", "keys/client.key", "keys/node1.key"))
        many = [word for number in range(65) for word in ("--prefix", f"{number}/")]
        password = ("add", "new", "--with", "key,password")
        refusals = [
            (NOT_FOUND, "already exists", "add", "app", "--with", "key,token,certificate"),
            *((NOT_FOUND, "no user", *words) for words in (
                ("list", "nobody"), ("remove", "nobody"), ("renew", "nobody"),
                ("grant", "nobody", "--prefix", "a"), ("revoke", "nobody", "--prefix", "a"))),
            (NOT_FOUND, "no role", "add", "new", "--member-of", "nothing"),
            (NOT_FOUND, "does not have the role", "revoke", "app", "--role", "admin"),
            (NOT_FOUND, "no grant", "revoke", "app", "--prefix", "c/"),
            (NOT_FOUND, "would still let", "revoke", "app", "--prefix", "a/b/"),
            *((USAGE, "in the cluster file", *words) for words in (
                ("add", "admin"), ("remove", "admin"), ("renew", "admin"),
                ("grant", "admin", "--prefix", "a"), ("revoke", "admin", "--role", "admin"),
                ("add", "new", "--public-key", admins), ("add", "new", "--public-key", nodes))),
            (USAGE, "same key", "add", "new", "--public-key", own),
            (USAGE, "reserved", "add", "node7"),
            (USAGE, "can't be removed", "remove", "root"),
            (USAGE, "must keep", "revoke", "root", "--role", "admin"),
            (USAGE, "can't be an admin", "add", "cairn:any-certificate", "--role", "admin"),
            (USAGE, "name the rights", "add", "cairn:any-certificate"),
            (USAGE, "credentials", "add", "cairn:any-certificate", "--prefix", "a", "--out", "x"),
            *((USAGE, "name", "add", name, "--out", "new.key")
              for name in ("a\nb", "a\x1b[2J", "a\x85", b"\xff", "x" * 256)),
            (USAGE, "empty", "add", ""),
            (USAGE, "--out", "add", "../new"),
            (USAGE, "../new", "add", "../new", "--with", "certificate"),
            (USAGE, "taken.key", "add", "new", "--out", "taken.key", "--with", "certificate"),
            (USAGE, "root-key.pem", "renew", "root", "--with", "certificate"),
            (USAGE, "taken.key", "renew", "app", "--out", "taken.key"),
            (USAGE, "--public-key", "add", "new", "--public-key", "nonsense"),
            (USAGE, "missing.pem", "add", "new", "--certificate", "missing.pem"),
            (USAGE, "no certificate", "add", "new", "--certificate", "cluster.toml"),
            (USAGE, '"root"', "add", "new", "--certificate", "root.pem"),
            (USAGE, "not both", "add", "new", "--with", "token,password"),
            (USAGE, "empty", "add", "new", "--prefix", ""),
            (USAGE, "do not fit", "add", "new", "--role", "admin", "--prefix", "a"),
            (USAGE, "name the rights", "grant", "app"),
            (USAGE, "at most 64", "add", "new", *many),
            (USAGE, "4096 bytes", "add", "new", "--prefix", "x" * 5000),
            (DENIED, "not allowed", "add", "new", "--key", "taken.key"),
        ]
        cases = [(code, text, words, b"") for code, text, *words in refusals]
        cases += [(USAGE, "password", password, typed)
                  for typed in (b"", b"\n", b"x" * 73, b"a\0b", b"two\nlines\n")]

        def state():
            return self.users(), {path.name: path.read_bytes() for path in self.folder.iterdir()
                                  if path.is_file() and path.suffix not in (".log", ".out")}

        before = state()
        for code, text, words, typed in cases:
            with self.subTest(words=words[:6], typed=typed):
                done = self.must("user", *words, code=code, stdin=typed)
                self.assertIn(text, done.err)
                self.assertNotIn("\x1b", done.err)
                self.assertEqual((done.text, state()), ("", before))

    def test_a_cluster_without_keys_has_no_users(self):
        self.cluster = self.make_cluster(1).form()
        self.folder = self.cluster.directory
        for words in (("add", "app"), ("renew", "app"), ("remove", "app")):
            self.assertIn("cairn keys init", self.must("user", *words, code=DENIED).err)
        self.assertEqual(list(self.folder.glob("app*")), [])

    def test_no_output_has_a_hash_and_only_admins_see_changes(self):
        cluster = self.form(1)
        tokens = {role: self.must("user", "add", f"{role}1", "--role", role, "--with", "key,token",
                                  "--json").json["token"] for role in ("admin", "reader")}
        traces = {role: self.background(f"{role}.trace", "trace", "--html", f"{role}.html",
                                        "--key", f"{role}1.key") for role in tokens}
        for _, path in traces.values():
            self.await_text(path, "watching")
        token = self.must("user", "add", "hidden-name", "--with", "token").text.strip()
        self.must("user", "renew", "hidden-name", "--with", "password", stdin=PASSWORD.encode())
        slot = cluster.chain(1)[-1]["slot"]
        login = self.log_in("hidden-name", PASSWORD)
        feeds = {role: self.request(cluster.http_port(1), "/events", token=viewer)
                 for role, viewer in tokens.items()}
        cluster.put("the-last-key", "1")
        secrets = [b"$2a$", *(text.encode() for text in (PASSWORD, token, login))]
        for digest in (hashlib.sha256(text.encode()).digest() for text in (token, login)):
            secrets += [digest, digest.hex().encode(), base64.b64encode(digest)]

        def assert_has_no_secret(name, output):
            self.assertEqual([secret for secret in secrets if secret in output], [], name)

        for role, viewer in tokens.items():
            outputs = {"feed": b""}
            while b"the-last-key" not in outputs["feed"]:
                outputs["feed"] += feeds[role].readline() or self.fail("the feed has ended")
            traces[role][0].send_signal(signal.SIGINT)
            traces[role][0].wait(PATIENCE)
            outputs["trace"] = traces[role][1].read_bytes()
            outputs["replay"] = (self.folder / f"{role}.html").read_bytes()
            for words in (("chain",), ("chain", "--json"), ("status", "--json"),
                          ("user", "list", f"{role}1"), ("user", "list", f"{role}1", "--json")):
                outputs[words] = self.must(*words, "--key", f"{role}1.key").out
            for path in ("/chain", "/status", "/metrics", "/log"):
                outputs[path] = self.request(cluster.http_port(1), path, token=viewer).read()
            if role == "reader":
                outputs["block"] = self.request(cluster.http_port(1), f"/block?slot={slot}",
                                                token=viewer).read()
                self.must("receipt", slot, "-o", "receipt", "--key", "reader1.key", code=DENIED)
            for name, output in outputs.items():
                assert_has_no_secret(name, output)
                if role == "reader":
                    self.assertNotIn(b"hidden-name", output, name)
            for name in (("chain",), ("chain", "--json"), "/chain"):
                self.assertEqual(b"new password for user" in outputs[name], role == "admin", name)
            (change,) = json.loads(outputs["chain", "--json"].splitlines()[slot])["requests"]
            self.assertEqual(list(change) == ["hidden"], role == "reader", change)
            self.assertIn(b'"op":"auth"', outputs["replay"])
        listed = self.must("user", "list").out + self.must("user", "list", "--json").out
        cluster.stop()
        for words in ((), ("--json",)):
            listed += self.must("inspect", cluster[1].data, *words).out
        assert_has_no_secret("lists and log", listed + cluster[1].log_path.read_bytes())

    def test_the_file_wins_a_clash_and_the_status_reports_it(self):
        cluster = self.form(1, tls=False)
        token = self.must("user", "add", "app", "--with", "key,token").text.strip()
        own = self.must("keys", "show", "app.key", "--json").json["key"]
        other = self.must("keys", "new", "other", "--json").json["key"]
        first = cluster.config.read_text("utf-8")
        for lines in (f'name = "x"\nkey = "{own}"',
                      f'name = "x"\ntoken_sha256 = "{hashlib.sha256(token.encode()).hexdigest()}"',
                      f'name = "app"\nkey = "{other}"'):
            cluster.config.write_text(f'{first}\n[[client]]\nrole = "reader"\n{lines}\n', "utf-8")
            self.assertIn('the user "app"', self.must("keys", "reload", code=USAGE).err)
            cluster.put("k", "v", "--key", self.folder / "app.key")
            self.must("status")
        cluster.stop()
        cluster.form()
        wait_until("the status fails", lambda: self.cairn("status").code == INTEGRITY)
        self.assertIn('ignores the user "app"', self.cairn("status").text)
        self.must("get", "k", "--key", "app.key", code=DENIED)
        self.must("put", "k", "v", "--key", "other.key", code=DENIED)
        self.must("get", "k", "--key", "other.key")
        self.must("user", "remove", "app")
        self.must("status")
        self.must("get", "k", "--key", "other.key")


class UsersSurvive(UserTest):
    def assert_admits(self, **allowed):
        for node in self.cluster.nodes:
            codes = {name: self.cairn("put", "a/1", "", "--key", f"{name}.key", "--node", node).code
                     for name in allowed}
            self.assertEqual(codes, {name: 0 if is_allowed else DENIED
                                     for name, is_allowed in allowed.items()}, node)

    def add_two_users(self):
        for name in ("kept", "gone"):
            self.must("user", "add", name, "--prefix", "a/")

    def test_a_restart_a_pruning_and_a_wipe_keep_the_users(self):
        cluster = self.form(3, tls=False)
        self.add_two_users()
        self.must("user", "remove", "gone")
        users = self.users()
        cluster.kill()
        cluster.start(1)
        cluster[1].says("listens on")
        self.must("get", "a/1", "--stale", "--node", 1, code=NOT_FOUND)
        for name in ("kept", "gone"):
            self.must("get", "a/1", "--stale", "--node", 1, "--key", f"{name}.key",
                      "--timeout", 0.3, code=UNAVAILABLE)
        cluster.kill(1)
        self.must("user", "add", "new", "--timeout", 0.3, code=UNAVAILABLE)
        self.assertFalse((self.folder / "new.key").exists())
        cluster.start()
        self.assert_admits(kept=True, gone=False)

        base = self.must("prune", "--yes", "--json").json["base"]
        wait_until("all nodes have the base",
                   lambda: {node["base"] for node in cluster.status()["nodes"]} == {base})
        cluster.kill(2, 3)
        shutil.rmtree(cluster[2].data / "state")
        shutil.rmtree(cluster[3].data)
        cluster.start()
        self.must("wait", "--readmitted", 3)
        self.assert_admits(kept=True, gone=False)
        cluster.lead(3)
        self.assertEqual(self.users(), users)
        cluster.kill(1, 2)
        # A change with an unknown outcome may still be applied, so its secret must be kept.
        code = self.cairn("user", "add", "new", "--timeout", 0.3).code
        self.assertIn((code, (self.folder / "new.key").exists()), ((UNAVAILABLE, False), (5, True)))
        self.must("get", "a/1", "--stale", "--node", 3, "--key", "kept.key")
        cluster.stop()
        cluster.verify_all()

    def test_a_rebuild_that_drops_a_revocation_must_be_accepted(self):
        cluster = self.form(1, tls=False)
        self.add_two_users()
        point = cluster.put("a/1", "")["slot"]
        self.must("user", "remove", "gone")
        self.must("backup", "all.cairn")
        cluster.stop()
        survivor = cluster[1].data.rename(self.folder / "survivor")
        for words, limit in ((("restore", "all.cairn"), "--at"),
                             (("recover", survivor, "--cluster-name", cluster.name), "--up-to")):
            refused = self.must(*words, limit, point, "--out", "new", code=USAGE)
            self.assertRegex(refused.err, r'(?s)remove user "gone".*--accept-old-users')
            self.assertFalse((self.folder / "new").exists())
            for options in ((), (limit, point, "--accept-old-users")):
                report = self.must(*words, *options, "--out", "new").text
                self.assertEqual(('"kept"' in report, '"gone"' in report), (True, bool(options)))
                self.assertNotIn("NO KEYS", report)
                cluster.take_directories(self.folder / "new")
                cluster.start()
                self.assert_admits(kept=True, gone=bool(options))
                cluster.kill()
                shutil.rmtree(cluster[1].data)
        cluster.config.write_text(cluster.file_text(), "utf-8")
        self.assertIn("NO KEYS", self.must("restore", "all.cairn", "--out", "open").text)

    def test_an_existing_cluster_has_users_and_names_only_after_an_upgrade(self):
        self.cluster = cluster = self.make_cluster(3, name="upgrade")
        self.folder = cluster.directory
        unpack(SAMPLES / "clusters/0.7.0.tar.xz", cluster)
        self.must("keys", "new", "auditor", "--role", "reader", "--add")
        self.edit("id = 2\n", 'id = 2\nname = "db2"\n')
        cluster.start()
        cluster.settle()
        for words in (("user", "add", "app"), ("member", "update", 2)):
            self.assertIn("cairn upgrade", self.must(*words, code=USAGE).err)
        self.assertFalse((self.folder / "app.key").exists())
        self.assertEqual({node["cluster_version"] for node in cluster.settle()}, {5})
        wait_until("all nodes are ready", lambda: self.cairn("upgrade", "--dry-run").code == 0)
        self.assertRegex(self.must("upgrade").err, 'may make backups.*: "auditor"\\.')
        self.must("user", "add", "app", "--prefix", "a/")
        self.assert_admits(app=True)
