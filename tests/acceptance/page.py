"""A person at the page of `cairn dev`: tries each fault and reads what the page says, writes keys, verifies a block.

    tests/acceptance/page.py                  part of scripts/acceptance.sh
    tests/acceptance/page.py --pictures DIR   leaves a screenshot of each state in the folder
    tests/acceptance/page.py --readme FILE    makes the picture of the README, and tests nothing

packages: chromium chromium-driver
"""

import os
import pathlib
import re
import signal
import sys
import time
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE / "browser"), str(HERE.parent)]

from harness.cluster import wait_until  # noqa: E402
from page_actions import Actions, Recordings  # noqa: E402, F401
from page_case import SIZES, AtThePage  # noqa: E402
from page_keys import KeysOfOneNode, KeysUnderFaults  # noqa: E402, F401
from page_token import PageOfAClusterWithKeys  # noqa: E402, F401
from page_tunnel import Tunnel  # noqa: E402, F401

CLASSROOMS = [(1366, 650), (1280, 720), (1024, 768), (1920, 1080)]


class Links(AtThePage):
    def links(self, order, some, others):
        for a in some:
            for b in others:
                self.cairn("fault", order, str(a), str(b))

    def test_cut_links(self):
        leader, (a, b, c, d) = self.is_well()
        link = f"#stage .link[aria-label*='nodes {a} and {b}'] .touch"
        self.browser.click(link)
        self.says("busy", f"the link {a}–{b} is cut", "Writes go on")
        self.happened(f"The link {a}–{b} is cut")
        self.browser.click(link)
        self.happened(f"The link {a}–{b} is restored")

        leader, (a, b, c, d) = self.is_well()
        self.links("failLink", [a], [leader])
        self.says("busy", f"node {a} has lost contact with the leader", "can learn blocks through other nodes, but not write")
        slot = self.cairn("put", "color", "green", "--json").json["slot"]
        self.cell(a, slot, "decided")
        self.write("far", "x", through=a)
        self.reads("#written .bad", "lost contact with the leader")

        self.links("failLink", [a], [b, c, d])
        self.says("busy", f"node {a} is cut off", "Writes go on: node . reaches 4 of 5.*can neither write nor learn")
        self.happened(f"Node {a} is cut off from nodes")
        self.ring_shows(a, "cut off")
        self.picture("cut-off")
        self.links("fixLink", [a], [leader, b, c, d])
        self.happened(f"Node {a} is connected again")

        leader, (a, b, c, d) = self.is_well()
        self.links("failLink", [leader, a], [b, c, d])
        minority = "nodes {} and {}".format(*sorted([leader, a]))
        self.says("busy", f"Node [{b}{c}{d}] leads; {minority} are cut off", "reaches 3 of 5")
        self.happened(f"Node [{b}{c}{d}] leads now")
        self.links("failLink", [b], [c, d])
        self.says("bad", "There is no majority; the network is split", "Writes are refused.* 2 of 5")
        self.happened("There is no majority")
        self.picture("split")


class Processes(AtThePage):
    size = 3

    def test_deaths_and_restarts(self):
        leader, _ = self.is_well()
        self.press("Kill it", leader)
        self.happened(f"Node {leader} does not answer any more.\\sIt was the leader")
        self.says("busy", f"leads; node {leader} is down", "Writes go on: node . reaches 2 of 3")
        self.happened("leads now")
        self.picture("leader-killed")

        second = next(node for node in (1, 2, 3) if node not in (leader, self.leader()))
        self.cairn("fault", "crash", str(second), "after")
        self.happened(f"Node {second} has an injected fault.\\sIt will crash after its next sync")
        self.write("last", "words")
        self.happened(f"Node {second} does not answer any more.\\sThe majority is gone. Writes are refused")
        self.says("bad", "There is no majority", "1 of 3 voters.*stays on the disks")
        self.picture("no-majority")

        self.press("Start it", leader)
        self.happened(f"Node {leader} is back.\\sIt started from its own disk")
        self.happened("There is a majority again")

    def test_pauses_and_delays(self):
        leader, _ = self.is_well()
        self.press("Pause it", leader)
        self.says("busy", f"leads; node {leader} is paused", "Writes go on")
        self.happened(f"Node {leader} is paused")
        self.press("Resume it")
        self.happened(f"Node {leader} is resumed")

        for fault, words in (("delay", "are delayed"), ("slowDisk", "syncs take longer")):
            _, (node, _) = self.is_well()
            self.cairn("fault", fault, str(node), "5")
            self.says("busy", f"node {node} has an injected fault", "Writes go on")
            self.happened(words)
            self.cairn("fault", fault, str(node), "0")
            self.happened(f"Node {node} no longer has an injected fault")

        _, others = self.is_well()
        for node in others:
            self.cairn("fault", "hold", str(node), "accepted")
        self.says("busy", "leads, but writes wait", "hold back their votes")


