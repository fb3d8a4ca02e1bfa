"""No command destroys a file that it can't make again, whichever option names that file."""

import itertools
import os
import pathlib
import re
import shutil
import signal
import stat
import subprocess
import sys
from xml.etree import ElementTree

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "proofs"))

from chain import Chain  # noqa: E402
from harness.case import SharedClusterTest  # noqa: E402
from harness.cluster import (COMMAND_TIMEOUT, PATIENCE, PROGRAM, Cluster,  # noqa: E402
                             clean_environment, die_with_the_tests, run_cairn, wait_until)
from harness.commands import arguments, examples, helps, options  # noqa: E402
from harness.page import Recorder  # noqa: E402

PATHS = ("FILE", "DIR", "PATH")
# Nearly all commands have these options, and only read their files. They run against a stopped
# cluster, because most of them would change a running one, and get only a text and a valid file.
SHARED = {"--config": "cluster", "--key": "key"}
# These lines replace the help's examples where those can't run here, or write no file.
LINES = {
    "dev": ["dev --free-ports --nodes 1"],
    "init": ["init --nodes 1 --keys"],
    "server": ["server 1 --config cluster.toml"],
    "keys new": ["keys new reports"],
    "put": ["put color blue --receipt new.proof"],
    "get": ["get color --proof new.proof"],
    "history": ["history color --proof new.proof"],
    "trace": ["trace"],
    "bench": ["bench --clients 1 --rate 1 --seconds 0.1"],
    "crashtest": ["crashtest --point 1:before -- true"],
    "verify": ["verify color.proof --key color", "verify full.backup monday.backup"],
    "backup": ["backup new.backup", "backup new.backup --after full.backup"],
    "restore": ["restore full.backup --out restored"],
    "import": ["import keys.jsonl --out imported"],
    "recover": ["recover data/node1 --cluster-name cairn-test --out recovered"],
    "receipt": ["receipt --of color", "receipt 1:0 new.proof", "receipt refresh color.proof"],
    "head": ["head"],
    "head check": [f"head check green.head black.head --cluster-key {Chain().origin}"],
}
# These commands run until they are stopped. They have begun their work when they print this.
STARTED = {"dev": "The page is at", "server": "listens on", "trace": "watching"}
# The command's job is to edit the file of this kind.
EDITS = {
    "keys init --config @": "cluster", "keys token --add admin --config @": "cluster",
    "keys certs kube-apiserver-etcd-client --config @": "cluster",
    "receipt refresh @": "proof", "head join @ signatures.txt": "proof",
    "backup @": "backup",
}
# Each command and option that creates a path, and whether it replaces its own earlier output.
# The sweep finds outputs by itself; this table shows that the commands were able to run.
OUTPUTS = {
    ("backup", ""): True, ("crashtest", "--junit"): True, ("trace", "--html"): True,
    ("help", "--man"): True, ("dev", ""): True, ("server", "--data"): True,
    ("server", "--archive"): True, ("bench", "--record"): True,
    ("init", ""): False, ("keys new", "--out"): False, ("put", "--receipt"): False,
    ("get", "--proof"): False, ("history", "--proof"): False, ("receipt", ""): False,
    ("receipt", "--out"): False, ("head", "--out"): False, ("head check", "--out"): False,
    ("restore", "--out"): False, ("import", "--out"): False, ("recover", "--out"): False,
}
TEXT = b"the only copy\n"


def with_option(words, option):
    if option in words:
        at = words.index(option)
        return [*words[:at + 1], "@", *words[at + 2:]]
    at = words.index("--") if "--" in words else len(words)
    return [*words[:at], option, "@", *words[at:]]


def places():
    """Yields the command, the option ("" for an argument) and a line with @ for the path."""
    for command, text in helps().items():
        name = " ".join(command)
        lines = [line.split() for line in LINES.get(name, ())] or [
            words for words in map(arguments, examples(text))
            if tuple(words[:len(command)]) == command]
        for option, value in options(text):
            if value in PATHS and lines:
                line = next((each for each in lines if option in each), lines[0])
                yield name, option, with_option(line, option)
        if command and re.search(rf"(?m)^  (({'|'.join(PATHS)}) |[A-Z]+ .* proof file$)", text):
            found = [[*words[:at], "@", *words[at + 1:]] for words in lines
                     for at, word in enumerate(words)
                     if re.search("[./]", word) and not words[at - 1].startswith("-")]
            for words in found or [[*lines[0], "@"]]:
                yield name, "", words


