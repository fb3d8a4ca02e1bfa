"""`cairn crashtest`: the manual's example, what each crash point does, bad input and clean-up."""

import contextlib
import pathlib
import re
import shlex
import signal
import subprocess
import tempfile

from harness.case import ProcessTest
from harness.cluster import (COMMAND_TIMEOUT, PATIENCE, PROGRAM, clean_environment, run_cairn,
                             wait_until)
from harness.tools import require

GUIDE = pathlib.Path(__file__).resolve().parents[2] / "docs" / "use" / "recovery-tests.md"


class _CrashtestCase(ProcessTest):
    maxDiff = None

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.environment = clean_environment(
            TMPDIR=self.folder, XDG_STATE_HOME=self.folder / "state",
            CAIRN_CONFIG=self.folder / "other.toml",
            CAIRN_TIMEOUT=COMMAND_TIMEOUT, ETCDCTL_COMMAND_TIMEOUT="60s", no_proxy="127.0.0.1")
        self.environment["PATH"] = f"{pathlib.Path(PROGRAM).parent}:{self.environment['PATH']}"

    def crashtest(self, code, *words):
        done = run_cairn("crashtest", *words, environment=self.environment, cwd=self.folder,
                         patience=5 * PATIENCE)
        self.assertEqual(done.code, code, done)
        self.assertEqual(self.processes(), [])
        return done

    def start(self, script):
        process = self.enterContext(subprocess.Popen(
            ["env", "--default-signal", PROGRAM, "crashtest", "--", "sh", "-c", script],
            env=self.environment, cwd=self.folder, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        self.addCleanup(process.terminate)
        return process

    def processes(self):
        """Returns the processes that work in this test's folder."""
        found = []
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if (process / "cwd").readlink() == self.folder.resolve():
                    found.append(process.name)
        return found

    def kept(self):
        return list(self.folder.glob("cairn-crashtest-*"))


class CrashtestGuide(_CrashtestCase):
    def setUp(self):
        super().setUp()
        section = GUIDE.read_text("utf-8").split("## Every crash point")[1]
        self.buggy, session, self.fixed = re.findall(r"(?s)```\w+\n(.*?)```", section)
        command, self.shown = session.split("\n", 1)
        self.words = shlex.split(command.removeprefix("$ cairn crashtest"))

    def test_the_repeated_increment_is_found_and_can_be_reproduced(self):
        (self.folder / "visit.sh").write_text(self.buggy)
        done = self.crashtest(3, *self.words)
        [root] = self.kept()
        self.assertEqual(done.text + done.err, re.sub(r"/tmp/[\w-]+", str(root), self.shown))
        self.assertEqual([run.name for run in root.iterdir()], ["2-after"])
        self.assertIn("Error", (root / "2-after" / "output.log").read_text())
        repeat = shlex.split(re.search("repeat it with: cairn crashtest (.*)", done.text)[1])
        [point] = self.crashtest(3, "--json", *repeat).json["points"]
        self.assertIn('put "visits" = "2"',
                      run_cairn("inspect", point.pop("folder") + "/node1").text)
        self.assertEqual(point, {"write": 2, "crash": "after", "request": 'put "visits"',
                                 "result": "failed", "exit_code": 1})

    def test_compare_and_set_passes(self):
        (self.folder / "visit.sh").write_text(self.fixed)
        self.assertIn("4 of 4 crash points passed", self.crashtest(0, *self.words).text)
        self.assertEqual(self.kept(), [])


class CrashtestPoints(_CrashtestCase):
    def test_an_http_client_gets_an_error_on_both_sides_of_the_commit(self):
        require("curl")
        self.crashtest(0, "--", "sh", "-c", """
            curl -f "$CAIRN_HTTP_URL/put?key=k" -d v && reply=ok || reply=error
            value=$(cairn get k); echo "$reply $? $value" >>seen""")
        self.assertEqual((self.folder / "seen").read_text().splitlines(),
                         ["ok 0 v", "error 3 ", "error 0 v"])

    def test_cairns_client_writes_exactly_once_and_keys_stay_text(self):
        report = self.crashtest(0, "--json", "--", "sh", "-ec", """
            lease=$(cairn lease grant 1h); cairn lease keep-alive "${lease%% *}"
            cairn put "$0" v --if-absent; cairn get "$0"
            """, "\x1b\nclient write 9: x").json
        self.assertEqual([point["request"] for point in report["points"]],
                         2 * ["lease"] + 2 * [r'txn with put "\x1b\nclient write 9: x"'])
        self.assertEqual((report["ok"], report["writes"], report["sampled"]), (True, 2, False))
        self.assertEqual(list(self.folder.glob("state/cairn/clusters/*")), [])

    def test_many_writes_in_few_blocks_are_sampled(self):
        process = self.start("seq -f 'put k%g v' 298 | cairn batch")
        self.assertEqual(process.stdout.readline(),
                         "298 writes; 596 crash points; testing an even sample of 200\n")
        for write in (1, 1, 4):
            self.assertRegex(process.stdout.readline(), f"^write {write}, put .* ok$")

    def test_a_point_that_is_not_reached_or_times_out_does_not_pass(self):
        done = self.crashtest(3, "--", "sh", "-c", "! mkdir once || cairn put k v")
        self.assertEqual(done.text.count("NOT REACHED (exit 0 after 0 writes)"), 2)
        done = self.crashtest(3, "--point", "1:after", "--timeout", "100ms", "--", "sleep", "600")
        self.assertRegex(done.text, "(?s)TIMED OUT.*--timeout 0.1 -- sleep 600")


class CrashtestMistakes(_CrashtestCase):
    def test_bad_input_gets_a_message_and_leaves_nothing(self):
        for words, message in (
                ("", "COMMAND"), ("-- ./missing", 'can\'t run "./missing"'),
                ("-- false", "fails even without"),
                ("-- setsid --fork sleep 600", "wrote nothing"),
                ("--timeout 100ms -- sleep 600", "did not end"),
                ("--timeout 0 -- true", "not a valid timeout"),
                *((f"--point '{point}' -- true", "not a crash point")
                  for point in ("", "2", "0:after", "1:x"))):
            self.assertIn(message, self.crashtest(2, *shlex.split(words)).err)
            self.assertEqual(self.kept(), [])
        done = self.crashtest(2, "--json", "--", "sh", "-c", "echo why >&2; exit 9")
        message = done.json["message"]
        self.assertEqual(pathlib.Path(message.split("its output is in ")[1]).read_text(), "why\n")

    def test_another_death_of_the_node_is_an_error(self):
        done = self.crashtest(1, "--", "sh", "-c", "cairn fault failProcess 1; sleep 600")
        self.assertIn("the node ended unexpectedly", done.err)

    def test_no_process_survives_a_signal(self):
        for number in (signal.SIGINT, signal.SIGKILL):
            process = self.start(
                f"trap '' INT TERM; setsid --fork sleep 600; touch {number.name}; sleep 600")
            wait_until("the command runs", (self.folder / number.name).exists)
            process.send_signal(number)
            self.assertEqual(process.wait(PATIENCE), -number)
            if number == signal.SIGINT:
                self.assertEqual(self.processes() + self.kept(), [])
            wait_until("all processes have ended", lambda: not self.processes())
