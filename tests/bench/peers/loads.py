"""The part `loads`: many different loads, each timed in both stores with the same client.

The loads are in etcd_load/scene_*.go, except those of the stores' own commands, which are here.
For cairn, the loads with the suffix @library are in tests/bench/library_main.cc.
"""

import contextlib
import fcntl
import functools
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from typing import Any

import meter
from door import NODES, CairnByDoor
from etcd_system import Etcd
from harness.slow_net import Proxy, SlowNet
from parts import Turns
from secured import CairnByLibrary, SecuredCairn, SecuredEtcd
from system import (PATIENCE, VALUE_BYTES, BenchError, Running, clean_environment,
                    die_with_the_tests, run, wait_until)

SLOW_SYNC = [sys.executable, str(pathlib.Path(__file__).with_name("slow_sync.py")), "0.005"]
ONE_WAY_SECONDS = 0.001
LOCK_WAITERS = 12
COMMAND_REPEATS = 20

Figures = list[dict[str, Any]]


class CairnWithSlowSync(CairnByDoor):
    def start(self) -> None:
        self._cluster.wrap_of = lambda node: SLOW_SYNC
        super().start()


class EtcdWithSlowSync(Etcd):
    def command_of(self, node_id: int) -> list[str]:
        return [*SLOW_SYNC, *super().command_of(node_id)]


class DistantCairn(CairnByDoor):
    def start(self) -> None:
        self._network = SlowNet(self._cluster, delay=ONE_WAY_SECONDS)
        self._network.form()
        self.settle()

    def close(self) -> None:
        super().close()
        self._network.close()


class DistantEtcd(Etcd):
    """Each member advertises the port of a proxy as its peer URL."""

    ports_per_node = 3

    def start(self) -> None:
        Proxy(self, {self.port(i, 2): self.port(i, 1) for i in self.ids}, delay=ONE_WAY_SECONDS)
        super().start()

    def adopt(self, proxy: Any) -> Any:
        self._processes["proxy"] = proxy
        return proxy

    def _peer(self, node_id: int) -> str:
        return f"http://127.0.0.1:{self.port(node_id, 2)}"


# The suffix of a load's name selects its kind of cluster, and the note for the table.
CLUSTERS = {
    "": (CairnByDoor, Etcd, ""),
    "far": (DistantCairn, DistantEtcd, "; nodes 2 ms apart"),
    "slow-sync": (CairnWithSlowSync, EtcdWithSlowSync, "; each sync delayed by 5 ms"),
    "tls": (SecuredCairn, SecuredEtcd, "; TLS and rights on a prefix"),
    "library": (CairnByLibrary, SecuredEtcd, "; each store's own library, with credentials"),
}
# The loads of one line share a cluster and its data.
GROUPS = [line.split() for line in (
    "resume",
    "sorted keys-only paged-list",
    "lock progress lease-keys past-count delete flood sigterm",
    "hash overwritten-page command-list command-put drained-queue",
    "backup",
    "keep-alives keep-alives-follower lease-end",
    "revoke",
    "put-leader put-follower get-leader get-follower idle-watches",
    "one-connection watch-delay",
    "dns multi-get multi-get-large multi-delete relist oldest-key status mutex lock-queue",
    "heartbeat short-watches many-watches placement past-list resume-prefix",
    "patroni json-put json-watch json-list",
    "put-follower@far get-follower@far mutex@far lock-queue@far patroni@far multi-get-large@far "
    "past-list@far delete@far keep-alives@far",
    "updates@slow-sync one-connection@slow-sync",
    "reconnect@tls registry@tls sessions@tls",
    "counter@library mirror@library",
)]
NAMES = [name for group in GROUPS for name in group]


def _classes(bench: Any, cluster: str) -> tuple[Any, ...]:
    return CLUSTERS[cluster][:2 if Etcd in bench.classes else 1]


def loads_seconds(bench: Any) -> float:
    return 3.0 * len(bench.loads) * len(_classes(bench, "")) * int(bench.runs)


def loads(bench: Any) -> None:
    """The stores take turns group by group, each on a new cluster."""
    for number in range(1, bench.runs + 1):
        for group in GROUPS:
            names = [name for name in group if name in bench.loads]
            for kind in _classes(bench, group[0].partition("@")[2]) if names else ():
                with Turns(bench, [kind], NODES) as turns:
                    for name in names:
                        turns.each(f"{name}, run {number}",
                                   functools.partial(_record, bench, name, number))


