"""Delays the syncs of a running node, with strace."""

import pathlib
import re
import subprocess
import unittest

from harness.cluster import die_with_the_tests, wait_until
from harness.tools import require

MICROSECONDS = 1_000_000


def slow_down(node, seconds):
    """Makes each sync of the node take that long. Returns a function that ends the fault."""
    process = node.cluster.adopt(subprocess.Popen(
        [require("strace"), "-f", "-q", "-p", str(node.process.pid), "-e", "trace=fdatasync",
         "-e", f"inject=fdatasync:delay_enter={int(seconds * MICROSECONDS)}",
         "-o", str(node.cluster.directory / f"slow{node.id}.strace")],
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, preexec_fn=die_with_the_tests))
    tasks = pathlib.Path(f"/proc/{node.process.pid}/task")

    def is_attached():
        if process.poll() is not None:
            raise unittest.SkipTest(f"strace can't attach: {process.stdout.read().decode()}")
        try:
            return not any(re.search(r"(?m)^TracerPid:\s+0$", status.read_text("utf-8"))
                           for status in tasks.glob("*/status"))
        except (FileNotFoundError, ProcessLookupError):  # A thread has exited.
            return False

    wait_until("strace has attached", is_attached)

    def end():
        process.terminate()
        process.wait()

    return end
