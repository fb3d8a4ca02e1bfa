"""Types the README's examples into consoles on pseudo-terminals, and compares the output."""

import contextlib
import os
import re
import shlex
import signal
import subprocess
import termios

from harness.cluster import COMMAND_TIMEOUT, die_with_the_tests, wait_until
from process.demo_test import ROOT, _CloneTest

SCREEN = (ROOT / "README.md").read_text("utf-8").split("\n![")[0]
LOG_LINE = re.compile(r"(?m)^\S+ node \d (info|warning) .*\n")
# Each pair is text that differs between runs, and its replacement.
VARIES = (
    # A test types so fast that the node may crash before it has stored the last decision.
    (r"; what it had accepted in .* is decided", ""),
    (r"\(slot \d+\)", "(slots 1 to 1)"),
    (r"by nodes [\d, and]+", "by node 1"),
    (r"\b[0-9a-f]{64}\b|\b[0-9a-f]{8}…", "HASH"),
    (r"\d+", "N"),
    (r"N (block|key)\b", r"N \1s"),
)


def steps():
    """Returns the prompt, the command and the output of each step of the examples."""
    code = "".join(re.findall(r"(?m)^    (.*\n)", SCREEN))
    parts = re.split(r"(?m)^(\$|\w+ \d>) (.*)\n", code)[1:]
    return list(zip(parts[::3], parts[1::3], parts[2::3]))


def whole_lines(text):
    return text[:text.rfind("\n") + 1]


def normalize(text):
    for pattern, replacement in VARIES:
        text = re.sub(pattern, replacement, text)
    return text


def matches(expected, output):
    """An ellipsis matches part of a line, or any lines if it is alone. The README shows only
    some lines of a log, and all lines of other output."""
    any_lines = r"(?:.*\n)*"
    lines = [any_lines if line.strip() == "…" else re.escape(line).replace("…", ".*") + "\n"
             for line in normalize(expected).splitlines()]
    if LOG_LINE.match(expected):
        return re.search(any_lines.join(lines), normalize(output))
    return re.fullmatch("".join(lines), normalize(LOG_LINE.sub("", output)))


class Console:
    """A process on a pseudo-terminal."""

    def __init__(self, command, **options):
        self.terminal, child = os.openpty()
        termios.tcsetwinsize(child, (50, 200))
        os.set_blocking(self.terminal, False)
        self.process = subprocess.Popen(
            shlex.split(command), stdin=child, stdout=child, stderr=child, start_new_session=True,
            preexec_fn=die_with_the_tests, **options)
        os.close(child)
        self.received = b""

    def close(self):
        self.process.kill()
        self.process.wait()
        os.close(self.terminal)

    def screen(self):
        """Returns the text that the terminal shows, without colours and erased prompts."""
        with contextlib.suppress(OSError):  # No more output is pending, or the process has ended.
            while chunk := os.read(self.terminal, 65536):
                self.received += chunk
        text = re.sub(r"\x1b\[[\d;]*[A-Za-z]", "", self.received.decode("utf-8", "replace"))
        return "\n".join(line.rstrip("\r").split("\r")[-1] for line in text.split("\n"))

    def wait(self, what, condition):
        try:
            return wait_until(what, lambda: condition(self.screen()))
        except AssertionError as error:
            raise AssertionError(f"{error}\nThe terminal shows:\n{self.screen()}") from None

    def type(self, prompt, command):
        self.wait(prompt, lambda screen: screen.endswith(f"{prompt} "))
        os.write(self.terminal, f"{command}\n".encode())

    def answer(self, prompt, command):
        """Returns the output between the command and the next prompt."""
        pattern = re.compile(f"(?s){prompt} {re.escape(command)}\n(.*){prompt} $")
        self.type(prompt, command)
        return self.wait(f"the answer to {command}", pattern.search)[1]

    def exit_code(self):
        self.wait("the process ends", lambda _: self.process.poll() is not None)
        return self.process.returncode


class FirstScreen(_CloneTest):
    def setUp(self):
        super().setUp()
        self.environment.update(TERM="xterm", ETCDCTL_DIAL_TIMEOUT=f"{COMMAND_TIMEOUT}s",
                                ETCDCTL_COMMAND_TIMEOUT=f"{COMMAND_TIMEOUT}s")
        self.consoles = {}

    def open_console(self, command):
        console = Console(command, cwd=self.clone, env=self.environment)
        self.addCleanup(console.close)
        self.consoles[command.split(" ", 1)[1] + ">"] = console
        return console

    def run_step(self, prompt, command, expected):
        """Returns the step's output, after the cluster has settled as it would for a person."""
        if command == "failProcess":
            self.shell("build/cairn wait --same-tip")
            self.consoles[prompt].type(prompt, command)
            code = self.consoles[prompt].exit_code()
            self.shell(f"build/cairn wait --leader --down {prompt[-2]}")
            return signal.strsignal(-code) + "\n"  # A shell prints this line.
        if prompt != "$":
            return self.consoles[prompt].answer(prompt, command)
        if re.search(r" (server|client) \d$", command):
            console = self.open_console(command)
            console.wait(expected, lambda screen: matches(expected, whole_lines(screen)))
            self.shell("build/cairn wait --same-tip")
            return whole_lines(console.screen())
        if " crashtest " in command:
            return self.shell(f"TMPDIR=$PWD {command} && exit 1 || test $? = 3")
        return self.shell(re.sub(r"(?<=:)\d+", lambda port: str(self.port_for[port[0]]), command))

    def type_examples(self):
        server, first, last = re.search(r"`(\S+ server) (\d)` … `\1 (\d)`", SCREEN).groups()
        for node in range(int(first), int(last) + 1):
            self.open_console(f"{server} {node}")
        self.shell("build/cairn key")  # Returns once the block with the nodes' keys is decided.
        self.shell("build/cairn wait --same-tip")
        for prompt, command, expected in steps():
            output = self.run_step(prompt, command, expected)
            self.assertTrue(matches(expected, output),
                            f"{command}\nThe README has:\n{expected}The output is:\n{output}")
        for prompt, console in self.consoles.items():
            console.type(prompt, re.search(r"Type `(\w+)` at each console", SCREEN)[1])
            self.assertEqual(console.exit_code(), 0, console.screen())

    def test_the_examples_work_in_a_new_clone_and_after_the_demo(self):
        self.assertRegex(" ".join(command for _, command, _ in steps()),
                         "client.*put.*failProcess.*server.*printBlockchain.*crashtest.*"
                         "etcdctl.*verify")
        self.type_examples()
        for path in re.findall(r"`(data/\S+)`", SCREEN):
            self.assertTrue((self.clone / path.replace("nodeN", "node3")).exists(), path)
        self.shell("scripts/demo.sh")
        self.shell(re.search(r"run `(rm \S+)` before you repeat", SCREEN)[1])
        self.type_examples()

    def test_the_named_source_files_exist(self):
        paths = re.findall(r"\b(?:src|storage|proto|scripts)/[\w/]+\.\w+", SCREEN)
        self.assertIn("src/node/start/replay.cc", paths)
        self.assertEqual([path for path in paths if not (ROOT / path).is_file()], [])
