"""The page's timeline shows what happened, and nothing else. harness/walk.py has the checks, which
run after each action and on the whole recording. tests/acceptance/timeline.py runs these cases and
longer random walks in a browser."""

import concurrent.futures
import contextlib
import http.client
import json
import shutil
import time

from harness import walk
from harness.cluster import wait_until

# On a busy machine, the delayed Accept of a write that should be lost may leave before the crash.
FATES = "That breaks no promise|survived|acknowledges"


def sentences_of(steps, text=""):
    return "\n".join(step["sentence"] for step in steps if text in step["sentence"])


class TimelineOfWrites(walk.Walk):
    def test_failed_conditions_and_clients_that_have_gone(self):
        self.begin()
        failed = [self.write(port, fails=True) for port in walk.PORTS]
        abandoned = [self.write_without_votes(port) for port in ("console", "http")]
        steps = self.end()
        for label in failed:
            self.assertEqual(self.results[label][0], "failed")
            self.assertTrue(
                any(
                    cell["label"] == label and cell["unchanged"]
                    for step in steps
                    for cell in step["disks"]["1"]["cells"].values()
                )
            )
        for label in abandoned:
            self.assertIn("the client no longer waits", sentences_of(steps, f"({label})"))


class TimelineOfPorts(walk.Walk):
    def test_a_burst_has_no_gap_and_a_ports_retries_are_not_the_clients(self):
        self.begin()
        leader = self.leader()
        [port] = [each["http_port"] for each in self.status()["members"] if each["id"] == leader]
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as connection:
            for number in range(100):
                connection.request("POST", "/put?key=burst", str(number))
                self.assertTrue(json.load(connection.getresponse())["ok"])
        self.agree()
        self.cut((1, 2), (1, 3), (2, 3))
        refused = [self.write(each, node=leader) for each in ("http", "etcd")]
        self.heal()
        steps = self.end()
        self.assertEqual(sentences_of(steps, "(burst=").count("acknowledges the write"), 100)
        for label in refused:
            self.assertEqual(sentences_of(steps, f"({label})").count("The client sends"), 1)


class TimelineOfALostWrite(walk.Walk):
    def test_a_similar_write_does_not_replace_it(self):
        self.begin()
        lost = self.crash_in_a_write(loses=True)
        self.write()
        self.heal()
        steps = self.end()
        self.assertRegex(sentences_of(steps, f"({lost})"), FATES)


class TimelineOfFaults(walk.Walk):
    def test_cuts_crashes_and_members(self):
        self.begin(5, down=[5])
        self.fail_processes(1, 2)
        refused = self.write()
        self.heal()
        self.remove(5)
        self.remove(4)
        self.pause(1)
        self.cut((2, 3))
        self.heal()
        self.wipe(2)
        steps = self.end()
        for text in (
            "Node 1 is paused",
            "Node 1 is resumed",
            " cut, in both",
            "restored",
            "a majority is 2 of 3",
            "Node 1 replays",
            "Node 5 replays",
            f"({refused})",
        ):
            self.assertIn(text, sentences_of(steps))


class TimelineOfFollowers(walk.Walk):
    def test_a_follower_of_three_answers_before_its_leader_decides(self) -> None:
        self.begin()
        leader = self.leader()
        follower = min(self.voters - {leader})
        for node in self.voters - {leader}:
            self.cairn("fault", "delay", node, 100)
        label = self.write(node=follower, then=lambda: self.cairn("fault", "heal"))
        slot, claims = self.results[label][1], sentences_of(self.end())
        voters = " and ".join(map(str, sorted((leader, follower))))
        self.assertRegex(
            claims,
            rf"(?s)Node {leader} sends its own vote [^\n]* to node {follower} [^\n]* slot {slot}\."
            rf".*Node {follower} decides slot {slot}, [^\n]*: nodes {voters}\. It has the leader's"
            rf".*Node {follower} acknowledges the write \({label}\)",
        )
        self.assertIn(f"Node {leader} decides slot {slot}", claims)


class TimelineOfEnds(walk.Walk):
    def test_stops_a_kill_and_a_lost_connection(self) -> None:
        self.begin()
        self.drop_connection()
        self.write(node=self.leader())
        self.stop(3)
        self.start(3)
        self.restart(self.leader())
        self.kill(2)
        self.start(2)
        steps = self.end()
        self.assertIn("loads its keys from the state saved", sentences_of(steps, "Node 3 starts"))

    def test_a_start_names_its_repair(self) -> None:
        self.begin()
        self.stop(1)
        shutil.rmtree(self.folder / "node1/state")
        self.start(1)
        self.assertIn("It found damage, so it rebuilt its keys from the chain",
                      sentences_of(self.end(), "Node 1 starts"))


class TimelineOfAbandonedWrites(walk.Walk):
    def test_a_refused_retry_leaves_the_outcome_unknown(self) -> None:
        def cut_all_links() -> None:
            wait_until("the write waits", lambda: self.status()["nodes"][leader - 1]["tip"] > tip)
            for link in ((1, 2), (1, 3), (2, 3)):
                self.cairn("fault", "failLink", *link)

        self.begin()
        leader = self.leader()
        tip = self.status()["nodes"][leader - 1]["tip"]
        for node in self.voters - {leader}:
            self.cairn("fault", "hold", node, "accepted")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            cut = pool.submit(cut_all_links)
            self.assertEqual(self.attempt("put", "doubt", "1", "--timeout", 6).code, 5)
            cut.result()
        self.heal()
        claims = sentences_of(self.end(), "(doubt=1)")
        self.assertIn("an earlier attempt may still be applied", claims)
        self.assertNotIn("changed nothing", claims)

    def test_an_armed_crash_waits_for_the_put_behind_a_fence(self) -> None:
        self.begin()
        self.write_without_votes("http")
        time.sleep(16)  # kSessionIdleTimeout: the port's next write begins with a fence.
        label = self.crash_in_a_write()
        self.heal()
        self.assertEqual(f"owner={self.cairn('get', 'owner').text.strip()}", label)
        self.assertIn("A fence is an empty write", sentences_of(self.end(), "(fence)"))


class TimelineAtRandom(walk.Walk):
    def test_a_short_walk(self):
        self.play(seed=22, length=4)
