"""The data model beyond puts and gets: compare-and-set and scans beside etcd; counts, watches and leases
of cairn alone, for which its own load generator is enough."""

import subprocess
import time

import meter
from cairn_system import Cairn
from harness.cluster import die_with_the_tests
from etcd_system import Etcd
from parts import THROUGHPUT_KEYS, Turns

NODES = 3
CAS_CASES = (("own keys", 64), ("own keys", 256), ("one key", 16))
WRITERS = 64  # beside a scan
# A scan lasts as long as so many other runs. A short one sees only the first keys, which the writers change.
SCAN_RUNS = 5
WATCHED_RATE = 10_000
LEASES = 10_000


def model_seconds(bench):
    cases = (len(CAS_CASES) + 1 + 2 * SCAN_RUNS) * 2 + 5
    return 60 + 80 * bench.keys / 1e6 + bench.runs * cases * (bench.seconds + 2)


def model(bench):
    systems = [kind for kind in bench.classes if kind in (Cairn, Etcd)]
    with Turns(bench, systems, NODES) as turns:

        def each(what, kind, work, **case):
            for run in range(1, bench.runs + 1):
                turns.each(f"{what}, run {run}",
                           lambda system: bench.record(kind, system, run=run, **{**work(system), **case}))  # fmt: skip

        turns.each("filling", lambda system: system.fill(THROUGHPUT_KEYS))
        for keys, clients in CAS_CASES:
            each(f"compare-and-set, {clients} clients, {keys}", "cas", op=keys, clients=clients,
                 work=lambda system: system.compare_and_set(clients, keys == "one key", bench.seconds))  # fmt: skip
        turns.each(f"filling {bench.keys:,} keys", lambda system: system.fill(bench.keys))
        each("scan beside writers", "scan", lambda system: _scan(bench, system))
    with Turns(bench, [Cairn], NODES) as turns:
        (cairn,) = turns.systems
        turns.each("filling", lambda _: cairn.fill(bench.keys))
        each("count", "count", lambda _: cairn.model_bench("count").figures())
        # Before the index of versions exists, because an idle node works on it.
        each("leases", "leases", lambda _: _leases(bench, cairn))
        turns.each("index of versions", lambda _: cairn.index_versions())
        each("replay", "replay", lambda _: cairn.model_bench("replay").figures())
        each("watches", "watch", lambda _: _watch(bench, cairn))


def _scan(bench, system):
    seconds = SCAN_RUNS * bench.seconds
    alone = system.begin_load("put", WRITERS, THROUGHPUT_KEYS, seconds).figures()["throughput"]
    writes = system.begin_load("put", WRITERS, THROUGHPUT_KEYS, seconds)
    scan = system.begin_scan(seconds).figures()
    return {"throughput": scan["throughput"], "writes_kept": writes.figures()["throughput"] / alone}


def _watch(bench, cairn):
    words = ["watch", "--node", cairn.leader(), "--rate", WATCHED_RATE, "--keys", THROUGHPUT_KEYS,
             "--seconds", bench.seconds]  # fmt: skip
    alone = cairn.model_bench(*words, "--alone").figures()["puts"]
    watched = cairn.model_bench(*words).figures()
    return {**watched, "writes_kept": watched["puts"] / alone}


def _leases(bench, cairn):
    """Measures the leader when all leases are granted, and what that has changed is written."""
    seconds = bench.seconds + 4
    words = cairn.model_words("leases", "--clients", LEASES, "--seconds", seconds)
    with subprocess.Popen([str(word) for word in words], stdout=subprocess.DEVNULL,
                          stderr=subprocess.PIPE, text=True, preexec_fn=die_with_the_tests) as load:  # fmt: skip
        load.stderr.readline()
        time.sleep(3)
        leader = cairn.leader()
        before = meter.Sample({leader: cairn.process_of(leader).pid})
        time.sleep(bench.seconds)
        after = meter.Sample({leader: cairn.process_of(leader).pid})
    found = meter.between(before, after, 1)
    return {"leader_cpu": found["nodes_cpu"], "written_bytes": found["written_per_op_node"]}
