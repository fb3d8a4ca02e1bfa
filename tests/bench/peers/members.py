"""Writes while one node grows to three and all three are replaced, with keys and pruning."""

import time

from cairn_system import Cairn
from parts import Turns
from system import run

CLIENTS = 16
KEYS = 100_000
# The changes must end before the load does. Otherwise the trial is repeated with a longer one.
LEAST_SECONDS = 4
SECONDS_A_RUN = 4
STEPS = (("add", 2), ("add", 3), ("add", 4), ("remove", 1), ("add", 5), ("remove", 2),
         ("add", 6), ("remove", 3))


class Changing(Cairn):
    def start(self):
        run(self._verb("keys", "init"), "giving keys to cairn")
        super().start()
        self.give_space_back()

    def change(self):
        """A prune comes before each addition, so the new node installs a checkpoint. Each node
        that goes is made the leader first."""
        for verb, node_id in STEPS:
            if verb == "add":
                self.compact()
                run(self.prune_words(), "pruning cairn")
                self._cluster.add(node_id)
            else:
                self._cluster.lead(node_id)
                self._cluster.remove(node_id)
        self.size = self._cluster.size


def _load_seconds(bench):
    return max(LEAST_SECONDS, SECONDS_A_RUN * bench.seconds)


def members_seconds(bench):
    return bench.trials * (_load_seconds(bench) + 8)


def members(bench):
    seconds = _load_seconds(bench)
    keys = min(KEYS, bench.keys)

    def measure(system):
        nonlocal seconds, repeats
        system.fill(keys)
        began = time.monotonic()
        load = system.begin_load("put", CLIENTS, keys, seconds, rate=bench.rate)
        time.sleep(0.5)  # The load begins with the one node.
        system.change()
        took = time.monotonic() - began
        figures = load.figures()
        if took > seconds:
            bench.say(f"the changes took {took:.0f} s, longer than the load")
            seconds, repeats = 2 * took, True
            return
        bench.record("members", system, trial=trial, keys=keys, seconds=round(took, 2),
                     gap_ms=figures["longest_gap_us"] / 1000,
                     failed=sum(figures["errors"].values()),
                     **{name: figures[name] for name in ("operations", "throughput", "errors")})

    for trial in range(1, bench.trials + 1):
        repeats = True
        while repeats:
            repeats = False
            with Turns(bench, [Changing], 1) as turns:
                turns.each(f"growing and replacing, trial {trial}", measure)
