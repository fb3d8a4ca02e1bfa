"""A disk that takes seconds for a sync. If all disks do, the leader stays, every write waits, and the
node names device and times. If only the leader's does, the others go on without it."""

import pathlib
import re
import subprocess

from harness.case import ProcessTest, steady_leader
from harness.cluster import wait_until
from harness.load import Writer, unique_puts
from harness.tools import require

SECONDS = 1_000_000


class _SlowDiskCase(ProcessTest):
    def slow_down(self, node, seconds):
        """From now on each sync of the node takes so long; returns what ends that."""
        process = self.cluster.adopt(
            subprocess.Popen(
                [
                    require("strace"),
                    *("-f", "-q", "-p", str(node.process.pid), "-e", "trace=fdatasync"),
                    *("-e", f"inject=fdatasync:delay_enter={int(seconds * SECONDS)}"),
                    *("-o", str(self.cluster.directory / f"slow{node.id}.strace")),
                ],
                stderr=subprocess.PIPE,
            )
        )
        tasks = pathlib.Path(f"/proc/{node.process.pid}/task")

        def attached():
            if process.poll() is not None:
                self.skipTest(f"strace can't attach: {process.stderr.read().decode()}")
            try:
                return not any(re.search(r"(?m)^TracerPid:\s+0$", status.read_text("utf-8"))
                               for status in tasks.glob("*/status"))
            except (FileNotFoundError, ProcessLookupError):  # A thread has exited.
                return False

        wait_until("strace is there", attached)
        self.addCleanup(process.stderr.close)

        def end():
            process.terminate()
            process.wait()

        return end


class SlowDisk(_SlowDiskCase):
    def test_one_stalled_disk_costs_no_put_and_no_lock(self):
        self.cluster = self.make_cluster(3).form()
        self.cluster.settle()
        leader = steady_leader(self.cluster)
        held = self.cluster.directory / "held"
        holder = self.cluster.start_client(
            "lock", "--ttl", "6", "job", "--", "sh", "-c", f"touch {held}; exec sleep 600"
        )
        wait_until("the lock is held", held.exists)
        restore = self.slow_down(self.cluster[leader], 600)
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
        restore = self.slow_down(self.cluster[leader], 600)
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


class SlowDiskAlone(_SlowDiskCase):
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
        restores = [self.slow_down(each, 2) for each in self.cluster.nodes.values()]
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
