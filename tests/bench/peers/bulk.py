"""A large store: a backup, puts beside backups, a restore, and a delete of all keys."""

import concurrent.futures
import pathlib
import subprocess
import tempfile
import time

import meter
from cairn_system import Cairn
from etcd_system import Etcd
from parts import Turns
from system import PATIENCE, BenchError, clean_environment, die_with_the_tests, run, wait_until

NODES = 3
CLIENTS = 16
PREFIX = "bench-"
# The small store has this share of the keys. Its figures show whether memory grows with the store.
SMALL_SHARE = 10
SAMPLE_SECONDS = 0.005
# etcd gives this answer after 7 s, but still applies the request.
ETCD_TIMEOUT = "etcdserver: request timed out"


def bulk_seconds(bench):
    millions = bench.keys / 1e6
    return len(_classes(bench)) * (10 + bench.runs * (10 + 2 * bench.seconds + 50 * millions))


def _classes(bench):
    return [kind for kind in bench.classes if kind in (Cairn, Etcd)]


def bulk(bench):
    _measure(bench, max(1, bench.keys // SMALL_SHARE), 1, (backup, restore))
    for turn in range(1, bench.runs + 1):
        _measure(bench, bench.keys, turn, (backup, beside_backup, restore, delete))


def _measure(bench, keys, turn, steps):
    """On new clusters. A record has the name of its step, and the size as `clients`."""
    with (
        Turns(bench, _classes(bench), NODES) as turns,
        tempfile.TemporaryDirectory(prefix="cairn-bench-backups-") as folder,
    ):
        turns.each(f"filling {keys:,} keys", lambda system: system.fill(keys))
        for step in steps:

            def take(system, step=step):
                found = step(bench, system, pathlib.Path(folder) / system.name, keys)
                bench.record(step.__name__, system, run=turn, clients=keys, **found)

            turns.each(f"{step.__name__.replace('_', ' ')}, {keys:,} keys, run {turn}", take)


def watched(words, system):
    """Runs a command. Returns its time, its peak memory, and how much a node grew meanwhile."""
    pids = system.pids()
    before = meter.memory(pids)
    peak = grown = 0
    with tempfile.TemporaryFile("w+") as said:
        began = time.monotonic()
        with subprocess.Popen(
            [str(word) for word in words],
            stdout=said,
            stderr=said,
            env=clean_environment(),
            preexec_fn=die_with_the_tests,
        ) as process:
            while process.poll() is None:
                peak = max(peak, meter.peak_memory(process.pid))
                grown = max([grown, *(now - before[i] for i, now in meter.memory(pids).items())])
                time.sleep(SAMPLE_SECONDS)
        seconds = time.monotonic() - began
        if process.returncode != 0:
            said.seek(0)
            raise BenchError(f"{' '.join(map(str, words))} failed: {said.read()[-600:]}")
    return {"seconds": round(seconds, 3), "peak_mb": round(peak, 1), "grown_mb": round(grown, 1)}


def backup(_, system, file, __):
    file.unlink(missing_ok=True)
    system.put("mark", "backed up")
    return {**watched(system.backup_words(file), system), "file_bytes": file.stat().st_size}


def beside_backup(bench, system, file, keys):
    """One backup follows the other for as long as the load runs."""
    alone = system.load("put", CLIENTS, keys, seconds=bench.seconds)
    scratch = file.with_suffix(".scratch")
    words = system.backup_words(scratch)
    load = system.begin_load("put", CLIENTS, keys, seconds=bench.seconds)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        beside = pool.submit(load.figures)
        while not beside.done():
            run(words, f"a backup of {system.title}")
            scratch.unlink()
    figures = beside.result()
    return {
        "throughput": figures["throughput"],
        "p99_us": figures["p99_us"],
        "writes_kept": round(figures["throughput"] / alone["throughput"], 3),
    }


def restore(_, system, file, __):
    """All disks are lost. `seconds` is the slowest command: each could have its own machine."""
    system.lose_disks()
    commands = [watched(words, system) for words in system.restore_commands(file)]
    system.take_restored()
    began = time.monotonic()
    system.restart(*system.ids)
    system.wait_value(1, "mark", "backed up", False)
    started = time.monotonic() - began
    system.settle()
    slowest = max(commands, key=lambda found: found["seconds"])
    return {**slowest, "until_served": round(slowest["seconds"] + started, 3)}


def _is_empty(system):
    try:
        return system.count(PREFIX) == 0
    except BenchError as error:
        if ETCD_TIMEOUT not in str(error):
            raise
        return False


def delete(bench, system, _, keys):
    """It follows a restore: the nodes have just started, so their longest turn is of the delete."""
    began = time.monotonic()
    try:
        found = watched(system.delete_words(PREFIX), system)
    except BenchError as error:
        if ETCD_TIMEOUT not in str(error):
            raise
        bench.say("etcd reported a timeout; waiting until the keys are gone")
        wait_until("etcd has deleted the keys", lambda: _is_empty(system), PATIENCE)
        found = {"seconds": round(time.monotonic() - began, 3), "timed_out": True}
    if left := system.count(PREFIX):
        raise BenchError(f"the delete left {left:,} of {keys:,} keys")
    return {**found, "longest_turn_us": system.longest_turn()}
