"""An input is used whole, or the command fails."""

import base64
import contextlib
import fcntl
import gzip
import lzma
import os
import pathlib
import re
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "proofs"))

from chain import Chain  # noqa: E402
from harness import commands  # noqa: E402
from harness.case import ProcessTest, SharedClusterTest  # noqa: E402
from harness.cluster import COMMAND_TIMEOUT, Cluster, clean_environment, run_cairn  # noqa: E402

SNAPSHOT = pathlib.Path(__file__).with_name("snapshots") / "etcd-3.5.snapshot.xz"
# These commands write the path that they take, or run until they are stopped.
NOT_SWEPT = {("dev",), ("init",), ("server",), ("crashtest",), ("keys", "init")}
# The sample for each option that reads a file.
OPTION_SAMPLES = {"--after": "monday.head", "--head": "tuesday.head", "--value": "value",
                  "--config": "cluster.toml"}
OUTPUT_OPTIONS = {"--out", "--receipt", "--proof", "--html", "--junit", "--record"}
# These need a cluster with keys. user_certificates_test.py gives wrong files to --certificate.
CREDENTIAL_OPTIONS = {"--key", "--certificate"}


class _WithBackups(SharedClusterTest):
    """`samples` has files under the names that the examples in the help use."""

    size = 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.folder = cls.cluster.directory / "work"
        cls.samples = {}
        cls.cluster.put("color", "green")
        cls.sample("full.backup", "backup", "-")
        for day, previous in (("monday", "full"), ("tuesday", "monday")):
            cls.cluster.put(day, "1")
            cls.sample(f"{day}.backup", "backup", "-", "--after", f"{previous}.backup")

    @classmethod
    def run_with(cls, files, *words, **variables):
        """Runs the command in a directory with just these files. A path stands for a link."""
        shutil.rmtree(cls.folder, ignore_errors=True)
        cls.folder.mkdir()
        for name, content in files.items():
            path = cls.folder / name
            path.parent.mkdir(parents=True, exist_ok=True)
            if isinstance(content, pathlib.Path):
                path.symlink_to(content)
            else:
                path.write_bytes(content)
                path.chmod(0o600)
        return cls.cairn(*words, **variables)

    @classmethod
    def cairn(cls, *words, **variables):
        environment = clean_environment(CAIRN_CONFIG=cls.cluster.config,
                                        CAIRN_TIMEOUT=COMMAND_TIMEOUT, **variables)
        return run_cairn(*words, environment=environment, cwd=cls.folder)

    @classmethod
    def sample(cls, name, *words):
        done = cls.run_with(cls.samples, *words)
        assert done.code == 0, done
        cls.samples[name] = done.out


