"""Nodes that prune: their space comes back by itself, their disks stay the same size, and full
disks take writes again."""

import itertools
import json
import random
import re
import unittest
import urllib.error
import urllib.request

from harness.case import ProcessTest, report_of
from harness.cluster import PATIENCE, wait_until
from harness.load import Shell, Writer
from harness.pruned import Past
from harness.rot import flip
from harness.small_disk import MIB, RESERVE, Forbidden, SmallDisk, enter_namespace

TIMEOUT = ("--timeout", "60")


def space_of(path):
    """As du counts it. A running node deletes files meanwhile."""
    while True:
        try:
            return sum(file.lstat().st_blocks * 512 for file in path.rglob("*"))
        except FileNotFoundError:
            continue


def metric(cluster, node_id, name):
    url = f"http://127.0.0.1:{cluster.http_port(node_id)}/metrics"
    with urllib.request.urlopen(url, timeout=PATIENCE) as reply:
        return float(re.search(f"(?m)^{re.escape(name)} (.*)", reply.read().decode())[1])


class Writes:
    """For tests that have `self.cluster`."""

    def ok(self, *words, **options):
        done = self.cluster.cairn(*words, "--json", *TIMEOUT, **options)
        self.assertEqual(done.code, 0, done)
        return done.json

    def write(self, count, size, keys=1):
        """Values that do not compress. Returns the last revision."""
        shell = Shell(self.cluster, self.cluster.leader(), timeout=60)
        for number in range(count):
            answer = shell.ask(f"put big/{number % keys} {random.randbytes(size // 2).hex()}")
            self.assertTrue(answer["ok"], answer)
        shell.close()
        return answer["revision"]

    def await_less_than(self, limit):
        for node in self.cluster.nodes.values():
            wait_until(f"node {node.id} takes less than {limit} bytes",
                       lambda n=node: space_of(n.data) < limit)


class SpaceComesBack(Writes, ProcessTest):
    def assert_space_comes_back(self, size, *words):
        """Neither a restart nor a further write helps. The restart before puts all into files."""
        self.cluster = cluster = self.make_cluster(size, http=True)
        cluster.server_words = ("--checkpoint-bytes", str(MIB))
        cluster.form()
        cluster.put("stays", "value")
        self.write(40, 500_000, keys=20)
        puts = "".join(f"put big/{key} {random.randbytes(1000).hex()}\n" for key in range(1500))
        self.assertEqual(cluster.cairn("batch", stdin=puts.encode()).code, 0)
        cluster.settle()
        cluster.stop()
        cluster.start()
        cluster.leader()
        self.assertEqual(cluster.cairn("history", "big/1", "--node", "1", *TIMEOUT).code, 0)
        cluster[1].await_rocksdb()
        self.assertGreater(space_of(cluster[1].data), 20_000_000)
        wait_until("it knows its live data", lambda: report_of(cluster, 1)["live_bytes"] > 3e6)
        self.ok("compact", str(self.ok("del", "big/", "--prefix")["revision"]))
        self.ok(*words)

        for node in cluster.nodes.values():
            node.says("has freed the space of the blocks below slot")
            self.assertNotIn("node restarts", node.log())
        self.await_less_than(4 * MIB)  # The ledger's log reserves 2 MiB.
        cluster[1].await_rocksdb()
        self.assertLess(space_of(cluster[1].data / "state"), MIB)
        self.assertEqual(cluster.get("stays"), b"value")
        wait_until("status says so", lambda: report_of(cluster, 1)["disk"]["total"] < 4 * MIB)
        wait_until("and the live data", lambda: metric(cluster, 1, "cairn_live_bytes") < 100_000)
        wait_until("and the base", lambda: metric(cluster, 1, "cairn_base_slot") > 0)
        for name in ("cairn_checkpoints_total", 'cairn_disk_used_bytes{part="checkpoints"}'):
            wait_until(f"and {name}", lambda n=name: metric(cluster, 1, n) > 0)
        cluster.stop()
        cluster.verify_all()

    def test_a_single_node_after_retain_compacted(self):
        self.assert_space_comes_back(1, "retain", "compacted")

    def test_three_nodes_after_prune(self):
        self.assert_space_comes_back(3, "prune", "--yes")

    def test_overwrites_with_compactions_keep_the_disk_at_one_size(self):
        self.cluster = cluster = self.make_cluster(3)
        cluster.server_words = ("--checkpoint-bytes", str(MIB))
        cluster.form()
        self.ok("retain", "compacted")
        for _ in range(8):
            self.ok("compact", str(self.write(30, 100_000, keys=5)))
            self.await_less_than(10 * MIB)
        for node in cluster.nodes.values():
            self.assertGreater(node.log().count("has moved its base"), 1)
        cluster.settle()
        cluster.stop()
        cluster.verify_all()

    def test_an_index_that_nobody_uses_any_more_is_deleted(self):
        self.cluster = cluster = self.make_cluster(1).form()
        past = Past(cluster)
        self.assertEqual(cluster.cairn("history", "k", *TIMEOUT).code, 0)
        cluster.stop()
        cluster.start()
        cluster.leader()
        past.prune()
        cluster[1].says("has freed the space")
        self.assertEqual(list(cluster[1].data.glob("versions*")), [])
        versions = cluster.cairn("history", "k", "--json", *TIMEOUT).lines
        self.assertEqual([each["value"] for each in versions], ["third", "second"])

    def test_an_index_below_the_base_gives_back_its_space_while_writes_go_on(self):
        self.cluster = cluster = self.make_cluster(3).form()
        Past(cluster)
        self.assertEqual(cluster.cairn("history", "k", "--node", "1", *TIMEOUT).code, 0)
        writers = [Writer(cluster, 2, itertools.repeat("put steady 1"), 60) for _ in range(3)]
        writers[0].wait_for(10)
        self.ok("prune", "--yes")
        cluster[1].says("has freed the space")
        for writer in writers:
            writer.wait_for(10)
            writer.finish()
        versions = cluster.cairn("history", "k", "--node", "1", "--json", *TIMEOUT).lines
        self.assertEqual([each["value"] for each in versions], ["second"])


