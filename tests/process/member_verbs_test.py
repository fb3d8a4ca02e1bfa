"""`cairn member` at real clusters: the procedures of docs/operate/members.md, and refusals."""

import signal
import subprocess

from harness.case import ProcessTest, steady_leader
from harness.cluster import PATIENCE, run_cairn, wait_until
from harness.load import Shell, Writer, unique_puts


def cairn(cluster, *words, code=0, config=None):
    """Runs a verb, with the cluster's file or another one, and checks its exit code."""
    done = run_cairn(*map(str, words), "--config", config or cluster.config, "--timeout", "20")
    assert done.code == code, done
    return done


def listing(cluster):
    return cluster.member("list", "--json").json


def await_margin(cluster, failures):
    wait_until(f"the cluster bears {failures}", lambda: listing(cluster)["bears"] == failures)


def refusal(cluster, code, *words, config=None):
    """The words of a refused `cairn member …`, which must leave the table as it is."""
    def table():
        members = listing(cluster)["members"]
        return [(each["id"], each["role"], each["peer_port"]) for each in members]

    before = table()
    done = cairn(cluster, "member", *words, code=code, config=config)
    assert done.text == "" and table() == before, done
    return done.err


class RemovedKey(ProcessTest):
    def test_a_removed_node_deletes_its_signing_key(self):
        cluster = self.make_cluster(3).form()
        node = cluster[cluster.leader()]
        cluster.member("remove", node.id)
        wait_until("the key is deleted", lambda: not any(node.data.glob("key*")))
        self.assertEqual(node.stop(), 0)
        self.assertEqual(run_cairn("verify", node.data).code, 0)
        node.start()
        node.says("has deleted its signing key")  # It has made a new one at its start.
        self.assertEqual(list(node.data.glob("key*")), [])
        kept = [(cluster[each].data / "key").exists() for each in (1, 2, 3) if each != node.id]
        self.assertEqual(kept, [True, True])
        cairn(cluster, "put", "k", "v", "--receipt", cluster.directory / "receipt")


