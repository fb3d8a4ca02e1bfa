"""Clusters of real cairn processes, each with its own temporary directory and free ports.

A node is a process with its standard input on a pipe; what it says goes to files. Everything that a
test waits for is an event that can be asked for (`wait_until`), with a deadline that only a broken
program reaches. Nodes are ended by their process id, also when the test fails, and die with the
test run if that is killed. Start nodes in the main thread only: the kernel ties their lives to the
thread that started them.
"""

import contextlib
import ctypes
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import time

from harness.ports import Ports
from harness.preload import preloading
from harness.stalls import repeat_after_stalls
from harness.threads import all_threads_sleep

PROGRAM = os.path.abspath(
    os.environ.get("CAIRN_PROGRAM")
    or pathlib.Path(__file__).resolve().parents[2] / "build" / "cairn"
)
# Seconds: nothing that works takes so long, on the slowest machine.
PATIENCE = 60
# Seconds, for commands without --timeout. It is below PATIENCE, so that a command reports its own
# failure before the harness kills it.
COMMAND_TIMEOUT = 50
# A prefix for a command, with which root obeys the modes of files as other users do.
UNPRIVILEGED = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] * (os.geteuid() == 0)
TAIL_LINES = 25
TOO_LATE_TO_LEAD = "did not take over in time"

_LIBC = ctypes.CDLL(None, use_errno=True)
_PR_SET_PDEATHSIG = 1


def die_with_the_tests(by=signal.SIGKILL):
    _LIBC.prctl(_PR_SET_PDEATHSIG, by)


class NotServed(AssertionError):
    """A test read the output of a command that the cluster did not serve."""


def wait_until(what, condition, patience=PATIENCE):
    """Returns the first true value of `condition`, or fails with `what` as its message. A condition
    that raises NotServed is polled again."""
    start = time.monotonic()
    while True:
        reason = ""
        try:
            if value := condition():
                return value
        except NotServed as error:
            reason = f"\n{error}"
        waited = time.monotonic() - start
        if waited > patience:
            raise AssertionError(f"waited {patience} s in vain: {what}{reason}")
        # Many conditions start a process, so a long wait must not take a processor.
        time.sleep(min(0.01 + waited / 4, 0.2))


class Done:
    """The exit code and the output of a finished `cairn`.

    After exit code 4 or 5 the output is missing or incomplete, so reading it raises NotServed
    unless the test has read `code` first. `cairn status` is exempt, because it prints its whole
    report with exit code 4 too."""

    def __init__(self, words, completed):
        self.words = words
        self.err = completed.stderr.decode("utf-8", "replace")
        self._code = completed.returncode
        self._out = completed.stdout
        self._readable = self._code not in (4, 5) or words[0] == "status"

    @property
    def code(self):
        self._readable = True
        return self._code

    @property
    def out(self):
        if not self._readable:
            raise NotServed(f"the test reads the output of a command that failed: {self}")
        return self._out

    @property
    def text(self):
        return self.out.decode("utf-8")

    @property
    def json(self):
        return json.loads(self.out)

    @property
    def lines(self):
        return [json.loads(line) for line in self.out.splitlines()]

    def __str__(self):
        return f"cairn {self.words} -> {self._code}\n{self._out[:2000]!r}\n{self.err[:2000]}"


def clean_environment(**variables):
    """This environment without what would configure cairn, and with `variables`. Clients keep
    nothing of the clusters that they meet, unless $XDG_STATE_HOME is among these."""
    kept = {name: value for name, value in os.environ.items() if not name.startswith("CAIRN_")}
    kept["XDG_STATE_HOME"] = os.devnull
    return {**kept, **{name: str(value) for name, value in variables.items()}}


def run_cairn(*words, stdin=b"", patience=PATIENCE, program=PROGRAM, environment=None, wrap=(),
              **options):
    """Runs `cairn` to its end. `wrap`: see Node.start."""
    completed = subprocess.run(
        [*wrap, program, *words],
        input=stdin,
        capture_output=True,
        timeout=patience,
        env=environment if environment is not None else clean_environment(),
        check=False,
        **options,
    )
    return Done(words, completed)


def slow_clock(_node):
    """For Cluster.wrap_of: makes the node's timeouts ten times longer. A stall of the machine then
    causes no election unless it lasts for seconds, so a test can rely on one leader."""
    return preloading(pathlib.Path(PROGRAM).parent / "libcairn-slow-clock.so")


