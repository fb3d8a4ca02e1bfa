"""The base of the tests of `cairn crashtest`."""

import pathlib
import subprocess
import tempfile

from harness.case import ProcessTest
from harness.cluster import COMMAND_TIMEOUT, PATIENCE, PROGRAM, clean_environment, run_cairn
from harness.tools import processes_in


class CrashtestCase(ProcessTest):
    maxDiff = None

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.environment = clean_environment(
            TMPDIR=self.folder, XDG_STATE_HOME=self.folder / "state",
            CAIRN_CONFIG=self.folder / "other.toml",
            CAIRN_TIMEOUT=COMMAND_TIMEOUT, ETCDCTL_COMMAND_TIMEOUT="60s", no_proxy="127.0.0.1",
            PYTHONDONTWRITEBYTECODE=1)
        self.environment["PATH"] = f"{pathlib.Path(PROGRAM).parent}:{self.environment['PATH']}"

    def crashtest(self, code, *words):
        done = run_cairn("crashtest", *words, environment=self.environment, cwd=self.folder,
                         patience=5 * PATIENCE)
        self.assertEqual(done.code, code, done)
        self.assertEqual(self.processes(), [])
        return done

    def start(self, script, *options):
        process = self.enterContext(subprocess.Popen(
            ["env", "--default-signal", PROGRAM, "crashtest", *options, "--", "sh", "-c", script],
            env=self.environment, cwd=self.folder, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        self.addCleanup(process.terminate)
        return process

    def processes(self):
        return processes_in(self.folder)

    def seen(self):
        """Returns the lines that the runs have appended to the file `seen`."""
        return (self.folder / "seen").read_text().splitlines()

    def kept(self):
        return list(self.folder.glob("cairn-crashtest-*"))
