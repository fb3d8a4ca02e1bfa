#!/usr/bin/env python3
"""Measures cairn, alone or beside etcd and ZooKeeper. Run it by scripts/bench.sh, which builds what it
needs. What it finds goes to a file, a JSON object a line; report.py makes tables and a plot of that.
"""

import argparse
import functools
import json
import pathlib
import shutil
import signal
import sys
import tempfile
import time

import bulk
import disk
import door
import kubernetes
import limits
import loads
import machine
import members
import meter
import parts
import report
import values
from cairn_system import Cairn
from etcd_system import Etcd
from system import VALUE_BYTES, BenchError
from zookeeper_system import ZooKeeper

RESULTS = machine.ROOT / "build" / "bench"
OTHERS = {**parts.OTHERS, "door": (door.door, door.door_seconds),
          "values": (values.values, values.values_seconds), "bulk": (bulk.bulk, bulk.bulk_seconds),
          "disk": (disk.disk, disk.disk_seconds), "wiped": (disk.wiped, disk.wiped_seconds),
          "members": (members.members, members.members_seconds),
          **{part: (functools.partial(kubernetes.kubernetes, part=part),
                    functools.partial(kubernetes.kubernetes_seconds, part=part))
             for part in kubernetes.PARTS},
          "loads": (loads.loads, loads.loads_seconds),
          "large": (kubernetes.large, kubernetes.large_seconds)}  # fmt: skip
# It needs more disk than most machines have free, so it runs only if it is named.
ON_REQUEST = ("large",)
# Unless the options say otherwise.
USUAL = {"seconds": 5, "runs": 3, "trials": 5, "keys": 1_000_000, "duration": 300, "gigabytes": 16,
         "traffic_seconds": 60}
QUICK = {"seconds": 1, "runs": 1, "trials": 1, "keys": 20_000, "duration": 10, "gigabytes": 0.1,
         "traffic_seconds": 10}


class Bench:
    """What was asked for, and where the findings go."""

    def __init__(self, options):
        peers = [Etcd, ZooKeeper] if options.peers else [Etcd] if options.etcd else []
        Etcd.program = options.etcd or Etcd.program
        self.classes = [Cairn, *peers]
        self.only = options.only or ["put", "get", *(name for name in OTHERS if peers and name not in ON_REQUEST)]
        self.ops = [parts.OPS[name] for name in self.only if name in parts.OPS]
        self.nodes, self.clients = options.nodes, options.clients
        self.seconds, self.runs, self.trials = options.seconds, options.runs, options.trials
        self.keys, self.missed = options.keys, min(parts.MISSED_WRITES, options.keys)
        self.duration, self.rate, self.value_size = options.duration, options.rate, options.value_size
        self.traffic_seconds, self.gigabytes = options.traffic_seconds, options.gigabytes
        self.loads = options.loads
        self.generators = RESULTS
        self.failures = 0
        self._began = time.monotonic()
        RESULTS.mkdir(parents=True, exist_ok=True)
        self.path = options.results or RESULTS / f"{time.strftime('%Y%m%d-%H%M%S')}.jsonl"

    def say(self, sentence):
        print(f"{_clock(time.monotonic() - self._began)}  {sentence}", file=sys.stderr, flush=True)

    def record(self, kind, system=None, **findings):
        line = {"kind": kind, **findings}
        if system is not None:
            line = {"kind": kind, "system": system.name, "nodes": system.size, **findings}
        if kind in limits.KINDS:
            line["node_peak_mb"] = round(max(map(meter.peak_memory, system.pids().values())), 1)
        with open(self.path, "a", encoding="utf-8") as file:
            file.write(json.dumps(line) + "\n")

    def failed(self, what, system, error):
        self.failures += 1
        self.say(f"{what} of {system.title} failed and is left out: {error}")
        self.record("failed", system, what=what, error=str(error))

    def plan(self):
        """The parts that were asked for: name, work, seconds."""
        found = []
        if self.ops:
            found.append((" and ".join(self.ops), parts.throughput, parts.throughput_seconds(self)))
        for name, (work, seconds) in OTHERS.items():
            if name in self.only:
                found.append((name, work, seconds(self)))
        return found

    def run(self):
        facts = machine.facts()
        if facts["file_system"] in ("tmpfs", "ramfs"):
            raise BenchError(
                f"{tempfile.gettempdir()} is in memory, where a sync costs nothing; set TMPDIR to a "
                "directory on a disk"
            )
        versions = {kind.name: kind.version() for kind in self.classes}
        options = {"seconds": self.seconds, "runs": self.runs, "keys": parts.THROUGHPUT_KEYS}
        self.record("machine", versions=versions, **options, **facts)
        plan = self.plan()
        for name, _, seconds in plan:
            self.say(f"{name} will take about {_clock(seconds)}")
        for name, work, _ in plan:
            self.say(f"--- {name}")
            work(self)
        self.say("done")


