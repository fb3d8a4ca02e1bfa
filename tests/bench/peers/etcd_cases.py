"""Single loads through etcd's API: slow syncs, one connection, one client, watches and more."""

import collections
import dataclasses
import functools
import pathlib
import subprocess
import sys
from typing import Any

import meter
from door import CairnByDoor
from etcd_system import Etcd
from kubernetes import NODES, OBJECT_BYTES, OBJECTS, fill
from parts import Turns
from system import MOST_CONNECTIONS, VALUE_BYTES, BenchError, Running, die_with_the_tests

SYNC_DELAY_SECONDS = 0.005
SLOW_SYNC = [sys.executable, str(pathlib.Path(__file__).with_name("slow_sync.py")),
             str(SYNC_DELAY_SECONDS)]
# The timeout of a fill and of the creation of watches, and the margin for the end of a load.
TIMEOUT_SECONDS = 120
# How long a watch may catch up after the last update.
CATCH_UP_SECONDS = 20


class CairnWithSlowSync(CairnByDoor):
    def start(self) -> None:
        self._cluster.wrap_of = lambda node: SLOW_SYNC
        super().start()


class EtcdWithSlowSync(Etcd):
    def command_of(self, node_id: int) -> list[str]:
        return [*SLOW_SYNC, *super().command_of(node_id)]


@dataclasses.dataclass
class Case:
    name: str
    clients: int
    keys: int = OBJECTS  # --keys can lower this number.
    connections: int = MOST_CONNECTIONS
    slow_sync: bool = False
    beside: str = "nothing"

    def seconds(self, bench: Any) -> float:
        per_run: float = 4 + self.keys / 10_000 + bench.seconds
        return len(self._classes(bench)) * int(bench.runs) * per_run

    def run(self, bench: Any) -> None:
        """Each run has a new cluster, so that it inherits no backlog from the previous run."""
        for run in range(1, bench.runs + 1):
            for kind in self._classes(bench):
                with Turns(bench, [kind], NODES) as turns:
                    turns.each(f"{self.name}, run {run}",
                               functools.partial(self._record, bench, run))

    def _classes(self, bench: Any) -> list[type]:
        both: list[type] = (
            [CairnWithSlowSync, EtcdWithSlowSync] if self.slow_sync else [CairnByDoor, Etcd]
        )
        return both if Etcd in bench.classes else both[:1]

    def _record(self, bench: Any, run: int, system: Any) -> None:
        figures = self.measure(bench, system, max(self.clients, min(self.keys, bench.keys)))
        bench.record(self.name, system, run=run, **figures, failed=sum(figures["errors"].values()),
                     memory_mb=round(max(meter.memory(system.pids()).values()), 1))

    def measure(self, bench: Any, system: Any, keys: int) -> dict[str, Any]:
        fill(system, keys, OBJECT_BYTES).figures(TIMEOUT_SECONDS)
        # The leader comes last, so a single connection and the watch use a follower in each run.
        leader = system.leader()
        ids = sorted(system.ids, key=lambda node_id: node_id == leader)
        return _metered(bench, system, [
            *system.generator_words("updates", ids), "--beside", self.beside,
            "--clients", self.clients, "--connections", self.connections, "--keys", keys,
            "--value-size", OBJECT_BYTES, "--rate", bench.rate, "--patience", CATCH_UP_SECONDS,
        ])


class IdleWatches(Case):
    def measure(self, bench: Any, system: Any, keys: int) -> dict[str, Any]:
        """Another process holds the watches, so that their creation is not metered."""
        puts = [*system.generator_words("load", [system.leader()]), "--clients", self.clients]
        alone = _metered(bench, system, puts)
        words = [*system.generator_words("idle"), "--clients", keys, "--patience", TIMEOUT_SECONDS]
        with subprocess.Popen(list(map(str, words)), stdout=subprocess.PIPE,
                              preexec_fn=die_with_the_tests) as watches:
            try:
                if not (watches.stdout and watches.stdout.readline()):
                    raise BenchError("the idle watches were not created; see the message above")
                figures = _metered(bench, system, puts)
                if watches.poll() is not None:
                    raise BenchError("an idle watch ended early; see the message above")
            finally:
                watches.kill()
        return {**figures, "watches": keys, "alone_us_per_op": alone["nodes_us_per_op"]}


@dataclasses.dataclass
class OneClient(Case):
    at_leader: bool = True

    def measure(self, bench: Any, system: Any, keys: int) -> dict[str, Any]:
        fill(system, keys, VALUE_BYTES).figures(TIMEOUT_SECONDS)
        leader = system.leader()
        node_id = next(each for each in system.ids if (each == leader) == self.at_leader)
        words = [*system.generator_words("load", [node_id]), "--clients", 1, "--keys", keys]
        puts, gets = (_metered(bench, system, [*words, "--op", op]) for op in ("put", "get"))
        if system.leader() != leader:
            raise BenchError("the leader changed, so the client's node may have changed its role")
        return {**puts, "get_p50_us": gets["p50_us"],
                "errors": collections.Counter(puts["errors"]) + collections.Counter(gets["errors"])}


class DrainedQueue(Case):
    def measure(self, bench: Any, system: Any, keys: int) -> dict[str, Any]:
        fill(system, keys, VALUE_BYTES).figures(TIMEOUT_SECONDS)
        drain = Running([*system.generator_words("drain", [system.leader()]), "--keys", keys])
        return {**drain.figures(2 * TIMEOUT_SECONDS), "errors": {}}


def _metered(bench: Any, system: Any, words: list[Any]) -> dict[str, Any]:
    """Runs a load, and returns its figures with the processor time of the nodes."""
    before = meter.Sample(system.pids())
    load = Running([*words, "--seconds", bench.seconds])
    figures = load.figures(bench.seconds + TIMEOUT_SECONDS)
    return {**figures, **meter.between(before, meter.Sample(system.pids()), figures["operations"])}


CASES = (
    Case("slow-sync", clients=64, slow_sync=True),
    Case("one-connection", clients=512, connections=1),
    Case("one-connection-slow-sync", clients=512, connections=1, slow_sync=True),
    Case("watch-delay", clients=256, beside="watch"),
    Case("paged-list", clients=64, keys=100_000, beside="list"),
    IdleWatches("idle-watches", clients=1, keys=15_000),
    OneClient("one-client-leader", clients=1),
    OneClient("one-client-follower", clients=1, at_leader=False),
    DrainedQueue("drained-queue", clients=1, keys=400_000),
)