def contents(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


class OutputFiles(SharedClusterTest):
    size = 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.numbers = itertools.count()
        cls.stopped = Cluster(1)
        cls.addClassCleanup(cls.stopped.close)
        cls.samples = samples = cls.cluster.directory / "samples"
        (samples / "keys").mkdir(parents=True)
        for line in ("put color blue --receipt color.proof", "head -o monday.head",
                     "backup full.backup", "backup monday.backup --after full.backup",
                     "keys new somebody --out keys/client.key"):
            done = cls.cluster.cairn(*line.split(), cwd=samples)
            assert done.code == 0, done
        for name, text in {
            "cluster.toml": cls.stopped.config.read_text("utf-8"),
            "keys.jsonl": cls.cluster.cairn("export").text,
            "signatures.txt": "— example.org/witness AAAAAAECAwQ=\n",
            "green.head": Chain().head_file(40), "black.head": Chain(color=b"black").head_file(40),
        }.items():
            (samples / name).write_text(text, "utf-8")
        cls.cluster.pin_key()
        cls.cluster.stop()
        shutil.copytree(cls.cluster[1].data, cls.cluster.directory / "data/node1")
        cls.cluster.start()
        cls.cluster.leader()
        cls.precious = {"text": TEXT} | {
            kind: (samples / name).read_bytes() for kind, name in (
                ("backup", "full.backup"), ("key", "keys/client.key"),
                ("cluster", "cluster.toml"), ("proof", "color.proof"))}

    def new_folder(self):
        folder = self.cluster.directory / str(next(self.numbers))
        folder.mkdir()
        return folder

    def run_line(self, words, path, cluster=None):
        """Runs the line among the sample files, with `path` for @. Returns the exit code."""
        work = self.new_folder()
        for name in filter(lambda word: (self.samples / word).is_file(), words):
            (work / name).parent.mkdir(exist_ok=True)
            shutil.copy(self.samples / name, work / name)
        (work / "data").symlink_to(self.cluster.directory / "data")
        log = work / "log"
        environment = clean_environment(CAIRN_CONFIG=(cluster or self.cluster).config, TMPDIR=work,
                                        CAIRN_TIMEOUT="1ms" if cluster else COMMAND_TIMEOUT)
        started = STARTED.get(words[0]) if cluster is None or words[0] == "server" else None
        with log.open("wb") as output, subprocess.Popen(
                [PROGRAM, *(path if word == "@" else word for word in words)], cwd=work,
                stdin=subprocess.PIPE if started else subprocess.DEVNULL, stdout=output,
                stderr=output, env=environment, preexec_fn=die_with_the_tests) as process:
            try:
                if started:
                    wait_until(f"{words} has started or ended", lambda: process.poll() is not None
                               or started.encode() in log.read_bytes())
                    process.terminate()
                code = process.wait(PATIENCE)
            finally:
                process.kill()
        shutil.rmtree(work)
        return code

    def assert_keeps(self, words, files, link=None, cluster=None):
        """Names the path `out` in a new folder that has these files, or makes it a link."""
        folder = self.new_folder()
        for name, content in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_bytes(content)
            (folder / name).chmod(0o600)
        if link:
            (folder / "out").symlink_to(link)
        self.run_line(words, folder / "out", cluster)
        after = contents(folder)
        with self.subTest(line=" ".join(words), files=[*files][:3], link=link):
            self.assertEqual([name for name in files if after.get(folder / name) != files[name]],
                             [], [content[:12] for content in files.values()][:3])
        shutil.rmtree(folder)

    def assert_keeps_each(self, kinds, words, cluster=None):
        for kind in kinds:
            if EDITS.get(" ".join(words)) != kind:
                self.assert_keeps(words, {"out": self.precious[kind]}, cluster=cluster)

    def check_output(self, words, path):
        """`path` is what the line has created."""
        if path.is_dir():
            self.assert_keeps(words, {f"out/{kind}": data for kind, data in self.precious.items()})
            self.assert_keeps(words, {f"out/{file.name}": TEXT for file in path.iterdir()})
            return
        self.assert_keeps(words, {"target": TEXT}, link="target")
        for content in (TEXT, path.read_bytes()):
            self.assert_keeps(words, {f"out.{end}": content for end in ("new", "part", "tmp")})

    def test_every_path_of_every_command_keeps_precious_files(self):
        outputs = {}
        for name, option, words in places():
            if option in SHARED:
                continue
            self.assert_keeps_each(self.precious, words)
            path = self.new_folder() / "out"
            code = self.run_line(words, path)
            if path.exists():
                self.check_output(words, path)
                before = {each: each.stat().st_mtime_ns for each in (path, *path.rglob("*"))}
                is_same = self.run_line(words, path) == code
                is_written = any(not each.exists() or each.stat().st_mtime_ns != time
                                 for each, time in before.items())
                outputs[name, option] = is_same and (is_written or path.is_dir())
        self.assertEqual({place: outputs.get(place) for place in OUTPUTS}, OUTPUTS)

    def test_every_command_keeps_the_files_of_the_shared_options(self):
        for _, option, words in places():
            if option in SHARED:
                quick = ["1ms" if before == "--timeout" else word
                         for before, word in zip(["", *words], words)]
                self.assert_keeps_each(("text", SHARED[option]), quick, self.stopped)

    def test_an_output_follows_a_link_and_replaces_an_empty_file(self):
        for line in ("backup @", "head -o @", "trace --html @", "crashtest --junit @ -- true"):
            for is_empty in (False, True):
                with self.subTest(line=line, is_empty=is_empty):
                    folder = self.new_folder()
                    link, target = folder / "link", folder / "target"
                    link.symlink_to("target")
                    if is_empty:
                        target.touch(0o600)
                    self.run_line(line.split(), link)
                    self.assertEqual(sorted(folder.iterdir()), [link, target])
                    self.assertTrue(link.is_symlink() and target.stat().st_size > 0)
                    if is_empty:
                        self.assertEqual(stat.S_IMODE(target.stat().st_mode), 0o600)

    def test_a_report_goes_to_a_pipe_or_follows_the_text_in_a_log(self):
        words = ("crashtest", "--junit", "/dev/fd/1", "--", "true")
        environment = clean_environment(CAIRN_CONFIG=self.stopped.config, TMPDIR=self.new_folder())
        self.assertEqual(run_cairn(*words, environment=environment).text.count("<?xml"), 1)
        log = self.new_folder() / "log"
        log.write_bytes(TEXT)
        with log.open("ab") as output:
            subprocess.run([PROGRAM, *words], stdout=output, stderr=subprocess.DEVNULL,
                           env=environment, timeout=PATIENCE, check=False)
        self.assertRegex(log.read_bytes(), b"(?s)^" + TEXT + b".*</testsuites>")

    def test_a_file_that_appears_during_a_command_stays(self):
        recorder = Recorder(self, self.cluster.config)
        recorder.file.write_bytes(TEXT)
        recorder.process.send_signal(signal.SIGTERM)
        with self.subTest("trace"):
            self.assertEqual((recorder.process.wait(PATIENCE), recorder.file.read_bytes()[:99]),
                             (2, TEXT))
        file, old = self.new_folder() / "out", self.precious["backup"]
        backup = self.cluster.start_client("backup", file, "--after", "-", stdin=subprocess.PIPE)
        wait_until("the backup has begun", file.with_suffix(".new").exists)
        file.write_bytes(old)
        backup.communicate(old, PATIENCE)
        self.assertEqual((backup.returncode, contents(file.parent) == {file: old}), (2, True))

    def test_a_path_with_any_bytes_leaves_the_junit_file_valid(self):
        odd = b"\x01\x1b\r\n\"'&<]]>\xff\xc0\x80\xed\xa0\x80\xef\xbf\xbe\xf4\x90\x80\x80"
        folder = self.new_folder() / os.fsdecode(odd)
        folder.mkdir()
        for words in (("--point", "1:before", "--", "false"), ("--", "sh", "-c", "echo x; false")):
            run_cairn("crashtest", "--junit", folder / "out", *words, environment=clean_environment(
                CAIRN_CONFIG=self.stopped.config, TMPDIR=folder))
            report = ElementTree.parse(folder / "out").getroot()
            self.assertIn("\\x01\\x1b", "".join(report.itertext()))