class Recovery(AtThePage):
    size = 3

    def test_the_three_questions_of_a_teacher(self):
        leader, (a, b) = self.is_well()
        slot = self.cairn("put", "pay", "none", "--json").json["slot"] + 1
        ballot = self.cairn("status", "--json").json["nodes"][leader - 1]["promised"]
        self.crash_in_a_write(leader, old_value="none")
        self.assertEqual(self.cairn("get", "pay").text, "100\n")
        self.reads("#caption", f"promised ballot {ballot} and accepted slot {slot},")
        self.assertEqual([self.cell(leader, slot, "accepted"), self.cell(a, slot, "decided")], ["pay=100"] * 2)
        self.browser.click("#hashes")
        self.assertEqual(self.cell(a, slot, "decided"), self.cairn("chain", "--from", str(slot), "--json").lines[0]["hash"][:6])
        self.browser.click("#hashes")
        self.jump("Crash", f"Node {leader} crashes just after the sync")
        self.jump("Surviving write", f'Slot {slot} .pay=100. survived.*nodes {a} and {b} had synced')
        self.picture("survived")

        self.jump("Election", "to promise ballot")
        self.says("busy", f"Node [{a}{b}] asks for promises; node {leader} is down", "promised on the disk of node")
        self.assertEqual([self.cell(node, slot, "accepted") for node in (1, 2, 3)], ["pay=100"] * 3)
        self.ring_shows(self.browser.text("#sentence")[5], "candidate")
        self.assertNotIn("leads now", self.browser.text("#events"))
        sentences = []
        while "to reject ballots below" not in self.browser.text("#sentence"):
            sentences.append(self.browser.text("#sentence"))
            self.assertLess(len(sentences), 50, sentences)
            self.browser.click("#next")
        promise = self.browser.text("#sentence")
        self.assertIn(f"{promise[:6]} syncs its disk, so the promise", " ".join(sentences))
        self.assertEqual(self.browser.text(f"#grid [data-node='{promise[5]}'] td"), re.search(r"below ([\d.]+),", promise)[1])
        self.browser.click("#back")
        self.assertEqual(self.browser.text("#sentence"), sentences[-1])
        self.browser.type("body", "\ue014")  # The right arrow key.
        self.assertEqual(self.browser.text("#sentence"), promise)
        position = self.browser.text("#position")
        missed = self.cairn("put", "missed", "1", "--json").json["slot"]
        self.reads("#blocks", "missed")
        self.assertEqual(self.browser.text("#position"), position, "a paused timeline stands still")
        self.browser.click("#play")
        wait_until("it plays on", lambda: int(self.browser.text("#position").split()[1]) > int(position.split()[1]) + 1)
        self.go_live()
        self.press("Start it", leader)
        self.cell(leader, missed, "decided")
        self.assertEqual([self.browser.text("#position"), self.browser.text("#play")], ["live", "Play"])
        self.jump("Restart", f"Node {leader} starts.* promise for ballot {ballot} .* no decision for slot {slot}")
        self.jump("Catch-up", f"Node [{a}{b}] .*node {leader} .*slots {slot} to {missed}")
        self.picture("caught-up")
        self.go_live()

        leader, _ = self.is_well()
        self.cairn("fault", "crash", str(leader), "before")
        self.cairn("put", "retried", "1")
        self.jump("Crash", f"Node {leader} crashes just before a sync")
        self.reads("#caption", f"is down. .* up to slot {missed}")
        self.browser.click("#pause")
        self.reads("#caption", f"directory .* up to slot {missed}")
        self.browser.run("fetch(arguments[0], { method: 'POST' })",  # Its condition fails, because the key exists.
                         f"http://127.0.0.1:{self.ports[3 * self.leader() - 1]}/put?key=retried&revision=0")
        self.reads("#blocks li:last-child", 'put "retried"\\schanged nothing')

    def test_held_votes_and_two_blocks_in_one_slot(self):
        leader, others = self.is_well()
        slot = self.cairn("put", "color", "green", "--json").json["slot"] + 1
        for node in others:
            self.press("Hold its votes", node)
            self.reads("#common", "Release its votes")
        self.write("held", "1")
        self.assertEqual(len({self.cell(node, slot, "accepted") for node in (1, 2, 3)}), 1)
        self.picture("held")
        for node in others:
            self.press("Release its votes", node)
        self.cell(leader, slot, "decided")

        # A delayed Accept dies with its sender.
        slot = self.cairn("put", "color", "red", "--json").json["slot"] + 1
        self.crash_in_a_write(leader, "Lose next write")
        self.cairn("put", "winner", "1")
        self.assertIn("≠", self.cell(leader, slot, "rival"))
        self.picture("rivals")
        self.press("Start it", leader)
        self.assertEqual(self.cell(leader, slot, "decided"), self.cell(others[0], slot, "decided"))
        self.jump("Lost write", f"Node {leader} replaces its block in slot {slot} .pay=100. with the leader's .winner=1.*no promise")
        self.assertEqual(self.browser.text("#landmarks [data-does='Surviving write']:enabled"), "")
        self.picture("lost")


