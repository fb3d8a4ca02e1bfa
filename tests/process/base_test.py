"""Nodes that have a base: what they serve, and how they install and repair it."""

import base64
import json
import shutil
import urllib.error
import urllib.request

from harness.case import ProcessTest, SharedClusterTest, report_of
from harness.cluster import wait_until
from harness.pruned import TILE, Past
from harness.rot import flip, flip_in_value

VOTERS = ("leader", "follower")


def fetch_json(port, path, request=None):
    """Status and first object of the reply."""
    data = None if request is None else json.dumps(request).encode()
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", data, timeout=60) as reply:
            return reply.status, json.loads(reply.read())
    except urllib.error.HTTPError as error:
        with error:
            return error.code, json.loads(error.read())


class ServicesAtABase(SharedClusterTest):
    """Node 1 keeps its derived files, node 2 loses its state, and node 3 also its history tree."""

    options = {"http": True, "etcd": True}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cluster = cls.cluster
        cls.past = Past(cluster, TILE)
        cls.receipt = cluster.directory / "old.receipt"
        for words in (
            ("receipt", str(cls.past.first["slot"]), "-o", cls.receipt),
            ("history", "k", "--node", "1"),
        ):
            done = cluster.cairn(*words, "--timeout", "60")
            assert done.code == 0, done
        cls.key = report_of(cluster, 1)["cluster_key"]
        cls.past.prune()
        cluster.stop()
        cls.past.delete_derived(2)
        cls.past.delete_derived(3)
        (cluster[3].data / "history" / "0").unlink()
        cluster.start()
        cluster.leader()
        cluster.settle(1, 2, 3)

    def ask(self, *words, code=0):
        done = self.cluster.cairn(*words, "--timeout", "60")
        self.assertEqual(done.code, code, done)
        return done

    def assert_compacted(self, *words):
        done = self.ask(*words, "--json", code=3)
        self.assertEqual(done.lines[-1]["error"], "compacted", done)
        return done

    def test_each_node_has_all_values_and_takes_writes(self):
        self.past.put("new", b"value")
        for node_id in self.cluster.nodes:
            self.past.check(node_id)

    def test_status_names_the_base_and_the_scrub_ends_there(self):
        line = f"base: slot {self.past.base} at nodes 1, 2 and 3"
        wait_until("status names the base", lambda: line in self.cluster.cairn("status").text)
        for node_id in self.cluster.nodes:
            wait_until(
                "the first pass ends",
                lambda n=node_id: "verifies" not in str(report_of(self.cluster, n)["notes"]),
            )
            self.assertFalse((self.cluster[node_id].data / "quarantine").exists())

    def test_the_past_begins_at_the_base(self):
        for node in "123":
            versions = self.ask("history", "k", "--json", "--node", node).lines
            self.assertEqual([each["value"] for each in versions], ["third", "second"])
            at_base = ("--at", str(self.past.at_base["revision"]), "--node", node, "--raw")
            self.assertEqual(self.ask("get", "k", *at_base).out, b"second")
            self.assertEqual(self.ask("get", "large/3", *at_base).out, self.past.values["large/3"])
            first = str(self.past.first["revision"])
            self.assert_compacted("get", "k", "--at", first, "--node", node)

    def test_a_watch_gets_every_change_or_is_told_of_the_gap(self):
        last_pruned = self.past.at_base["revision"]
        for node in "123":
            done = self.assert_compacted("watch", "k", "--from", str(last_pruned), "--node", node)
            self.assertEqual(len(done.lines), 1, done)
        output = self.cluster.directory / "watched"
        with open(output, "wb") as file:
            words = ("watch", "k", "--from", str(last_pruned + 1), "--json", "--timeout", "60")
            watcher = self.cluster.start_client(*words, stdout=file)
        wait_until("the change arrives", lambda: output.read_text().endswith("\n"))
        watcher.terminate()
        watcher.wait()
        self.assertEqual(json.loads(output.read_text())["value"], "third")

    def test_an_old_receipt_verifies_and_is_refreshed_but_no_new_one_is_made(self):
        self.past.put("newer", b"head")
        for node in "123":
            copy = self.cluster.directory / f"copy{node}.receipt"
            shutil.copy(self.receipt, copy)

            def is_renewed(copy=copy, node=node):
                self.ask("head", "--node", node)
                self.ask("receipt", "refresh", copy, "--node", node)
                return copy.read_bytes() != self.receipt.read_bytes()

            wait_until("the receipt has a newer head", is_renewed)
            for file in (self.receipt, copy):
                done = self.cluster.cairn("prove", "verify", file, "--cluster-key", self.key)
                self.assertEqual(done.code, 0, done)
        self.assert_compacted("receipt", str(self.past.first["slot"]))
        self.assert_compacted("receipt", "--of", "last")
        self.ask("receipt", "--of", "k")

    def test_the_chain_is_read_and_verified_from_the_base_on(self):
        base = self.past.base
        self.assertEqual(self.cluster.chain(1)[0]["slot"], base)
        self.assertIn(f"below slot {base}", self.assert_compacted("chain", "--from", "4").text)
        self.assert_compacted("chain", "--from", "0")
        self.assert_compacted("chain", "--to", str(base - 1))
        self.assertEqual(self.ask("chain", "--from", "1", "--to", "1", "--json").json["slot"], 1)
        verdict = self.ask("verify", "--cluster", "--full", "--json").json
        self.assertEqual({node["base"] for node in verdict["nodes"] if node["reachable"]}, {base})
        self.cluster[2].answers("printBlockchain", f"from the base at slot {base} on")
        status, page = fetch_json(self.cluster.http_port(3), "/chain?summary")
        self.assertEqual((status, page["base"], page["blocks"][0]["slot"]), (200, base, base))
        self.assertEqual(fetch_json(self.cluster.http_port(3), "/chain?from=4")[0], 410)

    def test_clients_of_etcd_learn_that_the_past_is_compacted(self):
        port = self.cluster.etcd_port(2)
        key = {"key": base64.b64encode(b"k").decode()}

        def read_at(write):
            def answered():
                reply = fetch_json(port, "/v3/kv/range", {**key, "revision": write["revision"]})
                return reply if reply[0] != 503 else None

            return wait_until("the node answers", answered)

        status, body = read_at(self.past.first)
        self.assertEqual((status, body.get("code")), (400, 11))
        _, body = read_at(self.past.at_base)
        self.assertEqual(base64.b64decode(body["kvs"][0]["value"]), b"second")


