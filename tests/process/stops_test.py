"""Stops: what a person can have a node suffer, where faults are allowed. Each is shown by the status,
ends with its opposite, and breaks no rule."""

import contextlib
import time

from harness import raw_client
from harness.case import ProcessTest, SharedClusterTest, report_of, steady_leader
from harness.cluster import wait_until


class _StopsCase(ProcessTest):
    """Each test leaves the cluster as it found it."""

    def stop(self, *words):
        done = self.cluster.cairn("fault", *map(str, words))
        self.assertEqual(done.code, 0, done)
        return done.err

    def report(self, node_id):
        return report_of(self.cluster, node_id)

    def assert_shown(self, node_id, words):
        self.assertTrue(any(words in note for note in self.report(node_id)["notes"]), words)

    def tearDown(self):
        ours = ("delay", "hold", "pause", "crash", "slowDisk", "fullDisk")
        for node in self.cluster.settle():
            self.assertFalse([n for n in node["notes"] if any(f"{w} " in n for w in ours)], node)


class Stops(_StopsCase, SharedClusterTest):
    def test_what_a_delayed_node_says_is_late_and_counts_all_the_same(self):
        for node_id in self.cluster.nodes:
            self.stop("delay", node_id, 100)
        self.assert_shown(1, "100 ms (delay 0 ends it)")
        self.cluster.put("delayed", "value")
        self.assertEqual(self.cluster.get("delayed"), b"value")
        for node_id in self.cluster.nodes:
            self.stop("delay", node_id, 0)

    def test_nobody_leads_on_promises_that_are_held(self):
        leader = self.cluster.leader()
        others = [n for n in self.cluster.nodes if n != leader]
        for node_id in others:
            self.stop("hold", node_id, "promise")
        self.stop("pause", leader)
        wait_until(
            "both have promised",
            lambda: len({str(self.report(n)["promised"]) for n in others}) == 1
            and self.report(others[0])["promised"] != self.report(leader)["promised"],
        )
        self.assertIsNone(self.cluster.status()["leader"])
        for node_id in others:
            self.stop("release", node_id)
        self.assertIn(self.cluster.leader(), others)
        self.stop("resume", leader)

    def test_a_paused_leader_is_deposed_and_answers_nothing_old_when_it_goes_on(self):
        self.cluster.put("paused", "old")
        leader = self.cluster.leader()
        self.cluster[leader].answers("pause", "is paused")
        self.assertEqual(self.report(leader)["role"], "paused")
        new = self.cluster.leader(other_than=leader)
        self.cluster.put("paused", "new", "--node", str(new))
        reader = self.cluster.start_client("get", "paused", "--node", str(leader))
        self.cluster[leader].answers("resume", "goes on")
        self.assertEqual(reader.wait(), 0)
        self.assertEqual(self.cluster.get("paused", "--node", str(leader)), b"new")

    def test_a_slow_disk_is_fast_again_when_it_is_told_to(self):
        leader = self.cluster.leader()
        self.stop("slowDisk", leader, 200)
        self.cluster.put("slow", "value")
        self.assert_shown(leader, "200 ms longer")
        self.cluster[leader].answers("slowDisk 0", "at normal speed")

    def test_a_leader_that_takes_its_disk_for_full_makes_way(self):
        leader = self.cluster.leader()
        self.stop("fullDisk", leader, "on")
        self.cluster.leader(other_than=leader)
        self.assertTrue(self.report(leader)["full"])
        self.cluster.put("full", "elsewhere")
        self.stop("fullDisk", leader, "off")
        wait_until("it has room", lambda: not self.report(leader)["full"])

    def test_a_wiped_node_is_readmitted_and_nothing_of_it_is_deleted(self):
        self.cluster.put("wiped", "value")
        before = self.cluster.settle()[0]["tip"]
        victim = self.cluster.follower()
        self.stop("wipe", victim)
        self.cluster[victim].says("readmitted|readmits")
        wait_until(
            "a block readmits it",
            lambda: any(
                request["op"] == "readmit"
                for block in self.cluster.chain(self.cluster.leader())[before:]
                for request in block["requests"]
            ),
        )
        self.cluster.settle()
        self.assertEqual(self.cluster.get("wiped", "--stale", "--node", str(victim)), b"value")
        kept = {path.name for path in (self.cluster[victim].data / "quarantine").iterdir()}
        self.assertLessEqual({"ledger-1", "guard-1", "state-1"}, kept)


