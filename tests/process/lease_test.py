"""Leases and locks: holders that die, stop or are cut off."""

import fcntl
import json
import os
import pathlib
import signal
import subprocess
import sys
import termios
import time

from harness.case import ProcessTest
from harness.cluster import PROGRAM, clean_environment, die_with_the_tests, wait_until
from harness.tools import require_permitted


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

    def left(self, lease):
        return self.cluster.cairn("lease", "ttl", lease, "--json").json["left"]

    def test_the_time_of_a_lease_goes_on_when_leaders_are_killed_or_hand_over(self):
        asked = time.monotonic()
        lease = self.cluster.cairn("lease", "grant", "600", "--json").json["id"]
        wait_until("some of its time is gone", lambda: self.left(lease) <= 597)

        def goes_on():
            left = self.left(lease)
            self.assertLess(left, 599, "it has its full time again")
            self.assertGreaterEqual(left + 1, 600 - (time.monotonic() - asked))

        for _ in range(2):
            self.cluster.lead(self.cluster.follower())
            goes_on()
        self.cluster.kill(self.cluster.leader())
        goes_on()

    def test_a_short_lease_ends_while_each_leader_in_turn_is_killed_and_restarted(self):
        def left():
            done = self.cluster.cairn("lease", "list", "--json", "--timeout", "30")
            self.assertEqual(done.code, 0, done)
            return sum(lease["left"] for lease in done.lines)

        asked = time.monotonic()
        self.assertEqual(self.cluster.cairn("put", "k", "v", "--ttl", "3").code, 0)
        for _ in range(30):
            leader = self.cluster.leader()
            self.cluster.kill(leader)
            self.cluster.leader(other_than=leader)
            self.cluster.start(leader)
            self.cluster.settle()
            goal = max(0, left() - 0.7)
            wait_until("this leader has counted a part of the lease", lambda at=goal: left() <= at)
            if self.cluster.cairn("get", "k").code == 3:
                break
        else:
            self.fail("the key has outlived 30 leaders")
        # The promise of a lease, which holds at any speed: the clock was read before the grant.
        self.assertGreaterEqual(time.monotonic() - asked, 3, "the lease has ended early")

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
        for code in (7, 0):
            self.assertEqual(self.lock(f"exit {code}", ttl="3600").wait(60), code)
            self.assertEqual(self.queue(), 0, "the lock must not wait for its lease to expire")


class LockedCommands(ProcessTest):
    """What a command under `cairn lock` gets: its words, its terminal, its signals."""

    def setUp(self):
        self.cluster = self.make_cluster(1).form()
        self.note = self.cluster.directory / "note"
        self.note.touch()

    def lock_on_a_terminal(self, *command, stdin=None):
        """The holder and its keyboard. `stdin`: in place of the terminal."""
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)

        def take_the_terminal():
            die_with_the_tests()
            fcntl.ioctl(terminal, termios.TIOCSCTTY, 0)
            signal.signal(signal.SIGINT, signal.SIG_DFL)

        holder = subprocess.Popen(
            [PROGRAM, "lock", "L", "--ttl", "30", "--", *command], stdin=stdin or terminal,
            env=clean_environment(CAIRN_CONFIG=self.cluster.config), pass_fds=[terminal],
            start_new_session=True, preexec_fn=take_the_terminal)  # fmt: skip
        return self.cluster.adopt(holder), keyboard

    def test_a_command_gets_its_words_as_they_were_typed(self):
        words = ["[0-9]", "[1,2]", "[]", "", "a,b", "--ttl", "--", "++", "%%", "{}", "lock"]
        done = self.cluster.cairn("lock", "L", "--", "printf", "%s\\n", *words)
        self.assertEqual((done.code, done.text.splitlines()), (0, words))
        self.assertEqual(self.cluster.cairn("lock", "L", "--").code, 2)

    def test_a_command_can_ask_for_a_password(self):
        script = "read code </dev/tty; exit $code"
        holder, keyboard = self.lock_on_a_terminal("sh", "-c", script, stdin=subprocess.DEVNULL)
        os.write(keyboard, b"7\n")
        self.assertEqual(holder.wait(60), 7)

    def test_ctrl_c_ends_all_that_a_command_has_started_before_the_lock_is_free(self):
        script = f"trap '' HUP; trap 'exit 9' INT; sleep 100 & echo $! >{self.note}; wait"
        holder, keyboard = self.lock_on_a_terminal("sh", "-c", script)
        wait_until("it works", self.note.read_text)
        os.write(keyboard, b"\x03")
        self.assertEqual(holder.wait(60), 9)
        self.assertFalse((pathlib.Path("/proc") / self.note.read_text().strip()).exists())

    def test_ctrl_c_reaches_a_command_that_has_left_the_process_group(self):
        script = f"echo >{self.note}; exec sleep 100"
        holder, keyboard = self.lock_on_a_terminal("timeout", "100", "sh", "-c", script)
        wait_until("it works", self.note.read_text)
        os.write(keyboard, b"\x03")
        self.assertNotEqual(holder.wait(60), 0)

    def test_a_command_gets_one_ctrl_c_once(self):
        script = f"""if True:
            import signal, sys
            signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGINT])
            open("{self.note}", "w").write("ready")
            signal.sigwait([signal.SIGINT])
            sys.exit(0 if signal.sigtimedwait([signal.SIGINT], 1) is None else 9)"""
        holder, keyboard = self.lock_on_a_terminal(sys.executable, "-c", script)
        wait_until("it works", self.note.read_text)
        os.write(keyboard, b"\x03")
        self.assertEqual(holder.wait(60), 0)

    def test_a_holder_whose_key_was_deleted_has_lost_the_lock(self):
        holder = self.cluster.start_client("lock", "L", "--", "sh", "-c", f"echo >{self.note}; sleep 100")
        wait_until("it works", self.note.read_text)
        self.assertEqual(self.cluster.cairn("del", "L/", "--prefix").code, 0)
        self.assertEqual(holder.wait(60), 4)

    def test_only_a_system_without_subreapers_gets_a_warning(self):
        emulator = [*require_permitted("strace", "-D"), "-o", os.devnull,
                    "-e", "inject=prctl:error=EINVAL"]
        for wrap, warns in (([], False), (emulator, True)):
            done = self.cluster.cairn("lock", "L", "--", "true", wrap=wrap)
            self.assertEqual((done.code, "may outlive the lock" in done.err), (0, warns), done)
