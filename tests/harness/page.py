"""The page's timeline without a browser: Node.js runs its modules (process/page_replay.mjs).

A step is a dict: `sentence`; the headline's `kind`, `words` and `reason`; the ring's `badges` by
node, and its `cuts`; and `disks` by node, each with two `ballots` and with `cells` by slot.
acceptance/timeline.py reads the same from a browser."""

import json
import pathlib
import re
import shutil
import subprocess

from harness.cluster import PATIENCE, PROGRAM, clean_environment, die_with_the_tests, wait_until
from harness.tools import require

TESTS = pathlib.Path(__file__).resolve().parent.parent
PAGE = TESTS.parent / "src/node/ports/http/page"


def scripts_in(file):
    """Returns the data and the script of a recording."""
    return re.findall(r"(?s)<script[^>]*>(.*?)</script>", file.read_text("utf-8"))


class HeadlessPage:
    """Ends with the test."""

    def __init__(self, test, directory):
        self.folder = shutil.copytree(PAGE, directory / "page")
        shutil.copy(TESTS / "process/page_replay.mjs", self.folder)
        (self.folder / "package.json").write_text('{"type": "module"}')
        self.process = test.enterContext(
            subprocess.Popen(
                [require("node"), "page_replay.mjs"],
                cwd=self.folder,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                encoding="utf-8",
                preexec_fn=die_with_the_tests,
            )
        )

    def ask(self, *command):
        print(json.dumps(command), file=self.process.stdin, flush=True)
        line = self.process.stdout.readline()
        assert line, "the page's modules have thrown an error"
        return json.loads(line)

    def open(self, url):
        self.ask("open", url)

    def last_step(self):
        return self.ask("last")

    def steps_and_save(self):
        """Returns the live page's steps, and the file that Save writes."""
        file = self.folder / "saved.html"
        data = self.ask("save")
        file.write_text(f"<script>{json.dumps(data)}</script><script></script>", "utf-8")
        return self.ask("steps", None), file

    def steps_of(self, file):
        data, script = scripts_in(file)
        (self.folder / "bundle.js").write_text(script, "utf-8")  # Two equal names would not parse.
        subprocess.run(["node", "--check", "bundle.js"], cwd=self.folder, check=True)
        return self.ask("steps", json.loads(data))


class Recorder:
    """`cairn trace --html`. Ends with the test."""

    def __init__(self, test, config, *words):
        self.file, self.log = config.parent / "trace.html", config.parent / "recorder.log"
        with self.log.open("wb") as output:
            self.process = subprocess.Popen(
                [PROGRAM, "trace", "--html", self.file, "--timeout", "60", *words],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                env=clean_environment(CAIRN_CONFIG=config),
                preexec_fn=die_with_the_tests,
            )
        test.addCleanup(self.process.wait)
        test.addCleanup(self.process.kill)
        self.logs("watching")

    def count(self, text):
        return self.log.read_text("utf-8").count(text)

    def logs(self, text, times=1):
        wait_until(f"the recorder logs: {text}", lambda: self.count(text) >= times)

    def end(self):
        """Returns the file."""
        self.process.terminate()
        assert self.process.wait(PATIENCE) == 0, self.log.read_text("utf-8")
        self.logs("contains keys and values")
        return self.file
