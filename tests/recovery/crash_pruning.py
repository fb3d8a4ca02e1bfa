"""Pruning in the crash loop: a client that compacts, and the faults that hit a node while it takes
a checkpoint, moves its base or installs one. The faults are functions of the scene, as in
crash_faults.py."""

import contextlib
import glob
import json
import os
import shutil
import subprocess
import threading
import time

from harness.cluster import PATIENCE, wait_until

# Bytes of blocks between two checkpoints: about a second of the load.
CHECKPOINT_BYTES = 128 * 1024
REST_SECONDS = 0.3
# A backup that was killed in an earlier round holds a node's base for a minute.
HELD_PATIENCE = PATIENCE + 60
# The exit codes of a command that meets a fault of the cluster.
NO_SERVICE = (4, 5)


class Compactor(threading.Thread):
    """Copies the decided blocks to a file, and compacts only what is copied and what all watchers
    have seen. So under `retain compacted` the checker still gets the whole chain, and no watcher
    may miss a change."""

    def __init__(self, cluster, load, compacts):
        super().__init__(daemon=True)
        self.chain = cluster.directory / "chain.jsonl"
        self.compacts = compacts
        self._cluster = cluster
        self._load = load
        self._copied = []  # for each slot: its hash, and where its line ends in the file
        self._busy = threading.RLock()
        self._told_to_stop = threading.Event()
        self._error = None
        self.chain.touch()
        self.start()

    def run(self):
        try:
            while self.compacts and not self._told_to_stop.wait(REST_SECONDS):
                with self._busy:
                    self._compact()
        except (AssertionError, OSError, subprocess.TimeoutExpired) as error:
            self._error = error

    def close(self):
        with self._busy:
            self._told_to_stop.set()

    def assert_well(self):
        assert self._error is None, f"the client that compacts: {self._error}"

    @contextlib.contextmanager
    def paused(self):
        """Meanwhile no base passes the slot that is decided at its beginning."""
        with self._busy:
            self.assert_well()
            yield

    def _compact(self):
        if self._told_to_stop.is_set():
            return
        watched = self._load.count()["watched"]
        read = self._cluster.cairn("get", "turn", "--json", "--timeout", "1")
        if read.code in NO_SERVICE:
            return
        assert read.code in (0, 3), read
        # A checkpoint at the revision itself may lie above the slot that was read.
        revision = min(watched, read.json["revision"]) - 1
        if self.copy_up_to(read.json["slot"]) and revision > 1:
            done = self._cluster.cairn("compact", str(revision), "--timeout", "1")
            assert done.code in (0, 3, *NO_SERVICE), done

    def copy_up_to(self, slot):
        """Returns false if no node gave all blocks up to this decided slot."""
        if len(self._copied) > slot:
            return True
        nodes = self._cluster.cairn("status", "--json", "--timeout", "0.3").json["nodes"]
        source = next((n for n in nodes if (n["decided"] or 0) >= slot and not n["lost"]), None)
        if source is None:
            return False
        words = ("--node", source["id"], "--from", len(self._copied), "--to", slot, "--timeout", 1)
        done = self._cluster.cairn("chain", "--json", *map(str, words), patience=10 * PATIENCE)
        # Pruned blocks return `compacted`. A chain that has become shorter since the status call,
        # as after a wipe, returns `not_found`; the final check of all hashes covers that node.
        assert done.code != 3 or done.lines[-1]["error"] == "not_found", (
            f"blocks are pruned that nobody has compacted: {done}")
        with open(self.chain, "ab") as file:
            for line in done.out.splitlines(keepends=True):
                block = json.loads(line)
                if "prev_hash" not in block:
                    break  # an error
                assert not self._copied or block["prev_hash"] == self._copied[-1][0], (
                    f"block {block['slot']} of node {source['id']} is not of the decided chain")
                file.write(line)
                self._copied.append((block["hash"], file.tell()))
        return len(self._copied) > slot

    def hash_at(self, slot):
        return self._copied[slot][0]

    def forget_above(self, slot):
        """After a restore to this slot."""
        del self._copied[slot + 1:]
        os.truncate(self.chain, self._copied[-1][1])


def bases(cluster):
    """Of the nodes that answer."""
    return {node["id"]: node["base"] for node in cluster.status()["nodes"] if node["reachable"]}


def _files(node):
    """Name -> slot."""
    names = glob.glob("*", root_dir=node.data / "checkpoints")
    return {name: int(name.partition(".")[0]) for name in names}


def _await_new_file(scene, node, above):
    """Of a slot above this one. Returns its name at once: it is whole within milliseconds."""
    deadline = time.monotonic() + PATIENCE
    while not (new := [name for name, slot in _files(node).items() if slot > above]):
        assert node.running, f"node {node.id} ended by itself"
        assert time.monotonic() < deadline, f"node {node.id} makes no checkpoint"
        time.sleep(0.0005)
    scene.sleep(0.0, 0.005)
    return min(new)


def _victims(scene, node_id):
    """That node alone, or all."""
    return scene.random.choice(([node_id], list(scene.cluster.nodes)))


def _end(scene, ids):
    """Kills these nodes or cuts their power, and starts them again."""
    scene.kill(*ids)
    cuts = scene.random.random() < 0.5
    if cuts:
        scene.lose_power(ids)
    scene.sleep(0.1, 0.5)
    scene.start(*ids)
    return f"{'power of ' if cuts else ''}{'all' if len(ids) > 1 else f'node {ids[0]}'}"


def checkpoint(scene):
    node = scene.cluster[scene.pick(1)[0]]
    ids = _victims(scene, node.id)
    file = _await_new_file(scene, node, max(_files(node).values(), default=0))
    return f"{_end(scene, ids)} as {node.id} writes {file}"


def base(scene):
    """The node gives the space of the pruned blocks back when it is killed."""
    node = scene.cluster[scene.pick(1)[0]]
    ids = _victims(scene, node.id)
    before = len(node.log())
    wait_until(f"node {node.id} prunes", lambda: "has moved its base" in node.log()[before:],
               HELD_PATIENCE)
    return f"{_end(scene, ids)} as {node.id} moves its base"


def install(scene):
    """A node falls behind the bases of all others, with or without its disk, and dies while it
    fetches their checkpoint."""
    cluster = scene.cluster
    node = cluster[scene.pick(1)[0]]
    scene.kill(node.id)
    tip = max(report["tip"] or 0 for report in cluster.status()["nodes"])
    wiped = scene.random.random() < 0.5
    if wiped:
        shutil.rmtree(node.data)
        scene.rotten.append(node.id)
    wait_until("the others prune", lambda: min(bases(cluster).values(), default=0) > tip + 1,
               HELD_PATIENCE)
    scene.start(node.id)
    file = _await_new_file(scene, node, tip + 1)
    scene.sleep(0.0, scene.random.choice((0.0, 0.02, 0.2)))
    return f"{_end(scene, [node.id])}{', wiped,' if wiped else ''} as it gets {file}"


FAULTS = {"checkpoint": checkpoint, "base": base, "install": install}
