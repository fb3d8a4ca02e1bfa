"""Values from 10 KB to 1 MB: puts, linearizable gets, and the bytes that a node writes for each byte
of value."""

import meter
from cairn_system import Cairn
from etcd_system import Etcd
from parts import MOST_ATTEMPTS, Turns
from system import BenchError

NODES = 3
CLIENTS = 16
# Bytes of a value -> keys. Both systems have all of them in memory.
KEYS = {10_000: 2000, 100_000: 500, 1_000_000: 100}


def values_seconds(bench):
    return 30 + 2 * len(KEYS) * (5 + bench.runs * 2 * (bench.seconds + 3))


def values(bench):
    systems = [kind for kind in bench.classes if kind in (Cairn, Etcd)]
    for size, keys in KEYS.items():
        with Turns(bench, systems, NODES) as turns:
            for system in turns.systems:
                system.value_bytes = size
            turns.each(f"filling with {size:,} bytes each", lambda system, k=keys: system.fill(k))
            for run in range(1, bench.runs + 1):
                for op in ("put", "get"):
                    turns.each(
                        f"{op}, {size:,} bytes, run {run}",
                        lambda system, op=op, run=run, size=size: bench.record(
                            "values", system, run=run, op=op, clients=size, **_load(bench, system, op)
                        ),
                    )


def _load(bench, system, op):
    """`clients` of the record is the size: a case of its own."""
    keys = KEYS[system.value_bytes]
    for _ in range(MOST_ATTEMPTS):
        pids = system.pids()
        before = meter.Sample(pids)
        figures = system.load(op, CLIENTS, keys, seconds=bench.seconds)
        taken = meter.between(before, meter.Sample(pids), figures["operations"])
        if not figures["errors"]:
            break
        if (system.name, op) == ("cairn", "put"):  # A repeat must not hide a failed put.
            raise BenchError(f"puts failed: {figures['errors']}")
    else:
        raise BenchError(f"each attempt saw errors, the last one {figures['errors']}")
    written = taken["written_per_op_node"]
    return {
        **{name: figures[name] for name in ("operations", "throughput", "p50_us", "p99_us", "p999_us",
                                            "longest_gap_us", "errors")},
        "nodes_cpu": taken["nodes_cpu"],
        "written_per_byte": written and round(written / system.value_bytes, 2),
        "memory_mb": round(max(meter.memory(pids).values()), 1),
    }
