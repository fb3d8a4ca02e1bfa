"""A person at the page of `cairn dev`: kills the leader, cuts a link, wipes a disk, verifies a block.

    tests/acceptance/page.py                  part of scripts/acceptance.sh
    tests/acceptance/page.py --pictures DIR   leaves a screenshot of each state in the folder
    tests/acceptance/page.py --readme FILE    makes the picture of the README, and tests nothing

packages: chromium chromium-driver
"""

import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE / "browser"), str(HERE.parent / "process")]

from cluster import (  # noqa: E402
    PROGRAM, Cluster, clean_environment, die_with_the_tests, run_cairn, wait_until)
from ports import Ports  # noqa: E402
from webdriver import Browser  # noqa: E402

SIZES = {"wide": (1280, 900), "phone": (390, 844)}
HEADLINE = "return document.querySelector('#situation').textContent"


class Page(unittest.TestCase):
    pictures = None
    readme = None

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="cairn-page-")
        self.addCleanup(folder.cleanup)
        self.ports = Ports(17)
        self.addCleanup(self.ports.release)
        text = '# Written by `cairn dev`.\n[cluster]\nname = "cairn"\nallow_faults = true\n'
        for node in range(1, 6):
            client, peer, http = self.ports[3 * node - 3 : 3 * node]
            text += (
                f'\n[[node]]\nid = {node}\nhost = "127.0.0.1"\nclient_port = {client}\n'
                f"peer_port = {peer}\nhttp_port = {http}\n"
            )
        self.config = pathlib.Path(folder.name) / "cluster.toml"
        self.config.write_text(text, "utf-8")
        self.dev = subprocess.Popen(
            [PROGRAM, "dev", folder.name, "--port", str(self.ports[15])],
            stdin=subprocess.PIPE,
            stdout=open(self.config.parent / "out", "wb"),
            stderr=subprocess.STDOUT,
            env=clean_environment(),
            preexec_fn=die_with_the_tests,
        )
        self.addCleanup(self.end)
        self.browser = self.enterContext(Browser(self.ports[16]))
        self.url = f"http://127.0.0.1:{self.ports[15]}/"
        self.browser.open(self.url)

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
        self.browser.wait(f"the headline says /{pattern}/", f"return /{pattern}/.test((() => {{ {HEADLINE} }})())")
        return self.browser.run(HEADLINE)

    def happened(self, pattern):
        self.browser.wait(
            f"the story says /{pattern}/",
            "return new RegExp(arguments[0]).test(document.querySelector('#events').innerText)",
            pattern,
        )

    def press(self, label):
        """A button of the panel of the selected node."""
        selector = f"#node [data-does='{label}']"
        self.browser.wait(f"there is a button: {label}", "return !!document.querySelector(arguments[0])", selector)
        self.browser.click(selector)

    def select(self, node):
        self.browser.click(f"#stage .node[aria-label^='Node {node}:'] .body")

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

    def test_a_cluster_crashes_and_heals_before_ones_eyes(self):
        leader = int(re.search(r"Node (\d)", self.sees("all 5 nodes are up"))[1])
        self.picture("empty")
        self.cairn("batch", stdin=b"".join(b"put many/%05d x\n" % i for i in range(10_000)))
        self.cairn("put", "big", "-", stdin=b"v" * (1 << 20))
        self.cairn("put", "<img src=x onerror=document.title=1>", "<script>document.title=1</script>")
        self.picture("healthy")

        self.press("Kill it")
        self.happened(f"Node {leader} does not answer any more")
        self.happened("leads now")
        self.assertNotEqual(self.leader(), leader)
        self.picture("leader-killed")
        self.press("Start it")
        self.happened(f"Node {leader} is back")
        self.sees("all 5 nodes are up")

        self.browser.click("#stage .link[aria-label*='nodes 1 and 2'] .touch")
        self.happened("The link 1–2 is cut")
        self.picture("cut")
        self.browser.click("#stage .link[aria-label*='nodes 1 and 2'] .touch")
        self.happened("The link 1–2 is mended")

        victim = next(n for n in range(1, 6) if n != self.leader())
        self.select(victim)
        self.press("Wipe its disk")
        self.browser.wait(
            "its life tells that it was readmitted",
            "return /readmitted/.test(document.querySelector('#node .line').innerText)",
        )
        self.picture("wiped")
        self.press("Damage a file")
        self.browser.wait(
            "the page says what was damaged",
            "return /bit/.test(document.querySelector('#node [role=status]').innerText)",
        )
        self.sees("all 5 nodes are up")
        self.press("Fill its disk")
        self.happened(f"Node {victim} has a full disk")
        self.picture("full-disk")
        self.press("Free its disk")

        self.verifies_a_block()
        self.finds_a_history()
        self.assertNotEqual(self.browser.run("return document.title"), "1", "markup was executed")

        others = [n for n in range(1, 6) if n != self.leader()][:3]
        for node in others:
            self.select(node)
            self.press("Kill it")
            self.happened(f"Node {node} does not answer any more")
        self.sees("no majority")
        self.picture("no-majority")

    def test_a_prune_is_told_and_the_base_verifies(self):
        self.sees("all 5 nodes are up")
        facts = "return new RegExp(arguments[0]).test(document.querySelector('#node dl').innerText)"
        self.browser.wait("the policy is there", facts, r"keeps\s+all blocks[^]*on disk[^]*live data")
        self.cairn("batch", stdin=b"".join(b"put k%d %s\n" % (i % 9, b"v" * 9000) for i in range(200)))
        base = self.cairn("prune", "--yes", "--json").json["base"]
        self.happened(f"The blocks below {base:,} are pruned")
        self.browser.wait("the base is there", facts, rf"base\s+{base:,} ")
        first = "return document.querySelector('#blocks li').innerText === arguments[0]"
        self.browser.wait("the row begins at the base", first, f"{base:,} pruned")
        self.browser.type("#wanted", f"{base}\ue007")
        self.browser.wait("the block is open", "return document.querySelector('#block').open")
        self.browser.click("#block > button")
        checks = "[...document.querySelectorAll('#block .checks li')].map((li) => li.className)"
        self.browser.wait("all checks are made", f"return {checks}.length === 5")
        self.assertEqual(self.browser.run(f"return {checks}"), ["ok", "ok", "ok", "quiet", "ok"])
        self.browser.click("#block [aria-label=Close]")
        self.cairn("retain", "30d")
        self.browser.wait("the new policy is there", facts, "the blocks of 30 days or more")
        self.picture("pruned")

    def test_a_node_comes_and_two_go(self):
        self.sees("all 5 nodes are up")
        self.browser.click("#members [data-does='Add a node']")
        # The node has a port that the page could not know, so the page is loaded again.
        wait_until("the page shows six nodes", lambda: self.shows("all 6 nodes are up"))
        self.happened("Node 6 votes[^]*4 of 6 voters[^]*You have opened this page")
        self.picture("grown")

        self.cairn("member", "remove", "2")
        self.happened("Node 2 is removed, and may be switched off")
        self.sees("all 5 voters are up")
        self.browser.wait("the ring shows it", "return !!document.querySelector(arguments[0])",
                          "#stage .node[aria-label='Node 2: removed']")
        self.picture("removed")

        self.select(3)
        self.browser.wait("its panel is open", "return document.querySelector('#node-title').innerText === 'Node 3'")
        self.press("Remove it")
        self.happened("Node 3 is removed, and may be switched off")
        self.browser.wait(
            "the page says what the cluster bears",
            "return /4 voters bear 1 failure/.test(document.querySelector('#members').innerText)",
        )
        self.browser.wait("it has left the ring", "return !document.querySelector(arguments[0])",
                          "#stage .node[aria-label^='Node 3:']")

    def shows(self, words):
        """Whether the headline has them; not while the page is being loaded."""
        return words in self.browser.run("return document.querySelector('#situation')?.textContent ?? ''")

    def show_for_the_readme(self):
        leader = int(re.search(r"Node (\d)", self.sees("all 5 nodes are up"))[1])
        load = subprocess.Popen(
            [PROGRAM, "bench", "--rate", "20", "--keys", "9", "--warmup", "0", "--seconds", "20"],
            stdout=subprocess.DEVNULL,
            env=clean_environment(CAIRN_CONFIG=self.config),
        )
        for key in ("color", "greeting", "service/web/host", "service/web/port"):
            self.cairn("put", key, "a value")
        time.sleep(3)
        self.press("Kill it")
        self.happened("leads now")
        time.sleep(2.2)  # until messages travel again
        self.browser.look(1120, 760)
        self.browser.picture(self.readme)
        load.terminate()
        load.wait()

    def verifies_a_block(self):
        self.browser.type("#wanted", "2\ue007")
        self.browser.wait("the block is open", "return document.querySelector('#block').open")
        self.browser.click("#block > button")
        checks = "return [...document.querySelectorAll('#block .checks li')].map((li) => li.className)"
        self.browser.wait("all checks are made", f"return (() => {{ {checks} }})().length === 5")
        self.assertEqual(self.browser.run(checks), ["ok"] * 5, self.browser.text("#block"))
        self.picture("block")
        self.browser.click("#block [aria-label=Close]")

    def finds_a_history(self):
        self.cairn("put", "color", "green")
        self.cairn("put", "color", "red")
        self.browser.run("document.querySelector('#wanted').value = ''")
        self.browser.type("#wanted", "color\ue007")
        self.browser.wait("both values are there", "return /red[^]*green/.test(document.querySelector('.detail').innerText)")
        self.browser.run("document.querySelector('#key-value').value = ''")
        self.browser.type("#key-value", "blue")
        self.browser.click(".detail form button")
        self.browser.wait("it is put", "return /3 versions/.test(document.querySelector('.detail').innerText)")
        self.assertEqual(self.cairn("get", "color").text, "blue\n")
        self.picture("key")
        self.cairn("put", "lines", "a\r\nb\r\n")
        self.browser.run("document.querySelector('#wanted').value = ''")
        self.browser.type("#wanted", "lines\ue007")
        self.browser.wait("it is open", "return document.querySelector('.detail h3').innerText === 'lines'")
        self.browser.type("#key-value", "c\nd")
        self.browser.click(".detail form button")
        self.browser.wait("it is put", "return /2 versions/.test(document.querySelector('.detail').innerText)")
        self.assertEqual(self.cairn("get", "--raw", "lines").out, b"a\r\nb\r\nc\r\nd")


