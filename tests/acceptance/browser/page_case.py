"""The base of the tests in page.py: `cairn dev`, a browser, and what a person does on the page."""

import pathlib
import re
import signal
import subprocess
import tempfile
import time
import unittest

from harness.cluster import PROGRAM, clean_environment, die_with_the_tests, run_cairn, wait_until
from harness.ports import Ports
from webdriver import Browser

SIZES = {"wide": (1280, 800), "phone": (390, 844)}
HEADLINE = "return document.querySelector('#situation').textContent"


class AtThePage(unittest.TestCase):
    size = 5
    pictures = None

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="cairn-page-")
        self.addCleanup(folder.cleanup)
        self.ports = Ports(17)
        self.addCleanup(self.ports.release)
        text = '# Written by `cairn dev`.\n[cluster]\nname = "cairn"\nallow_faults = true\n'
        for node in range(1, self.size + 1):
            client, peer, http = self.ports[3 * node - 3:3 * node]
            text += (
                f'\n[[node]]\nid = {node}\nhost = "127.0.0.1"\nclient_port = {client}\n'
                f"peer_port = {peer}\nhttp_port = {http}\n"
            )
        self.config = pathlib.Path(folder.name) / "cluster.toml"
        self.config.write_text(text, "utf-8")
        self.dev = subprocess.Popen(
            [PROGRAM, "dev", folder.name, "--port", str(self.ports[15])],
            stdin=subprocess.PIPE,
            stdout=self.enterContext(open(self.config.parent / "out", "wb")),
            stderr=subprocess.STDOUT,
            env=clean_environment(),
            preexec_fn=die_with_the_tests,
        )
        self.addCleanup(self.end)
        self.browser = self.enterContext(Browser(self.ports[16]))
        self.url = f"http://127.0.0.1:{self.ports[15]}/"
        wait_until("the page is served",
                   lambda: b"The page is at" in (self.config.parent / "out").read_bytes())
        self.browser.open(self.url, *SIZES["wide"])

    def end(self):
        self.dev.stdin.close()
        self.dev.send_signal(signal.SIGINT)
        self.assertEqual(self.dev.wait(60), 0)

    def cairn(self, *words, **options):
        done = run_cairn(*words, environment=clean_environment(CAIRN_CONFIG=self.config), **options)
        self.assertEqual(done.code, 0, done)
        return done

    def sees(self, pattern):
        """Waits for words in the headline."""
        self.browser.wait(f"the headline says /{pattern}/",
                          f"return /{pattern}/.test((() => {{ {HEADLINE} }})())")
        return self.browser.run(HEADLINE)

    def happened(self, pattern):
        self.browser.wait(
            f"the story says /{pattern}/",
            "return new RegExp(arguments[0]).test(document.querySelector('#events').innerText)",
            pattern,
        )

    def reads(self, selector, pattern):
        script = """return new RegExp(arguments[1])
            .test(document.querySelector(arguments[0])?.innerText ?? '')"""
        self.browser.wait(f"{selector} says /{pattern}/", script, selector, pattern)

    def says(self, kind, words, reason=""):
        """Waits for a headline of this colour, with its reason."""
        self.browser.wait(
            f"the headline is {kind}, and says /{words}/ because /{reason}/",
            """const [situation, reason] = ['situation', 'reason']
                 .map((id) => document.getElementById(id));
               return situation.className === arguments[0]
                 && new RegExp(arguments[1]).test(situation.textContent)
                 && new RegExp(arguments[2]).test(reason.textContent)""",
            kind, words, reason)

    def is_well(self):
        """Waits until it is, and empties the story. Returns the leader, and the other nodes."""
        self.says("good", f"all {self.size} nodes are up")
        self.browser.run("document.querySelector('#events').replaceChildren()")
        leader = self.leader()
        return leader, [node for node in range(1, self.size + 1) if node != leader]

    def ring_shows(self, node, word):
        self.browser.wait(f"the ring shows node {node} as {word}",
                          "return !!document.querySelector(arguments[0])",
                          f"#stage .node[aria-label='Node {node}: {word}']")

    def write(self, key, value, through=""):
        self.browser.run("document.querySelector('#write').reset();"
                         "document.querySelector('#written').replaceChildren()")
        self.browser.click(f"#write-node option[value='{through}']")
        self.browser.type("#write-key", key)
        self.browser.type("#write-value", value + "\ue007")

    def press(self, label, node=None):
        """A button for this node, or for the selected one."""
        if node:
            self.select(node)
        selector = f"#faults [data-does='{label}']:enabled"
        self.browser.wait(f"there is a button: {label}",
                          "return !!document.querySelector(arguments[0])", selector)
        is_folded = "return !!document.querySelector(arguments[0]).closest('details:not([open])')"
        if self.browser.run(is_folded, selector):
            self.browser.click("#more summary")
        self.browser.click(selector)

    def cell(self, node, slot, state):
        """Waits for a cell of the grid of disks, and returns its text."""
        return self.browser.wait(f"slot {slot} of node {node} is {state}",
                                 "return document.querySelector(arguments[0])?.innerText",
                                 f"#grid [data-node='{node}'] .{state}[data-slot='{slot}']")

    def jump(self, landmark, sentence):
        """The nodes report one after the other, so the last landmark can still change."""
        def arrives():
            self.browser.click(button)
            return re.search(sentence, self.browser.text("#sentence"))

        button = f"#landmarks [data-does='{landmark}']:enabled"
        self.reads(button, landmark)
        wait_until(f"{landmark} says /{sentence}/", arrives)

    def go_live(self) -> None:
        self.browser.click("#pause")
        self.reads("#position", "live")

    def crash_in_a_write(self, leader, button="Crash after sync", old_value=None):
        self.press(button, leader)
        self.reads("#common", "Cancel the crash")
        self.write("pay", "100", through=leader)
        if old_value:
            self.reads("#replace[open]", old_value)
            self.browser.click("#replace [value=replace]")
        self.reads("#written .bad", "outcome is unknown")
        self.reads("#caption", f"Node {leader}'s directory")

    def select(self, node):
        selector = f"#stage .node[aria-label^='Node {node}:']"
        self.browser.click(f"{selector} .body")
        self.assertTrue(self.browser.text("#faults-title").endswith(f"node {node}"))

    def picture(self, name):
        if self.pictures is None:
            return
        for size, (width, height) in SIZES.items():
            for dark in (False, True):
                shade = "dark" if dark else "light"
                self.browser.look(width, height, dark)
                time.sleep(0.3)  # for the eye only: nothing is judged by it
                self.browser.picture(f"{self.pictures}/{name}-{size}-{shade}.png", whole=True)
        self.browser.look(*SIZES["wide"])

    def leader(self):
        return int(re.search(r"Node (\d) leads", self.sees("leads"))[1])
