"""Damages each file of a node that has pruned. The node must end with all values, a vote, and a
directory that verifies. storage.RotTest tries more places of the ledger's files."""

import os
import re

from harness.case import ProcessTest
from harness.pruning_stage import PruningStage
from harness.rot import flip
from harness.steps import copy_directories, put_back

# The history tree has files only for whole tiles of so many blocks.
TILE = 256
# No start reads these.
UNREAD = re.compile(r"LOG|LOCK|OPTIONS")


def cut(path):
    os.truncate(path, path.stat().st_size // 2)


def zero(path):
    with open(path, "r+b") as file:
        file.write(bytes(min(4096, path.stat().st_size)))


DAMAGES = {
    "flipped in the middle": lambda path: flip(path, 0.5),
    "cut": cut,
    "deleted": os.unlink,
    "zeroed at the start": zero,
    "flipped at the end": lambda path: flip(path, 1 - 0.5 / path.stat().st_size),
}


class PrunedRot(ProcessTest):
    def cases(self, files):
        """One damage for one file of each kind that holds data; the damages take turns."""
        kinds = {re.sub(r"\d+", "", str(file)): file for file in files
                 if re.search(r"^(checkpoints|history)/|\.(sst|blob)$", str(file))}
        names = list(DAMAGES)
        return [(file, names[at % len(names)]) for at, file in enumerate(kinds.values())]

    def fill(self):
        """Node 3 gets a base, tables, blob files, a tile, and an index of versions."""
        self.stage.write(blocks=TILE)
        self.stage.prune()
        self.stage.write()
        self.stage.ok("history", "small", "--node", "3")
        for _ in range(2):  # A start moves what is in a log into a table.
            self.cluster.settle()
            self.assertEqual(self.cluster.stop(), [0, 0, 0])
            self.cluster.start()
            self.stage.await_whole()
            self.stage.write()
        self.stage.ok("history", "small", "--node", "3")
        self.cluster.settle()
        self.assertEqual(self.cluster.stop(), [0, 0, 0])

    def test_the_node_repairs_whatever_is_damaged(self):
        self.cluster = self.make_cluster(3).form()
        self.stage = PruningStage(self.cluster)
        self.fill()
        data, whole = self.cluster[3].data, self.cluster.directory / "whole"
        copy_directories(self.cluster, whole)
        files = sorted(path.relative_to(data) for path in data.rglob("*")
                       if path.is_file() and path.stat().st_size and not UNREAD.match(path.name))
        cases = self.cases(files)
        self.assertLessEqual({"checkpoints", "history", "ledger", "state"},
                             {file.parts[0] for file, _ in cases})
        for file, damage in cases:
            put_back(self.cluster, whole)
            DAMAGES[damage](data / file)
            try:
                self.check_repair()
            except AssertionError as error:
                self.fail(f"{file} {damage}: {error}")

    def check_repair(self):
        self.cluster.start()
        self.stage.await_whole()
        self.stage.check_values()
        newest = self.stage.ok("history", "small", "--node", "3", "--json").lines[0]
        self.assertEqual(newest["value"], self.stage.values["small"])
        # The next checkpoint reads the node's whole state, its base and its history tree.
        self.stage.prune()
        self.stage.await_whole()
        self.assertEqual(self.cluster.stop(), [0, 0, 0])
        self.cluster.verify_all()


class PrunedRotSoak(PrunedRot):
    def cases(self, files):
        return [(file, damage) for file in files for damage in DAMAGES]
