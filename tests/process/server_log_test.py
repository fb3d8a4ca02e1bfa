"""What a server says in its log, to signals, and on a terminal beside what a person types."""

import fcntl
import json
import os
import pty
import re
import select
import shlex
import signal
import subprocess
import termios
import time

from harness.case import ProcessTest
from harness.cluster import PATIENCE, PROGRAM, clean_environment, die_with_the_tests, wait_until
from harness.load import Shell

LINE = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z node \d (info|warning|error) \S")
SERVER = f"{shlex.quote(PROGRAM)} server 1"


def take_the_terminal():
    """Its keys that make signals make them for this process."""
    die_with_the_tests()
    os.setsid()
    fcntl.ioctl(0, termios.TIOCSCTTY, 0)


class Terminal:
    """A server on a terminal of its own, and what a person sees there."""

    def __init__(self, cluster, node_id, command=None):
        self._person, server = pty.openpty()
        self.process = cluster.adopt(
            subprocess.Popen(
                command or [PROGRAM, "server", str(node_id)],
                stdin=server,
                stdout=server,
                stderr=server,
                env=clean_environment(CAIRN_CONFIG=cluster.config, TERM="xterm"),
                preexec_fn=take_the_terminal,
            )
        )
        os.close(server)
        self.seen = ""
        self.last = ""  # What the last wait has seen, with the terminal's escapes.

    def type(self, keys):
        os.write(self._person, keys.encode())

    def sees(self, pattern):
        """Waits for words after all that was seen before; the terminal's escapes are left out."""
        deadline = time.monotonic() + PATIENCE
        fresh = ""
        while not (found := re.search(pattern, fresh)):
            assert time.monotonic() < deadline, f"not seen: /{pattern}/ in {fresh!r}"
            if select.select([self._person], [], [], 0.2)[0]:
                self.seen += os.read(self._person, 65536).decode("utf-8", "replace")
                fresh = re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", self.seen)
        self.last, self.seen = self.seen, ""
        return found

    def close(self):
        os.close(self._person)


class ServerLog(ProcessTest):
    def test_every_line_has_a_date_and_the_time_in_utc(self):
        cluster = self.make_cluster(1).form()
        before = time.time()
        node = cluster[1]
        node.signal(signal.SIGUSR2)
        node.says("SIGUSR2")
        lines = node.log().splitlines()
        for line in lines:
            self.assertRegex(line, LINE)
        self.assertLess(time.strftime("%Y-%m-%dT%H:%M", time.gmtime(before)), lines[-1])

    def test_no_signal_that_is_no_crash_ends_a_server_without_a_line(self):
        cluster = self.make_cluster(1).form()
        node = cluster[1]
        for name in (
            *("SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2", "SIGALRM", "SIGVTALRM", "SIGPROF", "SIGIO"),
            "SIGXCPU",
        ):
            node.signal(getattr(signal, name))
            node.says(name if name != "SIGIO" else "SIG(IO|POLL)")
        node.signal(signal.SIGRTMIN + 3)
        node.says(f"signal {signal.SIGRTMIN + 3} came")
        cluster.put("k", "served still")
        self.assertEqual(node.stop(), 0)

    def test_a_log_that_was_moved_away_goes_on_in_a_new_file(self):
        cluster = self.make_cluster(1).form()
        node = cluster[1]
        old = node.log_path.with_suffix(".log.1")
        for _ in range(2):
            node.log_path.rename(old)
            node.signal(signal.SIGHUP)
            wait_until("the log is opened again", lambda: node.log_path.exists())
            node._log_start = 0
            node.says("the log was reopened")
            self.assertIn(str(node.log_path), old.read_text("utf-8").splitlines()[-1])
            cluster.put("k", "served still")
        self.assertEqual(node.stop(), 0)
        self.assertIn("stops cleanly", node.log_path.read_text("utf-8"))
        self.assertNotIn("stops cleanly", old.read_text("utf-8"))

    def test_a_trace_goes_to_the_log_until_it_is_off(self):
        cluster = self.make_cluster(1).form()
        node = cluster[1]
        node.answers("trace on blocks", "the trace goes to the log")
        slot = cluster.put("k", "1")["slot"]
        node.says(rf"Z node 1 trace slot {slot} is decided \(accepted by node 1\)\n")
        self.assertNotIn("synced", node.log())
        node.answers("trace off", "the trace is off")
        slot = cluster.put("k", "2")["slot"]
        node.answers("status", f"decided {slot}")
        self.assertNotIn(f"slot {slot} is decided", node.log())

    def test_a_log_that_nobody_reads_stops_nobody(self):
        cluster = self.make_cluster(1)
        pipe = cluster.directory / "log"
        os.mkfifo(pipe)
        reader = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
        self.addCleanup(os.close, reader)
        cluster[1].start(wrap=["sh", "-c", 'exec "$@" 2>"$0"', pipe])
        cluster.leader()
        cluster[1].answers("trace on", "the trace goes to the log")
        client = Shell(cluster, 1)
        for value in range(1000):  # two lines each: more than a pipe holds
            self.assertTrue(client.ask(f"put k {value}")["ok"])
        client.close()
        self.assertEqual(cluster[1].stop(), 0)

    def test_the_death_and_the_return_of_a_node_are_a_line_at_the_others(self):
        cluster = self.make_cluster(3).form()
        cluster.settle()
        victim = cluster.follower()
        others = [node for node in cluster.nodes.values() if node.id != victim]
        cluster.kill(victim)
        for node in others:
            node.says(f"node {victim} is silent: nothing has been heard from it")
        cluster.start(victim)
        for node in others:
            node.says(rf"node {victim} is heard again, after \d+\.\d s of silence")

    def test_a_node_killed_soon_after_forming_is_not_forming_when_it_starts_again(self):
        cluster = self.make_cluster(3).form()
        # Block 1 takes all nodes: who does not know it as decided has to ask all again.
        for node in cluster.nodes.values():
            node.says("belongs to the cluster")
        cluster.kill()
        cluster.start(1, 2)
        for node_id in (1, 2):
            cluster[node_id].says("leads")
            self.assertNotIn("forming", cluster[node_id].log())

    def test_a_cut_link_is_cut_at_both_ends_after_the_restart_of_either(self):
        cluster = self.make_cluster(3).form()
        cluster[1].answers("failLink(1,3)", "is cut")

        def ends():
            nodes = {node["id"]: node for node in cluster.status()["nodes"]}
            return [nodes[1]["links"] and nodes[1]["links"]["3"], nodes[3]["links"] and nodes[3]["links"]["1"]]

        wait_until("both ends see the cut", lambda: ends() == ["cut", "cut"])
        for restarted in (1, 3):
            cluster.kill(restarted)
            cluster.start(restarted)
            wait_until("both ends see it again", lambda: ends() == ["cut", "cut"])
        cluster[3].answers("fixLink(1,3)", "is restored")
        wait_until("both ends see it mended", lambda: ends() == ["up", "up"])


