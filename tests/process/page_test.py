"""What the page says follows from the state, and the nodes tell it what it needs.
tests/acceptance/page.py checks the same in a browser."""

import http.client
import json
import pathlib
import shutil
import subprocess
import tempfile

from harness.case import ProcessTest
from harness.cluster import PATIENCE, run_cairn, wait_until
from process.health_test import ask
from process.http_input_test import PAGE
from harness.rot import flip, table_of
from harness.tools import require


class PageSentences(ProcessTest):
    def test_they_are_true_in_all_small_clusters(self):
        self.run_script("page_sentences.mjs")

    def test_the_grid_and_the_timeline(self):
        self.run_script("page_recovery.mjs")

    def run_script(self, script):
        with tempfile.TemporaryDirectory() as folder:
            cluster = self.make_cluster(1, http=True).form()
            for source in PAGE.glob("*.js"):
                served = ask(cluster.http_port(1), f"/{source.name}")[1]
                pathlib.Path(folder, source.name).write_text(served, "utf-8")
            shutil.copy(pathlib.Path(__file__).with_name(script), folder)
            pathlib.Path(folder, "package.json").write_text('{"type": "module"}')
            done = subprocess.run([require("node"), script], cwd=folder, capture_output=True,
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
                         [{"op": "txn", "key": '""', "may_put": '"a"', "value": '"x"'}])


class PutWithLease(ProcessTest):
    def test_the_lease_stays_only_on_request(self) -> None:
        cluster = self.make_cluster(1, http=True).form()
        port = cluster.http_port(1)

        def lease_after(query: str) -> str | None:
            self.assertEqual(ask(port, f"/put?key=a{query}", "POST", b"2")[0], 200)
            [entry] = json.loads(ask(port, "/keys")[1])["entries"]
            self.assertEqual(entry["value"], "2")
            return entry["lease"]

        self.assertEqual(ask(port, "/put?key=a&keep_lease=1", "POST", b"1")[0], 404)
        self.assertEqual(cluster.cairn("put", "a", "1", "--ttl", "1h").code, 0)
        self.assertIsNotNone(lease_after("&keep_lease=1"))
        self.assertIsNone(lease_after(""))


class _EventsCase(ProcessTest):
    def events(self, port):
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE)
        self.addCleanup(connection.close)
        connection.request("GET", "/events")
        return (json.loads(line[6:]) for line in connection.getresponse() if line.strip())


class OrderOfEvents(_EventsCase):
    def test_a_decision_precedes_its_reply_if_the_leaders_sync_ends_last(self) -> None:
        cluster = self.make_steady_cluster(3, http=True).form()
        port = cluster.http_port(json.loads(ask(cluster.http_port(1), "/status")[1])["leader"])
        trace = (each for event in self.events(port) for each in event["trace"])
        next(trace)
        # After a longer sync, a heartbeat would leave before the reply.
        self.assertEqual(ask(port, "/fault?do=slowDisk&ms=2", "POST", b"")[0], 200)
        for _ in range(10):
            slot = json.loads(ask(port, "/put?key=a", "POST", b"1")[1])["slot"]
            verbs = (each["verb"] for each in trace if each.get("slot", 0) >= slot)
            self.assertEqual(next(verb for verb in verbs if verb in ("decided", "reply")),
                             "decided")


class RecoveryOverHttp(_EventsCase):
    def start_dev(self, cluster):
        """Returns the port of the page."""
        done = run_cairn("dev", str(cluster.directory), "--background", "--json")
        self.addCleanup(cluster.cairn, "dev", "stop")
        self.assertEqual(done.code, 0, done)
        return int(done.json["page"].rstrip("/").rsplit(":", 1)[1])

    def test_a_crash_is_streamed_and_dev_reads_the_disk(self):
        cluster = self.make_cluster(1, http=True)
        page, port = self.start_dev(cluster), cluster.http_port(1)
        for query in ("", "node=x", "node=2", "node=4294967297", "node=1"):
            self.assertEqual(ask(page, f"/disk?{query}")[0], 400, query)
        slot = json.loads(ask(port, "/put?key=a", "POST", b"1")[1])["slot"]
        trace = (each for event in self.events(port) for each in event["trace"])
        first = next(trace)
        self.assertIn(first, next(self.events(port))["earlier"])
        self.assertEqual(ask(port, "/fault?do=crashAfter", "POST", b"")[0], 200)
        with self.assertRaises(OSError):
            ask(port, "/put?key=pay", "POST", b"100")
        synced = next(each for each in trace if each.get("slot") == slot + 1)
        self.assertEqual((synced["verb"], next(trace)["when"]), ("synced", "after sync"))
        wait_until("the node has ended", lambda: ask(page, "/disk?node=1")[0] == 200)
        disk = json.loads(ask(page, "/disk?node=1")[1])
        self.assertEqual((disk["promised"], disk["tip"], disk["blocks"][-1]["decided"]),
                         (synced["ballot"], slot + 1, False))
        self.assertEqual(disk["decided"], synced["decided"])
        self.assertEqual(disk["blocks"][-1]["first_request"]["value"], "100")
        self.assertEqual(cluster.cairn("dev", "restart", "1").code, 0)
        later = cluster.cairn("put", "later", "1", "--json").json["slot"]
        self.assertEqual(cluster.cairn("dev", "kill", "1").code, 0)
        self.assertGreaterEqual(json.loads(ask(page, "/disk?node=1")[1])["tip"], later)

    def test_with_keys_a_disk_needs_a_token(self):
        cluster = self.make_cluster(1, http=True)
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        self.assertEqual(ask(self.start_dev(cluster), "/disk?node=1")[0], 401)

    def test_undecided_blocks_and_blocks_that_changed_nothing(self):
        cluster = self.make_cluster(2, http=True).form()
        ports = [cluster.http_port(node) for node in (1, 2)]
        for path in ("/put?key=a", "/put?key=a&revision=0", "/del?key=a", "/del?key=a"):
            ask(ports[0], path, "POST", b"")
        cluster.settle()
        blocks = json.loads(ask(ports[0], "/chain")[1])["blocks"]
        self.assertEqual([each["requests"][0]["op"] for each in blocks if "unchanged" in each],
                         ["txn", "del"])
        events = self.events(ports[0])
        for port in ports:
            self.assertEqual(ask(port, "/fault?do=holdAccepted", "POST", b"")[0], 200)
        writer = http.client.HTTPConnection("127.0.0.1", ports[0])
        self.addCleanup(writer.close)
        writer.request("POST", "/del?key=held")
        held = next(block for event in events for block in event["undecided"])
        for port in ports:
            self.assertEqual(ask(port, "/fault?do=release", "POST", b"")[0], 200)
        decided = (block for event in events for block in event["blocks"])
        self.assertEqual(next(decided), {**held, "unchanged": True})
