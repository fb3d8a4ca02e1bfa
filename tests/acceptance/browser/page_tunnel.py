"""The page of `cairn dev` behind a forwarded port. page.py runs these tests."""

import http.server
import threading

from harness.cluster import wait_until
from harness.ports import Ports
from harness.slow_net import Proxy
from page_case import SIZES, AtThePage


class BlankPage(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(b"<p>Another application")

    def log_message(self, *_):
        pass


class Tunnel(AtThePage):
    def setUp(self):
        super().setUp()
        ports = Ports(1)
        self.addCleanup(ports.release)
        self.port = ports[0]
        self.forward()
        self.url = f"http://localhost:{self.port}/"
        self.browser.open(self.url, *SIZES["wide"])

    def forward(self):
        self.tunnel = Proxy(self, {self.port: self.ports[15]}, delay=0.02).process

    def adopt(self, process):
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def test_the_page_needs_only_that_port(self):
        self.is_well()
        self.browser.run("window.wasLoadedOnce = true")
        self.press("Kill it", 1)
        self.says("busy", "leads; node 1 is down")
        self.reads("#caption", "Node 1's directory")
        self.write("color", "grün", through=self.leader())
        self.reads("#written .good", "decided in block")
        self.assertEqual(self.cairn("get", "color").text, "grün\n")
        self.picture("tunnel")
        self.press("Start it", 1)
        self.is_well()
        self.press("Add a node")
        self.says("good", "all 6 nodes are up")
        self.assertTrue(self.browser.run("return window.wasLoadedOnce"))
        urls = self.browser.run(
            "return performance.getEntriesByType('resource').map(({ name }) => name)")
        self.assertEqual([url for url in urls if not url.startswith(self.url)], [])

    def test_waiting_writes_leave_the_buttons_working(self):
        _, others = self.is_well()
        self.select(others[0])
        for node in others[:3]:
            self.cairn("fault", "hold", str(node), "accepted")
        self.reads("#common", "Release its votes")
        # A browser opens six connections to one port.
        self.browser.run("""for (let number = 0; number < 8; number += 1) {
            document.querySelector('#write-key').value = `held${number}`;
            document.querySelector('#write').requestSubmit(); }""")
        self.reads("#grid", "held")
        self.press("Release its votes")
        self.reads("#written .good", "decided in block")
        wait_until("all are decided",
                   lambda: self.cairn("get", "held", "--prefix", "--count").text == "8\n")

    def test_actions_are_unknown_while_the_tunnel_is_broken(self):
        leader, _ = self.is_well()
        self.select(leader)
        self.browser.click("#more summary")
        self.reads("#common", "Hold its votes")
        self.browser.run("hold = document.querySelector(\"[data-does^='Hold']\").onclick")
        self.tunnel.kill()
        self.sees("No node answers")
        self.browser.run("hold()")  # as if pressed just before the page noticed
        self.reads("#done", f"^The outcome is unknown. Node {leader} did not answer")
        self.press("Start it")
        self.reads("#done", "^The outcome is unknown. cairn dev did not answer")
        self.press("Add a node")
        self.reads("#members", "The outcome is unknown")
        self.happened("No node answers any more")
        self.reads("#sentence", "no longer answers the recorder")
        self.cairn("put", "missed", "1")
        self.forward()
        self.happened("reaches the cluster again")
        self.reads("#lanes", "gap|missed=1")  # The nodes keep their last events for a while.
        self.assertNotRegex(self.browser.text("#events"), "majority again|does not answer any")
        self.assertEqual(self.browser.text("#landmarks [data-does=Crash]:enabled"), "")
        self.is_well()

    def test_a_page_of_another_local_port_can_do_nothing(self):
        self.is_well()
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), BlankPage))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        self.browser.open(f"http://localhost:{server.server_port}/")
        outcomes = self.browser.run("""
            const attempt = (path, options) =>
              fetch(arguments[0] + path, options).then(({ type }) => type, () => 'refused');
            return Promise.all([attempt('cluster'), attempt('relay', { method: 'POST' }),
              attempt('kill?node=1',
                { method: 'POST', mode: 'no-cors', referrerPolicy: 'no-referrer' })])""",
                                    self.url)
        self.assertEqual(outcomes[:2], ["refused"] * 2)
        self.assertTrue(self.cairn("dev", "status", "--json").json["nodes"][0]["pid"])
