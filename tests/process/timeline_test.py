"""The page's timeline shows what happened, and nothing else. harness/walk.py has the checks, which
run after each action and on the whole recording. tests/acceptance/timeline.py runs these cases and
longer random walks in a browser."""

import contextlib
import http.client
import json

from harness import walk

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


class TimelineAtRandom(walk.Walk):
    def test_a_short_walk(self):
        self.play(seed=1, length=4)
