"""What the page says follows from the state, and the nodes tell it what it needs.
tests/acceptance/page.py checks the same in a browser."""

import json
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from case import ProcessTest
from cluster import wait_until
from health_test import ask
from http_input_test import PAGE
from rot import flip, table_of


@unittest.skipUnless(shutil.which("node"), "Node.js is not installed")
class PageSentences(unittest.TestCase):
    def test_they_are_true_in_all_small_clusters(self):
        with tempfile.TemporaryDirectory() as folder:
            shutil.copytree(PAGE, folder, dirs_exist_ok=True)
            shutil.copy(pathlib.Path(__file__).with_name("page_sentences.mjs"), folder)
            pathlib.Path(folder, "package.json").write_text('{"type": "module"}')
            done = subprocess.run(["node", "page_sentences.mjs"], cwd=folder, capture_output=True,
                                  text=True, check=False, timeout=300)
        self.assertEqual(done.returncode, 0, done.stderr)


class StartInStatus(ProcessTest):
    def next_start(self, before):
        """What node 1 tells of a start after that one, once it votes."""

        def find():
            try:
                code, text = ask(self.cluster.http_port(1), "/status")
            except OSError:
                return None
            status = json.loads(text)
            if code == 200 and status["ready"] and status["role"] != "learner":
                return status["start"] if status["start"]["time"] != before.get("time") else None
            return None

        return wait_until("node 1 has started and votes", find)

    def restart(self, before, meanwhile=lambda data: None):
        self.cluster[1].stop()
        meanwhile(self.cluster[1].data)
        self.cluster[1].start()
        return self.next_start(before)

    def test_a_node_tells_what_it_found_on_its_disk(self):
        self.cluster = self.make_cluster(3, http=True).form()
        first = self.next_start({})
        self.assertEqual((first["tip"], first["lost_chain"], first["repaired"]), (0, False, []))
        self.cluster.put("color", "green")
        self.cluster.settle()

        start = self.restart(first)
        self.assertGreater(start["tip"], 0)
        self.assertEqual((start["incarnation"], start["repaired"]), (first["incarnation"], []))

        start = self.restart(start, lambda data: shutil.rmtree(data / "state"))
        self.assertEqual(start["repaired"], ["state"])

        self.cluster.put("color", "red")  # so that the newest record is not in the damaged file
        self.cluster.settle()
        start = self.restart(start, lambda data: flip(table_of(data / "ledger"), 0.1))
        if not start["repaired"]:  # The scrub finds what the start did not read.
            start = self.next_start(start)
        self.assertIn("ledger", start["repaired"])
        self.assertEqual(start["incarnation"], first["incarnation"])

        self.assertEqual(self.cluster.cairn("fault", "wipe", "1").code, 0)
        start = self.next_start(start)
        self.assertEqual((start["tip"], start["lost_chain"], start["repaired"]), (0, True, []))
        self.assertNotEqual(start["incarnation"], first["incarnation"])


class ConditionalPutInSummary(ProcessTest):
    def test_its_key_is_named(self):
        port = self.make_cluster(1, http=True).form().http_port(1)
        for path, value in (("/put?key=a&revision=0", b"x"), ("/put?key=a", b"y"),
                            ("/put?key=b&revision=0", b"x" * 5000), ("/del?key=a&revision=1", b"")):
            self.assertIn(ask(port, path, "POST", value)[0], (200, 412))
        blocks = json.loads(ask(port, "/chain?summary")[1])["blocks"]
        requests = [request for block in blocks for request in block["requests"]]
        self.assertEqual([each for each in requests if "may_put" in each],
                         [{"op": "txn", "key": '""', "may_put": '"a"'}])
