"""Measures whether the machine stalls: on each processor, a process notes how long it oversleeps.
The watchers are processes, so that the threads of a test can't hold them up."""

import os
import select
import subprocess
import sys
import time

NAP = 0.005
# Seconds. A processor that stands still for so long can cost a leader.
STALL = 0.1


class Stalls:
    """Watches during a `with` block. Afterwards, `longest` is the longest stall in seconds."""

    def __enter__(self):
        self.watchers = [
            subprocess.Popen(
                [sys.executable, "-B", __file__, str(processor)],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
            )
            for processor in os.sched_getaffinity(0)
        ]
        for watcher in self.watchers:
            watcher.stdout.readline()
        return self

    def __exit__(self, *_):
        self.longest = max(float(watcher.communicate(b"\n")[0]) for watcher in self.watchers)


def repeat_after_stalls(failure, attempt, tries=3):
    """Returns the first true value of `attempt`. A failed try is repeated only if the machine
    stalled during that try. `failure` describes a failed try, for the messages."""
    for _ in range(tries):
        with Stalls() as stalls:
            if value := attempt():
                return value
        longest = f"the longest pause of a processor was {stalls.longest * 1000:.0f} ms"
        if stalls.longest < STALL:
            raise AssertionError(f"{failure}, and the machine did not stall: {longest}")
        print(f"{failure} while the machine stalled: {longest}", file=sys.stderr)
    raise AssertionError(f"{failure} in {tries} tries, and the machine stalled in each")


def watch(processor):
    """Watches until standard input has a line or ends."""
    os.sched_setaffinity(0, {processor})
    longest, before, ended = 0.0, time.monotonic(), False
    print("watching", flush=True)
    while not ended:
        ended = select.select([sys.stdin], [], [], NAP)[0]
        now = time.monotonic()
        longest, before = max(longest, now - before - NAP), now
    print(longest)


if __name__ == "__main__":
    watch(int(sys.argv[1]))
