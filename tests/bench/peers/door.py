"""cairn through its door for clients of etcd, beside etcd: both are loaded by the same generator, which uses
etcd's client library. What the two cost is the servers' doing."""

import pathlib

import meter
from cairn_system import Cairn
from harness.cluster import Cluster
from etcd_system import Etcd
from parts import THROUGHPUT_KEYS, WARMUP_SECONDS, Turns, load_of
from system import Generated, Running, System

NODES = 3
WATCHERS = 1000


class CairnByDoor(Generated, Cairn):
    title = "cairn's door for etcd's clients"

    def __init__(self, size, generators):
        System.__init__(self, size)
        self._cluster = Cluster(size, allow_faults=False, etcd=True, prefix="cairn-bench-door-")
        self._generator = pathlib.Path(generators) / Etcd.generator

    def port(self, node_id):
        return self._cluster.etcd_port(node_id)


def door_seconds(bench):
    return 40 + 2 * bench.runs * (2 * len(bench.clients) + 1) * (WARMUP_SECONDS + bench.seconds + 2)


def door(bench):
    with Turns(bench, [CairnByDoor, Etcd], NODES) as turns:
        turns.each("filling", lambda system: system.fill(THROUGHPUT_KEYS))
        for run in range(1, bench.runs + 1):
            for op in ("put", "get"):
                for clients in bench.clients:
                    turns.each(
                        f"{op}, {clients} clients, run {run}",
                        lambda system, op=op, clients=clients, run=run: bench.record(
                            "door", system, run=run, **load_of(bench, system, op, clients)
                        ),
                    )
            turns.each(
                f"{WATCHERS} watchers, run {run}",
                lambda system, run=run: bench.record("fan-out", system, run=run, **_watch(bench, system)),
            )


def _watch(bench, system):
    words = [*system.generator_words("watch"), "--clients", WATCHERS, "--seconds", bench.seconds]
    found = Running(words).figures()
    return {**found, "memory_mb": round(max(meter.memory(system.pids()).values()), 1)}
