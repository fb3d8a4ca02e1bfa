"""A disk that takes seconds for a sync. If all disks do, the leader stays, every write waits, and the
node names device and times. If only the leader's does, the others go on without it."""

from harness.case import ProcessTest, steady_leader
from harness.cluster import wait_until
from harness.load import Writer, unique_puts
from harness.slow_disk import slow_down


class SlowDisk(ProcessTest):
    def test_one_stalled_disk_costs_no_put_and_no_lock(self):
        self.cluster = self.make_cluster(3).form()
        self.cluster.settle()
        leader = steady_leader(self.cluster)
        held = self.cluster.directory / "held"
        holder = self.cluster.start_client(
            "lock", "--ttl", "6", "job", "--", "sh", "-c", f"touch {held}; exec sleep 600"
        )
        wait_until("the lock is held", held.exists)
        restore = slow_down(self.cluster[leader], 600)
        # The stalled node repeats its heartbeats for longer than these puts may take.
        self.cluster.put("first", "1", "--timeout", "10")
        lease = self.cluster.cairn("lease", "grant", "7", "--json").json["id"]
        self.cluster.put("clock", "outlasts the lock's lease", "--lease", lease)
        wait_until("a lease has run out", lambda: self.cluster.get("clock") is None)
        self.assertIsNone(holder.poll(), "the lock is still held")
        holder.terminate()
        restore()
        self.cluster.settle(*self.cluster.nodes)

    def test_a_leader_whose_disk_does_not_come_back_is_replaced_and_follows_later(self):
        self.cluster = self.make_cluster(3).form()
        self.cluster.settle()
        leader = self.cluster.leader()
        restore = slow_down(self.cluster[leader], 600)
        writer = Writer(
            self.cluster, next(n for n in self.cluster.nodes if n != leader), unique_puts("w"), 60
        )
        self.cluster.leader(other_than=leader)
        writer.wait_for(20)
        restore()
        writer.wait_for(20)
        writer.finish()
        self.assertEqual(writer.refused, [])
        self.cluster.settle(*self.cluster.nodes)
        self.cluster.stop()
        self.cluster.verify_all()


class SlowDiskAlone(ProcessTest):
    def ballots(self):
        nodes = self.cluster.status()["nodes"]
        return {node["promised"] for node in nodes if node["reachable"]}

    def test_where_all_syncs_take_seconds_the_leader_stays_and_names_its_disk(self):
        self.undisturbed(self.leads_on_with_a_slow_disk)

    def leads_on_with_a_slow_disk(self):
        """True if no other ballot was begun."""
        self.cluster = self.make_cluster(3).form()
        self.cluster.settle()
        leader = steady_leader(self.cluster)
        before = self.ballots()
        self.assertEqual(len(before), 1)
        node = self.cluster[leader]
        restores = [slow_down(each, 2) for each in self.cluster.nodes.values()]
        writer = Writer(self.cluster, self.cluster.follower(), unique_puts("w"), 60)
        words = node.says(
            r"the disk of (\S+) \(device (\S+)\) is slow: of the last \d+ syncs the median took"
            r" ([\d.]+) ms and the worst ([\d.]+) ms"
        )
        self.assertEqual(words[1], str(node.data))
        self.assertGreaterEqual(float(words[4]), 2000)
        self.assertGreaterEqual(float(words[4]), float(words[3]))
        writer.wait_for(2)
        # The leader's first: a slow leader beside quick followers would give way.
        restores.pop(leader - 1)()
        for restore in restores:
            restore()
        writer.wait_for(50)
        writer.finish()
        self.assertEqual(writer.refused, [])
        self.assertIn("is slow", self.cluster.cairn("status").text)
        return self.ballots() == before and self.cluster.leader() == leader
