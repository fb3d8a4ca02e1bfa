"""A node that has lost its directory: what operators are told, and where that advice leads."""

import re
import shutil

from harness.case import ProcessTest, report_of, steady_leader
from harness.cluster import wait_until

OTHER_KEY = "cairn/" + "a" * 64


def wipe(node):
    node.kill()
    shutil.rmtree(node.data)
    node.start()


def incarnation_of(node):
    return re.search(r"incarnation\W+(\w{16})", (node.data / "identity").read_text("utf-8"))[1]


def differences(cluster):
    return [line for node in cluster.nodes for line in report_of(cluster, node)["differences"]]


class Rejoining(ProcessTest):
    def ok(self, cluster, *words):
        done = cluster.cairn(*map(str, words))
        self.assertEqual(done.code, 0, done)
        return done

    def test_nobody_reports_a_vote_of_which_the_node_does_not_know(self):
        cluster = self.make_cluster(3).form()
        steady_leader(cluster)
        cluster.lead(1)

        def listing():
            return cluster.member("list", "--json").json

        old = listing()["members"][2]["incarnation"]
        cluster[3].kill()
        for node_id in (1, 2):  # On a busy machine the leader may change.
            self.ok(cluster, "fault", "hold", node_id, "decided")
        shutil.rmtree(cluster[3].data)
        cluster.start(3)
        wait_until("the leader readmits node 3",
                   lambda: listing()["members"][2]["incarnation"] != old)

        self.assertEqual(listing()["bears"], 0)
        self.assertIn("no vote yet: node 3", cluster.cairn("status").text)
        for node in cluster.nodes.values():
            self.assertNotIn("votes again", node.log())
        for node_id in (1, 2):
            self.ok(cluster, "fault", "release", node_id)
        cluster[1].says("node 3 is readmitted .* votes again")
        cluster.kill(1)
        cluster.put("color", "green")

    def test_a_wiped_node_logs_only_its_own_readmission(self):
        cluster = self.make_cluster(3).form()
        node = cluster[3]
        for number in range(20):  # The replay must take several turns.
            done = cluster.cairn("put", f"k{number}", "-", stdin=bytes(1 << 20))
            self.assertEqual(done.code, 0, done)
        for _ in range(2):
            wipe(node)
            node.says("this node is readmitted")
            self.ok(cluster, "wait", "--readmitted", 3)
            self.assertEqual(re.findall(r"readmitted as incarnation (\w+)", node.log()),
                             [incarnation_of(node)])

    def test_the_advice_after_a_removal_lets_a_wiped_node_rejoin(self):
        cluster = self.make_cluster(4).form()
        cluster.member("remove", 4)
        cluster.settle(1, 2, 3)
        # The first file still lets a wiped node rejoin.
        self.assertEqual([report_of(cluster, node)["differences"] for node in (1, 2, 3)], [[]] * 3)

        cluster.delist(4)
        refused = cluster.cairn("keys", "reload")
        self.assertEqual(refused.code, 2, refused)
        self.assertRegex(refused.err, 'node 3 could not rejoin .* write key = "cairn/')
        cluster[3].stop()
        cluster.start(3)
        self.ok(cluster, "wait", "--same-tip")
        self.assertIn("can't rejoin if it loses its data directory", cluster.cairn("status").text)
        wipe(cluster[3])
        wait_until("status fails", lambda: cluster.cairn("status").code == 2)
        self.assertIn("CAN'T REJOIN: node 3", cluster.cairn("status").text)
        waited = cluster.cairn("wait", "--readmitted", "3")
        self.assertEqual(waited.code, 3, waited)
        self.assertIn("wait: node 3 has no blocks, and tries to form a new cluster", waited.err)

        cluster.config.write_text(cluster.member("list", "--toml").text, "utf-8")
        wipe(cluster[3])
        self.ok(cluster, "wait", "--readmitted", 3)
        self.ok(cluster, "keys", "reload")
        self.assertEqual(differences(cluster), [])

    def test_the_advice_after_an_addition_ends_the_complaint_about_the_file(self):
        cluster = self.make_cluster(1).form()
        cluster.enlist(2).start()
        cluster.member("add", 2)
        self.assertRegex(cluster.cairn("status").text,
                         "names no majority of the voters.*member list --toml.*`cairn keys reload`")
        self.ok(cluster, "wait", "--same-tip")
        self.ok(cluster, "keys", "reload")
        self.assertEqual(differences(cluster), [])

    def test_a_node_that_waits_with_a_wrong_key_follows_the_corrected_file(self):
        cluster = self.make_cluster(3).form()
        cluster.pin_key()
        right = cluster.config.read_text("utf-8")
        key = self.ok(cluster, "key").text.strip()
        own = cluster.copy_of_file("own.toml")
        own.write_text(right.replace(key, OTHER_KEY), "utf-8")
        node = cluster[3]
        node.kill()
        shutil.rmtree(node.data)
        node.start(config=own)
        node.says(f"{re.escape(key)}.*If that is your cluster, write its key into the file")

        own.write_text("[cluster", "utf-8")
        node.says("keeps the cluster file as it was")
        own.write_text(right, "utf-8")
        node.says("this node is readmitted")


class NoSecondCluster(ProcessTest):
    """Node 1 runs with a file of its own, which names only itself and has no cluster key."""

    def setUp(self):
        self.cluster = self.make_cluster(1)
        self.own = self.cluster.copy_of_file("own.toml")
        self.first_text = self.own.read_text("utf-8")
        self.cluster[1].start(config=self.own)
        self.cluster[1].says("the cluster key is")
        self.cluster.enlist(2).start()

    def reload_with(self, text):
        self.own.write_text(text, "utf-8")
        return self.cluster.cairn("keys", "reload")

    def test_no_node_gets_a_vote_until_node_1_has_loaded_the_cluster_key(self):
        cluster = self.cluster
        for words, code in ((("member", "add", "2"), 5), (("member", "promote", "2"), 2),
                            (("wait", "--readmitted", "2"), 3)):
            done = cluster.cairn(*words)
            self.assertEqual(done.code, code, done)
            self.assertRegex(done.err, "file of node 1 lacks the cluster key.*`cairn keys reload`")
        right = cluster.config.read_text("utf-8")
        self.assertEqual(self.reload_with(re.sub(r"cairn/\w{64}", OTHER_KEY, right)).code, 2)
        self.assertEqual(cluster.members(), {1: "voter", 2: "joining"})
        self.assertEqual(self.reload_with(right).code, 0)
        wait_until("node 2 votes", lambda: cluster.members()[2] == "voter")

    def test_a_voter_neither_reloads_nor_starts_with_a_file_that_forms_a_second_cluster(self):
        cluster = self.cluster
        self.own.write_text(cluster.config.read_text("utf-8"), "utf-8")
        cluster.cairn("keys", "reload", "--timeout", "1")  # Node 2 only waits to join.
        cluster.admit(2)
        refused = self.reload_with(self.first_text)
        self.assertEqual(refused.code, 2, refused)
        self.assertIn("without the cluster key, node 1", refused.err)
        cluster[1].stop()
        cluster[1].start(config=self.own)
        self.assertEqual(cluster[1].wait_exit(), 2)
        self.assertIn("node 1 could form a second cluster", cluster[1].log())
        cluster.start(1)
        cluster.put("k", "v")
