"""Runs scripts/demo.sh in a temporary clone that has the binary and ports of its own."""

import pathlib
import re
import shutil
import socket
import subprocess
import tempfile
import unittest
import urllib.request

from harness.cluster import (
    COMMAND_TIMEOUT, PATIENCE, PROGRAM, clean_environment, die_with_the_tests, wait_until)
from harness.ports import Ports

ROOT = pathlib.Path(__file__).resolve().parents[2]
PORT = re.compile(r"(?<=_port = )\d+")


class _CloneTest(unittest.TestCase):
    """Provides the parts of a built clone that the demo and the README use."""

    def setUp(self):
        self.clone = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in ("build", "data"):
            (self.clone / folder).mkdir()
        shutil.copytree(ROOT / "scripts", self.clone / "scripts")
        shutil.copytree(ROOT / "tests/crashtest", self.clone / "tests/crashtest")
        (self.clone / "scripts/build.sh").write_text("#!/bin/sh\n")
        (self.clone / "scripts/build.sh").chmod(0o755)
        (self.clone / "build/cairn").symlink_to(PROGRAM)

        text = (ROOT / "data/cluster.toml").read_text("utf-8")
        held = Ports(len(PORT.findall(text)))
        self.addCleanup(held.release)
        self.port_for = dict(zip(PORT.findall(text), held))
        self.config = self.clone / "data/cluster.toml"
        self.config.write_text(PORT.sub(lambda port: str(self.port_for[port[0]]), text), "utf-8")
        self.environment = clean_environment(
            CAIRN_CONFIG=self.config, CAIRN_TIMEOUT=COMMAND_TIMEOUT, CAIRN_TOOLCHAIN="system",
            XDG_STATE_HOME=self.clone / "state")

    def shell(self, script):
        """Runs the commands in the clone, and returns their output. All must succeed."""
        done = subprocess.run(
            ["bash", "-ec", script], cwd=self.clone, env=self.environment, encoding="utf-8",
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            timeout=4 * PATIENCE)
        self.assertEqual(done.returncode, 0, f"{script}\n{done.stdout}")
        return done.stdout


class Demo(_CloneTest):
    def tearDown(self):
        for config in self.clone.glob("data/**/cluster.toml"):
            self.shell(f"build/cairn dev stop --config {config.relative_to(self.clone)} || true")

    def check_recovery(self, output, folder):
        self.assertRegex(
            output,
            rf"fault failProcess (\d)\n(?s:.*) inspect {folder}/node\1\n.*\n"
            r' +promised ballot (\S+) (?s:.*)put "demo/20"(?s:.*) replays ([1-9]\d*) blocks(?s:.*)'
            r" +recovery 1/4: RocksDB held promised ballot \2,.*\n"
            r" +recovery 2/4: replayed \3 blocks.*\n"
            r" +recovery 3/4: missed \d+ decisions .* sent by node.*\n"
            r" +recovery 4/4: is voting again(?s:.*)node 5 is powered off(?s:.*)"
            r"node 5: has every acknowledged write(?s:.*)all 42 acknowledged keys")
        self.assertEqual(len(list((self.clone / folder).glob("node?/ledger"))), 5)
        self.assertIn(f"open {folder}/crash.html in a browser", output)
        recording = (self.clone / folder / "crash.html").read_text("utf-8")
        self.assertRegex(recording, r'"verb":"crash".*"verb":"Prepare".*"verb":"start"')
        self.assertLess(len(recording), 400_000)

    def test_the_demo_shows_replay_and_catch_up(self):
        output = self.shell("scripts/demo.sh")
        self.check_recovery(output, "data")
        self.assertNotRegex(output, "[0-9a-f]{12}")
        self.assertIn("Nothing that was acknowledged is lost", output)
        self.assertIn("data/crash.html", output.splitlines()[-1])
        self.shell("! build/cairn dev status")

    def test_keys(self):
        # A taken port keeps the demo from creating a cluster on the default ports.
        self.enterContext(socket.create_server(("127.0.0.1", self.port_for["2379"])))
        (self.clone / "data/with-keys").mkdir()
        shutil.copy(self.config, self.clone / "data/with-keys")
        output = self.shell("scripts/demo.sh --keys")
        self.check_recovery(output, "data/free-ports-1-with-keys")
        self.assertIn("not in the cluster file is refused", output)

    def test_stay_and_then_page_on_free_ports_if_one_port_is_taken(self):
        listener = self.enterContext(socket.create_server(("127.0.0.1", self.port_for["2379"])))
        config = self.config.read_bytes()

        output = self.shell("scripts/demo.sh --stay")
        self.check_recovery(output, "data/free-ports-1")
        hints = output.split("The cluster stays up")[1].split("\n", 1)[1]
        self.assertIn("\ngreen\n", self.shell(hints))

        log = self.clone / "output"
        with log.open("wb") as file:
            demo = self.enterContext(subprocess.Popen(
                ["scripts/demo.sh", "--page"], cwd=self.clone, env=self.environment,
                stdin=subprocess.DEVNULL, stdout=file, stderr=file, preexec_fn=die_with_the_tests))
        self.addCleanup(demo.terminate)
        wait_until("the demo shows its page",
                   lambda: demo.poll() is not None or b"Open the page" in log.read_bytes(),
                   4 * PATIENCE)
        output = log.read_text("utf-8")
        self.check_recovery(output, "data/free-ports-1")
        self.assertIn("The cluster is ready", output)
        page = re.search(r"Open the page at (\S+)", output)[1]
        with urllib.request.urlopen(page, timeout=PATIENCE) as reply:
            self.assertIn(b"<title>", reply.read())
        export = re.search("export .*", output)[0]
        self.assertEqual(self.shell(f"{export}; build/cairn get color"), "green\n")

        self.assertEqual(self.config.read_bytes(), config)
        listener.setblocking(False)
        self.assertRaises(BlockingIOError, listener.accept)  # The demo never connected to it.