class Lecture(AtThePage):
    STEPS = """const steps = [], text = (selector) => document.querySelector(selector).innerText;
        document.querySelector('#lanes').dispatchEvent(new KeyboardEvent('keydown', { key: 'Home', bubbles: true }));
        for (let i = Number(text('#position').split(' ')[3]); i > 0; i -= 1) {
          steps.push([text('#situation'), text('#sentence'), [...document.querySelectorAll('#grid td:not(:has(.cell))')].map((td) => td.innerText).join()]);
          document.querySelector('#next').click();
        }
        return steps"""

    def fits(self, name):
        """At each size, the disks, all lanes and the sentence are in the window, and no list cuts a line."""
        sizes = []
        for width, height in CLASSROOMS:
            for dark in (False, True):
                self.browser.look(width, height, dark)
                self.browser.wait(f"the page fits {width} × {height}", """
                    const lines = (list) => list.getBoundingClientRect().height / parseFloat(getComputedStyle(list).lineHeight);
                    return document.documentElement.scrollWidth <= innerWidth
                      && [...document.querySelectorAll('#situation, #stage, #disks, #common, #names, #lanes, #sentence')].every((each) => {
                        const box = each.getBoundingClientRect();
                        return box.top >= 0 && box.bottom <= innerHeight && box.right <= innerWidth; })
                      && [...document.querySelectorAll('#events, #events li:not([hidden]), #written')]
                        .every((each) => Math.abs(lines(each) - Math.round(lines(each))) < 0.1)""", patience=10)
                if self.pictures:
                    time.sleep(0.3)  # for the eye only: nothing is judged by it
                    self.browser.picture(f"{self.pictures}/{name}-{width}x{height}-{'dark' if dark else 'light'}.png")
            sizes.append(self.browser.run("return parseFloat(getComputedStyle(document.querySelector('#sentence')).fontSize)"))
        self.assertGreaterEqual(min(sizes), 13)
        self.assertGreaterEqual(sizes[-1], 20, "the text grows for a projector")
        self.browser.look(*SIZES["wide"])

    def test_four_sizes_and_a_recording_without_its_cluster(self):
        leader, (other, *_) = self.is_well()
        self.cell(other, self.cairn("put", "</script><img src=x>", "a\u202eb", "--json").json["slot"], "decided")
        self.reads("#common", "Lose next write")
        self.fits("leader")
        self.crash_in_a_write(leader)
        self.happened("leads now")
        self.jump("Surviving write", "survived")
        self.fits("step")
        self.cairn("put", "missed", "1")
        self.go_live()
        self.press("Start it", leader)
        self.jump("Catch-up", f"node {leader}")
        self.browser.click("#pause")
        self.end()
        self.sees("No node answers")
        self.reads("#sentence", "stops cleanly")
        wait_until("all nodes have stopped", lambda: self.browser.text("#lanes").count("✕ stop") == self.size)

        steps = self.browser.run(self.STEPS)
        self.assertIn(f"The client gets no acknowledgement of its write (pay=100) from node {leader}", str(steps))
        self.assertIn("(</script><img src=x>=a\\xe2\\x80\\xaeb)", "".join(sentence for _, sentence, _ in steps))
        file = self.config.parent / "cairn-recording.html"
        self.browser.download_to(file.parent)
        self.browser.click("#save")
        wait_until("the recording is saved", file.exists)
        self.browser.open("about:blank")
        self.browser.log()
        self.browser.open(file.as_uri(), *SIZES["wide"])
        self.reads("#hint", "contains keys and values")
        self.assertEqual(self.browser.run(self.STEPS), steps)
        self.jump("Crash", f"Node {leader} crashes")
        self.reads("#caption", f"Node {leader} is down.* promised ballot")
        self.fits("recording")
        self.assertEqual(self.browser.run("return performance.getEntriesByType('resource').length"), 0)
        self.assertEqual(self.browser.log(), [])
        self.assertFalse(self.browser.run("return !!document.querySelector('img[src=x]')"), "text became markup")


