"""The clients of the crash loop and their judge: the program cairn-crash beside cairn."""

import json
import pathlib
import subprocess
import threading

from harness.cluster import PROGRAM, wait_until

CRASH_PROGRAM = pathlib.Path(PROGRAM).parent / "cairn-crash"
ANSWERS = ("acknowledged", "refused", "unknown")


def records(history):
    """Words that name what the clients write down: their requests, and beside them what they watched."""
    return ["--history", history, "--watched", history.with_name("watched.jsonl")]


class CrashLoad:
    """Clients that write down all that they ask and hear, until `finish`."""

    def __init__(self, cluster, clients, seed):
        self.history = cluster.directory / "history.jsonl"
        self._cluster = cluster
        self._clients = clients
        self._seed = seed
        self._earlier = dict.fromkeys(ANSWERS, 0)  # the answers to the clients that have finished
        self._asking = threading.Lock()  # the client that compacts asks from its own thread
        self._start()

    def begin_anew(self):
        """After `finish`: new clients with keys of their own begin another history."""
        for file in records(self.history)[1::2]:
            file.unlink()
        self._seed += 1
        self._start()

    def _start(self):
        self._process = self._cluster.adopt(
            subprocess.Popen(
                [CRASH_PROGRAM, "load", "--config", self._cluster.config, *records(self.history)]
                + ["--clients", str(self._clients), "--seed", str(self._seed)],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                text=True,
            )
        )

    def _ask(self, command):
        with self._asking:
            self._process.stdin.write(command + "\n")
            self._process.stdin.flush()
            answer = self._process.stdout.readline()
        assert answer, f"the clients ended by themselves (exit code {self._process.wait()})"
        counts = json.loads(answer)
        return {**counts, **{name: counts[name] + self._earlier[name] for name in ANSWERS}}

    def count(self):
        return self._ask("count")

    def begin_round(self):
        """The counts; a new gap in service begins."""
        return self._ask("round")

    def set_value_size(self, size):
        self._ask(f"values {size}")

    def wait_for(self, operations, patience=60):
        """Waits until so many more operations are acknowledged; false if that takes longer."""
        goal = self.count()["acknowledged"] + operations
        try:
            wait_until(
                f"the clients get {operations} more answers",
                lambda: self.count()["acknowledged"] >= goal,
                patience,
            )
        except AssertionError:
            return False
        return True

    def finish(self):
        """Ends the clients; each key is read once more, and all leases end. Returns the counts."""
        counts = self._ask("finish")
        self._earlier = {name: counts[name] for name in ANSWERS}
        self._process.stdin.close()
        code = self._process.wait()
        assert counts["ok"], (
            "at the end not every key could be read, or not every lease ended"
        )
        assert code == 0, f"the clients ended with exit code {code}"
        return counts


def judge(history, chain):
    """The verdict on the two files, and the sentences about what is wrong."""
    done = subprocess.run(
        [CRASH_PROGRAM, "check", *records(history), "--chain", chain],
        capture_output=True,
        text=True,
        check=False,
    )
    verdict = json.loads(done.stdout) if done.stdout else {"ok": False, "breaches": 1}
    return verdict, done.stderr
