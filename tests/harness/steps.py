"""Images of a cluster at each step of one node: before each of its syncs, renames and deletions.

The node stops there by itself (tests/harness/power_loss.cc). The other nodes are stopped too, so an
image shows all disks at one instant: as a kill of all nodes leaves them, or as a power loss does.
"""

import dataclasses
import os
import pathlib
import shutil
import signal
import subprocess
import time

from harness import power_loss
from harness.cluster import PATIENCE


@dataclasses.dataclass
class Image:
    step: str  # the call that comes next, and its path within the node's directory
    cause: str  # "kill" or "power loss"
    folder: pathlib.Path  # has a directory for each node

    def __str__(self):
        return f"{self.cause} before '{self.step}' ({self.folder.name})"


def copy_directories(cluster, folder):
    """Keeps holes, and makes holes of the zeros of preallocated logs."""
    folder.mkdir(parents=True)
    present = [node.data for node in cluster.nodes.values() if node.data.exists()]
    subprocess.run(["cp", "-a", "--sparse=always", *present, folder], check=True)


def put_back(cluster, folder):
    """Gives the stopped cluster the directories that `copy_directories` has kept."""
    for node in cluster.nodes.values():
        shutil.rmtree(node.data, ignore_errors=True)
    subprocess.run(["cp", "-a", *folder.iterdir(), cluster.directory], check=True)


def _has_stopped(node, flags=0):
    state = os.waitid(os.P_PID, node.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT | flags)
    assert state is None or state.si_code == os.CLD_STOPPED, f"node {node.id} ended by itself"
    return state is not None


class Steps:
    """The node makes its steps one by one from now on. All nodes run with `power_loss.wrap`."""

    def __init__(self, node):
        self.images = []
        self._node = node
        self._file = power_loss.journal_of(node) / "steps"
        power_loss.wrap(node)  # Creates the journal.
        self._file.touch()

    def follow(self, is_over):
        """Takes images until `is_over()`, and then kills the cluster. `is_over` must not wait for
        the node."""
        deadline = time.monotonic() + PATIENCE
        while not is_over():
            assert time.monotonic() < deadline, f"node {self._node.id} makes no further step"
            if _has_stopped(self._node, os.WNOHANG):
                self._take_images(self._last_step())
                deadline = time.monotonic() + PATIENCE
            else:
                time.sleep(0.002)
        self._node.signal(signal.SIGSTOP)
        _has_stopped(self._node)
        self._take_images("end")
        self._node.cluster.kill()
        self._file.unlink()
        return self.images

    def _last_step(self):
        call, _, path = self._file.read_text().splitlines()[-1].partition(" ")
        return f"{call} {os.path.relpath(path, self._node.data.resolve())}"

    def _take_images(self, step):
        cluster = self._node.cluster
        running = [cluster[node_id] for node_id in cluster.running()]
        for node in running:
            if node is not self._node:
                node.signal(signal.SIGSTOP)
                _has_stopped(node)
        killed, cut = (cluster.directory / "images" / str(len(self.images) + n) for n in (0, 1))
        copy_directories(cluster, killed)
        cut.mkdir()
        for node in cluster.nodes.values():
            if node.data.exists():
                power_loss.copy_synced(node.data, power_loss.journal_of(node), cut / node.data.name)
        self.images += [Image(step, "kill", killed), Image(step, "power loss", cut)]
        for node in running:
            node.signal(signal.SIGCONT)