class MemberProcedures(ProcessTest):
    def test_one_node_with_keys_grows_to_three_and_leaves(self):
        cluster = self.make_cluster(1)
        cluster.cairn("keys", "init")
        app = cluster.directory / "app.key"
        table = cluster.cairn("keys", "new", "app", "--out", app).text
        cluster.config.write_text(f"{cluster.config.read_text('utf-8')}\n{table}", "utf-8")
        cluster.form()
        old = cluster.copy_of_file()
        self.assertIn("the last voter: add another node first", refusal(cluster, 2, "remove", 1))
        writer = Writer(cluster, 1, unique_puts("k"))

        cluster.enlist(2)
        self.assertIn("is not allowed", refusal(cluster, 7, "add", 2, "--key", app))
        done = cairn(cluster, "member", "add", 2, "--no-wait")
        self.assertEqual(done.text, "node 2 is joining; 1 voter tolerates no failure\n")
        self.assertIn("start node 2 with this file", done.err)
        writer.wait_for(3)  # A node that does not come costs no quorum.
        cluster.start(2)
        self.assertRegex(cluster.member("promote", 2).text, "^node 2 votes; ")
        self.assertRegex(cluster.member("add", 2).text, "^node 2 votes; ")  # It may be repeated.
        cluster.add(3, learner=True)
        self.assertEqual(cluster.members(), {1: "voter", 2: "voter", 3: "learner"})
        cluster.member("promote", 3)
        await_margin(cluster, 1)

        # The file that names only node 1 serves for all verbs.
        def all_answer():
            nodes = cairn(cluster, "status", "--json", config=old).json["nodes"]
            return [node["id"] for node in nodes if node["reachable"]] == [1, 2, 3]

        wait_until("the old file leads to all nodes", all_answer)
        verdict = cairn(cluster, "verify", "--cluster", "--json", config=old).json
        self.assertEqual([node["id"] for node in verdict["nodes"]], [1, 2, 3])
        self.assertIn("node 3 (learner) at", cairn(cluster, "chain", "--node", 3, config=old).text)
        printed = cluster.directory / "printed.toml"
        printed.write_text(cairn(cluster, "member", "list", "--toml", config=old).text, "utf-8")

        done = cluster.member("remove", 1)
        self.assertRegex(done.text, "^node 1 may be switched off; ")
        writer.wait_for(3)
        cluster.kill(1)
        writer.wait_for(3)
        last, _ = writer.finish()[-1]
        self.assertEqual(writer.refused, [])
        _, key, value = last.split()
        self.assertEqual(cairn(cluster, "get", key, config=printed).text, f"{value}\n")
        cairn(cluster, "backup", cluster.directory / "all.cairn", config=printed)

        cluster.start(1)
        cluster[1].says("removed")
        wait_until("status names the removed node",
                   lambda: "node 1 is running, but was removed at slot"
                   in cluster.cairn("status").text)
        self.assertEqual(cluster.members(), {2: "voter", 3: "voter"})
        cluster.put("after", "all")

    def test_a_machine_moves_and_another_one_is_replaced(self):
        cluster = self.make_cluster(3).form()
        cluster.put("color", "green")
        cluster[2].stop()
        cluster.move(2)
        cluster.start(2)
        wait_until("status names the address",
                   lambda: "node 2: node 2 runs at" in cluster.cairn("status").text)
        advice = "If node 2 has moved, run `cairn member update 2`"
        wait_until("both ends of both links advise the update",
                   lambda: cluster.cairn("status").text.count(advice) == 4)
        self.assertIn(f"node 2 is at 127.0.0.1:{cluster.client_port(2)}; ",
                      cluster.member("update", 2).text)
        await_margin(cluster, 1)

        before = listing(cluster)["members"][2]
        cluster.kill(3)
        cluster.enlist(3)
        replace = cluster.start_client("member", "replace", "3", "--timeout", "20",
                                       stdout=subprocess.PIPE)
        wait_until("the table has the new address",
                   lambda: listing(cluster)["members"][2]["peer_port"] == cluster.peer_port(3))
        self.assertIsNone(replace.poll())
        cluster.start(3)
        self.assertRegex(replace.communicate(timeout=PATIENCE)[0], b"^node 3 votes; ")
        self.assertNotEqual(listing(cluster)["members"][2]["incarnation"], before["incarnation"])
        self.assertEqual(cluster.get("color", "--stale", "--node", "3"), b"green")

    def lose_the_leader_that_alone_knows_of_the_update(self, cluster):
        """Node 2 is down, and the file has its new entry. Node 1 has accepted that, and no more."""
        cluster.start(2)
        cluster.lead(3)
        cairn(cluster, "fault", "hold", 3, "decided")
        cluster.member("update", 2)
        cluster.kill(3)
        cluster.put("color", "green", "--timeout", "20")
        self.assertEqual(cluster.get("color", "--node", "2"), b"green")

    def test_a_moved_node_is_found_when_the_leader_dies_right_after_the_update(self):
        cluster = self.make_cluster(3).form()
        cluster[2].stop()
        cluster.move(2)
        self.lose_the_leader_that_alone_knows_of_the_update(cluster)

    def test_a_new_key_is_admitted_when_the_leader_dies_right_after_the_update(self):
        cluster = self.make_cluster(3)
        cluster.cairn("keys", "init")
        cluster.form()
        old = listing(cluster)["members"][1]["key"]
        cluster[2].stop()
        path = cluster.directory / "keys/node2.key"
        path.unlink()
        new = cluster.cairn("keys", "new", "node2", "--out", path, "--json").json["key"]
        cluster.config.write_text(cluster.config.read_text("utf-8").replace(old, new), "utf-8")
        self.lose_the_leader_that_alone_knows_of_the_update(cluster)

    def test_a_replacement_is_not_done_while_the_leader_alone_knows_of_it(self):
        cluster = self.make_cluster(3).form()
        cluster.lead(2)
        cluster.kill(3)
        cluster.enlist(3)
        old = listing(cluster)["members"][2]["incarnation"]
        slot = cluster.member("replace", 3, "--no-wait", "--json").json["slot"]
        wait_until("node 1 knows the new address",
                   lambda: listing(cluster)["members"][0]["decided"] >= slot)
        for node_id in (1, 2):  # On a busy machine the leader may change.
            cairn(cluster, "fault", "hold", node_id, "decided")
        replace = cluster.start_client("member", "replace", "3", "--timeout", "20",
                                       stdout=subprocess.PIPE)
        cluster.start(3)
        wait_until("the leader readmits node 3",
                   lambda: listing(cluster)["members"][2]["incarnation"] != old)
        self.assertNotEqual(cluster.cairn("wait", "--readmitted", "3", "--timeout", "1").code, 0)
        self.assertIsNone(replace.poll())

        for node_id in (1, 2):
            cairn(cluster, "fault", "release", node_id)
        self.assertRegex(replace.communicate(timeout=PATIENCE)[0], b"^node 3 votes")
        cluster.kill(2)
        cluster.put("color", "green", "--timeout", "20")

    def test_a_whole_cluster_moves_while_it_is_down(self):
        cluster = self.make_cluster(2).form()
        cluster.put("color", "green")
        cluster.stop()
        for node_id in (1, 2):
            cluster.move(node_id)
        cluster.start()
        for node_id in (1, 2):
            cluster.member("update", node_id)
        self.assertEqual([each["client_port"] for each in listing(cluster)["members"]],
                         [cluster.client_port(1), cluster.client_port(2)])
        self.assertEqual(cluster.get("color", "--timeout", "20"), b"green")