def hand_over(command):
    """Calls `command`, which asks for a handover and returns a Done, and returns that result. A
    handover that misses its time is repeated if the machine stalled, and fails otherwise."""

    def in_time():
        done = command()
        return None if TOO_LATE_TO_LEAD in done.err else done

    return repeat_after_stalls(f"the successor {TOO_LATE_TO_LEAD}", in_time)


class Node:
    """One node of a cluster: its directory, and its process if it runs."""

    def __init__(self, cluster, node_id):
        self.cluster = cluster
        self.id = node_id
        self.data = cluster.directory / f"node{node_id}"
        self.log_path = cluster.directory / f"node{node_id}.log"
        self.out_path = cluster.directory / f"node{node_id}.out"
        self.process = None
        self._log_start = 0
        self._out_start = 0

    @property
    def running(self):
        return self.process is not None and self.process.poll() is None

    def start(self, wrap=None, config=None, stdout=None):
        """Starts the process; `wrap` is a command that runs it in the same process id."""
        assert not self.running, f"node {self.id} runs already"
        wrap = self.cluster.wrap_of(self) if wrap is None else wrap
        if self.process is not None:
            _close(self.process.stdin)
            _close(self.process.stdout)
        self._log_start = self.log_path.stat().st_size if self.log_path.exists() else 0
        self._out_start = self.out_path.stat().st_size if self.out_path.exists() else 0
        with open(self.log_path, "ab") as log, open(self.out_path, "ab") as out:
            self.process = subprocess.Popen(
                [*wrap, PROGRAM, "server", str(self.id), *self.cluster.server_words],
                stdin=subprocess.PIPE,
                stdout=stdout or out,
                stderr=log,
                env=clean_environment(CAIRN_CONFIG=config or self.cluster.config),
                preexec_fn=die_with_the_tests,
            )

    def signal(self, number):
        self.process.send_signal(number)

    def wait_exit(self, patience=PATIENCE):
        """The exit code; negative: the signal that ended it."""
        try:
            return self.process.wait(patience)
        except subprocess.TimeoutExpired:
            raise AssertionError(f"node {self.id} did not end within {patience} s") from None

    def kill(self):
        self.signal(signal.SIGKILL)
        self.wait_exit()

    def stop(self):
        """The clean stop; returns the exit code."""
        self.signal(signal.SIGTERM)
        return self.wait_exit()

    def await_rocksdb(self):
        """Waits until the node has no flush, compaction or deletion of files under way or queued.
        Call it before a test lists, measures, copies or damages the databases of a running node.
        Such work keeps a thread runnable or waiting for the disk."""
        assert self.running, f"node {self.id} has exited"
        wait_until(f"node {self.id} is idle", lambda: all_threads_sleep(self.process.pid))

    def log(self):
        """What this life of the node said on standard error."""
        with open(self.log_path, "rb") as log:
            log.seek(self._log_start)
            return log.read().decode("utf-8", "replace")

    def output(self):
        """What this life of the node printed on standard output."""
        with open(self.out_path, "rb") as out:
            out.seek(self._out_start)
            return out.read().decode("utf-8", "replace")

    def says(self, pattern, patience=PATIENCE):
        """Waits for words in the log of this life."""
        return wait_until(
            f"node {self.id} says /{pattern}/",
            lambda: re.search(pattern, self.log()),
            patience,
        )

    def type(self, line):
        """Types a line at the console."""
        self.process.stdin.write(line.encode() + b"\n")
        self.process.stdin.flush()

    def answers(self, line, pattern):
        """Types a line; waits until the answer to it has the pattern, and returns the answer."""
        before = len(self.output())
        self.type(line)
        wait_until(
            f"node {self.id} answers '{line}' with /{pattern}/",
            lambda: re.search(pattern, self.output()[before:]),
        )
        return self.output()[before:]


