"""The manual's first session, recovery tests and exercises, typed as they stand there."""

import pathlib
import re
import subprocess
import tempfile

from harness.case import ProcessTest, steady_leader
from harness.cluster import (COMMAND_TIMEOUT, PATIENCE, PROGRAM, clean_environment, run_cairn,
                             slow_clock, wait_until)
from harness.ports import Ports
from harness.tools import processes_in, python_with

SESSION = pathlib.Path(__file__).resolve().parents[2] / "docs" / "use" / "getting-started.md"
EXERCISES = SESSION.parent / "classroom.md"
ENDED = "-- the command has ended with"
# What differs between two runs of the same session, and what stands for it.
VARIES = (
    (re.compile(r"(?m)^node \d: (the longest turn of its loop|the disk .* is slow).*"), ""),
    (re.compile(r"\(by \S+…"), "(by AUTHOR"),
    (re.compile(r"\b[0-9a-f]{12,}\b|\b[0-9a-f]{4,}…|\b[0-9a-f]{64}\b"), "HASH"),
    (re.compile(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{6} UTC"), "TIME"),
    (re.compile(r"nodes? [\d, and]+ (is|are) connected but did not complete the request; (?=node)"),
     ""),
    (re.compile(r"(is|are) connected but did not complete the request"), "did not answer"),
    (re.compile(r"\b[0-9a-f]{6} <- [0-9a-f]{6}\b"), "HASHES"),
    (re.compile(r"(?<=/4: replayed ).* onto (an empty state|the state saved at slot \d+)"),
     "BLOCKS"),
    (re.compile(r"missed \d+ decisions? \(.*\), sent by nodes? [\d, and]+"), "missed DECISIONS"),
    (re.compile(r"(?<=what it had accepted in slot )\d+ (is decided|was replaced)"), "FATE"),
    (re.compile(r"(nodes? [\d, and]+ did not answer within|tried nodes? [\d, and]+ for) [\d.]+ s"),
     "tried NODES"),
    (re.compile(r"; [\d.]+ \w+ on disk, .*"), "; SIZES"),
    (re.compile(r"nonce +\d+"), "nonce N"),
    (re.compile(r"\b(leader|follower)\b( +\d+\.\d\b)?"), "ROLE"),
    (re.compile(r"signed by nodes .* of"), "signed by NODES of"),
    (re.compile(r"\bnode \d (leads|is connected)\b"), r"node N \1"),
    (re.compile(r"\d+\.\d (m?s)\b"), r"N \1"),
    (re.compile(r"[ \t]+"), " "),
)


def steps_of(text, heading="## A session"):
    """The session as (command, expected output) pairs."""
    session = text.split(heading + "\n")[1].split("\n## ")[0]
    steps = []
    for line in session.splitlines():
        if not line.startswith("    "):
            continue
        line = line.removeprefix("    ")
        if re.match(r"\$ |server \d> ", line):
            steps.append((line.removeprefix("$ "), []))
        else:
            steps[-1][1].append(line)
    return steps


def what_matters(text):
    for pattern, name in VARIES:
        text = pattern.sub(name, text)
    return [line.strip() for line in text.splitlines() if line.strip()]


def type_session(case, shell, environment=None, after=lambda command: None):
    """Types the session of Getting started into one shell, and compares what it prints. `shell`:
    the words that start a bash in an empty directory. `after` is called after each command."""
    steps = steps_of(SESSION.read_text("utf-8"))
    case.assertGreater(len(steps), 10)
    with subprocess.Popen(shell, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True) as bash:

        def run(command):
            bash.stdin.write(f'{{ {command}\n}} </dev/null; echo "{ENDED} $?"\n')
            bash.stdin.flush()
            said = ""
            while not (line := bash.stdout.readline()).startswith(ENDED):
                case.assertTrue(line, f"the shell has ended at: {command}\n{said}")
                said += line
            return said, int(line.split()[-1])

        home = run("pwd -P")[0].strip()
        try:
            for command, expected in steps:
                said, code = run(command)
                case.assertEqual(code, 0, f"{command}\n{said}")
                case.assertEqual(words_alone(said.replace(home, "/home/you")),
                                 words_alone("\n".join(expected)), command)
                after(command)
        finally:
            run("cairn dev . stop")


class Readme(ProcessTest):
    maxDiff = None

    def test_the_first_session_is_what_the_program_says(self):
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        ports = Ports(12)
        self.addCleanup(ports.release)

        def move_to_free_ports(command):
            if command.startswith("cairn init"):
                file = home / "first-cluster" / "cluster.toml"
                free = iter(ports)
                text = re.sub(r"(?<=_port = )\d+", lambda _: str(next(free)), file.read_text())
                file.write_text(text)

        environment = clean_environment(XDG_STATE_HOME=home / "state")
        environment["PATH"] = f"{pathlib.Path(PROGRAM).parent}:{environment['PATH']}"
        type_session(self, ["env", "--chdir", home, "bash"], environment, move_to_free_ports)


class RecoveryPage(ProcessTest):
    """The scripts of the page on recovery tests."""

    def begin(self, language, name, *runner, edit=lambda script: script):
        """Starts the page's script in that language."""
        page = (SESSION.parent / "recovery-tests.md").read_text("utf-8").split("## Your own")[1]
        script = re.search(f"(?s)```{language}\n(.*?)```", page)[1]
        (self.folder / name).write_text(edit(script), "utf-8")
        environment = clean_environment(TMPDIR=self.folder, XDG_STATE_HOME=self.folder / "state")
        environment["PATH"] = f"{pathlib.Path(PROGRAM).parent}:{environment['PATH']}"
        return self.enterContext(subprocess.Popen(
            [*runner, name], cwd=self.folder, env=environment, text=True, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT))

    def finish(self, script):
        said = script.communicate()[0]
        self.assertEqual(script.returncode, 0, said)
        return said

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_two_shell_scripts_run_side_by_side_and_leave_nothing(self):
        for script in [self.begin("sh", name, "sh") for name in ("one.sh", "two.sh")]:
            self.assertIn("node 3: has every acknowledged write", self.finish(script))
        self.assertEqual(list(self.folder.glob("tmp.*")), [])
        self.assertEqual(list(self.folder.glob("state/cairn/dev/*")), [])
        self.assertLessEqual(len((self.folder / "one.sh").read_text("utf-8").splitlines()), 12)

    def test_the_shell_script_fails_if_the_disks_only_pretend_to_sync(self):
        page = (SESSION.parent / "recovery-tests.md").read_text("utf-8")
        control = re.search(r"`(for n in .*fakeSync.*?)`", page)[1]
        script = self.begin("sh", "control.sh", "sh", edit=lambda text: text.replace(
            "cairn bench", f"{control}\ncairn bench"))
        said = script.communicate()[0]
        self.assertEqual(script.returncode, 6, said)
        self.assertRegex(said, r"the cluster: LOST .*\n  lost: bench-")

    def test_the_cluster_of_each_script_ends_when_the_script_is_killed(self):
        for words in (("sh", "killed.sh", "sh"),
                      ("python", "test_killed.py", python_with("pytest"), "-B", "-m", "pytest")):
            script = self.begin(*words)
            # The script is not reaped meanwhile, so its process id stays taken.
            wait_until("the cluster runs", lambda: list(self.folder.glob("**/node3/identity")))
            script.kill()
            wait_until("the cluster has stopped",
                       lambda: not list(self.folder.glob("state/cairn/dev/*")))
            wait_until("its processes have ended", lambda: not processes_in(self.folder))
            for identity in self.folder.glob("**/node3/identity"):
                identity.unlink()

    def test_an_owner_that_has_ended_is_refused(self):
        ended = subprocess.Popen(["true"])
        ended.wait()
        done = run_cairn("dev", self.folder / "dev", "--background", "--owner", str(ended.pid))
        self.assertEqual((done.code, list(self.folder.iterdir())), (2, []))
        self.assertIn("there is no process", done.err)

    def test_the_tests_for_pytest_pass(self):
        script = self.begin("python", "test_recovery.py",
                            python_with("pytest"), "-B", "-m", "pytest")
        self.assertIn("2 passed", self.finish(script))


class FirstChain(ProcessTest):
    def test_the_classroom_shows_each_kind_of_line_of_the_first_print_blockchain(self) -> None:
        ((_, shown),) = steps_of(EXERCISES.read_text("utf-8"), "## The first `printBlockchain`")
        cluster = self.make_cluster(5, name="cairn").form()
        cluster.put("color", "green")
        cluster.settle()
        printed = cluster[3].answers("printBlockchain", r"\d+ blocks, .*\n")
        beginnings = [{line.split(",")[0] for line in words_alone(text)} - {"…"}
                      for text in (printed, "\n".join(shown))]
        self.assertEqual(*beginnings)


class ExercisesAlone(ProcessTest):
    """Of a class. The page's function `roles` names the leader and the followers. The test runs
    the nodes in place of `cairn dev`, so that it can slow their clocks."""

    maxDiff = None

    def type(self, command):
        environment = clean_environment(CAIRN_CONFIG=self.cluster.config,
                                        CAIRN_TIMEOUT=COMMAND_TIMEOUT,
                                        XDG_STATE_HOME=self.cluster.directory / "state")
        environment["PATH"] = f"{pathlib.Path(PROGRAM).parent}:{environment['PATH']}"
        return subprocess.run(
            ["bash", "-c", command],
            cwd=self.cluster.directory,
            env=environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            stdin=subprocess.DEVNULL,
            timeout=PATIENCE,
            check=False,
        ).stdout.decode()

    def play(self, exercise):
        """Yields each command with what it should print and what it printed."""
        self.cluster.start()
        self.cluster.settle()
        steady_leader(self.cluster)
        roles = steps_of(EXERCISES.read_text("utf-8"), "## Exercises")[0][0]
        names = {}
        for command, expected in steps_of(exercise, "### begin"):
            if command == "roles":
                ids = self.type(f"{roles}; roles; echo $L $A $B $C $D").split()
                names = dict(zip("LABCD", ids, strict=True))
                leader = int(names["L"])
                continue
            if command.startswith("server "):
                yield command, expected, self.cluster[leader].answers(command.split()[-1],
                                                                      r"\d+ waiting\n")
                continue
            meant = re.sub(r"\$([LABCD])\b", lambda name, ids=names: ids[name[1]],
                           command.replace("cairn-dev/", "./"))
            if meant.startswith("cairn dev start"):
                self.cluster.start(*map(int, meant.split()[-1].split(",")))
                self.cluster.settle()
                continue
            if meant.startswith("cairn dev logs"):
                self.cluster[leader].says("recovery 4/4")
                (self.cluster.directory / "dev.log").write_text(self.cluster[leader].log(), "utf-8")
            if "cairn inspect" in command:
                self.cluster[leader].wait_exit()
            if re.search(r"cairn (chain|verify|fault partition|fault failProcess \$A)", command):
                self.cluster.settle()  # Followers hear of a decision a moment later.
            yield command, expected, self.type(meant)
            killed = re.match(r"cairn fault failProcess (\d)", meant)
            if killed:
                self.cluster[int(killed[1])].wait_exit()
            if "wipe" in meant:
                wait_until("a block readmits it", lambda: "readmit:" in self.type("cairn chain"))
            self.await_news(command, names)

    def await_news(self, command, names):
        """Waits for what a person sees before typing the next line."""

        def leaders():
            return {str(n["id"]) for n in self.cluster.status()["nodes"] if n["role"] == "leader"}

        if len(self.cluster.running()) < 3:
            wait_until("no node leads", lambda: not leaders())
        elif "partition" in command and len(self.cluster.status()["nodes"]) == 4:
            wait_until("neither half has a leader", lambda: not leaders())
        elif "partition" in command:
            majority = [{names[name]} for name in "ABC"]
            wait_until("only the larger side has a leader", lambda: leaders() in majority)
        elif command == "cairn fault heal":
            steady_leader(self.cluster)
        elif re.search("failProcess|pause|delay|heal", command):
            self.cluster.leader()

    def test_each_exercise_ends_as_its_text_says(self):
        text = EXERCISES.read_text("utf-8").split("## Exercises\n")[1].split("\n## ")[0]
        exercises = re.split(r"(?m)^\*\*\d+\. ", text)[1:]
        self.assertEqual(len(exercises), 10)
        self.cluster = self.make_cluster(5).form()
        real_clock = self.cluster.wrap_of
        for exercise in exercises:
            # An extra election would change the output only where the leader is killed.
            clock = slow_clock if re.search(r"(failProcess|crash) \$L", exercise) else real_clock
            if clock is not self.cluster.wrap_of:
                self.cluster.kill()
                self.cluster.wrap_of = clock
            for command, expected, said in self.play("### begin\n" + exercise):
                # Whichever node has heard of the last decision first is compared with the others.
                same = self.assertCountEqual if "verify" in command else self.assertEqual
                same(words_alone(said), words_alone("\n".join(expected)), command)
                if "grep promised" in command:
                    old, new = (tuple(map(int, ballot))
                                for ballot in re.findall(r"promised ballot (\d+)\.(\d)", said))
                    self.assertLess(old, new)

    def test_clients_accept_a_new_cluster_only_after_the_reset_for_the_next_class(self):
        text = EXERCISES.read_text("utf-8").split("## The next class\n")[1].split("\n## ")[0]
        self.cluster = cluster = self.make_cluster(5, name="cairn").form()
        with_free_ports = cluster.config.read_bytes()
        self.assertIn("decided", self.type("cairn put color green"))
        reset = " && ".join(re.findall("(?m)^    (.*)", text))
        for commands, code in (("rm -r node?", 6), (reset, 3)):
            cluster.kill()
            self.assertIn("exit 0", self.type(f'{commands}; echo "exit $?"'))
            cluster.config.write_bytes(with_free_ports)
            cluster.form()
            self.assertIn(f"exit {code}", self.type('cairn get color; echo "exit $?"'))
            status = self.type("cairn status")
            for once in ("belongs to another cluster", "no node reports its status; from another"):
                self.assertEqual(status.count(once), int(code == 6), status)

    def test_clients_accept_a_new_cluster_after_the_fresh_start_of_the_readme(self):
        readme = (SESSION.parents[2] / "README.md").read_text("utf-8")
        self.assertIn("`rm -r data/node* && build/cairn dev data`", readme)
        self.cluster = cluster = self.make_cluster(3).form()
        self.assertIn("decided", self.type("cairn put color green"))
        cluster.kill()
        self.type("rm -r ./node* && cairn dev . --background && cairn dev . stop")
        cluster.start()
        self.assertIn("exit 3", self.type('cairn get color; echo "exit $?"'))


def words_alone(text):
    """Without hashes, numbers, and whom a client asked in vain, which differ from run to run."""
    text = re.sub(r"no answer from nodes? [^;\n]*(; )?", "", text)
    return [re.sub(r"\d+(\.\d+)?", "N", line) for line in what_matters(text)]
