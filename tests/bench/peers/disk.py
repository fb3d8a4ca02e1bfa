"""Disk, memory and latency over time while keys are overwritten and compacted, and what a
checkpoint and the return of a wiped node cost."""

import concurrent.futures
import functools
import shutil
import time

import meter
from bulk import SAMPLE_SECONDS, SMALL_SHARE, watched
from cairn_system import Cairn
from etcd_system import Etcd
from parts import Turns
from system import wait_until

NODES = 3
CLIENTS = 64
# A shorter run has shorter intervals, so that it has so many compactions.
COMPACT_EVERY_SECONDS = 60
LEAST_COMPACTIONS = 5
SAMPLES_AN_INTERVAL = 4
# Name -> the system, and whether it gives space back.
VARIANTS = {
    "retain compacted": (Cairn, True),
    "retain all": (Cairn, False),
    "with defragmenting": (Etcd, True),
    "without defragmenting": (Etcd, False),
}


def _variants(bench):
    return {name: variant for name, variant in VARIANTS.items() if variant[0] in bench.classes}


def disk_seconds(bench):
    return len(_variants(bench)) * (10 + 1.05 * bench.duration + 30 * bench.keys / 1e6)


def disk(bench):
    """One variant after the other, each on a new cluster."""
    for name, (kind, frees) in _variants(bench).items():
        with Turns(bench, [kind], NODES) as turns:
            turns.each(f"overwriting {bench.keys:,} keys, {name}",
                       functools.partial(_overwrite, bench, name, frees))


def _overwrite(bench, variant, frees, system):
    """A record has its variant as `op`. Compactions run beside the load, and one that is due while
    the last one still runs is left out."""
    system.value_bytes = bench.value_size
    if frees:
        system.give_space_back()
    system.fill(bench.keys)
    interval = min(COMPACT_EVERY_SECONDS, bench.duration / LEAST_COMPACTIONS)
    seconds = interval / SAMPLES_AN_INTERVAL
    began, compaction = time.monotonic(), None
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        for sample in range(1, round(bench.duration / seconds) + 1):
            load = system.begin_load("put", CLIENTS, bench.keys, seconds, rate=bench.rate)
            if compaction and compaction.done():
                compaction = compaction.result()
            if sample % SAMPLES_AN_INTERVAL == 0 and not compaction:
                compaction = pool.submit(system.compact)
            figures = load.figures()
            size = max(meter.disk_bytes(system.directory_of(node_id)) for node_id in system.ids)
            bench.record(
                "overwrite", system, op=variant, run=sample, keys=bench.keys, rate=bench.rate,
                value_size=bench.value_size, at=round(time.monotonic() - began, 2),
                disk_bytes=size, memory_mb=round(max(meter.memory(system.pids()).values()), 1),
                **{name: figures[name] for name in ("throughput", "p99_us", "max_us", "errors")})
            if sample % (10 * SAMPLES_AN_INTERVAL) == 0:
                bench.say(f"{sample * seconds:.0f} of {bench.duration:g} s: {size / 1e6:,.0f} MB")
        if compaction:
            compaction.result()


def _classes(bench):
    return [kind for kind in bench.classes if kind in (Cairn, Etcd)]


def wiped_seconds(bench):
    return len(_classes(bench)) * (20 + bench.runs * 15 + (40 + 25 * bench.runs) * bench.keys / 1e6)


def wiped(bench):
    """A record has the number of keys as `clients`."""
    for keys in (max(1, bench.keys // SMALL_SHARE), bench.keys):
        with Turns(bench, _classes(bench), NODES) as turns:
            turns.each(f"filling {keys:,} keys", lambda system, keys=keys: system.fill(keys))
            for run in range(1, bench.runs + 1):
                turns.each(f"a wiped node, {keys:,} keys, run {run}",
                           functools.partial(_wipe, bench, keys, run))


def _wipe(bench, keys, run, system):
    system.put("mark", "before")
    if isinstance(system, Cairn):
        bench.record("checkpoint", system, run=run, clients=keys,
                     **watched(system.prune_words(), system))
    leader = wait_until(f"a node of {system.title} leads", system.leader)
    node_id = next(each for each in system.ids if each != leader)
    system.kill(node_id)
    shutil.rmtree(system.directory_of(node_id))
    system.expect_empty(node_id)
    system.put("mark", str(run))
    began, peak = time.monotonic(), 0
    system.restart(node_id)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        back = pool.submit(system.wait_value, node_id, "mark", str(run), True)
        # A node of cairn starts anew within its process, which resets the kernel's peak.
        while not back.done():
            peak = max(peak, meter.peak_memory(system.process_of(node_id).pid))
            time.sleep(SAMPLE_SECONDS)
        back.result()
    bench.record("wiped", system, run=run, clients=keys, seconds=round(time.monotonic() - began, 3),
                 peak_mb=round(peak, 1))
    system.settle()