def _record(bench: Any, name: str, number: int, system: Any) -> None:
    load, _, cluster = name.partition("@")
    pids = system.pids().values()
    for pid in pids:
        meter.reset_peak_memory(pid)
    for figure in COMMANDS.get(load, functools.partial(_scene, load))(bench, system):
        if cluster == "far":  # Distance costs waiting, which processor time does not show.
            figure.update(clock="wall", ms=figure["wall_ms"])
        figure["what"] += CLUSTERS[cluster][2]
        bench.record("loads", system, run=number, op=name + figure.pop("suffix", ""), **figure,
                     peaks_mb=[round(meter.peak_memory(pid)) for pid in pids])


def _scene(load: str, bench: Any, system: Any) -> Figures:
    leader = system.leader()
    ids = sorted(system.ids, key=lambda node_id: node_id == leader)
    pids = [system.process_of(node_id).pid for node_id in ids]
    figures: Figures = Running([
        *system.generator_words("scene", ids), "--scene", load, "--keys", bench.keys,
        "--pids", ",".join(map(str, pids)), "--patience", PATIENCE,
    ]).figures()["figures"]
    if load == "sigterm":
        system.process_of(leader).wait()
    elif system.leader() != leader:
        raise BenchError("the leader changed, so the load may have used other nodes than it should")
    return figures


def _wall(what: str, seconds: list[float]) -> Figures:
    return [{"clock": "wall", "what": what, "ms": 1000 * statistics.median(seconds)}]


def _timed(words: list[Any]) -> tuple[float, str]:
    began = time.monotonic()
    output = run(words, "a command")
    return time.monotonic() - began, output


def _lock(_: Any, system: Any) -> Figures:
    """The first holder waits for a file lock until all other clients are in the queue."""
    with tempfile.NamedTemporaryFile("r") as log, contextlib.ExitStack() as stack:
        def start(*command: str) -> Any:
            process = stack.enter_context(subprocess.Popen(
                list(map(str, system.client_words("lock", "lock", "--", *command))),
                stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, env=clean_environment(),
                preexec_fn=die_with_the_tests))
            stack.callback(process.kill)
            return process

        fcntl.flock(log, fcntl.LOCK_EX)
        holder = start("flock", log.name, "true")
        wait_until("the lock is held", lambda: system.count("lock/") == 1)
        script = 'date "+$$ %s.%N" >>"$0"; date "+$$ %s.%N" >>"$0"'
        waiters = [start("sh", "-c", script, log.name) for _ in range(LOCK_WAITERS)]
        wait_until("all clients wait", lambda: system.count("lock/") == 1 + LOCK_WAITERS)
        fcntl.flock(log, fcntl.LOCK_UN)
        codes = [process.wait(60) for process in (holder, *waiters)]
        pids, times = zip(*(line.split() for line in log))
    if any(codes) or len(pids) != 2 * LOCK_WAITERS or pids[::2] != pids[1::2]:
        raise BenchError(f"the commands failed or overlapped: exit codes {codes}, order {pids}")
    return _wall("the hand-over of a lock between two commands",
                 [float(begin) - float(end) for end, begin in zip(times[1::2], times[2::2])])


def _backup(bench: Any, system: Any) -> Figures:
    system.fill(bench.keys)
    seconds = []
    for _ in range(3):
        with tempfile.TemporaryDirectory() as folder:
            file = pathlib.Path(folder, "backup")
            seconds.append(_timed(system.backup_words(file))[0])
            if file.stat().st_size < bench.keys * VALUE_BYTES:
                raise BenchError("the backup is smaller than the values, which do not compress")
    return _wall("a backup of 1,000,000 keys", seconds)


def _command_put(_: Any, system: Any) -> Figures:
    """Shell scripts start one command for each key."""
    seconds = [_timed(system.client_words("put", f"command/{i}", "value"))[0]
               for i in range(COMMAND_REPEATS)]
    if system.count("command/") != COMMAND_REPEATS:
        raise BenchError("the put commands have left keys out")
    return _wall("a put command", seconds)


def _command_list(bench: Any, system: Any) -> Figures:
    """Operators list the keys of a prefix with a command."""
    keys = bench.keys // 10
    system.fill(keys)
    runs = [_timed(system.client_words("get", "bench-", "--prefix", "--keys-only"))
            for _ in range(3)]
    expected = [f"bench-{i:010}" for i in range(keys)]
    if any(output.replace('"', "").split() != expected for _, output in runs):
        raise BenchError("the command did not list all keys in order")
    return _wall("a command that lists 100,000 keys", [seconds for seconds, _ in runs])


COMMANDS = {"lock": _lock, "backup": _backup, "command-put": _command_put,
            "command-list": _command_list}
