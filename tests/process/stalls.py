"""Measures whether the machine stalls: on each processor, a process notes how long it oversleeps.
The watchers are processes, so that the threads of a test can't hold them up."""

import os
import select
import subprocess
import sys
import time

NAP = 0.005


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
