"""A ready node serves the truth, under each fault that harness/readiness_cases.py generates.
Readiness runs a sample, which CAIRN_READINESS_SEED selects. The other classes run all faults."""

import hashlib
import os
import unittest

from harness.readiness_cases import copy_cases, disk_cases, file_cases, link_cases, run_cases

SEED = os.environ.get("CAIRN_READINESS_SEED", "1")
# Release 0.7.0 fails these cases, so each sample has them.
REGRESSIONS = ["link:large-loss:follower:to:leader", "copy:123:in-turn:down:3-after-1",
               "file:plain:any.log:deleted:all:stop", "disk:full:leader+follower"]


def sample(names, count):
    """Ranks by a hash, so that a new kind of file leaves the rest of the sample as it is."""
    ranked = sorted(names, key=lambda name: hashlib.sha256(f"{SEED} {name}".encode()).digest())
    return ranked[:count]


class _Cases(unittest.TestCase):
    def check(self, names, **options):
        self.assertTrue(names)
        if reports := run_cases(names, **options):
            self.fail(f"{len(reports)} of {len(names)} cases failed\n" + "\n".join(reports))


class Readiness(_Cases):
    def test_a_sample_of_all_faults(self):
        self.check([*sample(link_cases(), 1), *sample(disk_cases(), 1), *REGRESSIONS,
                    *sample(copy_cases(), 1), *sample(file_cases("pruned"), 3)])


class ReadinessOfLinks(_Cases):
    def test_all_faults_and_none(self):
        self.check(["none", *link_cases()], at_once=10)


class ReadinessOfDisks(_Cases):
    def test_all_faults(self):
        self.check(disk_cases())


class ReadinessOfOldCopies(_Cases):
    def test_all_faults(self):
        self.check(copy_cases())


class _FileCases:
    def test_all_faults(self):
        """Runs each fault under one node and under all. The seed chooses that node's role, and
        whether the nodes are killed or stopped."""
        variants = {}
        for name in file_cases(self.layout):
            _, _, path, action, roles, _ = name.split(":")
            if action == self.action:
                variants.setdefault((path, roles == "all"), []).append(name)
        self.check([name for names in variants.values() for name in sample(names, 1)])


class ReadinessOfDeletedFiles(_FileCases, _Cases):
    layout, action = "plain", "deleted"


class ReadinessOfMovedFiles(_FileCases, _Cases):
    layout, action = "plain", "moved"


class ReadinessOfReplacedFiles(_FileCases, _Cases):
    layout, action = "plain", "replaced"


class ReadinessOfDeletedPrunedFiles(_FileCases, _Cases):
    layout, action = "pruned", "deleted"


class ReadinessOfMovedPrunedFiles(_FileCases, _Cases):
    layout, action = "pruned", "moved"


class ReadinessOfReplacedPrunedFiles(_FileCases, _Cases):
    layout, action = "pruned", "replaced"