class Cluster:
    """Nodes 1..size with their cluster file; others may come and go. `close` ends all that runs and
    deletes all."""

    client_wrap = ()  # A prefix for commands, as `wrap_of` gives one for nodes.

    def __init__(self, size=5, name="cairn-test", allow_faults=True, http=False, etcd=False,
                 prefix="cairn-test-", host="127.0.0.1", insecure=False):
        self.host = host
        self.insecure = insecure or "CAIRN_TEST_INSECURE" in os.environ
        self.name = name
        self.allow_faults = allow_faults
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix=prefix))
        self.keep = False  # the directory, when all is over: evidence
        self.wrap_of = lambda node: ()  # for Node.start
        self.server_words = ()  # further options of `cairn server`
        self.config = self.directory / "cluster.toml"
        self.nodes = {node_id: Node(self, node_id) for node_id in range(1, size + 1)}
        self.http = http
        self.etcd = etcd
        self._held = []  # also the ports that nodes have left, which old files still name
        self._ports = {node_id: self._hold_ports() for node_id in self.nodes}
        self._gone = []  # nodes that `delist` took out
        self._children = []
        self._last_words = None
        self.config.write_text(self.file_text(), encoding="utf-8")

    def __getitem__(self, node_id):
        return self.nodes[node_id]

    @property
    def size(self):
        """The number of nodes in the cluster file."""
        return len(self.nodes)

    def _hold_ports(self):
        names = ["client_port", "peer_port"] + ["http_port"] * self.http + ["etcd_port"] * self.etcd
        self._held.append(Ports(len(names)))
        return dict(zip(names, self._held[-1]))

    def client_port(self, node_id):
        return self._ports[node_id]["client_port"]

    def peer_port(self, node_id):
        return self._ports[node_id]["peer_port"]

    def http_port(self, node_id):
        return self._ports[node_id]["http_port"]

    def etcd_port(self, node_id):
        return self._ports[node_id]["etcd_port"]

    def file_text(self, **changes):
        """The cluster file, with other values for name, host or allow_faults."""
        name = changes.get("name", self.name)
        faults = str(changes.get("allow_faults", self.allow_faults)).lower()
        text = f'[cluster]\nname = "{name}"\nallow_faults = {faults}\n'
        text += "insecure = true\n" if self.insecure else ""
        host = changes.get("host", self.host)
        return text + "".join(self._node_table(node_id, host) for node_id in self.nodes)

    def _node_table(self, node_id, host):
        ports = "".join(f"{name} = {port}\n" for name, port in self._ports[node_id].items())
        return f'\n[[node]]\nid = {node_id}\nhost = "{host}"\n{ports}'

    # --- the cluster file, when members change. The rest of its text stays.

    def copy_of_file(self, name="old.toml"):
        """The cluster file as it is now, beside it, so that it finds the same keys."""
        return pathlib.Path(shutil.copy(self.config, self.directory / name))

    def pin_key(self):
        """Writes the key of the running cluster into the file: from now on an empty directory joins
        that cluster, and forms none. The running nodes reload the file, so new nodes get a vote."""
        text = self.config.read_text("utf-8")
        if not re.search(r"(?m)^key = ", _tables(text)["cluster"]):
            done = self.cairn("key", "--timeout", str(PATIENCE // 2))
            assert done.code == 0, done
            self._rewrite(text.replace("[cluster]\n", f'[cluster]\nkey = "{done.text.strip()}"\n', 1))
            for node in self.nodes.values():
                if node.running and "listens on" in node.log():
                    node.signal(signal.SIGHUP)
            self.status()  # A node takes the signal before it answers.

    def enlist(self, node_id=None):
        """Puts a new machine into the file, and pins the key. The node has new ports, an empty
        directory and, if the nodes have keys, a new key. It is not started, and no member. If the
        file has that id, the node takes its place. Without an id it gets the lowest free one."""
        self.pin_key()
        node_id = node_id or min(set(range(1, 10)) - set(self.nodes))
        node = self.nodes.get(node_id) or Node(self, node_id)
        assert not node.running, f"node {node_id} still runs"
        shutil.rmtree(node.data, ignore_errors=True)
        self._ports[node_id] = self._hold_ports()
        table = self._node_table(node_id, self.host)
        text = self.config.read_text("utf-8")
        if any(re.search(r"(?m)^key = ", each) for name, each in _tables(text).items()
               if name != "cluster"):
            path = self.directory / f"keys/node{node_id}.key"
            path.unlink(missing_ok=True)
            done = self.cairn("keys", "new", f"node{node_id}", "--out", path, "--json")
            assert done.code == 0, done
            table += f'key = "{done.json["key"]}"\n'
        self._rewrite(text.replace(_tables(text).get(node_id, ""), "") + table)
        self.nodes = dict(sorted({**self.nodes, node_id: node}.items()))
        return node

    def move(self, node_id):
        """Gives the node other ports in the file. It keeps its directory and its key."""
        text = self.config.read_text("utf-8")
        table = moved = _tables(text)[node_id]
        self._ports[node_id] = self._hold_ports()
        for name, port in self._ports[node_id].items():
            moved = re.sub(rf"(?m)^{name} = \d+", f"{name} = {port}", moved)
        self._rewrite(text.replace(table, moved))

    def delist(self, node_id):
        """Switches the node off, and takes it out of the file. Its directory stays."""
        if self.nodes[node_id].running:
            self.kill(node_id)
        self._gone.append(self.nodes[node_id])
        self.nodes = {other: node for other, node in self.nodes.items() if other != node_id}
        text = self.config.read_text("utf-8")
        self._rewrite(text.replace(_tables(text)[node_id], ""))

    def _rewrite(self, text):
        """In one step: a client may read the file meanwhile."""
        draft = self.config.with_suffix(".new")
        draft.write_text(text, encoding="utf-8")
        draft.replace(self.config)

    # --- members

    def member(self, *words, is_done=lambda: False):
        """Runs `cairn member …` until it ends well, or fails and `is_done`. It is repeated if the
        cluster can't serve it now (exit codes 4 and 5), as after a crash or on a busy machine."""
        deadline = time.monotonic() + PATIENCE
        while True:
            try:
                done = self.cairn("member", *map(str, words), "--timeout", str(PATIENCE // 3))
            except subprocess.TimeoutExpired as late:
                raise AssertionError(f"cairn member {words} does not end: {late.stderr}") from None
            if done.code == 0 or is_done():
                return done
            assert done.code in (4, 5) and time.monotonic() < deadline, done
            time.sleep(0.05)

    def members(self):
        """id -> "voter", "learner" or "joining"."""
        return {each["id"]: each["role"] for each in self.member("list", "--json").json["members"]}

    def add(self, node_id=None, learner=False):
        """Enlists and starts a node; returns it once it votes, or once the learner has caught up."""
        node = self.enlist(node_id)
        node.start()
        if learner:
            self.member("add", node.id, "--learner")
        else:
            self.admit(node.id)
        return node

    def admit(self, node_id):
        """Makes an enlisted node a voter, however far an earlier command has brought it."""
        self.member("add", node_id, "--no-wait", is_done=lambda: node_id in self.members())
        self.member("promote", node_id)

    def remove(self, node_id):
        """Removes the member, and delists it once it may be switched off."""
        self.member("remove", node_id)
        self.delist(node_id)

    # --- processes

    def start(self, *ids):
        """Starts these nodes, or all that do not run."""
        for node_id in ids or self.not_running():
            self.nodes[node_id].start()

    def form(self, wrap_of=None):
        """Starts all nodes and waits until one leads and all have the blocks that a new cluster decides by
        itself. `wrap_of(node)`: see Node.start."""
        for node in self.nodes.values():
            node.start(wrap=wrap_of(node) if wrap_of else None)
        wait_until("all nodes listen", self._all_listen)
        for node in self.nodes.values():
            node.says("the cluster key is")
        self.leader()
        return self

    def _all_listen(self):
        for node in self.nodes.values():
            assert node.running, f"node {node.id} ended: {node.log()}"
        return all("listens on" in node.log() for node in self.nodes.values())

    def running(self):
        return [node_id for node_id, node in self.nodes.items() if node.running]

    def not_running(self):
        return [node_id for node_id, node in self.nodes.items() if not node.running]

    def kill(self, *ids):
        """As at a power cut: all these nodes (or all) at the same instant."""
        victims = [self.nodes[node_id] for node_id in ids or self.running()]
        for node in victims:
            node.signal(signal.SIGKILL)
        for node in victims:
            node.wait_exit()

    def stop(self):
        """Stops all nodes cleanly; returns their exit codes."""
        nodes = [node for node in self.nodes.values() if node.running]
        for node in nodes:
            node.signal(signal.SIGTERM)
        return [node.wait_exit() for node in nodes]

    def take_directories(self, restored):
        """Moves the directories that `restore` or `recover` made to the places of the lost ones."""
        for node in self.nodes.values():
            (restored / node.data.name).rename(node.data)
        shutil.rmtree(restored)

    def adopt(self, process):
        """A child of a test that must not outlive the cluster."""
        self._children.append(process)
        return process

    def close(self):
        self._last_words = self.tails()
        nodes = [*self.nodes.values(), *self._gone]
        for process in [node.process for node in nodes] + self._children:
            if process is not None:
                process.kill()
                process.wait()
                _close(process.stdin)
                _close(process.stdout)
        for ports in self._held:
            ports.release()
        if not self.keep:
            shutil.rmtree(self.directory, ignore_errors=True)

    def tails(self):
        """The ends of all logs, for a person who asks why a test failed."""
        if self._last_words is not None:
            return self._last_words
        text = ""
        for node in {each.id: each for each in [*self._gone, *self.nodes.values()]}.values():
            if node.log_path.exists():
                lines = node.log_path.read_text("utf-8", "replace").splitlines()
                code = None if node.process is None else node.process.poll()
                state = "runs" if node.running else f"exit code {code}"
                text += f"--- node {node.id} ({state}), the end of its log\n"
                text += "".join(f"    {line}\n" for line in lines[-TAIL_LINES:])
        return text

    # --- clients

    def cairn(self, *words, **options):
        """Runs a command against this cluster. A test that expects the command to time out must
        pass a short --timeout."""
        environment = clean_environment(CAIRN_CONFIG=self.config, CAIRN_TIMEOUT=COMMAND_TIMEOUT)
        return run_cairn(*words, environment=environment, **{"wrap": self.client_wrap, **options})

    def start_client(self, *words, stdout=subprocess.DEVNULL, stdin=subprocess.DEVNULL):
        """Starts a verb and does not wait for it."""
        return self.adopt(
            subprocess.Popen(
                [*self.client_wrap, PROGRAM, *words],
                stdin=stdin,
                stdout=stdout,
                stderr=subprocess.DEVNULL,
                env=clean_environment(CAIRN_CONFIG=self.config),
                preexec_fn=die_with_the_tests,
            )
        )

    def put(self, key, value, *words):
        done = self.cairn("put", "--json", *words, "--", key, value)
        assert done.code == 0, done
        return done.json

    def get(self, key, *words):
        """The value, as bytes; None if there is no such key."""
        done = self.cairn("get", "--raw", *words, "--", key)
        assert done.code in (0, 3), done
        return done.out if done.code == 0 else None

    def status(self):
        done = self.cairn("status", "--json")
        assert done.code in (0, 2, 4, 6), done  # 2: a node is none of this cluster; 6: they differ
        return done.json

    def chain(self, node_id):
        """The blocks that the node has."""
        done = self.cairn("chain", "--node", str(node_id), "--json")
        assert done.code == 0, done
        return done.lines

    def leader(self, other_than=None):
        """Waits until a node leads, and returns its id."""

        def find():
            status = self.status()
            # For a moment followers still name a leader that is dead.
            leading = {node["id"] for node in status["nodes"] if node["role"] == "leader"}
            return status["leader"] if status["leader"] in leading - {other_than} else None

        return wait_until(f"a node leads (other than {other_than})", find)

    def lead(self, node_id):
        """Has the leader hand over. The command itself waits until the node is fit to lead."""
        done = hand_over(lambda: self.cairn("member", "lead", str(node_id)))
        assert done.code == 0, done

    def follower(self):
        leader = self.leader()
        return next(node_id for node_id in self.running() if node_id != leader)

    def settle(self, *ids):
        """Waits until these nodes (or all that run) know the same tip as decided and have applied
        it; returns their reports."""
        wanted = ids or self.running()

        def settled():
            reports = [node for node in self.status()["nodes"] if node["id"] in wanted]
            words = {(n["tip_hash"], n["tip"], n["decided"], n["applied"]) for n in reports}
            tip_hash, *slots = next(iter(words))
            return reports if len(words) == 1 and tip_hash and len(set(slots)) == 1 else None

        return wait_until(f"nodes {wanted} settle on one tip", settled)

    def verify_all(self):
        """Verifies every directory of the stopped cluster; returns the reports."""
        reports = []
        for node in self.nodes.values():
            done = self.cairn("verify", node.data, "--json")
            assert done.code == 0 and done.json["ok"], done
            reports.append(done.json)
        return reports


def _tables(text):
    """The text of [cluster] under "cluster", and that of each [[node]] under its id."""
    tables = {}
    for table in re.split(r"(?m)^(?=\[)", text):
        if table.startswith("[cluster]"):
            tables["cluster"] = table
        elif table.startswith("[[node]]"):
            tables[int(re.search(r"(?m)^id = (\d+)", table)[1])] = table
    return tables


def _close(pipe):
    if pipe is not None:
        with contextlib.suppress(BrokenPipeError):
            pipe.close()
