"""The leader is lost, paused or passed over: nothing acknowledged is lost, nothing is done twice."""

import signal
import time

from harness.case import ProcessTest, report_of, steady_leader
from harness.cluster import Node, wait_until
from harness.load import Writer, operation_of, put_and_delete, slots_of, unique_puts


class _FailoverCase(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(5).form()

    def assert_all_is_there(self, acknowledged):
        """Every acknowledged write is in all chains, for the first time where its client was told;
        all chains are the same and verify."""
        cluster = self.cluster
        cluster.start()
        cluster.settle(*cluster.nodes)
        chains = [cluster.chain(node_id) for node_id in cluster.nodes]
        for chain in chains:
            self.assertEqual(chain, chains[0])
        slots = slots_of(chains[0])
        for line, answer in acknowledged:
            self.assertEqual(slots[operation_of(line)][0], answer["slot"], line)
        self.assertEqual(cluster.stop(), [0] * cluster.size)
        cluster.verify_all()


class Failover(_FailoverCase):
    def test_a_client_that_retries_across_leader_changes_is_applied_once(self):
        cluster = self.cluster
        writers = [Writer(cluster, n, put_and_delete(f"w{n}")) for n in cluster.nodes]
        for _ in range(3):
            for writer in writers:
                writer.wait_for(10)
            leader = cluster.leader()
            cluster.kill(leader)
            for writer in writers:
                writer.wait_for(10)
            cluster[leader].start()
        acknowledged = [each for writer in writers for each in writer.finish()]
        for writer in writers:
            # A deletion that had been applied before would have been answered "not found".
            self.assertEqual(writer.refused, [])
        self.assert_all_is_there(acknowledged)


class FailoverAlone(_FailoverCase):
    def ballots(self):
        return {node["ballot"] for node in self.cluster.status()["nodes"]}

    def test_a_leader_that_slept_wakes_up_as_a_follower_and_nothing_is_lost(self):
        cluster = self.cluster
        writers = [Writer(cluster, n, unique_puts(f"w{n}")) for n in cluster.nodes]

        def sleeper_follows():
            leader = cluster.leader()
            for writer in writers:
                writer.wait_for(10)
            cluster[leader].signal(signal.SIGSTOP)
            asleep_until = time.monotonic() + 3
            new_leader = cluster.leader(other_than=leader)
            while time.monotonic() < asleep_until:
                for writer in writers:
                    writer.wait_for(1)
            cluster[leader].signal(signal.SIGCONT)
            for writer in writers:
                writer.wait_for(10)
            wait_until("all are in one ballot", lambda: len(self.ballots()) == 1)
            return cluster.leader() == new_leader

        self.undisturbed(sleeper_follows)
        self.assert_all_is_there([each for writer in writers for each in writer.finish()])

    def test_a_restarted_node_does_not_depose_the_leader(self):
        cluster = self.cluster
        writer = Writer(cluster, cluster.leader(), unique_puts("w"))

        def common_ballot():
            # Asks the leader, because a restarted node reports no ballot while it misses the leader.
            return report_of(cluster, steady_leader(cluster))["ballot"]

        def ballots_stay():
            before = common_ballot()
            follower = cluster.follower()
            for end in (Node.kill, Node.stop):
                writer.wait_for(20)
                end(cluster[follower])
                writer.wait_for(20)
                cluster[follower].start()
                writer.wait_for(20)
                cluster[follower].says(r"node \d leads")
            return before is not None and common_ballot() == before

        self.undisturbed(ballots_stay)
        writer.finish()
