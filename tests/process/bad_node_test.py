"""Whatever goes wrong with one node, a client continues at the others."""

import json
import os
import signal
import subprocess
import unittest

from harness.case import ProcessTest
from harness.cluster import PROGRAM, clean_environment, die_with_the_tests, wait_until
from harness.preload import preloading
from harness.refusals import LIBRARY

# Resolves the names in the domain .test (tests/refusals/names.cc).
MOCK_NAMES = preloading(LIBRARY)


def file_with_hosts(cluster, *hosts):
    """Writes a cluster file for clients with these hosts, and returns the flag that names it."""
    text = cluster.file_text().replace("[cluster]\n", "[cluster]\ninsecure = true\n")
    for host in hosts:
        text = text.replace('"127.0.0.1"', f'"{host}"', 1)
    path = cluster.directory / "names.toml"
    path.write_text(text)
    return "--config", str(path)


class SlowNames(ProcessTest):
    def test_a_name_that_fails_slowly_hides_no_other_node(self):
        cluster = self.make_cluster(3).form()
        cluster.kill(1)
        cluster.leader(other_than=1)
        names = file_with_hosts(cluster, "gone.test", "node2.test", "node3.test")

        def answering():
            nodes = cluster.cairn("status", "--json", *names, wrap=MOCK_NAMES).json["nodes"]
            return [node["id"] for node in nodes if node["reachable"]]

        wait_until("nodes 2 and 3 answer", lambda: answering() == [2, 3], patience=20)
        for words in (("put", "k", "v", "--node", "1"), ("backup", cluster.directory / "backup")):
            done = cluster.cairn(*words, "--timeout", "8", *names, wrap=MOCK_NAMES)
            self.assertEqual(done.code, 0, done)

    def test_a_name_that_resolves_slowly_is_waited_for(self):
        cluster = self.make_cluster(1).form()
        names = file_with_hosts(cluster, "slow.test")
        for words in (("put", "k", "v"), ("key",), ("chain",), ("status",),
                      ("verify", "--cluster")):
            done = cluster.cairn(*words, *names, wrap=MOCK_NAMES)
            self.assertEqual(done.code, 0, done)


class RunningClient:
    """A command with a pipe as its input, and a file as its output."""

    def __init__(self, cluster, *words):
        self.path = cluster.directory / f"{words[0]}.out"
        with self.path.open("wb") as out:
            self.process = cluster.adopt(subprocess.Popen(
                [PROGRAM, *words, "--json"], stdin=subprocess.PIPE, stdout=out,
                stderr=subprocess.DEVNULL, preexec_fn=die_with_the_tests,
                env=clean_environment(CAIRN_CONFIG=cluster.config, CAIRN_TIMEOUT=20)))

    def lines(self):
        return [json.loads(line) for line in self.path.read_text().split("\n")[:-1]]

    def await_line(self, number):
        wait_until(f"line {number} in {self.path.name}",
                   lambda: len(self.lines()) > number or self.process.poll() is not None)
        assert self.process.poll() is None, self.path.read_text()
        return self.lines()[number]

    def ask(self, line):
        number = len(self.lines())
        os.write(self.process.stdin.fileno(), line.encode() + b"\n")
        return self.await_line(number)


class ReplacedKeys(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(3)
        self.must("keys", "init")
        self.cluster.form()

    def must(self, *words):
        done = self.cluster.cairn(*words)
        self.assertEqual(done.code, 0, done)
        return done

    def replace_key(self, node_id):
        """Follows "Replace a node's key" in docs/operate/security.md."""
        cluster = self.cluster
        path = cluster.directory / f"keys/node{node_id}.key"
        old = self.must("keys", "show", path, "--json").json["key"]
        path.unlink()
        new = self.must("keys", "new", f"node{node_id}", "--out", path, "--json").json["key"]
        cluster.config.write_text(cluster.config.read_text().replace(old, new))
        cluster.cairn("keys", "reload")
        cluster[node_id].stop()
        cluster[node_id].start()
        cluster.member("update", node_id)
        cluster.settle()

    def test_idle_clients_outlive_the_keys_of_all_nodes(self):
        self.cluster.put("k", "0")
        self.cluster.lead(1)
        console = RunningClient(self.cluster, "client", "1")
        batch = RunningClient(self.cluster, "batch")
        watch = RunningClient(self.cluster, "watch", "k", "--from", "1", "--node", "1")
        self.assertTrue(console.ask("get k")["ok"])
        batch.ask("get k")
        watch.await_line(0)
        for node_id in self.cluster.nodes:
            watch.process.send_signal(signal.SIGSTOP)
            self.replace_key(node_id)
            self.cluster.lead(node_id % 3 + 1)
            watch.process.send_signal(signal.SIGCONT)
            # The first call meets the old key. The second learns the table if the first has not.
            for _ in range(2):
                answer = console.ask(f"put other {node_id}")
                self.assertTrue(answer["ok"], answer)
                self.assertIn(f'"{node_id}"', json.dumps(batch.ask("get other")))
            self.cluster.put("k", str(node_id))
            self.assertEqual(watch.await_line(node_id)["value"], str(node_id))

    def test_an_old_cluster_file_reaches_the_node_with_the_new_key(self):
        self.cluster.put("k", "v")
        old = ("--config", self.cluster.copy_of_file())
        self.replace_key(2)
        # Each run closes a link whose handshake is about to fail. That must block no other link.
        for _ in range(20):
            self.assertEqual(self.must("get", "k", "--stale", "--node", "2", *old).text, "v\n")
        wait_until("status reaches all nodes",
                   lambda: self.cluster.cairn("status", *old).code == 0)
        self.must("retain", *old)

    def test_key_reports_that_the_client_is_refused(self):
        path = self.cluster.directory / "unknown.key"
        self.must("keys", "new", "unknown", "--out", path)
        for command in ("key", "chain"):
            done = self.cluster.cairn(command, "--key", path)
            self.assertEqual(done.code, 7, done)
            self.assertIn("does not know this client's key", done.err)


class ClusterKey(ProcessTest):
    def test_key_gives_the_reason_and_waits_for_its_timeout(self):
        cluster = self.make_cluster(2)
        done = cluster.cairn("key", "--timeout", "0.2")
        self.assertEqual(done.code, 4, done)
        self.assertIn("answers; start them", done.err)
        waiting = cluster.start_client("key", "--timeout", "50", stdout=subprocess.PIPE)
        cluster.start(1)
        wait_until("node 1 reports what it waits for",
                   lambda: "node 1 reports: " in cluster.cairn("key", "--timeout", "1").err)
        self.assertNotIn("release", cluster.cairn("key", "--timeout", "1").err)
        cluster.start(2)
        self.assertEqual(waiting.wait(60), 0)
        self.assertEqual(waiting.stdout.read(), cluster.cairn("key").out)


if __name__ == "__main__":
    unittest.main()
