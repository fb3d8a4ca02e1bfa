"""The page acts on what it shows, and reports each action. page.py runs these tests."""

import http.server
import json
import threading
import urllib.request

from harness.cluster import wait_until
from harness.page import Recorder
from page_case import SIZES, AtThePage

BOX = "return JSON.stringify(document.querySelector(arguments[0]).getBoundingClientRect())"


class Actions(AtThePage):
    def test_a_node_stays_under_the_pointer_and_its_label_selects_it(self) -> None:
        leader, others = self.is_well()
        self.cairn("fault", "failProcess", str(others[0]))
        self.ring_shows(others[0], "down")
        self.browser.click("#more summary")
        self.browser.run("scrollTo(0, 0)")
        ring = self.browser.run(BOX, "#stage")
        for node in (*others, leader):
            label = self.browser.locate(f"#stage .node[aria-label^='Node {node}:'] .word")
            for count in (1, 2):
                self.browser.click_at(label, count)
            self.assertEqual(self.browser.text("#faults-title"), f"Try it on node {node}")
            self.assertEqual(self.browser.run(BOX, "#stage"), ring)
        self.assertNotIn("cut", self.cairn("dev", "logs").text.split())

    def test_a_past_step_offers_no_action(self) -> None:
        self.is_well()
        link = "#stage .link[aria-label*='nodes 3 and 4']"
        self.cairn("fault", "failLink", "3", "4")
        self.reads("#sentence", "cut, in both")
        self.cairn("fault", "fixLink", "3", "4")
        self.reads("#sentence", "restored")
        while "cut, in both" not in self.browser.text("#sentence"):
            self.browser.click("#back")
        for selector in (f"{link} .cross", "[data-does='Kill it']"):
            self.browser.click_at(self.browser.locate(selector))
        self.reads("#hint", "Press Go live")
        self.picture("past")
        self.go_live()
        self.write("after", "the clicks")
        self.reads("#written .good", "decided")
        self.is_well()
        self.assertEqual(self.browser.text("#lanes").count("cut "), 1)

    def test_back_and_next_stay_in_place_on_a_phone(self) -> None:
        leader, _ = self.is_well()
        self.crash_in_a_write(leader)
        self.happened("leads now")
        self.browser.look(*SIZES["phone"])
        self.browser.locate("#back")
        box = self.browser.run(BOX, "#back")
        self.assertGreaterEqual(json.loads(box)["height"], 44)
        for _ in range(30):
            self.browser.click("#back")
            self.assertEqual(self.browser.run(BOX, "#back"), box)

    def test_each_write_has_its_own_result(self) -> None:
        leader, (apart, *_) = self.is_well()
        self.cairn("fault", "partition", str(apart))
        self.ring_shows(apart, "cut off")
        self.write("color", "green", through=apart)
        self.browser.click(f"#write-node option[value='{leader}']")
        self.browser.click("#write button")
        self.reads("#written .good", f"color: Node {leader} answered: decided")
        self.reads("#written .bad", f"color: Node {apart} answered")
        self.picture("two-writes")

    def test_hidden_tabs_leave_their_connections_to_the_visible_one(self) -> None:
        self.is_well()
        first = self.browser.tab()
        for _ in range(7):
            self.browser.open_tab(self.url)
            self.is_well()
        for value in ("last", "first"):
            self.write(value, "tab")
            self.reads("#written .good", "decided")
            self.browser.switch_to(first)
        self.reads("#lanes", "first=tab")
        self.assertNotIn("crash", self.browser.text("#lanes"))

    def test_a_power_cut_shows_what_fake_syncs_lose(self) -> None:
        self.is_well()
        kept = self.cairn("put", "color", "green", "--json").json["slot"]
        self.assertEqual(self.cell(1, kept, "decided"), "color=green")
        self.assertTrue(self.browser.run("""return [...document.querySelectorAll('#grid .cell')]
            .every((cell) => cell.innerText !== 'color=green'
              || cell.scrollWidth <= cell.clientWidth)"""))
        self.press("Fake its syncs", 1)
        self.reads("#rare", "Really sync")
        self.cell(1, self.cairn("put", "color", "red", "--json").json["slot"], "decided")
        self.press("Cut all power")
        self.reads("#done", r"node 1 is powered off; it lost [\d,]+ unsynced bytes of its ledger")
        self.reads("#caption", r"Node 1 is powered off; it lost [\d,]+ unsynced bytes")
        self.cell(1, kept + 1, "empty")
        self.picture("power-cut")
        self.assertTrue(self.browser.run("""const { scrollHeight, clientHeight }
            = document.querySelector('#caption'); return scrollHeight <= clientHeight"""))
        self.select(2)
        self.reads("#caption", "Node 2 is powered off; it lost nothing of its ledger")
        self.reads("#landmarks [data-does=Crash]", str(self.size))
        self.press("Start all")
        self.is_well()
        self.jump("Crash", "as after kill -9 or a power cut")
        wait_until("a step shows the fake sync", lambda: self.browser.click("#back")
                   or "Node 1 only pretends to sync" in self.browser.text("#sentence"))

    def test_no_sentence_promises_a_write_that_fake_syncs_can_lose(self) -> None:
        self.is_well()
        for node in range(1, self.size + 1):
            self.cairn("fault", "fakeSync", str(node), "on")
        self.sees("nodes 1, 2, 3, 4 and 5 have injected faults")
        slot = self.cairn("put", "color", "red", "--json").json["slot"]
        self.reads(f"#blocks [data-slot='{slot}']", "color")
        self.reads("#lanes", "ok")
        self.press("Cut all power")
        self.reads("#landmarks [data-does='Lost write']", str(self.size))
        self.press("Start all")
        self.is_well()
        self.browser.wait("the lost block has left the chain",
                          "return !document.querySelector(arguments[0])",
                          f"#blocks [data-slot='{slot}']")
        self.jump("Lost write", f"loses slots? (. to )?{slot}, which it had only pretended")
        self.picture("unsynced")
        wait_until("a step shows the acknowledgement", lambda: self.browser.click("#back")
                   or "acknowledges the write (color=red)" in self.browser.text("#sentence"))
        self.reads("#sentence", "but a power cut can lose it, because nodes 1, 2, 3, 4 and 5 only")
        self.go_live()
        self.cairn("dev", "kill", str(self.leader()))
        self.happened("elected it. A power cut can lose acknowledged writes")


class Recordings(AtThePage):
    size = 3

    def test_a_full_file_says_so_and_a_file_without_its_script_says_what_it_is(self) -> None:
        recorder = Recorder(self, self.config)
        leader, _ = self.is_well()
        self.browser.open("about:blank")
        while recorder.process.poll() is None:
            urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                f"http://127.0.0.1:{self.ports[3 * leader - 1]}/put?key=many", b"1").close()
        self.browser.open(recorder.file.as_uri())
        self.reads("#hint", "It was full, so it ends early")

        class StrictServer(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                self.send_response(200)
                self.send_header("Content-Type", "text/html")
                self.send_header("Content-Security-Policy", "script-src 'self'")
                self.end_headers()
                self.wfile.write(recorder.file.read_bytes())

            def log_message(self, *_: object) -> None:
                pass

        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), StrictServer))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        self.browser.open(f"http://127.0.0.1:{server.server_port}/")
        self.reads("#sentence", "is a recording of a cairn cluster, but its script has not run")
        self.picture("no-script")