class WholeFiles(_WithBackups):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.pin_key()
        cls.sample("color.proof", "receipt", "--of", "color")
        cls.sample("monday.head", "head")
        cls.sample("tuesday.head", "head", "--after", "monday.head")
        cls.sample("keys.jsonl", "export")
        heads = {"a": Chain().head_file(40).encode(),
                 "b": Chain(color=b"black").head_file(40).encode()}
        cls.run_with(heads, "head", "check", "a", "b", "-o", "fork",
                     "--cluster-key", Chain().origin)
        cls.cairn("keys", "new", "client")
        cls.samples |= {"fork.evidence": (cls.folder / "fork").read_bytes(),
                        "keys/client.key": (cls.folder / "client.key").read_bytes(),
                        "signatures.txt": "— example.org/witness AAAAAAECAwQ=\n".encode(),
                        "etcd.snapshot": lzma.decompress(SNAPSHOT.read_bytes()),
                        "cluster.toml": cls.cluster.config.read_bytes(), "value": b"green"}

    def attempt(self, words, files):
        variables = {"CAIRN_CLUSTER_KEY": Chain().origin} if "fork.evidence" in words else {}
        needed = {name: content for name, content in files.items() if name in words}
        return self.run_with(needed, *words, **variables)

    def sweep(self, words, index):
        """Returns false if the command line fails even with intact files."""
        name = words[index]
        content = self.samples[name]
        intact = self.attempt(words, self.samples)
        if intact.code != 0:
            return False
        changed = {"trailing text": content + b"more\n", "trailing zeros": content + bytes(480),
                   "a second, cut document": content + content[:len(content) // 2]}
        if name != "cluster.toml":  # TOML has no end mark.
            changed |= {"no end": content[:-32], "one half": content[:len(content) // 2],
                        "empty": b""}
        for change, data in changed.items():
            with self.subTest(" ".join(words), file=name, change=change):
                self.assertIn(self.attempt(words, self.samples | {name: data}).code, (2, 3, 6))
        with self.subTest(" ".join(words), file=name, change="a second file"):
            longer = [*words[:index + 1], "more", *words[index + 1:]]
            self.assertIn(self.attempt(longer, self.samples | {"more": b"more\n"}).code, (2, 6))
        return True

    def test_every_command_refuses_a_file_with_more_or_less(self):
        swept = set()
        for command, text in commands.helps().items():
            if not command or command in NOT_SWEPT:
                continue
            lines = [commands.arguments(example) for example in commands.examples(text)]
            lines = [words for words in lines if tuple(words[:len(command)]) == command]
            if command == ("backup",):
                lines = [["backup", "new.backup", "--after", "full.backup"]]
            reads = [(words, index) for words in lines if "-o" not in words
                     for index, word in enumerate(words) if word in self.samples]
            with self.subTest(command):
                done = [words for words, index in reads if self.sweep(words, index)]
                takes_file = re.search(r"(?m)^Usage: .*\b(FILE|PATH)\b", text)
                self.assertTrue(done or not takes_file, "no example reads a sample")
            for option, value in commands.options(text):
                if value != "FILE" or option in OUTPUT_OPTIONS | CREDENTIAL_OPTIONS:
                    continue
                self.assertIn(option, OPTION_SAMPLES, "add a sample for this option")
                if done and option not in done[0]:
                    words = [*done[0], option, OPTION_SAMPLES[option]]
                    swept |= {option} if self.sweep(words, len(words) - 1) else set()
        self.assertEqual(swept, set(OPTION_SAMPLES))


class WholeDirectories(_WithBackups):
    READERS = (("verify", "d"), ("backup", "verify", "d"), ("restore", "d", "--out", "out"),
               ("backup", "next", "--after", "d"))

    def read(self, files, readers=READERS):
        """Yields each reader's result for a directory with two backups and these files."""
        files = {"full.cairn": self.samples["full.backup"],
                 "monday.cairn": self.samples["monday.backup"]} | files
        for words in readers:
            yield self.run_with({f"d/{name}": data for name, data in files.items()},
                                *words, "--json")

    def assert_reaches(self, day, done):
        last = self.run_with(self.samples, "verify", "full.backup", "monday.backup",
                             *{f"{day}.backup"} - {"monday.backup"}, "--json").json["last"]
        self.assertEqual(done.code, 0, done)
        report = done.json
        reached = report["first"] - 1 if "file" in report else report.get("tip", report.get("last"))
        self.assertEqual(reached, last, done)

    def test_a_backup_is_used_under_any_name(self):
        for name in ("tuesday.backup", "tuesday", ".tuesday", "tuesday.new", "2026-10.cairn"):
            with self.subTest(name):
                readers = self.READERS if name == "tuesday.backup" else self.READERS[:1]
                for done in self.read({name: self.samples["tuesday.backup"]}, readers):
                    self.assert_reaches("tuesday", done)

    def test_a_file_that_may_hold_later_writes_is_named(self):
        later = self.samples["tuesday.backup"]
        for name, content in {
            "packed.gz": gzip.compress(later), "full.cairn.gz": gzip.compress(later),
            "salted": base64.encodebytes(b"Salted__" + bytes(range(200))),
            "cut": later[:-9], "stump": later[:5],
            "flipped": b"b" + later[1:], "zeros": bytes(4096), "noisy": b"note:\n" + later,
            "mailed": base64.encodebytes(later), "sealed": b"-----BEGIN PGP MESSAGE-----\n",
            "empty.cairn": b"", "denied.cairn": b"<Error/>", "unmounted": pathlib.Path("/no/such"),
            "2026/05/tuesday": later, "other-full": self.run_with({}, "backup", "-").out,
        }.items():
            with self.subTest(name):
                readers = self.READERS if name == "packed.gz" else self.READERS[:1]
                for done in self.read({name: content}, readers):
                    self.assertIn(done.code, (2,) if name == "packed.gz" else (2, 6), done)
                    self.assertIn(f"d/{name}", done.text)

    def test_a_later_backup_beside_the_series_of_the_job_is_named(self):
        files = {"d/current/0.cairn": self.samples["full.backup"],
                 "d/before-restore/1.cairn": self.samples["monday.backup"], "d/lock": b""}
        self.assertEqual(self.run_with(files, "verify", "d").code, 0)
        done = self.run_with(files | {"d/manual": self.samples["monday.backup"]}, "verify", "d")
        self.assertEqual((done.code, "d/manual" in done.err), (2, True), done)

    def test_other_files_do_not_disturb(self):
        full, later = self.samples["full.backup"], self.samples["tuesday.backup"]
        files = {"README": "Täglich.\n".encode(), "notes.txt": "Daily.".encode("utf-16"),
                 "SHA256SUMS": b"00  full.cairn\n", "SHA256SUMS.sig": b"\x89\x02\x33\x04\x00",
                 ".DS_Store": bytes(8), "full.cairn.bak": full,
                 "tuesday.cairn.new": later[:-9], "latest": pathlib.Path("monday.cairn"),
                 "old/full.cairn": full, "old/self": pathlib.Path("."), "keys/x": bytes(8),
                 "lock": b""}
        for done in self.read(files):
            self.assert_reaches("monday", done)

    def test_a_pipe_and_a_locked_draft_are_skipped(self):
        list(self.read({"tuesday.cairn.new": self.samples["tuesday.backup"]}, self.READERS[:1]))
        os.mkfifo(self.folder / "d/pipe")
        with open(self.folder / "d/tuesday.cairn.new", "rb") as draft:
            fcntl.flock(draft, fcntl.LOCK_EX)
            self.assert_reaches("monday", self.cairn("verify", "d", "--json"))

    def test_files_may_be_named_beside_their_directory(self):
        later = self.samples["tuesday.backup"]
        for files, *words in (({"x": later}, "d/full.cairn", "d", "d/x"),
                              ({"s/x": later}, "d", "d/s")):
            self.assert_reaches("tuesday", next(self.read(files, [("verify", *words)])))

    def test_another_clusters_backup_needs_its_key_once_the_client_knows_its_own_cluster(self):
        with contextlib.closing(Cluster(1)) as other:
            other.form()
            files = {"d/theirs.cairn": other.cairn("backup", "-").out,
                     "ours": self.samples["full.backup"]}
            key = other.cairn("key").text.strip()
        state = {"XDG_STATE_HOME": self.cluster.directory / "state"}
        readers = [*self.READERS[:3], ("verify", "d/theirs.cairn")]
        self.assertEqual(self.run_with(files, *readers[2], **state).code, 0)  # A new machine.
        self.assertEqual(self.cairn("get", "color", **state).code, 0)
        for words in readers:
            with self.subTest(words):
                done = self.run_with(files, *words, **state)
                self.assertEqual((done.code, f"--cluster-key {key}" in done.err), (6, True), done)
                self.assertFalse((self.folder / "out").exists())
                self.assertEqual(self.cairn(*words, "--cluster-key", key, **state).code, 0)
        self.assertEqual(self.run_with(files, "restore", "ours", "--out", "out", **state).code, 0)


class WholeArchives(ProcessTest):
    def test_an_archive_is_read_with_renamed_files_and_with_the_backups_in_it(self):
        cluster = self.make_cluster(1)
        archive = cluster.directory / "archive"
        cluster.server_words = ("--archive", str(archive))
        slot = cluster.form().put("color", "green")["slot"]
        self.assertEqual(cluster.cairn("prune", "--yes").code, 0)
        next(archive.iterdir()).rename(archive / "renamed")
        last = cluster.cairn("backup", archive / "now", "--json").json["last"]
        for words in ([archive], [archive, "--unsigned"], [archive, archive / "now"]):
            verdict = cluster.cairn("verify", *words, "--json").json
            self.assertEqual((verdict.get("base"), verdict.get("last")), (0, last), verdict)
        done = cluster.cairn("receipt", str(slot), "--archive", archive)
        self.assertEqual(done.code, 0, done)