class StopsWithOneLeader(_StopsCase):
    def setUp(self):
        self.cluster = self.make_steady_cluster(3).form()

    def test_what_nobody_says_is_accepted_is_decided_after_the_release(self):
        cluster, leader = self.cluster, steady_leader(self.cluster)
        others = [n for n in cluster.nodes if n != leader]
        for node_id in others:
            self.stop("hold", node_id, "accepted")
        self.assert_shown(others[0], "holds back each Accepted")
        for node_id in (leader, others[0]):
            done = cluster.cairn("put", "--timeout", "1", "--node", str(node_id), "held", "value")
            self.assertEqual(done.code, 5, done)
        for node_id in others:
            self.assertRegex(self.stop("release", node_id), r"[1-9]\d* messages? leaves? now")
        self.assertEqual(cluster.get("held"), b"value")

    def test_who_is_not_told_what_is_decided_does_not_apply_it(self):
        cluster, leader = self.cluster, steady_leader(self.cluster)
        cluster.settle()
        self.stop("hold", leader, "decided")
        follower = next(n for n in cluster.nodes if n != leader)
        first = cluster.put("told", "1", "--node", str(follower))["slot"]
        second = cluster.put("told", "2")["slot"]
        # The second block says that the first one is decided, if anybody says so.
        wait_until("it has the blocks", lambda: self.report(follower)["tip"] >= second)
        self.assertLess(self.report(follower)["decided"], first)
        self.assertNotEqual(cluster.get("told", "--stale", "--node", str(follower)), b"1")
        self.stop("release", leader)
        cluster.settle()
        self.assertEqual(cluster.get("told", "--stale", "--node", str(follower)), b"2")

    def test_a_node_dies_right_before_or_right_after_a_commit(self):
        cluster, leader = self.cluster, steady_leader(self.cluster)
        victim = next(n for n in cluster.nodes if n != leader)
        node = cluster[victim]
        for when, has_it in (("before", False), ("after", True)):
            self.stop("crash", victim, "off")
            before = cluster.settle()[0]["tip"]
            self.stop("crash", victim, when)
            self.assert_shown(victim, f"will crash {when} a sync")
            self.assertIn(f"node {victim}: will crash {when} a sync", cluster.cairn("status").text)
            slot = cluster.put("crash", when)["slot"]
            self.assertEqual(node.wait_exit(), -9)
            tip = cluster.cairn("verify", node.data, "--json").json["tip"]
            self.assertEqual(tip, slot if has_it else before)
            node.start()
            cluster.settle()


class FatalFaults(ProcessTest):
    def test_a_node_ends_only_after_the_client_has_had_time_to_read_the_reply(self):
        """ZeroMQ discards a reply that the client has not read when the connection closes."""
        cluster = self.make_steady_cluster(3)
        header = raw_client.header_of(cluster)
        cluster.form()
        node = cluster[cluster.follower()]
        crash_before, crash_after, wipe = 11, 12, 17
        for kind, last_words in ((crash_before, "right before a commit"),
                                 (crash_after, "right after a commit"), (wipe, "quarantine")):
            cluster.settle()
            client = raw_client.RawClient(cluster.client_port(node.id), header)
            with self.subTest(kind), contextlib.closing(client):
                client.say(raw_client.fault(kind, 0, 0))
                client.hear()
                cluster.put("key", "value", "--node", str(cluster.leader()))
                node.says(last_words)
                time.sleep(0.5)
                client.socket.setblocking(False)
                self.assertRaises(BlockingIOError, client.hear)
            if kind != wipe:
                self.assertEqual(node.wait_exit(), -9)
                node.start()
        node.says("starts empty after the wipe")

    def test_wipes_do_not_count_as_a_crash_loop(self):
        cluster = self.make_cluster(3).form()
        cluster.put("key", "value")
        for _ in range(7):
            for command in (("fault", "wipe", "1"), ("wait", "--readmitted", "1")):
                done = cluster.cairn(*command)
                self.assertEqual(done.code, 0, done)
        self.assertEqual(cluster.get("key", "--stale", "--node", "1"), b"value")


class StopsDenied(ProcessTest):
    def test_no_stop_is_possible_where_faults_are_not_allowed(self):
        cluster = self.make_cluster(1, allow_faults=False).form()
        for words in (("pause", "1"), ("wipe", "1"), ("crash", "1", "before")):
            done = cluster.cairn("fault", *words)
            self.assertEqual(done.code, 7, done)
        cluster[1].answers("pause", "allow_faults")
        cluster.put("k", "v")