class PageOfAClusterWithKeys(unittest.TestCase):
    def test_the_token_is_asked_for_once(self):
        cluster = Cluster(3, http=True)
        self.addCleanup(cluster.close)
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        made = cluster.cairn("keys", "token", "--json").json
        with cluster.config.open("a") as file:
            file.write(f'token_sha256 = "{made["token_sha256"]}"\n')  # the table of the admin is the last
        cluster.form()
        cluster.put("color", "green")
        ports = Ports(1)
        self.addCleanup(ports.release)
        with Browser(ports[0]) as browser:
            browser.open(f"http://127.0.0.1:{cluster.http_port(1)}/")
            for token, reply in (("wrong", "No client has this token"), (made["token"], "")):
                browser.wait("it asks", "return document.querySelector('#token').open")
                browser.type("#secret", token + "\ue007")
                browser.wait("it goes on", "return document.querySelector('#token').innerText.includes(arguments[0])", reply)
            up = f"return /all 3 nodes are up/.test((() => {{ {HEADLINE} }})())"
            browser.wait("all nodes tell of themselves", up)
            browser.wait("the chain is there", "return document.querySelectorAll('#blocks li').length > 1")
            browser.open(f"http://127.0.0.1:{cluster.http_port(1)}/")
            browser.wait("it remembers the token", up)
            self.assertFalse(browser.run("return document.querySelector('#token').open"))


if __name__ == "__main__":
    if "--pictures" in sys.argv:
        Page.pictures = os.path.abspath(sys.argv.pop())
        os.makedirs(Page.pictures, exist_ok=True)
    if "--readme" in sys.argv:
        Page.readme = os.path.abspath(sys.argv.pop())
        sys.argv[1:] = ["Page.show_for_the_readme"]
    unittest.main(argv=sys.argv[:1] + [word for word in sys.argv[1:] if not word.startswith("--")])
