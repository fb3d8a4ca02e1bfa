"""Wrong clocks: one of them does not move the time of blocks, and no restore is refused for it."""

import os
import pathlib
import time
import unittest
import urllib.request

from harness.case import ProcessTest, report_of
from harness.cluster import PATIENCE, run_cairn, wait_until

SAMPLES = pathlib.Path(__file__).parent / "operations"
DAY = 86_400


def libfaketime():
    """Searches the library folders beside each folder of PATH."""
    for folder in os.get_exec_path():
        for pattern in ("lib*/faketime", "lib/*-linux-*/faketime", "lib*"):
            for library in pathlib.Path(folder).parent.glob(f"{pattern}/libfaketimeMT.so.1"):
                return library
    raise unittest.SkipTest("libfaketime is not installed")


def skew_of(cluster, node_id):
    url = f"http://127.0.0.1:{cluster.http_port(node_id)}/metrics"
    with urllib.request.urlopen(url, timeout=PATIENCE) as reply:
        lines = reply.read().decode().splitlines()
    return next(float(line.split()[1]) for line in lines if line.startswith("cairn_clock_skew"))


class WrongClocks(ProcessTest):
    def test_a_leader_whose_clock_is_a_year_ahead_is_reported_and_moves_no_block(self):
        ahead = ("env", f"LD_PRELOAD={libfaketime()}", "FAKETIME=+365d", "DONT_FAKE_MONOTONIC=1")
        cluster = self.make_cluster(3, http=True)
        cluster.form(lambda node: ahead if node.id == 3 else ())
        cluster.lead(3)
        cluster.put("k", "value")
        cluster.settle()
        for block in cluster.chain(1):
            self.assertLess(block["time"] / 1e6, time.time() + DAY)
        wait_until("the gauge shows the skew", lambda: skew_of(cluster, 3) > 364 * DAY)
        self.assertLess(abs(skew_of(cluster, 1)), DAY)
        cluster[3].says("days ahead of the clocks of the other voters")
        self.assertIn("ahead of the clocks", str(report_of(cluster, 3)["notes"]))

    def test_a_backup_whose_chain_is_in_the_future_is_restored(self):
        for point, keys in (((), "abcde"), (("--at", "5"), "abc")):
            cluster = self.make_cluster(1, name="bars")
            out = cluster.directory / "restored"
            done = run_cairn("restore", SAMPLES / "clock-was-ahead.cairn", *point,
                             "--config", cluster.config, "--out", out)
            self.assertEqual(done.code, 0, done)
            self.assertIn("CHECK THE CLOCK", done.text)
            (out / "node1").rename(cluster[1].data)
            cluster.start()
            cluster.leader()
            self.assertEqual("".join(key for key in "abcde" if cluster.get(key)), keys)
            revision = cluster.put("new", "value")["revision"]
            start_of_2026 = 1_767_225_600
            self.assertAlmostEqual(start_of_2026 + revision / 1e5, time.time(), delta=DAY)
