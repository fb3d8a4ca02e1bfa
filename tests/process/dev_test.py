"""`cairn dev` adds and removes nodes, at its prompt and for its page."""

import json
import signal
import subprocess
import urllib.error
import urllib.request

from case import ProcessTest
from cluster import PATIENCE, PROGRAM, clean_environment, die_with_the_tests, wait_until
from ports import Ports

MARK = "# Written by `cairn dev`.\n"


class Dev(ProcessTest):
    def begin(self, mark, keys=False):
        """One node at free ports. Its process belongs to `cairn dev`."""
        self.cluster = cluster = self.make_cluster(1, http=True)
        cluster.config.write_text(mark + cluster.file_text(), "utf-8")
        if keys:
            self.assertEqual(cluster.cairn("keys", "init").code, 0)
        ports = Ports(1)
        self.addCleanup(ports.release)
        self.url = f"http://127.0.0.1:{ports[0]}"
        self.said = cluster.directory / "dev.out"
        with open(self.said, "wb") as out:
            self.dev = cluster.adopt(subprocess.Popen(
                [PROGRAM, "dev", cluster.directory, "--port", str(ports[0])],
                stdin=subprocess.PIPE, stdout=out, stderr=subprocess.STDOUT,
                env=clean_environment(), preexec_fn=die_with_the_tests))
        self.addCleanup(self.end)
        self.await_words("the cluster key is")
        return cluster

    def end(self):
        self.dev.send_signal(signal.SIGTERM)
        self.assertEqual(self.dev.wait(PATIENCE), 0)

    def await_words(self, words, after=0):
        wait_until(f"cairn dev says '{words}'",
                   lambda: words.encode() in self.said.read_bytes()[after:])

    def answers(self, line, words):
        before = self.said.stat().st_size
        self.dev.stdin.write(line.encode() + b"\n")
        self.dev.stdin.flush()
        self.await_words(words, before)

    def ask(self, method, url):
        request = urllib.request.Request(url, method=method)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(request, timeout=PATIENCE) as reply:
                return json.load(reply)
        except urllib.error.HTTPError as refusal:
            with refusal:
                return json.load(refusal)

    def test_the_prompt_replaces_a_node_of_a_cluster_with_keys_and_uses_its_id_again(self):
        cluster = self.begin(MARK, keys=True)
        cluster.put("color", "green")
        self.answers("remove 1", "is the last voter")
        self.answers("add 1", "is a member already")
        self.answers("add 10", "at most 9 nodes")
        self.answers("add", "node 2 votes; 2 voters bear no failure")
        self.answers("remove 1", "node 1 is removed and switched off; 1 voter bears no failure")
        self.assertNotIn("id = 1", cluster.config.read_text("utf-8"))
        self.answers("add", "node 1 votes")
        self.assertEqual(cluster.members(), {1: "voter", 2: "voter"})
        self.assertEqual(len(list(cluster.directory.glob("node1.before-slot-*/ledger"))), 1)
        self.answers("get color", "green")

    def test_the_page_adds_a_node_and_finds_it(self):
        cluster = self.begin(MARK)
        self.assertIn("node 2 votes", self.ask("POST", f"{self.url}/add")["message"])
        nodes = self.ask("GET", f"{self.url}/cluster")["nodes"]
        self.assertEqual([node["id"] for node in nodes], [1, 2])
        self.assertEqual(self.ask("GET", f"{nodes[1]['url']}/status")["id"], 2)
        wait_until("the first node knows the page of the second",
                   lambda: self.ask("GET", f"{nodes[0]['url']}/cluster")["nodes"] == nodes)
        self.assertEqual(self.ask("POST", f"{self.url}/remove")["error"], "not_found")
        self.assertIn("is removed", self.ask("POST", f"{self.url}/remove?node=2")["message"])
        self.assertEqual(cluster.members(), {1: "voter"})

    def test_a_file_that_a_person_has_written_stays_as_it_is(self):
        cluster = self.begin("# My cluster.\n")
        before = cluster.config.read_bytes()
        self.answers("add", "use `cairn member`")
        self.assertEqual(cluster.config.read_bytes(), before)
        self.assertEqual(cluster.members(), {1: "voter"})