class MemberRefusals(ProcessTest):
    def test_each_refusal_has_its_reason_and_changes_nothing(self):
        cluster = self.make_cluster(3).form()
        steady_leader(cluster)
        text = cluster.config.read_text("utf-8")
        twin = cluster.directory / "twin.toml"
        twin.write_text(text.replace("id = 3\n", "id = 4\n"), "utf-8")
        self.assertRegex(refusal(cluster, 2, "add", 4, config=twin), r'write key = "\S+" below')

        cluster.pin_key()
        twin.write_text(cluster.config.read_text("utf-8").replace("id = 3\n", "id = 4\n"), "utf-8")
        self.assertIn("is in use, by node 3", refusal(cluster, 2, "add", 4, config=twin))
        self.assertIn("the id 2 is in use", refusal(cluster, 2, "add", 2))
        self.assertIn("at most 9 nodes", refusal(cluster, 2, "add", 10))
        self.assertIn("[[node]] table with id = 5", refusal(cluster, 2, "add", 5))
        self.assertIn("has no node 7", refusal(cluster, 2, "remove", 7))

        cluster.kill(3)
        wait_until("the leader misses node 3",
                   lambda: not listing(cluster)["members"][2]["connected"])
        self.assertIn("First start or remove node 3", refusal(cluster, 4, "remove", 2))
        self.assertIn("no majority would be left", refusal(cluster, 2, "replace", 2))

        shell = Shell(cluster, 1)
        self.assertEqual(shell.ask("member remove 3 --no-wait")["error"], "usage")
        self.assertRegex(shell.ask("member remove 3")["message"], "^node 3 may be switched off; ")
        self.assertEqual([each["id"] for each in shell.ask("member list")["members"]], [1, 2])
        shell.close()


class MemberRefusalsWithOneLeader(ProcessTest):
    def test_a_second_change_waits_for_the_first_and_a_signal_ends_only_the_wait(self):
        cluster = self.make_steady_cluster(2).form()
        cluster.lead(1)
        steady_leader(cluster)
        cluster.enlist(3)
        # Node 2 does not learn of its removal, and so it signs no head that covers it.
        cairn(cluster, "fault", "hold", 1, "decided")
        remove = cluster.start_client("member", "remove", "2", "--json", "--timeout", "20",
                                      stdout=subprocess.PIPE)
        wait_until("the change is open", lambda: listing(cluster)["open_change"])
        self.assertIn("node 2 must keep running", cluster.member("list").text)
        self.assertIn("members change one at a time", refusal(cluster, 4, "add", 3))

        remove.send_signal(signal.SIGTERM)
        self.assertIn(b"Do not switch node 2 off yet", remove.communicate(timeout=PATIENCE)[0])
        self.assertEqual(remove.returncode, 5)
        cairn(cluster, "fault", "release", 1)
        self.assertEqual(cluster.member("remove", 2).text,
                         "node 2 may be switched off; 1 voter tolerates no failure\n")