class InstallOfABase(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(3).form()

    def assert_installs_and_votes(self, past):
        cluster = self.cluster
        cluster.start()
        cluster[3].says(f"has installed the checkpoint of slot {past.base}")
        past.await_base(3)
        self.assertEqual(past.file_of(3).read_bytes(), past.file_of(1).read_bytes())
        wait_until("it has a vote", lambda: report_of(cluster, 3)["role"] in VOTERS)
        past.check(3)
        cluster[1].stop()
        past.put("needs", b"the vote of node 3")
        past.check(3)
        cluster.stop()
        cluster.verify_all()

    def test_a_wiped_node_installs_and_is_readmitted(self):
        past = Past(self.cluster, TILE)
        past.prune()
        self.cluster.stop()
        shutil.rmtree(self.cluster[3].data)
        self.assert_installs_and_votes(past)

    def test_a_node_that_is_behind_installs_and_keeps_its_incarnation(self):
        self.cluster.settle()
        self.cluster[3].stop()
        identity = (self.cluster[3].data / "identity").read_text(encoding="utf-8")
        past = Past(self.cluster)
        past.prune()
        self.assert_installs_and_votes(past)
        self.assertEqual((self.cluster[3].data / "identity").read_text(encoding="utf-8"), identity)

    def test_an_install_shows_its_progress_and_survives_a_kill(self):
        """The only peer that runs lacks a part, so the install waits for the other one."""
        cluster = self.cluster
        cluster.settle()
        cluster[3].stop()
        past = Past(cluster)
        past.prune()
        past.put("large/3", b"no longer in the checkpoint")
        cluster.settle()
        cluster.stop()
        file = past.file_of(1)
        at = file.read_bytes().index(past.large(3)[:64])
        flip(file, (at + 1000) / file.stat().st_size)
        cluster.start(1, 3)

        def lacks_one_part():
            installs = report_of(cluster, 3).get("installs")
            return installs and installs["parts"] == installs["parts_here"] + 1

        wait_until("node 3 has all parts but one", lacks_one_part)
        cluster[3].says(f"fetches the checkpoint of slot {past.base}")
        words = f"node 3: installing the checkpoint of slot {past.base}: "
        wait_until("status says so", lambda: words in cluster.cairn("status").text)
        wait_until("node 1 lacks it, too", lambda: report_of(cluster, 1)["lost_parts"] == 1)
        words = f"node 3: not compared: it has not reached slot {past.base}"

        def verify_says_so():
            done = cluster.cairn("verify", "--cluster", "--timeout", "5")
            return done.code == 4 and words in done.text

        wait_until("verify says so", verify_says_so)
        cluster.kill(3)
        cluster.start()
        past.await_base(3)
        past.check(3)
        self.assertEqual(list(past.file_of(3).parent.iterdir()), [past.file_of(3)])

    def test_lost_blocks_that_the_others_have_pruned_give_way_to_their_base(self):
        past = Past(self.cluster)
        self.cluster[3].stop()
        past.prune()
        past.delete_derived(3)
        flip_in_value(self.cluster[3].data / "ledger", past.large(1))
        self.assert_installs_and_votes(past)


class RepairOfABase(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(3).form()
        self.past = Past(self.cluster)

    def assert_repaired(self, whole, *ids):
        self.cluster.start()
        for node_id in ids:
            file = self.past.file_of(node_id)
            wait_until(f"{file} is whole", lambda f=file: f.exists() and f.read_bytes() == whole)
        for node_id in ids:
            self.past.check(node_id)
        self.cluster.stop()
        self.cluster.verify_all()

    def test_the_scrub_finds_a_rotten_part_and_the_running_node_replaces_it(self):
        self.past.prune()
        self.cluster.stop()
        whole = self.past.file_of(3).read_bytes()
        flip(self.past.file_of(3), 0.5)
        self.assert_repaired(whole, 3)
        self.assertRegex(self.cluster[3].log(), r"checkpoints/\d+ is damaged")

    def test_nodes_that_can_not_start_repair_each_other(self):
        """Node 1 lacks a part, node 2 another part and the index, and node 3 the whole file."""
        self.past.prune()
        self.cluster.stop()
        whole = self.past.file_of(3).read_bytes()
        flip(self.past.file_of(1), 0.3)
        flip(self.past.file_of(2), 0.7)
        flip(self.past.file_of(2), 1 - 100 / len(whole))
        self.past.file_of(3).unlink()
        for node_id in self.cluster.nodes:
            self.past.delete_derived(node_id)
        self.assert_repaired(whole, 1, 2, 3)

    def test_a_node_takes_a_later_base_if_nobody_has_its_own(self):
        self.past.prune()
        self.cluster[3].stop()
        self.past.file_of(3).unlink()
        self.past.prune()
        wait_until("the older file is gone", lambda: all(
            list(self.past.file_of(n).parent.iterdir()) == [self.past.file_of(n)] for n in (1, 2)))
        self.assert_repaired(self.past.file_of(1).read_bytes(), 3)

    def test_a_node_learns_the_chain_anew_if_nobody_else_has_a_checkpoint(self):
        """Nodes 1 and 2 keep their blocks, because they can't write their archive."""
        cluster = self.cluster
        archive = cluster.directory / "archive"
        cluster.stop()
        cluster.start(3)
        cluster.server_words = ("--archive", archive)
        cluster.start(1, 2)
        cluster.server_words = ()
        cluster.leader()
        cluster.settle(1, 2, 3)
        archive.rmdir()
        archive.touch()
        self.past.prune(3)
        for node_id in (1, 2):
            cluster[node_id].says("the base stays at slot 0: it waits for its archive")
        cluster.stop()
        identity = (cluster[3].data / "identity").read_bytes()
        for node_id in cluster.nodes:
            self.past.file_of(node_id).unlink()
        cluster.start()
        cluster[3].says("listens on")
        wait_until("it has a vote", lambda: report_of(cluster, 3)["role"] in VOTERS)
        self.past.check(3)
        self.assertNotEqual((cluster[3].data / "identity").read_bytes(), identity)
        self.past.prune()
