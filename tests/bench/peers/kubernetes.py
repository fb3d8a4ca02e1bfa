"""Kubernetes' traffic through etcd's client, beside etcd; and one node with many gigabytes."""

import concurrent.futures
import functools
import shutil
import tempfile
import time

import meter
from door import CairnByDoor
from etcd_system import Etcd
from parts import Turns
from system import BenchError, Running, run

NODES = 3
CLIENTS = 64
OBJECTS = 10_000
# The number of objects in each part.
PARTS = {"kubernetes": OBJECTS, "kubernetes-100k": 100_000}
OBJECT_BYTES = 2048
# A shorter run has shorter intervals, so that it has so many compactions.
COMPACT_EVERY_SECONDS = 60
LEAST_COMPACTIONS = 4
SAMPLE_SECONDS = 1
LARGE_VALUE_BYTES = 16_000
# The chain and the state each hold all values, and merges need room.
DISK_A_BYTE = 3


class CairnForKubernetes(CairnByDoor):
    def give_space_back(self):
        run(self._verb("retain", "compacted", "--drop-hashes"), "setting the policy of cairn")


def _classes(bench):
    return [CairnForKubernetes] + [kind for kind in bench.classes if kind is Etcd]


def kubernetes_seconds(bench, part):
    return len(_classes(bench)) * bench.runs * (10 + PARTS[part] / 10_000 + bench.traffic_seconds)


def kubernetes(bench, part):
    """The systems take turns, and each run has a new cluster."""
    for number in range(1, bench.runs + 1):
        for kind in _classes(bench):
            with Turns(bench, [kind], NODES) as turns:
                turns.each(f"{part}, run {number}",
                           functools.partial(_traffic, bench, part, number))


def fill(system, keys, value_bytes):
    return Running(
        [
            *system.generator_words("fill"),
            "--keys",
            keys,
            "--value-size",
            value_bytes,
        ]
    )


def _sampled(bench, system, load):
    """The figures of the load, and the disk and the memory of the largest node at each second."""
    disk, memory = [], []
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        figures = pool.submit(load.figures, None)
        while True:
            disk.append(
                max(meter.disk_bytes(system.directory_of(node_id)) for node_id in system.ids)
            )
            memory.append(round(max(meter.memory(system.pids()).values()), 1))
            if len(disk) % 30 == 0:
                bench.say(f"disk {disk[-1] / 1e6:,.0f} MB, memory {memory[-1]:,.0f} MB")
            if concurrent.futures.wait([figures], SAMPLE_SECONDS).done:
                return figures.result(), disk, memory


def _traffic(bench, part, number, system):
    objects = min(PARTS[part], bench.keys)
    system.give_space_back()
    fill(system, objects, OBJECT_BYTES).figures()
    interval = min(COMPACT_EVERY_SECONDS, bench.traffic_seconds / (LEAST_COMPACTIONS + 1))
    before = meter.Sample(system.pids())
    figures, disk, memory = _sampled(
        bench,
        system,
        Running(
            [
                *system.generator_words("kubernetes"),
                "--clients",
                CLIENTS,
                "--keys",
                objects,
                "--value-size",
                OBJECT_BYTES,
                "--seconds",
                bench.traffic_seconds,
                "--rate",
                bench.rate,
                "--compact-every",
                interval,
            ]
        ),
    )
    cost = meter.between(before, meter.Sample(system.pids()), figures["operations"])
    # The history first fills two intervals, and then a checkpoint must come to lie below it.
    fifth = max(1, len(disk) // 5)
    bench.record(
        part,
        system,
        run=number,
        **figures,
        **cost,
        memory_mb=max(memory),
        disk=disk,
        failed=sum(figures["errors"].values()),
        disk_before=max(disk[:-fifth] or disk),
        disk_last=max(disk[-fifth:]),
    )


def large_seconds(bench):
    return 10 + 25 * bench.gigabytes


def large(bench):
    needed, free = (
        DISK_A_BYTE * bench.gigabytes,
        shutil.disk_usage(tempfile.gettempdir()).free / 1e9,
    )
    if free < needed:
        raise BenchError(
            f"the part large needs {needed:.0f} GB in {tempfile.gettempdir()}, which has "
            f"{free:.0f} GB free; set TMPDIR, or give fewer --gigabytes"
        )
    with Turns(bench, [CairnByDoor], 1) as turns:
        turns.each(
            f"filling one node with {bench.gigabytes:g} GB", functools.partial(_large, bench)
        )


def _large(bench, system):
    keys = round(bench.gigabytes * 1e9 / LARGE_VALUE_BYTES)

    def record(step, seconds):
        bench.record(
            step,
            system,
            run=1,
            gigabytes=bench.gigabytes,
            seconds=round(seconds, 2),
            memory_mb=round(meter.peak_memory(system.process_of(1).pid), 1),
            disk_bytes=meter.disk_bytes(system.directory_of(1)),
        )

    record(
        "large_fill", _sampled(bench, system, fill(system, keys, LARGE_VALUE_BYTES))[0]["seconds"]
    )
    system.put("mark", "full")
    system.kill(1)
    began = time.monotonic()
    system.restart(1)
    system.wait_value(1, "mark", "full", False)
    record("large_restart", time.monotonic() - began)
    listed = _sampled(bench, system, Running(system.generator_words("list")))[0]
    if (listed["keys"], listed["bytes"]) != (keys, keys * LARGE_VALUE_BYTES):
        raise BenchError(
            f"the list has {listed['keys']:,} of {keys:,} keys, and {listed['bytes']:,} bytes"
        )
    record("large_list", listed["seconds"])
