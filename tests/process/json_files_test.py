"""Each command that takes a file answers in JSON with --json, whatever that file is."""

import itertools
import json
import os
import pathlib
import re
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "proofs"))

from harness.case import ProcessTest  # noqa: E402
from chain import Chain  # noqa: E402
from harness.cluster import COMMAND_TIMEOUT, PROGRAM, clean_environment, run_cairn  # noqa: E402
from harness.commands import helps  # noqa: E402

# <name stands for the sample of that name, and > for a path that the command creates.
COMMANDS = """
put k v --receipt >
get k --config <config
history k --proof >
receipt --of k -o >
receipt --of k --archive <archive
receipt refresh <receipt
head -o >
head --after <head
history k --proof > --after <head
head check <head <head
head evidence <evidence --cluster-key {forked}
head witness <head
head join <head <lines
prove verify <receipt --value <value --head <head
prove verify <head --after <head
prove show <receipt
backup >
backup > --after <backup
backup verify <backup
restore <backup --config <config --out >
import <export --config <config --out >
recover <data --cluster-name cairn-test --out >
verify <data
inspect <data
init >
keys init --config <config
keys certs --config <keyed
keys new reports --out >
keys show <key
bench --seconds 1 --clients 1 --record >
crashtest --junit > --point 1:before -- {program} put k v
"""
# `cairn dev` starts a cluster of its own, and has its own tests. The file of `cairn trace`
# excludes --json. Users need a cluster with keys: user_certificates_test.py tries their files.
EXEMPT = {("dev",), ("trace",), ("user", "add"), ("user", "renew")}


def take_files():
    """The commands whose help shows --json, and a file besides the cluster file and the key."""
    return {
        words for words, text in helps().items()
        if re.search(r"(?m)^  --json", text)
        and re.search(r"(?m)^  (?!--config|--key )(?:(?:-\w, )?--[\w-]+ )?(FILE|DIR)\b", text)
    }


class JsonFiles(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(1).form()
        self.samples = self.cluster.directory / "samples"
        self.samples.mkdir()
        self.numbers = itertools.count()
        self.environment = clean_environment(
            CAIRN_CONFIG=self.cluster.config, CAIRN_TIMEOUT=COMMAND_TIMEOUT,
            CAIRN_CLUSTER_KEY=self.cluster.cairn("key").text.strip())
        self.make_samples()

    def cairn(self, *words):
        return run_cairn(*words, environment=self.environment, cwd=self.samples)

    def make_samples(self):
        cluster, samples = self.cluster, self.samples
        for words in ("put k v --receipt receipt", "head -o head", "backup backup",
                      "keys new somebody --out key"):
            done = self.cairn(*words.split())
            self.assertEqual(done.code, 0, done)
        self.forked = Chain().origin
        for name, content in {
            "config": cluster.config.read_text(), "keyed": cluster.config.read_text(),
            "export": self.cairn("export").text, "value": "v",
            "lines": "— example.org/witness AAAAAAECAwQ=\n",
            "green": Chain().head_file(40), "black": Chain(color=b"black").head_file(40),
        }.items():
            (samples / name).write_text(content, encoding="utf-8")
        done = self.cairn("head", "check", "green", "black", "-o", "evidence",
                          "--cluster-key", self.forked)
        self.assertIn("the evidence is in", done.err, "the flag overrides $CAIRN_CLUSTER_KEY")
        self.assertEqual(self.cairn("keys", "init", "--config", "keyed").code, 0)
        (samples / "archive").mkdir()
        cluster.stop()
        shutil.copytree(cluster[1].data, samples / "data")
        cluster.start()
        cluster.leader()

    def path_for(self, word, kind):
        """Returns a new path for a placeholder, with a file of this kind."""
        folder = self.cluster.directory / str(next(self.numbers))
        folder.mkdir()
        path = folder / "file"
        sample = self.samples / word[1:]
        if kind == "good" and word != ">":
            (shutil.copytree if sample.is_dir() else shutil.copy)(sample, path)
            if word == "<keyed":
                shutil.copytree(self.samples / "keys", folder / "keys")
        elif kind == "missing":
            return folder / "no" / os.fsdecode(b"such \xff file")
        elif kind == "directory":
            path.mkdir()
        elif kind == "other":
            shutil.copy(self.samples / ("export" if word == "<receipt" else "receipt"), path)
        elif kind != "good":
            path.write_bytes({"empty": b"", "binary": bytes(range(255, -1, -1))}[kind])
        return path

    def run_with(self, words, place, kind):
        """All other files are good."""
        typed = [self.path_for(word, kind if at == place else "good") if word[0] in "<>" else word
                 for at, word in enumerate(words)]
        typed.insert(words.index("--") if "--" in words else len(words), "--json")
        done = self.cairn(*typed)
        self.assertIn(done.code, (0,) if kind == "good" else range(20), done)
        try:
            answer = done.lines[-1]
        except (ValueError, IndexError):
            self.fail(f"the output is not JSON: {done}")
        self.assertEqual(answer.get("ok", True), done.code == 0, done)
        if done.code != 0:
            self.assertRegex(json.dumps(answer), '"(message|problem)": "[^"]', done)

    def test_every_command_answers_in_json_on_good_missing_and_wrong_files(self):
        lines = COMMANDS.format(forked=self.forked, program=PROGRAM).splitlines()[1:]
        commands = [line.split() for line in lines]
        covered = {max((name for name in helps() if tuple(words[:len(name)]) == name), key=len)
                   for words in commands}
        self.assertEqual(take_files() - covered, EXEMPT, "add the new command to COMMANDS")
        kinds = ("missing", "directory", "empty", "binary", "other")
        for words in commands:
            places = [at for at, word in enumerate(words) if word[0] in "<>"]
            for place, kind in [(None, "good"), *itertools.product(places, kinds)]:
                with self.subTest(command=" ".join(words), place=place, kind=kind):
                    self.run_with(words, place, kind)

    def test_the_request_for_a_witness_is_the_same_in_json(self):
        words = ("head", "witness", "head")
        self.assertEqual(self.cairn(*words, "--json").json["request"], self.cairn(*words).text)

    def test_join_refuses_lines_that_c2sp_forbids_and_files_with_them_stay_valid(self):
        before = (self.samples / "head").read_bytes()
        names = ("", "a+b", "a\tb", "a\x1bb", "a\u00a0b", "a\u2028b")
        for line in [f"— {name} AAAAAAECAwQ=\n" for name in names] + ["— witness AAAAAA==\n"]:
            (self.samples / "lines").write_text(line, encoding="utf-8")
            done = self.cairn("head", "join", "head", "lines")
            self.assertEqual((done.code, "C2SP" in done.err), (6, True), done)
            self.assertEqual((self.samples / "head").read_bytes(), before)
            (self.samples / "joined").write_bytes(before + line.encode())
            self.assertEqual(self.cairn("prove", "verify", "joined").code, 0, line)
