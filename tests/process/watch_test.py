"""Watches, histories and reads of the past, while the nodes that serve them die."""

import json

from harness.case import ProcessTest
from harness.cluster import wait_until


class Watch(ProcessTest):

    def setUp(self):
        self.cluster = self.make_cluster(3).form()

    def test_a_watcher_misses_nothing_while_its_nodes_die(self):
        output = self.cluster.directory / "watched"
        with output.open("wb") as file:
            watcher = self.cluster.start_client(
                "watch", "w/", "--prefix", "--from", "1", "--json", stdout=file
            )
            expected = []
            for i in range(60):
                if i % 20 == 10:
                    victim = 1 + i // 20
                    self.cluster.kill(victim)
                    self.cluster.start(victim)
                key = f"w/{i % 7}"
                self.cluster.put(key, str(i))
                expected.append((key, str(i)))

            def changes():
                return [json.loads(line) for line in output.read_text().splitlines()]

            wait_until("the watcher sees the last change", lambda: len(changes()) >= len(expected))
            seen = changes()
            watcher.terminate()
            watcher.wait()
        self.assertEqual([(c["key"], c["value"]) for c in seen], expected)
        revisions = [c["revision"] for c in seen]
        self.assertEqual(revisions, sorted(set(revisions)))

    def test_a_watcher_leaves_a_node_that_can_not_learn_of_changes(self):
        output = self.cluster.directory / "watched"
        with output.open("wb") as file:
            watcher = self.cluster.start_client("watch", "w", "--from", "1", "--json", stdout=file)
            for alone in (1, 2, 3):  # One of them serves the watcher.
                others = [node for node in (1, 2, 3) if node != alone]
                for other in others:
                    self.cut(alone, other, True)
                self.cluster.put("w", str(alone), "--timeout", "10")
                wait_until(
                    f"the watcher sees what changes while node {alone} is alone",
                    lambda: len(output.read_text().splitlines()) == alone,
                )
                for other in others:
                    self.cut(alone, other, False)
            watcher.terminate()
            watcher.wait()

    def test_a_watcher_leaves_a_node_whose_disk_is_full_and_writes_json_to_a_file(self):
        output = self.cluster.directory / "watched"
        with output.open("wb") as file:
            self.cluster.start_client("watch", "w", "--from", "1", stdout=file)
        for full in (1, 2, 3):  # One of them serves the watcher.
            self.assertEqual(self.cluster.cairn("fault", "fullDisk", str(full), "on").code, 0)
            for count in (2 * full - 1, 2 * full):
                once = f"version(w) = {count - 1}\n\nput w {count}\n".encode()
                wait_until("a put", lambda: self.cluster.cairn("txn", stdin=once).code in (0, 3))
                wait_until("the watcher sees it", lambda: output.read_text().count("\n") == count)
            self.assertEqual(self.cluster.cairn("fault", "fullDisk", str(full), "off").code, 0)
        self.assertEqual([json.loads(line)["version"] for line in output.read_text().splitlines()], [1, 2, 3, 4, 5, 6])

    def cut(self, a, b, off):
        done = self.cluster.cairn("fault", "failLink" if off else "fixLink", str(a), str(b))
        self.assertEqual(done.code, 0, done)

    def test_the_past_is_the_same_at_every_node_and_after_a_restart(self):
        for value in ("one", "two", "three"):
            self.cluster.put("k", value)
        self.cluster.cairn("del", "k")
        history = self.cluster.cairn("history", "k", "--json").lines
        self.assertEqual([v["op"] for v in history], ["del", "put", "put", "put"])
        second = str(history[2]["revision"])
        for node in ("1", "2", "3"):
            read = self.cluster.cairn("get", "k", "--at", second, "--node", node)
            self.assertEqual(read.text, "two\n", read)
        self.cluster.stop()
        self.cluster.start()
        self.cluster.leader()
        self.assertEqual(self.cluster.cairn("history", "k", "--json").lines, history)
