"""The recovery drills: they play to their end, say what they see, and leave nothing behind."""

import pathlib
import re
import subprocess
import sys
import unittest


def play(name):
    return subprocess.run(
        [sys.executable, "-B", "recovery/drill.py", name], capture_output=True, text=True,
        check=False
    )


class Drill(unittest.TestCase):
    def assert_plays(self, name, *words):
        done = play(name)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        for each in (*words, "Is anything lost?", "The other four say the same"):
            self.assertRegex(done.stdout, each)
        self.assertRegex(done.stdout, rf"(?m)^{name} .* ok$")
        directory = re.search(r"CAIRN_CONFIG=(.*)/cluster.toml", done.stdout).group(1)
        self.assertFalse(pathlib.Path(directory).exists(), "something is left behind")

    def test_crash(self):
        self.assert_plays("crash", "kill -9", r"s later the next write is acknowledged")

    def test_power_loss(self):
        self.assert_plays("power-loss", r"node 5 loses", r"leads .* after the start")

    def test_lost_disk(self):
        self.assert_plays("lost-disk", "form the cluster: node 1 is", r"\| +readmit: node \d is")

    def test_bit_rot(self):
        self.assert_plays("bit-rot", r"slots \d+ to \d+ .* (is|are) damaged", "ledger-1, state-1")

    def test_forgery(self):
        done = play("forgery")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex(done.stdout, "two histories of one cluster.* signed both")
        self.assertRegex(done.stdout, "receipt holds")

    def test_undecided(self):
        self.assert_plays("undecided", "does not yet know it as decided", "Red it is")

    def test_deposed(self):
        self.assert_plays("deposed", "Two nodes lead now", r'"value": "red"')

    def test_forgotten(self):
        self.assert_plays("forgotten", "no majority that knows the chain", r"Red\. Node \d leads")

    def test_upgrade(self):
        self.assert_plays("upgrade", r"\| node \d leads",
                          "None of the clients' .* writes has failed")

    def test_restore(self):
        self.assert_plays("restore", r"\| anna", r"--accept-recovery \d+:", r"\(exit code 3\)")

    def test_prune(self):
        self.assert_plays("prune", r"pruned? the blocks below slot", r"\(exit code 3\)",
                          r"\| receipt holds", r"\| base: slot \d+ at node")

    def test_replace(self):
        self.assert_plays("replace", r"\| node 6 is joining", r"\| node 6 votes",
                          r"\| node \d may be switched off", r"\| contract.proof holds",
                          "None of the clients' .* writes has failed")

    def test_full_disk(self):
        done = play("full-disk")
        if "Skipped:" in done.stdout:
            self.skipTest(done.stdout)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex(done.stdout, r"the disks of nodes \d, \d and \d are full: reads continue")
        self.assertRegex(done.stdout, r"(?m)^full-disk .* ok$")

    def test_a_name_that_is_no_drill_is_answered_with_those_that_are(self):
        done = play("flood")
        self.assertEqual(done.returncode, 2)
        self.assertIn("lost-disk", done.stderr)
