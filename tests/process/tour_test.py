"""The guided tour: its chapters show what they say, in a small terminal and in a large one, and
nothing stays, however it ends."""

import fcntl
import os
import pathlib
import pty
import re
import signal
import struct
import subprocess
import sys
import tempfile
import termios
import threading
import unittest

from harness.cluster import PROGRAM, clean_environment, wait_until
from harness.tools import require

TOUR = pathlib.Path(__file__).resolve().parents[1] / "recovery" / "tour.py"


class Terminal:
    """A terminal of that size with the tour in it. `command` starts the tour, and gets TMPDIR."""

    def __init__(self, columns, lines, command=lambda _: [sys.executable, "-B", str(TOUR)]):
        self.directory = tempfile.TemporaryDirectory(prefix="cairn-tour-test-")
        pid, self.fd = pty.fork()
        if pid == 0:
            size = struct.pack("HHHH", lines, columns, 0, 0)
            fcntl.ioctl(0, termios.TIOCSWINSZ, size)
            environment = clean_environment(
                TMPDIR=self.directory.name, TERM="xterm-256color", CAIRN_PROGRAM=PROGRAM
            )
            words = command(self.directory.name)
            os.execvpe(words[0], words, environment)
        self.pid = pid
        self._reader = threading.Thread(target=self._drain, daemon=True)
        self._reader.start()

    def _drain(self):
        try:
            while os.read(self.fd, 65536):
                pass
        except OSError:
            pass  # the other end is gone

    def tmux(self, *words):
        socket = next(pathlib.Path(self.directory.name).glob("cairn-tour-*/tmux"), None)
        if socket is None:
            return ""
        done = subprocess.run(["tmux", "-S", socket, *words], capture_output=True, check=False)
        return done.stdout.decode()

    def pane(self, number):
        return self.tmux("capture-pane", "-p", "-J", "-t", f"%{number}")

    def all_of(self, number):
        """What the pane shows, and what has left it at the top."""
        return self.tmux("capture-pane", "-p", "-J", "-S", "-", "-t", f"%{number}")

    def shows(self, number, words):
        wait_until(f"pane %{number} shows '{words}'", lambda: words in self.pane(number), 120)

    def press(self, keys=b" "):
        os.write(self.fd, keys)

    def ended(self):
        """The exit code."""
        return os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1])

    def left(self):
        """Processes that know of this terminal's directory, and files in it."""
        known = self.directory.name.encode()
        processes = []
        for path in pathlib.Path("/proc").glob("[0-9]*/environ"):
            try:
                if known in path.read_bytes() and int(path.parent.name) != os.getpid():
                    processes.append(path.parent.name)
            except OSError:
                pass  # another user's, or gone
        return processes + os.listdir(self.directory.name)


class Tour(unittest.TestCase):
    def open(self, columns, lines):
        require("tmux")
        terminal = Terminal(columns, lines)
        self.addCleanup(terminal.directory.cleanup)
        terminal.shows(0, "Press a key")
        return terminal

    def assert_nothing_is_left(self, terminal):
        wait_until("nothing is left", lambda: not terminal.left())

    def test_seven_key_presses_lead_through_seven_chapters(self):
        terminal = self.open(100, 30)
        chapters = (
            ("form", "Block 1 names", "SAFE"),
            ("agree", "only then replied Accepted"),
            ("crash a follower", "did not even notice"),
            ("crash the leader", "led and is dead"),
            ("cut a minority", "gold was refused"),
            ("lose a disk", "restored its vote"),
            ("verify", "five chains verify", "The end"),
        )
        for number, (title, *words) in enumerate(chapters, 1):
            terminal.press()
            terminal.shows(0, f"{number} of 7: {title}")
            terminal.shows(0, "ress a key")
            shown = " ".join(terminal.pane(0).split())
            for each in words:
                self.assertIn(each, shown)
        # A line that a node logs meanwhile can move the tip out of its pane.
        tips = {re.findall(r"tip \d+ \w{64}", terminal.all_of(number))[-1] for number in range(2, 7)}
        self.assertEqual(len(tips), 1, tips)
        terminal.press()
        self.assertEqual(terminal.ended(), 0)
        self.assert_nothing_is_left(terminal)

    def test_nothing_is_left_when_it_is_interrupted_or_its_terminal_is_closed(self):
        for end in (
            lambda terminal: terminal.press(b"\x03"),
            lambda terminal: os.kill(terminal.pid, signal.SIGKILL),
            lambda terminal: os.close(terminal.fd),
        ):
            terminal = self.open(200, 50)
            terminal.press()
            terminal.shows(0, "1 of 7")
            terminal.shows(2, "data in")
            end(terminal)
            terminal.ended()
            wait_until("no process is left", lambda: not [x for x in terminal.left() if x.isdigit()])
