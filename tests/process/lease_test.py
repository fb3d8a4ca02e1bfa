"""Leases and locks: holders that die, stop or are cut off."""

import json
import os
import pathlib
import signal
import subprocess
import time

from case import ProcessTest
from cluster import wait_until


def parent_of(process):
    return int(pathlib.Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()[1])


class Leases(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(3).form()

    def test_keys_vanish_with_their_lease_and_not_before_over_a_change_of_leaders(self):
        lease = self.cluster.cairn("lease", "grant", "5", "--json").json["id"]
        self.assertEqual(self.cluster.cairn("put", "k", "v", "--lease", lease).code, 0)
        for _ in range(3):
            leader = self.cluster.leader()
            self.cluster.kill(leader)
            kept = self.cluster.cairn("lease", "keep-alive", lease)
            self.assertEqual(kept.code, 0, kept)
            self.cluster.start(leader)
            self.assertEqual(self.cluster.cairn("get", "k").text, "v\n")
        wait_until("the lease ends", lambda: self.cluster.cairn("get", "k").code == 3)
        self.assertEqual(self.cluster.cairn("lease", "keep-alive", lease).code, 3)
        self.assertEqual(self.cluster.cairn("lease", "list").text, "")

    def lock(self, script, ttl="6"):
        return self.cluster.start_client("lock", "L", "--ttl", ttl, "--", "sh", "-c", script)

    def test_a_lock_goes_from_holder_to_holder_with_growing_tokens(self):
        log = self.cluster.directory / "tokens"
        log.touch()
        hold = f"echo $CAIRN_LOCK_REVISION >>{log}; exec sleep"

        def tokens():
            return [int(line) for line in log.read_text().split()]

        holders = []
        for count in range(1, 4):
            holders.append(self.lock(f"{hold} {600 if count < 3 else 0}"))
            wait_until("it is in the queue", lambda n=count: self.queue() >= n)
        wait_until("the first one holds it", lambda: len(tokens()) == 1)
        holders[0].kill()  # its lease ends by itself
        wait_until("the second one holds it", lambda: len(tokens()) == 2)
        holders[1].send_signal(signal.SIGSTOP)  # it can't keep its lease alive
        self.assertEqual(holders[2].wait(60), 0)
        self.assertEqual(tokens(), sorted(set(tokens())))
        self.assertEqual(len(tokens()), 3)
        holders[1].send_signal(signal.SIGCONT)
        self.assertEqual(holders[1].wait(60), 4, "it has lost the lock and says so")

    def test_a_command_ends_before_another_one_gets_its_lock(self):
        log = self.cluster.directory / "work"
        stubborn = f"trap '' TERM; (while :; do date +%s%N; sleep 0.05; done) >>{log} & wait; wait"
        first = self.lock(stubborn)
        wait_until("it works", lambda: log.exists() and log.stat().st_size > 0)
        after = self.cluster.directory / "after"
        second = self.lock(f"date +%s%N >{after}", ttl="60")
        wait_until("both are in the queue", lambda: self.queue() == 2)
        for node in (1, 2, 3):
            self.cluster[node].signal(signal.SIGSTOP)
        self.assertEqual(first.wait(60), 4, "it has lost the lock and says so")
        for node in (1, 2, 3):
            self.cluster[node].signal(signal.SIGCONT)
        self.assertEqual(second.wait(60), 0)
        self.assertLess(int(log.read_text().split()[-1]), int(after.read_text()))

    def hold_with_a_stubborn_grandchild(self):
        """The holder, and the grandchild's folder in /proc."""
        note = self.cluster.directory / "grandchild"
        note.write_text("")
        holder = self.lock(f"""setsid sh -c 'trap "" TERM; echo $$ >{note}; exec sleep 100' & wait""")
        wait_until("it works", note.read_text)
        return holder, pathlib.Path("/proc") / note.read_text().strip()

    def test_all_that_a_command_has_started_ends_when_its_holder_is_killed_or_stopped(self):
        for fault in (signal.SIGTERM, signal.SIGKILL, signal.SIGSTOP):
            holder, grandchild = self.hold_with_a_stubborn_grandchild()
            holder.send_signal(fault)
            wait_until("the grandchild ends", lambda gone=grandchild: not gone.exists())
            holder.kill()

    def test_all_that_a_command_has_started_ends_when_its_supervisor_is_killed(self):
        holder, grandchild = self.hold_with_a_stubborn_grandchild()
        os.kill(parent_of(parent_of(grandchild.name)), signal.SIGKILL)
        self.assertEqual(holder.wait(60), 128 + signal.SIGKILL)
        self.assertFalse(grandchild.exists())
        self.assertEqual(self.queue(), 0)

    def test_cut_links_end_the_holder_and_a_waiter_keeps_its_place(self):
        holder, grandchild = self.hold_with_a_stubborn_grandchild()
        waiter = self.lock(f"test ! -e {grandchild}")
        wait_until("both are in the queue", lambda: self.queue() == 2)
        links = (("1", "2"), ("1", "3"), ("2", "3"))
        for link in links:
            self.assertEqual(self.cluster.cairn("fault", "failLink", *link).code, 0)
        self.assertEqual(holder.wait(60), 4, "it has lost the lock and says so")
        self.assertEqual(self.cluster.cairn("get", "k", "--timeout", "4").code, 4)
        for link in links:
            self.assertEqual(self.cluster.cairn("fault", "fixLink", *link).code, 0)
        self.assertEqual(waiter.wait(60), 0)

    def test_keys_that_are_no_places_in_the_queue_do_not_hold_a_lock(self):
        self.assertEqual(self.cluster.cairn("put", "L/config", "x").code, 0)
        self.assertEqual(self.lock("exit 5").wait(60), 5)

    def test_an_office_goes_to_the_next_candidate_and_observers_are_told(self):
        observer = self.cluster.start_client("elect", "o", "--observe", "--json", stdout=subprocess.PIPE)

        def told():
            return json.loads(observer.stdout.readline())["leader"]

        self.assertIsNone(told())
        first = self.cluster.start_client("elect", "o", "one", "--ttl", "2")
        self.assertEqual(told(), "one")
        second = self.cluster.start_client("elect", "o", "two", "--ttl", "60")
        first.kill()
        leaders = [told()]
        while leaders[-1] != "two":  # between the two there may be nobody
            leaders.append(told())
        self.assertLessEqual(set(leaders), {None, "two"})
        second.send_signal(signal.SIGINT)
        self.assertEqual(second.wait(60), 0)
        self.assertIsNone(told())

    def queue(self):
        return int(self.cluster.cairn("get", "L/", "--prefix", "--count").text)

    def test_a_lock_ends_with_its_command(self):
        began = time.monotonic()
        self.assertEqual(self.lock("exit 7", ttl="30").wait(60), 7)
        self.assertEqual(self.lock("exit 0", ttl="30").wait(60), 0)
        self.assertLess(time.monotonic() - began, 30, "the second one did not wait for the lease")
