"""The first session and the exercises of the manual, typed as they stand there."""

import pathlib
import re
import subprocess

from case import ProcessTest, steady_leader
from cluster import PATIENCE, PROGRAM, clean_environment, wait_until

SESSION = pathlib.Path(__file__).resolve().parents[2] / "docs" / "use" / "getting-started.md"
EXERCISES = SESSION.parent / "classroom.md"
SERVER = re.compile(r"(?:build/)?cairn server (\d)( +# … and server 2, 3, 4, 5)?$")
VERIFY = re.compile(r"build/cairn verify data/node(\d)$")
# What differs between two runs of the same session, and what stands for it.
VARIES = (
    (re.compile(r"(?m)^node \d: (the longest turn of its loop|the disk .* is slow).*"), ""),
    (re.compile(r"\b[0-9a-f]{12,}\b|\b[0-9a-f]{4,}…|\b[0-9a-f]{64}\b"), "HASH"),
    (re.compile(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{6} UTC"), "TIME"),
    (re.compile(r"(nodes? [\d, and]+ did not answer within|tried nodes? [\d, and]+ for) [\d.]+ s"),
     "tried NODES"),
    (re.compile(r"; [\d.]+ \w+ on disk, .*"), "; SIZES"),
    (re.compile(r"nonce +\d+"), "nonce N"),
    (re.compile(r"\b(leader|follower)\b( +\d+\.\d\b)?"), "ROLE"),
    (re.compile(r"signed by nodes .* of"), "signed by NODES of"),
    (re.compile(r"\bnode \d (says|leads|is connected)\b"), r"node N \1"),
    (re.compile(r"\d+\.\d (m?s)\b"), r"N \1"),
    (re.compile(r"[ \t]+"), " "),
)


def steps_of(text, heading="## A session"):
    """The session as (command, expected output) pairs; a server's expected output is None."""
    session = text.split(heading + "\n")[1].split("\n## ")[0]
    steps = []
    for line in session.splitlines():
        if not line.startswith("    "):
            continue
        line = line.removeprefix("    ")
        if line.startswith("$ "):
            steps.append((line.removeprefix("$ "), []))
        elif SERVER.match(line):
            steps.append((line, None))
        else:
            steps[-1][1].append(line)
    return steps


def what_matters(text):
    for pattern, name in VARIES:
        text = pattern.sub(name, text)
    return [line.strip() for line in text.splitlines() if line.strip()]


class Readme(ProcessTest):
    maxDiff = None

    def setUp(self):
        self.cluster = self.make_cluster(5)
        # The paths of the session lead to this cluster.
        (self.cluster.directory / "build").mkdir()
        (self.cluster.directory / "build" / "cairn").symlink_to(PROGRAM)
        (self.cluster.directory / "data").symlink_to(self.cluster.directory)

    def type(self, command):
        return subprocess.run(
            ["bash", "-c", command],
            cwd=self.cluster.directory,
            env=clean_environment(CAIRN_CONFIG=self.cluster.config),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            timeout=PATIENCE,
            check=False,
        ).stdout.decode()

    def start(self, server):
        if server[2]:
            self.cluster.form()
        else:
            self.cluster.start(int(server[1]))
            self.cluster.leader()

    def test_the_first_session_is_what_the_program_says(self):
        steps = steps_of(SESSION.read_text("utf-8"))
        self.assertGreater(len(steps), 10)
        for command, expected in steps:
            server = SERVER.match(command)
            if server:
                self.start(server)
                continue
            verified = VERIFY.match(command)
            if verified:
                self.cluster[int(verified[1])].stop()
            expected = what_matters("\n".join(expected))
            if "no majority" in " ".join(expected):
                wait_until("no node leads", lambda: not self.cluster.status()["leader"])
            said = what_matters(self.type(command))
            if "cairn status" in command:
                # A follower hears of the last decision a moment later.
                wait_until("the nodes settle", lambda: what_matters(self.type(command)) == expected)
                continue
            self.assertEqual(said, expected, command)
            killed = re.match(r"build/cairn fault failProcess (\d)", command)
            if killed:
                self.cluster[int(killed[1])].wait_exit()


class Exercises(ProcessTest):
    """Of a class. Node 5 leads in the text; here, whoever does stands for it."""

    maxDiff = None

    def setUp(self):
        self.cluster = self.make_cluster(5).form()

    def type(self, command):
        environment = clean_environment(CAIRN_CONFIG=self.cluster.config)
        environment["PATH"] = f"{pathlib.Path(PROGRAM).parent}:{environment['PATH']}"
        return subprocess.run(
            ["bash", "-c", command],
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
        leader = steady_leader(self.cluster)
        names = {"5": str(leader), str(leader): "5"}
        for command, expected in steps_of(exercise, "### begin"):
            # Ids of nodes are digits that stand alone, but for these.
            meant = re.sub(
                r"(?<!timeout )(?<!from )(?<!-n )(?<!&)\b[1-5]\b(?! s|>)",
                lambda digit: names.get(digit[0], digit[0]),
                command,
            )
            server = SERVER.match(meant)
            if server:
                self.cluster.start(int(server[1]))
                self.cluster.settle()
                continue
            if "cairn chain" in command:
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
        elif "failLink" in command and len(self.cluster.status()["nodes"]) == 4:
            wait_until("neither half has a leader", lambda: not leaders())
        elif "failLink" in command:
            majority = [{names.get(node, node)} for node in "123"]
            wait_until("only the larger side has a leader", lambda: leaders() in majority)
        elif "fixLink" in command:
            steady_leader(self.cluster)
        elif re.search("failProcess|pause|delay|release", command):
            self.cluster.leader()

    def test_each_exercise_ends_as_its_text_says(self):
        text = EXERCISES.read_text("utf-8").split("## Nine exercises\n")[1].split("\n## ")[0]
        exercises = re.split(r"(?m)^\*\*\d\. ", text)[1:]
        self.assertEqual(len(exercises), 9)
        for exercise in exercises:
            for command, expected, said in self.play("### begin\n" + exercise):
                # Whichever node has heard of the last decision first is compared with the others.
                same = self.assertCountEqual if "verify" in command else self.assertEqual
                same(words_alone(said), words_alone("\n".join(expected)), command)


def words_alone(text):
    """Without hashes, numbers, and whom a client asked in vain, which differ from run to run."""
    text = re.sub(r"no answer from nodes? [^;\n]*(; )?", "", text)
    text = text.replace("1 message leaves now", "2 messages leave now")
    return [re.sub(r"\d+(\.\d+)?", "N", line) for line in what_matters(text)]
