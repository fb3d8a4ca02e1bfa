"""Commands that recognize files, and commands that edit the cluster file."""

import os
import re
import urllib.error
import urllib.request

from harness.case import ProcessTest
from harness.cluster import PATIENCE, PROGRAM, clean_environment, run_cairn
from harness.verifiers import python_verifier


class _InTheFolder(ProcessTest):
    def cairn(self, *words, code=0, stdin=b""):
        environment = clean_environment(CAIRN_CONFIG=self.cluster.config)
        done = run_cairn(*map(str, words), environment=environment, cwd=self.cluster.directory,
                         stdin=stdin)
        self.assertEqual(done.code, code, done)
        return done


class KindsOfFiles(_InTheFolder):
    def setUp(self):
        self.cluster = self.make_cluster(1).form()
        self.folder = self.cluster.directory
        self.trust = ("--cluster-key", self.cairn("key").text.strip())
        self.cairn("put", "color", "green", "--receipt", "a.receipt")
        self.cairn("backup", "a.backup")

    def test_verify_takes_receipts_heads_and_backups_and_rejects_changed_ones(self):
        self.cairn("head", "-o", "a.head")
        self.cairn("put", "color", "red")
        self.cairn("backup", "b.backup", "--after", "a.backup")
        text = (self.folder / "a.receipt").read_text("utf-8")
        (self.folder / "mailed").write_text(text, "utf-16")
        self.assertIn("iconv", self.cairn("verify", "mailed", *self.trust, code=6).err)
        (self.folder / "mailed").write_text(text, "utf-8-sig", newline="\r\n")
        done = self.cairn("verify", "a.receipt", "a.head", "mailed", *self.trust)
        self.assertEqual(re.findall(r"(\S+) holds", done.text), ["a.receipt", "a.head", "mailed"])
        series = ("a.backup", "b.backup", "--json", *self.trust)
        self.assertEqual(
            self.cairn("verify", *series).json, self.cairn("backup", "verify", *series).json
        )

        for name in ("a.receipt", "a.backup"):
            self.cairn("verify", name, "--cluster-key", "cairn/" + "0" * 64, code=6)
            whole = (self.folder / name).read_bytes()
            (self.folder / "cut").write_bytes(whole[: len(whole) // 2])
            self.cairn("verify", "cut", *self.trust, code=6)
            (self.folder / "changed").write_bytes(b"X" + whole[1:])
            self.assertIn("damaged", self.cairn("verify", "changed", *self.trust, code=6).err)
        for words in (("--cluster",), (self.cluster[1].data,)):
            self.cairn("verify", *words, *self.trust, code=2)
        self.assertIn("there is no file", self.cairn("verify", "nothing", *self.trust, code=2).err)
        self.assertIn("--cluster-key", self.cairn("verify", "a.receipt", code=2).err)

    def test_verify_takes_the_options_for_proofs_and_backups_and_ignores_none(self):
        self.cairn("head", "-o", "a.head")
        self.cairn("history", "color", "--proof", "audit", "--after", "a.head")
        for words, code in ((("a.receipt", "--key", "color", "--max-age", "1h"), 0),
                            (("a.receipt", "--key", "other"), 6),
                            (("a.receipt", "--slot", "99"), 6),
                            (("audit", "--after", "a.head", "--append-only"), 0)):
            done = self.cairn("verify", *words, "--json", *self.trust, code=code)
            self.assertEqual(
                done.text,
                self.cairn("prove", "verify", *words, "--json", *self.trust, code=code).text)
        receipt = (self.folder / "a.receipt").read_bytes()
        self.cairn("verify", "/dev/stdin", "--key", "color", *self.trust, stdin=receipt)
        self.cairn("verify", "a.backup", "--unsigned")
        # An option that would be ignored must not look like a check that has passed.
        for words in (("a.backup", "--key", "color"), ("a.backup", "--after", "a.head"),
                      ("a.receipt", "--unsigned"), ("--cluster", "--newest"),
                      (self.cluster[1].data, "--key", "color"), ("--cluster", "--unsigned")):
            self.assertIn(f"{words[1]} applies only to", self.cairn("verify", *words, code=2).err)

    def test_a_pipe_gets_the_same_verdict_as_its_file(self) -> None:
        self.cairn("head", "-o", "a.head")
        self.cairn("put", "large", "x" * 100_000, "--receipt", "large.receipt")
        self.cairn("backup", "large.backup")
        (self.folder / "cut").write_bytes((self.folder / "a.receipt").read_bytes()[:300])
        os.mkfifo(self.folder / "fifo")
        # The writer of the named pipe may end before the command has read everything.
        forms = ('"$0" verify <(cat $1) "${@:2}"', 'cat $1 | "$0" verify /dev/stdin "${@:2}"',
                 'cat $1 | "$0" verify - "${@:2}"', 'cat $1 >fifo & "$0" verify fifo "${@:2}"',
                 '{ head -c 3 $1; sleep 0.1; tail -c +4 $1; } | "$0" verify - "${@:2}"')
        for name, code in (("a.receipt", 0), ("a.head", 0), ("large.receipt", 0), ("cut", 6),
                           ("a.backup", 0), ("large.backup", 0)):
            whole = self.cairn("verify", name, "--json", *self.trust, code=code).json
            for form in forms:
                done = run_cairn(name, "--json", *self.trust, wrap=("bash", "-c", form),
                                 environment=clean_environment(CAIRN_CONFIG=self.cluster.config),
                                 cwd=self.folder)
                names = {"file": "", "files": ""}
                self.assertEqual((done.code, done.json | names), (code, whole | names), form)
        receipt = (self.folder / "a.receipt").read_bytes()
        self.cairn("verify", "a.head", "-", *self.trust, stdin=receipt)

    def test_a_piped_value_is_compared_with_every_proof(self) -> None:
        self.cairn("get", "color", "--proof", "entry")
        self.cairn("put", "color", "", "--receipt", "empty")
        for other, code in (("entry", 0), ("empty", 6)):
            words = ("a.receipt", other, "--value", "/dev/stdin", *self.trust)
            for command in ([PROGRAM, "verify"], python_verifier()):
                done = run_cairn(*command[1:], *words, program=command[0], stdin=b"green",
                                 environment=clean_environment(CAIRN_CONFIG=self.cluster.config),
                                 cwd=self.folder)
                with self.subTest(other=other, command=command[0]):
                    self.assertEqual(done.code, code, done)

    def test_a_command_is_taken_as_a_path_only_if_that_exists(self):
        for code, words in ((2, ("list", "verfy")), (0, ("./list", "list", "monday", "backup"))):
            for word in words:
                self.cairn("backup", word, code=code)
                self.assertEqual((self.folder / word).exists(), code == 0, word)


class WrittenEntries(_InTheFolder):
    def begin(self, size):
        self.cluster = cluster = self.make_cluster(size, http=True)
        cluster.config.write_text("# My comment.\n" + cluster.file_text(), "utf-8")
        self.cairn("keys", "init")
        return cluster.form()

    def status_with(self, token):
        request = urllib.request.Request(
            f"http://127.0.0.1:{self.cluster.http_port(1)}/status",
            headers={"Authorization": f"Bearer {token}"},
        )
        try:
            with urllib.request.urlopen(request, timeout=PATIENCE) as reply:
                return reply.status
        except urllib.error.HTTPError as refusal:
            with refusal:
                return refusal.code

    def test_keys_and_tokens_work_after_a_reload_and_status_names_a_node_that_missed_it(self):
        cluster = self.begin(3)
        self.assertNotIn("DIFFERENT CLIENTS", self.cairn("status").text)
        self.assertIn(
            'new reader "app"', self.cairn("keys", "new", "app", "--role", "reader", "--add").err
        )
        old = self.cairn("keys", "token", "--add", "app").text.strip()
        cluster.kill(2)
        cluster.start(2)
        cluster.settle()
        self.assertRegex(self.cairn("status", code=6).text,
                         "DIFFERENT CLIENTS: .*node 2; nodes 1 and 3")
        self.cairn("keys", "reload")
        self.assertNotIn("DIFFERENT CLIENTS", self.cairn("status").text)
        self.cairn("get", "color", "--key", "app.key", code=3)
        self.cairn("put", "color", "green", "--key", "app.key", code=7)
        self.assertEqual(self.status_with(old), 200)

        new = self.cairn("keys", "token", "--add", "app", "--json").json["token"]
        self.cairn("keys", "reload")
        self.assertEqual((self.status_with(old), self.status_with(new)), (401, 200))

        before = cluster.config.read_text("utf-8")
        self.assertTrue(before.startswith("# My comment.\n"))
        for words in (
            ("new", "app", "--add", "--out", "other.key"),
            ("token", "--add", "node1"),
            ("token", "--add", "app", "--role", "admin"),
            ("token", "--add", 'a"b'),
            ("new", "node7", "--add", "--out", "other.key"),
        ):
            self.cairn("keys", *words, code=2)
        self.assertEqual(cluster.config.read_text("utf-8"), before)
        self.assertFalse((cluster.directory / "other.key").exists())

    def serve(self, node, data):
        self.cluster.start_client("server", str(node), "--data", str(self.cluster.directory / data))

    def test_a_host_is_enough_to_add_a_node_and_to_replace_one(self):
        cluster = self.begin(3)
        cluster.put("color", "green")
        before = cluster.config.read_text("utf-8")
        for words in (
            ("add", 4, "--host", "db4:5001"),
            ("add", 4, "--host", "db4"),
            ("add", 2, "--host", "127.0.0.4"),
            ("replace", 5, "--host", "127.0.0.4"),
            ("replace", 1, "--host", "127.0.0.4"),
        ):
            self.cairn("member", *words, code=2)
        self.assertEqual(cluster.config.read_text("utf-8"), before)

        self.assertFalse((cluster.directory / "keys/node5.key").exists())

        cluster.kill(2)
        self.cairn("wait", "--down", 2, "--leader", "--timeout", PATIENCE)
        done = self.cairn("member", "replace", 2, "--host", "127.0.0.2", "--no-wait")
        self.assertIn("keys/node2.key", done.err)
        self.serve(2, "new2")
        self.cairn("member", "replace", 2, "--host", "127.0.0.2", "--timeout", PATIENCE)

        self.cairn("keys", "reload")
        self.cairn("member", "add", 4, "--host", "127.0.0.4", "--no-wait")
        self.serve(4, "new4")
        self.cairn("member", "add", 4, "--host", "127.0.0.4", "--timeout", PATIENCE)
        self.assertEqual(cluster.config.read_text("utf-8").count("[[node]]"), 4)
        members = self.cairn("member", "list", "--json").json["members"]
        self.assertEqual(
            [(each["host"][-1], each["role"]) for each in members],
            [(digit, "voter") for digit in "1214"],
        )
        for node in (2, 4):
            self.cairn("wait", "--caught-up", node)
            self.assertEqual(self.cairn("get", "color", "--stale", "--node", node).text, "green\n")

    def test_the_settings_that_init_writes_as_comments_are_valid_without_the_mark(self):
        self.cluster = self.make_cluster(1)
        self.cairn("init", "new", "--hosts", "db1.invalid,db2.invalid")
        file = self.cluster.directory / "new" / "cluster.toml"
        text, count = re.subn(r"(?m)^# (?!Written)", "", file.read_text("utf-8"))
        self.assertEqual(count, 4)
        file.write_text(text, "utf-8")
        servers = self.cairn("keys", "certs", "--config", file, "--json").json["etcd_servers"]
        self.assertEqual(servers, "https://db1.invalid:2379,https://db2.invalid:2379")
