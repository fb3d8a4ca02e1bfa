"""What nodes and commands report during a recovery is true."""

import json
import re
import shutil

from harness.case import ProcessTest, report_of, steady_leader
from harness.cluster import PROGRAM, clean_environment, wait_until
from harness.ports import Ports
from process.first_screen_test import Console
from process.health_test import ask
from process.newest_block_test import rot


def four_lines(node):
    node.says(r"recovery 4/4: .*\n")
    lines = re.findall(r" info recovery (\d)/4: (.*)", node.log())[-4:]
    assert [number for number, _ in lines] == list("1234"), lines
    return [text for _, text in lines]


def tip_of(cluster, node_id):
    cluster.settle()
    return report_of(cluster, node_id)["tip"]


class RestartLines(ProcessTest):
    def test_one_node_after_a_crash_a_clean_stop_and_from_a_checkpoint(self):
        cluster = self.make_cluster(1, http=True).form()
        node = cluster[1]
        cluster.put("a", "1")
        cluster.put("a", "2")
        tip, ballot = tip_of(cluster, 1), report_of(cluster, 1)["promised"]
        self.assertNotIn("info recovery", node.log())
        node.kill()
        node.start()
        held, replayed, missed, votes = four_lines(node)
        self.assertIn(f"promised ballot {ballot}, accepted ballot {ballot} and {tip} blocks", held)
        self.assertRegex(replayed, r"\(slots 1 to \d\) onto an empty state, which gives 1 key$")
        self.assertIn(f"missed no decision after slot {tip}", missed)
        self.assertIn("is voting again, and is the leader", votes)
        start = json.loads(ask(cluster.http_port(1), "/status")[1])["start"]
        self.assertEqual(
            [start[name] for name in ("promised", "accepted", "saved_state", "replayed", "keys")],
            [ballot, ballot, 0, start["decided"], 1])
        cluster.put("b", "1")
        tip = tip_of(cluster, 1)
        node.stop()
        node.start()
        self.assertEqual(
            four_lines(node)[1],
            f"replayed no blocks onto the state saved at slot {tip}, which gives 2 keys")
        self.assertEqual(cluster.cairn("prune", "--yes").code, 0)
        node.kill()
        shutil.rmtree(node.data / "state")
        node.start()
        held, replayed, _, _ = four_lines(node)
        base = report_of(cluster, 1)["base"]
        self.assertIn(f"after the checkpoint of slot {base}", held)
        self.assertIn(f"onto the checkpoint of slot {base}, which gives 2 keys", replayed)

    def test_missed_decisions_name_the_only_peer_that_can_have_sent_them(self):
        cluster = self.make_cluster(3).form()
        tip = tip_of(cluster, 1)
        cluster.kill(1)
        cluster.put("a", "1")
        cluster.put("b", "1")
        last = tip_of(cluster, 2)
        cluster.kill()
        cluster.start(1)
        cluster[1].says("recovery waits: this node hears no leader")
        self.assertNotIn("recovery 3/4", cluster[1].log())
        cluster.start(2)
        self.assertIn(f"missed {last - tip} decisions (slots {tip + 1} to {last}), sent by node 2",
                      four_lines(cluster[1])[2])
        self.assertIn("missed no decision", four_lines(cluster[2])[2])

    def test_a_block_that_only_the_dead_leader_had_is_reported_as_replaced(self):
        cluster = self.make_steady_cluster(3).form()
        node = cluster[steady_leader(cluster)]
        others = set(cluster.nodes) - {node.id}
        tip = tip_of(cluster, node.id)
        cluster.cairn("fault", "crash", str(node.id), "after")
        for other in others:
            cluster.cairn("fault", "crash", str(other), "before")
        client = cluster.start_client("put", "a", "lost")
        node.wait_exit()
        client.kill()
        cluster.kill()
        cluster.wrap_of = lambda _: ()
        cluster.start(*others)
        cluster.put("a", "kept")
        node.start()
        self.assertRegex(four_lines(node)[2],
                         rf"missed \d+ decisions? \(slots? {tip + 1}\b.*, sent by .* was replaced")

    def test_the_lines_are_bold_at_a_terminal_and_details_need_verbose(self):
        cluster = self.make_cluster(1).form()
        cluster.kill()
        for options, is_styled in (("", True), ("--verbose", True), ("--log json", False)):
            console = Console(
                f"'{PROGRAM}' server 1 --config {cluster.config}"
                f" --data {cluster[1].data} {options}",
                env=clean_environment(TERM="xterm"))
            try:
                console.wait("the last line", lambda screen: "recovery 4/4" in screen)
            finally:
                console.close()
            self.assertEqual(console.received.count(b"[1mrecovery "), 4 * is_styled)
            self.assertEqual(b"[2mlistens on" in console.received, options == "--verbose")
            self.assertEqual(b"listens on" in console.received, options != "")
            self.assertEqual(b"--verbose shows the whole log" in console.received, options == "")

    def test_a_lasting_lack_of_a_majority_appears_once_at_a_terminal_and_once_in_a_file(self):
        cluster = self.make_cluster(5).form()
        cluster.settle()
        cluster.stop()
        cluster.start(2)
        console = Console(f"'{PROGRAM}' server 1 --config {cluster.config}"
                          f" --data {cluster[1].data}", env=clean_environment(TERM="xterm"))
        self.addCleanup(console.close)
        lack = "no majority: only 2 of 5 nodes are reachable, and 3 are needed"
        console.wait("the situation", lambda screen: lack in screen)
        self.assertNotIn(b"\x1b[2m", console.received)
        cluster[2].says(lack)
        cluster[2].says("node 3 is silent")  # This takes longer than a summary would.
        situations = re.findall(r"no majority: .*", cluster[2].log().split("recovery 2/4")[-1])
        self.assertEqual([a for a, b in zip(situations, situations[1:]) if a == b], [])

    def test_cairn_dev_shows_the_same_emphasis_and_keeps_it_out_of_its_log(self):
        cluster = self.make_cluster(1).form()
        cluster.kill()
        ports = Ports(1)
        self.addCleanup(ports.release)
        for option in ("", "--verbose"):
            console = Console(f"'{PROGRAM}' dev {cluster.directory} --port {ports[0]} {option}",
                              env=clean_environment(TERM="xterm"))
            self.addCleanup(console.close)
            console.wait("the last line", lambda screen: "recovery 4/4" in screen)
            console.process.terminate()
            self.assertEqual(console.exit_code(), 0)
            bold = re.findall(rb"\[1m\S+ node 1 info recovery ", console.received)
            self.assertEqual(len(bold), 4)
            self.assertEqual(b"listens on" in console.received, bool(option))
        self.assertRegex(console.received, rb"\[2m\S+ node 1 info listens on")
        log = (cluster.directory / "dev.log").read_bytes()
        self.assertEqual(log.count(b"listens on"), 2)
        self.assertNotIn(b"\x1b", log)