def _clock(seconds):
    return f"{int(seconds) // 60}:{int(seconds) % 60:02d}"


def _numbers(text):
    numbers = [int(part) for part in text.split(",")]
    if min(numbers) < 1:
        raise ValueError(text)
    return numbers


def _positive(text):
    (number,) = _numbers(text)
    return number


def _names(text):
    names = text.split(",")
    for name in names:
        if name not in parts.OPS and name not in OTHERS:
            raise argparse.ArgumentTypeError(f"'{name}' is none of {', '.join(['put', 'get', *OTHERS])}")
    return names


def _loads(text):
    names = text.split(",")
    for name in names:
        if name not in loads.NAMES:
            raise argparse.ArgumentTypeError(f"'{name}' is none of {', '.join(loads.NAMES)}")
    return names


def _results_file(text):
    if not text.endswith(".jsonl"):
        raise argparse.ArgumentTypeError(
            f"'{text}' does not end in .jsonl; the table and the plot go beside it, as .md and .svg"
        )
    return pathlib.Path(text)


def _program(text):
    found = shutil.which(text)
    if not found:
        raise argparse.ArgumentTypeError(f"'{text}' is not an executable file")
    return str(pathlib.Path(found).absolute())


def parse(words):
    parser = argparse.ArgumentParser(
        prog="scripts/bench.sh",
        description="Measures cairn on this machine: clusters of three and five nodes on loopback, "
        "their load generator beside them. The table goes to standard output; the results, the table "
        "and a plot stay in build/bench. CAIRN_PROGRAM names a program to be measured instead of the "
        "one that is built here, TMPDIR where the nodes' files lie (/var/tmp).",
    )
    add = parser.add_argument
    add("--peers", action="store_true", help="etcd and ZooKeeper too, in turns, and the ratios")
    add("--etcd", type=_program, metavar="PATH",
        help="compare with this etcd program; with ZooKeeper only if --peers is given")  # fmt: skip
    add("--only", type=_names, metavar="PART[,PART...]",
        help=f"{', '.join(['put', 'get', *OTHERS])} (put,get; with --peers or --etcd all but large)")  # fmt: skip
    add("--loads", type=_loads, default=loads.NAMES, metavar="NAME[,NAME...]",
        help=f"of the part loads: {', '.join(loads.NAMES)} (all)")  # fmt: skip
    add("--seconds", type=float, help="that a run is measured (5)")
    add("--runs", type=int, help="of each case (3)")
    add("--trials", type=int, help="of failover, stop and members (5)")
    add("--nodes", type=_numbers, default=[3, 5], metavar="N[,N...]", help="sizes (3,5)")
    add("--clients", type=_numbers, default=[1, 16, 64, 256], metavar="N[,N...]",
        help="at once, over at most ten connections (1,16,64,256)")  # fmt: skip
    add("--keys", type=int, help="of recovery, bulk, disk and wiped; flat puts ten times as many (1000000). "
        "It also caps the objects of kubernetes, and scales the sizes in loads")
    add("--duration", type=_positive, metavar="SECONDS",
        help="of each variant of disk (300), and of each run of kubernetes (60)")
    add("--gigabytes", type=_positive, metavar="N", help="of values in large (16)")
    add("--rate", type=_positive, default=0, metavar="N",
        help="writes a second in disk, members and kubernetes (closed loop)")
    add("--value-size", type=_positive, default=VALUE_BYTES, metavar="BYTES", help="in disk (100)")
    add("--quick", action="store_true",
        help="one run of one second, one trial, 20000 keys: whether it works")  # fmt: skip
    add("--results", type=_results_file, metavar="FILE",
        help="add to this file, such as a part that is measured again")  # fmt: skip
    add("--report", type=_results_file, metavar="FILE",
        help="measure nothing: make the table and the plot of these results")  # fmt: skip
    add("--svg", type=pathlib.Path, metavar="FILE", help="where the plot goes (beside the results)")
    options = parser.parse_args(words)
    options.traffic_seconds = options.duration
    for name, value in (QUICK if options.quick else USUAL).items():
        if getattr(options, name) is None:
            setattr(options, name, value)
    return options


def main(words):
    options = parse(words)
    if options.report:
        try:
            return report.make(options.report, options.svg)
        except (OSError, ValueError) as error:
            print(f"bench.sh: can't make a report of {options.report}: {error}", file=sys.stderr)
            return 1
    # So that nodes end and files go also when this is told to stop.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    bench = Bench(options)
    try:
        bench.run()
    except (BenchError, AssertionError) as error:
        print(f"bench.sh: {error}\nWhat was found is in {bench.path}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print(f"bench.sh: interrupted; what was found is in {bench.path}", file=sys.stderr)
        return 130
    return 1 if report.make(bench.path, options.svg) or bench.failures else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