class ServerTerminal(ProcessTest):
    def test_what_is_half_typed_is_drawn_again_below_a_line_of_the_log(self):
        cluster = self.make_cluster(1)
        terminal = Terminal(cluster, 1)
        self.addCleanup(terminal.close)
        terminal.sees(r"node 1 leads")
        terminal.type("print")
        terminal.sees(r"print")
        terminal.process.send_signal(signal.SIGUSR1)
        terminal.sees(r"SIGUSR1\) came .*\r\n+server 1> print")
        terminal.type("Queue\r")
        terminal.sees(r"0 waiting")
        terminal.type("Operation(put, k, v)\r")
        terminal.sees(r"`cairn client 1`")

    def test_resizes_and_continues_at_the_end_of_a_line_do_not_end_it(self):
        cluster = self.make_cluster(1)
        terminal = Terminal(cluster, 1)
        self.addCleanup(terminal.close)
        terminal.sees(r"node 1 leads")
        for _ in range(200):
            terminal.type("\r" * 20 + "printQueue\r")
            for number in (signal.SIGWINCH, signal.SIGCONT) * 20:
                terminal.process.send_signal(number)
            terminal.sees(r"0 waiting")
        cluster.put("k", "served still")

    def test_a_suspended_node_keeps_the_shells_output_and_can_be_killed(self):
        cluster = self.make_cluster(1)
        job = f"setpriv --pdeathsig KILL {SERVER} --verbose"
        # SIGUSR1 makes the node log a line as soon as it continues.
        script = (f"set -m; {job}; echo suspended; kill -USR1 %1; fg; echo suspended; kill %1;"
                  " while kill -0 %1 2>/dev/null; do sleep 0.1; done; echo ended")
        terminal = Terminal(cluster, 1, ["bash", "-c", script])
        self.addCleanup(terminal.close)
        # Ctrl-Z must not interrupt a line of the log, so wait for the last line of the start.
        terminal.sees(r"(?s)(?=.*node 1 leads)(?=.*the cluster key is).*belongs to the cluster")
        terminal.type("x" * 200 + "y")
        terminal.sees(r"xy")
        cursor_up = r"\x1b\[\d+A"
        terminal.type("\x1a")  # Ctrl-Z
        terminal.sees(r"(?s)suspended.*SIGUSR1.*xy")
        # A move upwards before the typed text is drawn again would erase the shell's rows.
        self.assertNotRegex(terminal.last.partition("suspended")[2].partition("xy")[0], cursor_up)
        terminal.type("\x1a")
        terminal.sees(r"(?s)stops cleanly.*ended")
        self.assertNotRegex(terminal.last.partition("suspended")[2], cursor_up)

    def test_a_node_in_the_background_serves_and_leaves_the_keys_to_the_shell(self):
        cluster = self.make_cluster(1)
        job = f"setpriv --pdeathsig KILL {SERVER}"
        go_on = cluster.directory / "go-on"
        script = (f"set -m; {job}; bg; echo detached; until [ -e {go_on} ]; do sleep 0.1; done;"
                  " read word; echo shell got $word; fg")
        terminal = Terminal(cluster, 1, ["bash", "-c", script])
        self.addCleanup(terminal.close)
        terminal.sees(r"node 1 leads")
        terminal.type("print")
        terminal.sees(r"print")
        terminal.type("\x1a")  # Ctrl-Z
        terminal.sees(r"detached")
        terminal.type("ls\r")
        cluster.put("k", "served still")
        go_on.touch()
        terminal.sees(r"(?s)shell got ls.*server 1> print")
        terminal.type("Queue\r")
        terminal.sees(r"0 waiting")

    def test_a_node_started_in_the_background_serves_and_ends_or_gets_a_console(self):
        for ending in ("kill %1; wait", "fg"):
            cluster = self.make_cluster(1)
            job = f"setpriv --pdeathsig KILL {SERVER}"
            terminal = Terminal(cluster, 1, ["bash", "-c", f"set -m; {job} & read word; {ending}"])
            self.addCleanup(terminal.close)
            terminal.sees(r"node 1 leads")
            cluster.put("k", "served")
            terminal.type("\r")
            if ending == "fg":
                terminal.sees(r"server 1> ")
                terminal.type("quit\r")
            terminal.sees(r"stops cleanly")

    def test_a_node_with_redirected_output_serves_in_the_background(self):
        for start, keys in ((">{log} 2>&1 &", ""), (">{log} 2>&1; bg;", "\x1a"), ("2>&1 | cat >{log} &", "")):
            for ending in ("kill %1; wait", "fg"):
                with self.subTest(start=start, ending=ending):
                    cluster = self.make_cluster(1)
                    log = cluster.directory / "out.log"
                    job = f"setpriv --pdeathsig KILL {SERVER} {start.format(log=log)}"
                    script = f"set -m; {job} echo detached; read word; echo shell got $word; {ending}; echo ended"
                    terminal = Terminal(cluster, 1, ["bash", "-c", script])
                    self.addCleanup(terminal.close)
                    cluster.put("k", "served")
                    terminal.type(keys)
                    terminal.sees(r"detached")
                    cluster.put("k", "served still")
                    terminal.type("ls\r" + "printQueue\rquit\r" * (ending == "fg"))
                    terminal.sees(r"(?s)shell got ls.*ended")
                    if ending == "fg":
                        self.assertRegex(log.read_text(), r"(?s)0 waiting.*stops cleanly")

    def test_a_node_that_outlives_its_launcher_leaves_the_keys_to_the_shell(self):
        cluster = self.make_cluster(1)
        go_on = cluster.directory / "go-on"
        launcher = (f"{SERVER} </dev/tty >/dev/null 2>&1 & echo pid $!.;"
                    f" until [ -e {go_on} ]; do sleep 0.1; done")
        script = (f"set -m; bash -c {shlex.quote(launcher)}; echo detached;"
                  " read word; echo shell got $word; read word")
        terminal = Terminal(cluster, 1, ["bash", "-c", script])
        self.addCleanup(terminal.close)
        self.addCleanup(os.kill, int(terminal.sees(r"pid (\d+)\.")[1]), signal.SIGKILL)
        cluster.put("k", "served")
        go_on.touch()
        terminal.sees(r"detached")
        terminal.type("ls\r")
        terminal.sees(r"shell got ls")
        cluster.put("k", "served still")

    def test_the_terminal_gets_back_the_mode_that_it_had_when_the_console_opened(self):
        cluster = self.make_cluster(1)
        job = f"setpriv --pdeathsig KILL {SERVER}"
        # The node starts while the terminal is raw, as under a shell's own line editor.
        script = f"set -m; stty -icanon -echo; {job} & read word; stty icanon echo; fg; stty -a; read word"
        terminal = Terminal(cluster, 1, ["dash", "-c", script])  # After `fg`, bash would restore the mode itself.
        self.addCleanup(terminal.close)
        terminal.sees(r"node 1 leads")
        terminal.type("\n")
        terminal.sees(r"server 1> ")
        terminal.type("\x03")  # Ctrl-C
        self.assertEqual(terminal.sees(r"(\S*icanon) iexten (\S*echo) ").groups(), ("icanon", "echo"))

    def test_a_client_that_a_key_suspends_or_ends_restores_the_mode_of_the_terminal(self):
        cluster = self.make_cluster(1).form()
        job = f"setpriv --pdeathsig KILL {shlex.quote(PROGRAM)} client 1"
        script = f"set -m; trap : INT; {job}; {'stty -a; read word; fg; ' * 3}"
        terminal = Terminal(cluster, 1, ["dash", "-c", script])
        self.addCleanup(terminal.close)
        for key in "\x1a\x1a\x03":  # Ctrl-Z twice, then Ctrl-C
            terminal.sees(r"client 1> ")
            terminal.type(key)
            mode = terminal.sees(r"(\S*icanon) iexten (\S*echo) ")
            self.assertEqual(mode.groups(), ("icanon", "echo"))
            terminal.type("\n")

    def test_control_z_without_a_shell_leaves_the_line_editable(self):
        terminal = Terminal(self.make_cluster(1), 1)
        self.addCleanup(terminal.close)
        terminal.sees(r"(?s)node 1 leads.*server 1> ")
        terminal.type("printQ")
        terminal.sees(r"printQ")
        terminal.type("\x1a")
        terminal.sees(r"server 1> printQ")
        terminal.type("\t")
        terminal.sees(r"ueue")

    def test_a_pasted_tab_stays_in_the_line(self):
        cluster = self.make_cluster(1).form()
        terminal = Terminal(cluster, 1, [PROGRAM, "client", "1"])
        self.addCleanup(terminal.close)
        terminal.sees(r"client 1> ")
        terminal.type('put a "x\ty"\n\tput\tb\t2\n')
        wait_until("both lines are executed", lambda: cluster.cairn("get", "b").code == 0)
        self.assertEqual((cluster.get("a"), cluster.get("b")), (b"x\ty", b"2"))

    def test_no_key_of_the_terminal_but_control_c_ends_it(self):
        cluster = self.make_cluster(1)
        terminal = Terminal(cluster, 1)
        self.addCleanup(terminal.close)
        terminal.sees(r"node 1 leads")
        terminal.type("\x1c")  # Ctrl-\
        terminal.sees(r"SIGQUIT\) came .* this node keeps running")
        cluster.put("k", "served still")
        terminal.type("\x03")
        terminal.sees(r"stops cleanly")
        self.assertEqual(terminal.process.wait(PATIENCE), 0)

    def test_what_the_log_says_on_the_terminal_is_not_said_again(self):
        cluster = self.make_cluster(2)
        cluster.start(2)
        terminal = Terminal(cluster, 1)
        self.addCleanup(terminal.close)
        terminal.sees(r"node \d leads")
        for command, sentence in (
            ("reconnect", "were closed and are being opened again"),
            ("failLink(1,2)", "node 2 is cut, in both directions"),
            ("fixLink(1,2)", "node 2 is restored"),
        ):
            terminal.type(command + "\r")
            terminal.type("c\r")
            seen = terminal.sees(r"(?s).*connected: nodes connect by themselves")[0]
            self.assertEqual(seen.count(sentence), 1, seen)

    def test_control_d_says_goodbye_and_the_server_goes_on(self):
        cluster = self.make_cluster(1)
        terminal = Terminal(cluster, 1)
        self.addCleanup(terminal.close)
        terminal.sees(r"node 1 leads")
        terminal.type("\x04")
        terminal.sees(r"Goodbye: .*node 1 keeps serving")
        cluster.put("k", "served still")
        terminal.process.send_signal(signal.SIGHUP)
        terminal.sees(r"SIGHUP")
        terminal.process.send_signal(signal.SIGTERM)
        terminal.sees(r"stops cleanly")
        self.assertEqual(terminal.process.wait(PATIENCE), 0)

    def test_quit_ends_it_cleanly(self):
        cluster = self.make_cluster(1)
        terminal = Terminal(cluster, 1)
        self.addCleanup(terminal.close)
        terminal.sees(r"node 1 leads")
        terminal.type("quit\r")
        terminal.sees(r"stops cleanly")
        self.assertEqual(terminal.process.wait(PATIENCE), 0)


class JsonLog(ProcessTest):
    def test_peer_is_the_node_that_a_line_is_about_and_not_a_part_of_its_text(self):
        cluster = self.make_cluster(2)
        cluster.server_words = ("--log", "json")
        config = cluster.config.with_name("node 7.toml")
        config.write_text(cluster.config.read_text())
        cluster[1].start(config=config)
        cluster.start(2)
        cluster[1].says("the cluster key is")
        cluster[1].signal(signal.SIGHUP)
        cluster[1].says("reloaded")
        cluster.kill(2)
        cluster[1].says("node 2 is silent")
        lines = [json.loads(line) for line in cluster[1].log().splitlines()]
        for text, peer in (("node 2 is silent", 2), ("node 7.toml", None)):
            peers = {line.get("peer") for line in lines if text in line["message"]}
            self.assertEqual(peers, {peer}, text)