class TrueReports(ProcessTest):
    def test_a_deleted_directory_without_a_majority(self):
        cluster = self.make_cluster(3).form()
        cluster.stop()
        node = cluster[1]
        shutil.rmtree(node.data)
        node.start()
        node.says("it waits for nodes 2 and 3")
        cluster.start(2)
        node.says(r"node 1 lost its data, and .*\n")
        self.assertNotIn("regains its vote after it has caught up", node.log())
        node.says("no majority: .* can't vote until 2 intact nodes are up; it reaches 1")
        cluster.start(3)
        held, _, missed, votes = four_lines(node)
        self.assertEqual(held, "RocksDB held no promised ballot, no accepted ballot and no blocks")
        self.assertRegex(missed, r"\(slots 1 to \d+\), sent by nodes? 2")
        self.assertIn("is voting again", votes)

    def test_a_wiped_node_reports_no_forming_and_no_incarnation_that_it_never_uses(self):
        cluster = self.make_cluster(3).form()
        cluster.stop()
        node = cluster[1]
        shutil.rmtree(node.data)
        cluster.start()
        node.says("this node is readmitted")
        self.assertNotIn("the cluster is forming", node.log())
        self.assertEqual(cluster.cairn("fault", "wipe", "1").code, 0)
        after = node.says(r"(?s)told to wipe.*this node is readmitted.*votes again")[0]
        self.assertEqual(len(set(re.findall(r"incarnation ([0-9a-f]{16})", after))), 1, after)
        self.assertIn(" info starts empty after the wipe", after)
        self.assertNotIn(" error ", after)

    def damaged_cluster(self):
        """Returns a cluster in which only node 1 runs, and waits for one lost block."""
        cluster = self.make_cluster(3).form()
        for value in ("first", "needle", "third", "fourth"):
            cluster.put("key", value)
            cluster.settle()
        cluster.kill()
        rot(cluster[1], "needle")
        cluster.start(1)
        cluster[1].says("neither votes nor serves")
        return cluster

    def test_one_flipped_bit_loses_one_block(self):
        cluster = self.damaged_cluster()
        self.assertIn("(1 decided block is lost)", cluster[1].log())
        self.assertRegex(cluster[1].log(), r"1 decided block in slots? .* is damaged")
        self.assertNotRegex(cluster[1].log(), r"\d+ blocks .*lost")
        cluster.start(2)
        held, replayed, _, _ = four_lines(cluster[1])
        self.assertIn("not all blocks were readable", held)
        self.assertIn("repaired its disk with data from node 2, then replayed", replayed)

    def test_a_node_that_repairs_its_disk_is_not_counted_as_silent(self):
        cluster = self.damaged_cluster()

        def answered(*words):
            done = cluster.cairn(*words)
            self.assertEqual(done.code, 4)
            return "is fetching blocks" in done.text and done.text

        self.assertIn("1 of 3 nodes answer, of which 0 can serve; 2 are needed; no answer from "
                      "nodes 2 and 3; still starting: node 1",
                      wait_until("node 1 answers", lambda: answered("status")))
        self.assertIn("node 1: not compared",
                      wait_until("node 1 answers", lambda: answered("verify", "--cluster")))

    def test_rot_in_the_newest_write_is_no_power_loss(self):
        cluster = self.make_cluster(1).form()
        cluster.cairn("fault", "crash", "1", "after")
        cluster.start_client("put", "key", "needle")
        cluster[1].wait_exit()
        rot(cluster[1], "needle")
        done = cluster.cairn("verify", cluster[1].data)
        self.assertEqual(done.code, 6)
        self.assertIn("has lost data that it had synced", done.err)
        self.assertNotIn("power loss", done.text + done.err)