class Disks(AtThePage):
    size = 3

    def test_full_disks(self):
        _, (a, b) = self.is_well()
        self.press("Fill its disk", a)
        self.says("busy", f"node {a} has a full disk", "Writes go on")
        self.press("Fill its disk", b)
        self.says("bad", "writes are refused", f"nodes {a} and {b} have full disks")
        # The page lists a change only after 600 ms without another, so wait for it.
        self.happened(f"Node {b} has a full disk")
        self.write("color", "green")
        self.reads("#written .bad", "full")
        self.picture("full-disks")
        self.press("Free its disk")
        self.happened(f"Node {b} has free space on its disk again.\\sWrites go on")

    def test_damaged_and_wiped_disks(self):
        _, (a, b) = self.is_well()
        self.cairn("batch", stdin=b"".join(b"put k%d %s\n" % (i, b"v" * 3000) for i in range(40)))
        self.cairn("put", "color", "green", "--node", str(a))
        self.press("Damage a file", a)
        self.reads("#done", "bit")
        # The bit may be one without which the node can't tell what it has promised.
        self.happened(f"Node {a} (is back, and found damage on its disk.\\sIt rebuilt its ledger|has lost its disk)")
        self.jump("Restart", f"Node {a} starts.*(found damage, so it rebuilt its ledger|empty log)")
        self.go_live()
        self.picture("repaired")

        _, (a, b) = self.is_well()
        self.press("Wipe its disk", a)
        self.happened(f"Node {a} is readmitted[^]*Node {a} has lost its disk, and starts empty")
        self.assertNotIn(f"Node {a} is back", self.browser.text("#events"))
        self.browser.click("#node summary")
        self.reads("#node .line", "readmitted")
        self.picture("wiped")

        _, (a, b) = self.is_well()
        self.press("Pause it", b)
        self.ring_shows(b, "paused")
        self.press("Wipe its disk", a)
        self.says("bad", "There is no majority", f"Node {a} waits to be readmitted")
        self.press("Resume it", b)
        self.happened(f"Node {a} is readmitted")


class Keys(AtThePage):
    size = 3

    def test_keys_and_blocks(self):
        _, (follower, _) = self.is_well()
        self.watches_a_write(follower)
        self.asks_before_it_overwrites()
        self.cairn("batch", stdin=b"".join(b"put many/%05d x\n" % i for i in range(10_000)))
        self.cairn("put", "big", "-", stdin=b"v" * (1 << 20))
        self.picture("healthy")
        self.verifies_a_block()
        self.finds_a_history()
        self.assertFalse(self.browser.run("return !!document.querySelector('img[src=x]')"), "text became markup")
        texts = "return [...document.querySelectorAll(arguments[0])].map((text) => text.textContent).join(' ')"
        self.assertRegex(self.browser.run(texts, "#plots .unit"), "^requests/s m?s m?s [KM]iB$")
        self.assertRegex(self.browser.run(texts, "#plots figure:last-child text"), r"iB 0( [\d.,]+){2,4} now −1 min")

    def watches_a_write(self, follower):
        self.write("fruit", "fig", through=follower)
        self.reads("#written .good", f"Node {follower} answered: decided in block")
        self.reads("#blocks", 'put "fruit"\\sconditional')
        self.write("fruit", "plum")
        self.reads("#written .good", "decided in block")
        self.assertEqual(self.cairn("get", "fruit").text, "plum\n")
        outside = """return [...document.querySelectorAll('#situation, #stage, #grid, #write, #common, #events')]
            .filter((each) => { const box = each.getBoundingClientRect();
              return box.top < 0 || box.bottom > innerHeight || box.right > innerWidth; }).map((each) => each.outerHTML)"""
        self.browser.look(1280, 660)  # what a browser's own bars leave of 1280 × 800
        self.assertEqual(self.browser.run(outside), [])
        self.browser.look(*SIZES["wide"])

    def asks_before_it_overwrites(self):
        key, value = "<img src=x onerror=document.title=1>", "<img src=x> first"
        self.cairn("put", key, value)
        self.write(key, "from the ring")
        self.reads("#replace[open]", value)
        self.picture("replace")
        self.browser.click("#replace [value=keep]")
        self.reads("#written", "keeps its value")

        self.browser.type("#key-name", key)
        self.browser.type("#key-value", "mine")
        self.browser.click(".detail form button")
        self.reads("#replace[open]", value)
        self.cairn("put", key, "second")  # while the person thinks
        self.browser.click("#replace [value=replace]")
        self.reads("#replace[open]", "second")
        self.assertEqual(self.cairn("get", key).text, "second\n")
        self.browser.click("#replace [value=replace]")
        self.reads(".detail", "Decided in block")
        self.assertEqual(self.cairn("get", key).text, "mine\n")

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