class PendingCheckpoints(Writes, ProcessTest):
    """Under a long period a checkpoint stays pending, and `retain 1s` makes it the base."""

    def setUp(self):
        self.cluster = cluster = self.make_cluster(3).form()
        self.past = Past(cluster)
        self.ok("retain", "30d")
        for node in cluster.nodes.values():
            node.says("has written the checkpoint")
        self.past.base = report_of(cluster, 3)["pending_checkpoint"]["slot"]
        self.file = self.past.file_of(3)

    def assert_prunes_without_alarm(self):
        self.cluster.start()
        self.ok("retain", "1s", "--yes")
        self.cluster[3].says("has moved its base|has installed the checkpoint")
        self.ok("retain", "all")
        self.past.check(3)
        self.assertFalse((self.cluster[3].data / "quarantine").exists())
        self.cluster.stop()
        self.cluster.verify_all()

    def test_a_file_with_a_rotten_part_does_not_become_the_base(self):
        self.cluster[3].stop()
        flip(self.file, 0.5)
        self.assert_prunes_without_alarm()

    def test_a_file_with_a_rotten_index_is_not_taken_for_a_wrong_state(self):
        self.cluster[3].stop()
        data = self.file.read_bytes()
        lengths = 4 * int.from_bytes(data[int.from_bytes(data[-8:], "little") + 12:][:4], "little")
        flip(self.file, (len(data) - 8 - lengths - 16) / len(data))  # the hash of the last part
        self.assert_prunes_without_alarm()
        self.assertIn("It is not the base, so it is deleted", self.cluster[3].log())

    def test_a_node_that_can_not_write_its_checkpoint_says_so_and_fetches_it_later(self):
        cluster = self.cluster
        self.ok("retain", "all")
        wait_until("the pending file is deleted", lambda: not self.file.exists())
        tip = report_of(cluster, 3)["tip"]
        obstacles = [self.file.with_name(f"{slot}.{suffix}")
                     for slot in range(tip, tip + 50) for suffix in ("new", "parts")]
        for obstacle in obstacles:
            obstacle.mkdir()
        self.past.prune(1, 2)
        cluster[3].says(f"could not take the checkpoint of slot {self.past.base}")
        self.assertIn("could not take the checkpoint", str(report_of(cluster, 3)["notes"]))
        for obstacle in obstacles:
            obstacle.rmdir()
        self.past.await_base(3)
        self.past.check(3)
        self.assertNotIn("could not take the checkpoint", str(report_of(cluster, 3)["notes"]))


