"""The scenarios that cairn and the projects before it are shown with, each played by five servers,
and what happened judged by the trace: in which order promises, syncs, votes and decisions came."""

import copy
import unittest

from harness.case import ProcessTest, report_of, steady_leader
from harness.cluster import Cluster, wait_until
from harness.load import Shell
from harness.watch import Watch, in_order, judge

SIZE = 5


def at_least(least):
    return lambda value: value >= least


class _TraditionCase(ProcessTest):
    """Each scenario begins and ends with all nodes up, and the whole trace since the first start
    must be right."""

    def tearDown(self):
        self.rest()
        self.assertEqual(judge(self.watch.events, SIZE), [])
        self.assertNotIn("missing", self.watch.notes())

    def rest(self):
        """Waits until all nodes run and agree, and the trace has told all of it: what a node that is
        killed has not told yet is lost. Returns the leader."""
        self.cluster.start()
        leader = steady_leader(self.cluster)
        tip = self.cluster.settle(*self.cluster.nodes)[0]["tip"]
        for node in self.cluster.nodes:
            self.watch.sees(0, {"node": node, "event": "synced", "tip": at_least(tip)})
            self.watch.sees(0, {"node": node, "event": "decided", "slot": at_least(tip)})
        return leader


class Tradition(_TraditionCase):
    """One cluster plays all of these scenarios."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster = Cluster(SIZE)
        cls.addClassCleanup(cls.cluster.close)
        cls._clusters.append(cls.cluster)
        cls.watch = Watch(cls.cluster)
        cls.cluster.form()

    def setUp(self):
        self.leader = self.rest()
        self.follower = next(node for node in self.cluster.nodes if node != self.leader)
        self.since = len(self.watch.events)

    def test_the_leader_fails_and_another_one_goes_on_with_what_was_accepted(self):
        others = [node for node in self.cluster.nodes if node != self.leader]
        client = Shell(self.cluster, self.leader)
        for node in others:
            self.cluster[node].answers("hold accepted", "holds back each Accepted")
        client.say("put a survives")
        accept = {"node": self.leader, "event": "Accept"}
        slot = self.watch.sees(self.since, accept)[0]["slot"]
        self.cluster.kill(self.leader)
        for node in others:
            self.cluster[node].answers("release", "no longer holds messages back")
        self.assertTrue(client.hear()["ok"])
        client.close()
        self.assertEqual(self.cluster.get("a"), b"survives")
        new = self.cluster.leader(other_than=self.leader)
        self.watch.sees(
            self.since,
            accept | {"slot": slot},
            {"node": new, "event": "Promise", "from": lambda node: node in others},
            {"node": new, "event": "decided", "slot": at_least(slot), "by": lambda by: len(by) > 2},
        )
        self.cluster[new].says(r"leads in ballot \d+\.\d with the promises of nodes")

    def test_a_minority_decides_nothing(self):
        minority = [self.leader, self.follower]
        self.cluster.kill(*(node for node in self.cluster.nodes if node not in minority))
        refused = self.cluster.cairn("put", "a", "lost", "--timeout", "3")
        self.assertIn(refused.code, (4, 5), refused)  # 5: the leader had taken it before it knew
        decided = [e for e in self.watch.events[self.since :] if e["event"] == "decided"]
        self.assertEqual(decided, [])
        self.cluster[self.leader].says("no longer leads in ballot .*: it has lost its majority")

    def test_two_clients_write_at_once(self):
        clients = [Shell(self.cluster, node) for node in (self.leader, self.follower)]
        for value in range(10):
            for number, client in enumerate(clients):
                client.say(f"put a {number}.{value}")
        answers = [client.hear() for _ in range(10) for client in clients]
        for client in clients:
            client.close()
        self.assertTrue(all(answer["ok"] for answer in answers), answers)
        last = max(answer["slot"] for answer in answers)
        self.watch.sees(self.since, {"event": "decided", "slot": at_least(last)})
        # Each slot has one block, whoever proposes it again.
        proposed = [e for e in self.watch.events[self.since :] if e["event"] == "Accept"]
        for slot in {event["slot"] for event in proposed}:
            self.assertEqual(len({e["requests"] for e in proposed if e["slot"] == slot}), 1)

    def test_servers_that_are_restarted_replay_their_chains(self):
        self.cluster.put("a", "kept")
        self.rest()
        self.cluster.kill()
        self.cluster.start()
        for node in self.cluster.nodes.values():
            node.says(r"blocks? verified, \d+ replayed")
        self.assertEqual(self.cluster.get("a"), b"kept")


class TraditionWithOneLeader(_TraditionCase):
    def setUp(self):
        self.cluster = self.make_steady_cluster(SIZE)
        self.watch = Watch(self.cluster)
        self.cluster.form()
        self.rest()
        self.since = len(self.watch.events)

    def test_an_operation_of_a_client_is_served_by_the_leader(self):
        cluster, leader = self.cluster, steady_leader(self.cluster)
        follower = next(node for node in cluster.nodes if node != leader)
        slot = cluster.put("a", "1", "--node", str(follower))["slot"]
        at_leader = {"node": leader}
        self.watch.sees(
            self.since,
            {"node": follower, "event": "ForwardWrite", "to": leader},
            at_leader | {"event": "Accept", "slot": slot},
            at_leader | {"event": "decided", "slot": slot, "by": lambda by: len(by) >= 3},
            at_leader | {"event": "ForwardAnswer", "to": follower, "slot": slot},
        )

    def test_a_follower_fails_comes_back_and_catches_up(self):
        cluster, leader = self.cluster, steady_leader(self.cluster)
        follower = next(node for node in cluster.nodes if node != leader)
        tip = cluster.settle()[0]["tip"]
        cluster.kill(follower)
        slot = [cluster.put("a", str(value)) for value in range(3)][-1]["slot"]
        wait_until(
            "the leader misses it",
            lambda: report_of(cluster, leader)["links"][str(follower)] != "up",
        )
        cluster.start(follower)
        decided = {"node": leader, "event": "decided", "slot": slot}
        at_follower = {"node": follower}
        # That a block is decided it may hear before it has the block on its disk.
        self.watch.sees(
            self.since, decided, at_follower | {"event": "synced", "tip": at_least(slot)}
        )
        self.watch.sees(
            self.since, decided, at_follower | {"event": "decided", "slot": at_least(slot)}
        )
        cluster[follower].says(f"{slot - tip} blocks behind")

    def test_a_link_fails_and_is_fixed(self):
        cluster, leader = self.cluster, steady_leader(self.cluster)
        follower = next(node for node in cluster.nodes if node != leader)
        ends = (str(leader), str(follower))
        self.assertEqual(cluster.cairn("fault", "failLink", *ends).code, 0)
        slot = cluster.put("a", "cut")["slot"]
        # It hears nothing of its leader, and gets the block from somebody else.
        decided = {"node": follower, "event": "decided", "slot": at_least(slot)}
        self.watch.sees(
            self.since,
            {"node": leader, "event": "decided", "slot": slot},
            {"node": follower, "event": "Blocks", "from": lambda node: node != leader},
            decided | {"from": lambda node: node != leader},
        )
        self.assertEqual(cluster.cairn("fault", "fixLink", *ends).code, 0)
        self.rest()
        slot = cluster.put("a", "fixed")["slot"]
        self.watch.sees(self.since, decided | {"slot": at_least(slot), "from": leader})


def event(node, name, text="", **fields):
    return {"node": node, "event": name, "text": text or name, **fields}


# Node 1 of three stands, and its block 2 is decided.
RIGHT = [
    event(1, "synced", promised="2.1", tip=1),
    event(1, "Prepare", to=2, ballot="2.1"),
    event(2, "synced", promised="2.1", tip=1),
    event(2, "Promise", to=1, ballot="2.1"),
    event(1, "Promise", **{"from": 2}, ballot="2.1"),
    event(1, "Accept", to=2, ballot="2.1", slot=2),
    event(1, "synced", promised="2.1", accepted="2.1", tip=2),
    event(2, "synced", promised="2.1", accepted="2.1", tip=2),
    event(2, "Accepted", to=1, ballot="2.1", tip=2),
    event(1, "Accepted", **{"from": 2}, ballot="2.1", tip=2),
    event(1, "decided", ballot="2.1", slot=2, by=[1, 2]),
    event(2, "decided", **{"from": 1}, ballot="2.1", slot=2),
]


class TraceJudge(unittest.TestCase):
    """The judge itself, with traces that were tampered with."""

    def judged(self, order):
        """The breaches if the events of RIGHT come in this order."""
        events = [copy.copy(RIGHT[place]) for place in order]
        for time, each in enumerate(events):
            each["time"] = time
        return judge(events, 3)

    def test_what_is_in_order_is_no_breach(self):
        self.assertEqual(self.judged(range(len(RIGHT))), [])

    def test_each_event_that_others_rest_on_is_missed(self):
        rules = {0: "R1", 2: "R6", 4: "R3", 6: "R5", 7: "R6", 9: "R5", 10: "R5"}
        for missing, rule in rules.items():
            with self.subTest(RIGHT[missing]):
                breaches = self.judged([n for n in range(len(RIGHT)) if n != missing])
                self.assertEqual(len(breaches), 1, breaches)
                self.assertIn(rule, breaches[0])

    def test_a_sync_after_the_vote_that_rests_on_it_is_a_breach(self):
        order = list(range(len(RIGHT)))
        order[7], order[8] = order[8], order[7]
        self.assertEqual(len(self.judged(order)), 1)

    def test_events_out_of_order_are_not_found(self):
        self.assertTrue(in_order(RIGHT, {"event": "Accept"}, {"event": "decided"}))
        self.assertFalse(in_order(RIGHT, {"event": "decided"}, {"event": "Accept"}))


if __name__ == "__main__":
    unittest.main()