class Viewer(AtThePage):
    size = 3

    def test_a_late_stream_marks_no_node_as_down(self):
        self.is_well()
        self.browser.open(f"http://127.0.0.1:{self.ports[5]}/")  # A node's page has a stream for each node.
        self.is_well()
        # From now on no event arrives. A node that stops is still noticed.
        self.browser.run("""const read = ReadableStreamDefaultReader.prototype.read;
            ReadableStreamDefaultReader.prototype.read = async function () {
              for (;;) { const part = await read.call(this); if (part.done) return part; } };
            window.wasDown = false;
            new MutationObserver(() => { wasDown ||= !!document.querySelector('#stage [aria-label$=": down"]'); })
              .observe(document.querySelector('#stage'), { attributes: true, subtree: true })""")
        time.sleep(3)  # longer than the page waits for an event
        self.cairn("put", "late", "news")
        self.reads("#blocks", "late")
        self.assertFalse(self.browser.run("return wasDown"))
        pid = self.cairn("dev", "status", "--json").json["nodes"][0]["pid"]
        os.kill(pid, signal.SIGSTOP)
        self.addCleanup(os.kill, pid, signal.SIGCONT)
        self.ring_shows(1, "down")

    def test_the_hint_for_a_new_node_works(self):
        self.is_well()
        self.browser.click("#more summary")
        self.cairn(*self.browser.text("#members code").split()[1:])
        self.sees("all 4 nodes are up")

    def test_a_long_list_refreshes_and_a_key_of_digits_is_found(self):
        self.is_well()
        self.cairn("batch", stdin=b"".join(b"put %d old\n" % key for key in (1, *range(7000, 7150))))
        self.browser.run("document.querySelector('#keys').scrollIntoView()")
        self.reads("#keys", "7098\\s+old[^]*More")
        self.browser.click("#keys .wide > button")
        self.reads("#keys tbody", "7149\\s+old")
        self.browser.click("#prefix")  # The list does not change under the pointer.
        self.cairn("put", "7149", "new")
        self.reads("#keys tbody", "7149\\s+new")
        self.browser.type("#wanted", "7149\ue007")
        self.reads(".detail h3", "^7149$")
        self.browser.run("document.querySelector('#wanted').value = ''")
        self.browser.type("#wanted", "1\ue007")
        self.reads("#block[open]", "Block 1")
        self.reads("#found", "also a key 1")


class Upkeep(AtThePage):
    def test_a_prune_is_told_and_the_base_verifies(self):
        self.sees("all 5 nodes are up")
        self.browser.click("#node summary")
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
        self.press("Add a node")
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
            "return /4 voters tolerate 1 failure/"
            ".test(document.querySelector('#members').innerText)",
        )
        self.browser.wait("it has left the ring", "return !document.querySelector(arguments[0])",
                          "#stage .node[aria-label^='Node 3:']")

    def shows(self, words):
        """Whether the headline has them; not while the page is being loaded."""
        return words in self.browser.run("return document.querySelector('#situation')?.textContent ?? ''")


class Readme(AtThePage):
    file = None

    def show(self):
        self.is_well()
        self.browser.open(self.url, 1500, 680)
        leader, (other, *_) = self.is_well()
        self.cell(other, self.cairn("put", "color", "green", "--json").json["slot"], "decided")
        self.crash_in_a_write(leader)
        self.happened("leads now")
        self.cell(other, self.cairn("put", "color", "gold", "--json").json["slot"], "decided")
        self.select(self.leader())
        self.jump("Surviving write", "survived")
        self.browser.run("""[...document.querySelectorAll('#lanes .step')].find((step) => step.textContent === 'pay=100')
            .scrollIntoView({ inline: 'start', block: 'nearest' }); document.querySelector('#lanes').scrollLeft -= 10""")
        self.browser.picture(self.file)


if __name__ == "__main__":
    if "--pictures" in sys.argv:
        AtThePage.pictures = os.path.abspath(sys.argv.pop())
        os.makedirs(AtThePage.pictures, exist_ok=True)
    if "--readme" in sys.argv:
        Readme.file = os.path.abspath(sys.argv.pop())
        sys.argv[1:] = ["Readme.show"]
    unittest.main(argv=sys.argv[:1] + [word for word in sys.argv[1:] if not word.startswith("--")])