class PruningOfFullDisks(Writes, ProcessTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        try:
            enter_namespace()
        except Forbidden as reason:
            raise unittest.SkipTest(f"no small disks here: {reason}") from None

    def form(self, size):
        self.cluster = self.make_cluster(size, http=True, etcd=True)
        self.disks = [SmallDisk(node.data, 500) for node in self.cluster.nodes.values()]
        for disk in self.disks:
            self.addCleanup(disk.unmount)
        self.cluster.form()

    def fill(self, leave):
        self.cluster.settle()

        def are_full():
            for disk in self.disks:
                if disk.free() > leave:  # A compaction may free space after the first fill.
                    disk.fill(leave)
            return all(node["full"] for node in self.cluster.status()["nodes"])

        wait_until("all are full", are_full)
        wait_until("writes are refused", lambda: not self.takes_writes())

    def takes_writes(self):
        done = self.cluster.cairn("put", "--json", "room", "again", *TIMEOUT)
        self.assertTrue(done.code == 0 or done.json["error"] == "full", done)
        return done.code == 0

    def etcd_refusal(self, node_id, revision):
        url = f"http://127.0.0.1:{self.cluster.etcd_port(node_id)}/v3/kv/compaction"
        with self.assertRaises(urllib.error.HTTPError) as refused:
            urllib.request.urlopen(url, json.dumps({"revision": revision}).encode(), PATIENCE)
        with refused.exception as reply:
            return json.load(reply)["message"]

    def test_a_cluster_below_the_reserve_compacts_prunes_and_takes_writes_again(self):
        self.form(3)
        self.write(90, 1_000_000)
        self.fill(RESERVE - 2 * MIB)
        revision = self.ok("get", "big/0")["revision"]
        self.ok("compact", str(revision))
        for first, error in ((revision, "compacted"), (revision + 1000, "future_revision")):
            done = self.cluster.cairn("compact", str(first), "--json", *TIMEOUT)
            self.assertEqual(done.json["error"], error, done)
        for node_id in self.cluster.nodes:
            self.assertIn("has been compacted", self.etcd_refusal(node_id, revision))
            self.assertIn("a future revision", self.etcd_refusal(node_id, revision + 1000))
        self.assertFalse(self.takes_writes())
        self.ok("retain", "compacted")
        wait_until("writes go on", self.takes_writes)
        self.cluster.settle()
        self.cluster.stop()
        self.cluster.verify_all()

    def test_disks_that_are_full_of_live_keys_are_freed_by_a_delete_and_a_prune(self):
        self.form(3)
        self.cluster.put("stays", "value")
        self.cluster.put("goes", "value")
        self.write(60, 1_000_000, keys=60)
        self.fill(RESERVE - 2 * MIB)
        refused = self.cluster.cairn("put", "--json", "k", "v")
        self.assertEqual(refused.code, 4, refused)
        self.assertIn("cairn prune", refused.json["message"])
        self.ok("del", "goes")
        self.ok("del", "big/", "--prefix")
        self.ok("prune", "--yes")
        wait_until("writes go on", self.takes_writes)
        self.assertEqual(self.cluster.get("stays"), b"value")

    def test_a_cluster_with_full_disks_moves_to_larger_ones(self):
        self.form(3)
        self.cluster.put("stays", "value")
        self.fill(RESERVE - 2 * MIB)
        for node, disk in zip(self.cluster.nodes.values(), self.disks):
            node.stop()
            disk.unmount()
            node.start()
            node.says("votes again")
            self.cluster.leader()
        wait_until("writes go on", self.takes_writes)
        self.assertEqual(self.cluster.get("stays"), b"value")
        self.ok("head")

    def test_under_a_policy_a_node_keeps_room_for_its_next_checkpoint(self):
        self.form(1)
        self.ok("retain", "compacted")
        self.write(20, 1_000_000, keys=20)
        wait_until("it is weighed", lambda: report_of(self.cluster, 1)["live_bytes"] > 20e6)
        self.fill(RESERVE + 10 * MIB)
        self.assertIn("for its next checkpoint", str(report_of(self.cluster, 1)["notes"]))

    def test_under_retain_all_a_node_keeps_that_room_only_if_a_prune_would_help(self):
        self.form(3)
        self.write(20, 1_000_000, keys=20)
        for node_id in self.cluster.nodes:
            wait_until("it is weighed",
                       lambda n=node_id: report_of(self.cluster, n)["live_bytes"] > 20e6)
        for disk in self.disks:
            disk.fill(RESERVE + 10 * MIB)
        wait_until("it has seen that",
                   lambda: metric(self.cluster, 1, "cairn_disk_free_bytes") < RESERVE + 11 * MIB)
        self.assertFalse(report_of(self.cluster, 1)["full"])
        for disk in self.disks:
            disk.empty()
        self.write(100, 1_000_000, keys=20)
        self.fill(RESERVE + 10 * MIB)
        self.ok("prune", "--yes")
        wait_until("writes go on", self.takes_writes)

    def test_a_checkpoint_that_has_no_room_is_given_up_and_deletes_nothing(self):
        self.form(1)
        self.write(20, 1_000_000, keys=20)
        # After the fill, 16 MiB remain: enough for the second overlay, but not for both.
        state = self.cluster[1].data / "state"
        wait_until("the first overlay is written",
                   lambda: sum(file.stat().st_size for file in state.glob("*.blob")) > 12e6)
        self.fill(RESERVE // 2 + 16 * MIB)
        refused = self.cluster.cairn("prune", "--yes", "--timeout", "1")
        self.assertEqual(refused.code, 5, refused)
        self.assertRegex(refused.err, "node 1 could not take the checkpoint .* has no space")
        order = self.cluster.start_client("prune", "--yes", *TIMEOUT)
        self.assertEqual(report_of(self.cluster, 1)["base"], 0)
        self.disks[0].empty()
        self.assertEqual(order.wait(PATIENCE), 0)
        wait_until("writes go on", self.takes_writes)
