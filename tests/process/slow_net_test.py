"""Narrow links: large values do not keep heartbeats and votes waiting, and the leader stays. Long and
lossy ones: elections are rare, and writes go on."""

from harness.case import ProcessTest, steady_leader
from harness.slow_net import SlowNet, round_of


class Networks:
    def form(self, **network):
        cluster = self.make_cluster(5)
        net = SlowNet(cluster, **network)
        self.addCleanup(net.close)
        net.form()
        steady_leader(cluster)
        return cluster

    def goes_on(self, rtt, loss, least):
        """Half a minute of one client that writes: at least so often; whether there was at most
        one election. Random losses can cut a leader off from its majority, and then it must step
        down. HardshipTest bounds how often that happens, over fixed seeds."""
        cluster = self.form(delay=rtt / 4, jitter=rtt / 2, loss=loss)
        before = round_of(cluster)
        done = cluster.cairn(
            "bench", *"--clients 1 --warmup 0 --seconds 30 --timeout 30 --json".split()
        )
        calm = round_of(cluster) <= before + 1
        cluster.close()
        if calm:
            self.assertEqual(done.code, 0, done)
            self.assertGreaterEqual(done.json["operations"], least)
        return calm


class SlowNetworkAlone(Networks, ProcessTest):
    def test_large_values_on_narrow_links_cost_no_leader(self):
        self.undisturbed(self.carries_large_values)

    def carries_large_values(self):
        """Returns whether there was at most one election."""
        cluster = self.form(bandwidth=12e6)
        before = round_of(cluster)
        done = cluster.cairn(
            "bench", *"--op put --value-size 1048576 --clients 8 --warmup 0 --seconds 10".split()
            + ["--timeout", "20", "--json"]
        )
        calm = round_of(cluster) <= before + 1
        cluster.close()
        if calm:
            self.assertEqual(done.code, 0, done)
            self.assertGreater(done.json["operations"], 10)
        return calm

    def test_a_far_and_lossy_network_costs_one_election_at_most(self):
        self.undisturbed(lambda: self.goes_on(rtt=0.1, loss=0.2, least=10))


class SlowNetworkAloneSoak(Networks, ProcessTest):
    def test_a_near_and_lossy_network_costs_one_election_at_most(self):
        self.undisturbed(lambda: self.goes_on(rtt=0.001, loss=0.2, least=10))

    def test_a_network_around_the_world_costs_one_election_at_most(self):
        self.undisturbed(lambda: self.goes_on(rtt=0.3, loss=0.2, least=2))
