"""Receipts that state their outcome, and proofs of values, absence and whole ranges."""

import json
import re
import shlex
import threading

from harness.case import ProcessTest
from harness.cluster import wait_until
from process.tokens_test import WithTokens, encoded
from harness.verifiers import ROOT, exit_code, judge


class WithProofs:
    def path(self, name="proof"):
        return self.cluster.directory / name

    def cluster_key(self):
        return self.cluster.cairn("key").text.strip()

    def verdict(self, file):
        (verdict,) = judge([file], self.cluster_key())
        self.assertTrue(verdict["ok"], verdict)
        return verdict

    def run_and_verify(self, *words, code=0):
        """Runs a command that ends with the name of a proof file, and returns the verdict."""
        if "refresh" not in words:
            self.path().unlink(missing_ok=True)
        done = self.cluster.cairn(*words, self.path())
        self.assertEqual(done.code, code, done)
        return self.verdict(self.path().read_bytes())

    def demands(self, *words):
        return exit_code(self.path(), "--cluster-key", self.cluster_key(), *words)

    def first_line(self):
        return self.cluster.cairn("verify", self.path(), "--cluster-key",
                                  self.cluster_key()).text.splitlines()[0]

    def batch(self, pairs):
        lines = "".join(f"put {key} {value}\n" for key, value in pairs)
        self.assertEqual(self.cluster.cairn("batch", stdin=lines.encode()).code, 0)


def pairs_of(verdict):
    return [(item["key"], item["value"]) for item in verdict["entries"]["items"]]


class Statements(WithProofs, ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(3).form()

    def test_a_receipt_tells_the_winner_from_the_loser(self):
        for value in ("winner", "loser"):
            self.path(value).write_text(value)
        won = self.run_and_verify("put", "k", "winner", "--if-absent", "--ttl", "600", "--receipt")
        self.assertEqual([change["key"] for change in won["outcome"]["changes"]], ["k"])
        self.assertEqual([self.demands("--key", "k", "--value", self.path("winner")),
                          self.demands("--key", "k", "--value", self.path("loser")),
                          self.demands("--key", "other"),
                          self.demands("--value", self.path("winner"))], [0, 6, 6, 2])
        self.assertEqual(self.run_and_verify("receipt", "refresh")["outcome"], won["outcome"])

        slot = self.cluster.cairn("put", "k", "loser", "--if-absent", "--json").json["slot"]
        lost = self.run_and_verify("receipt", f"{slot}:0", "-o")
        self.assertEqual(lost["outcome"], {"revision": None, "changes": []})
        self.assertEqual([self.demands(), self.demands("--key", "k")], [0, 3])
        self.assertIn("holds: the request changed no key", self.first_line())

    def test_the_receipt_of_a_large_delete_has_its_bounds(self):
        self.batch((f"d{n:04}", "v") for n in range(5000))
        gone = self.cluster.cairn("del", "--prefix", "d", "--json").json["revision"]
        receipt = self.run_and_verify("receipt", "--of", "d0007", "--at", str(gone), "-o")
        self.assertEqual(receipt["outcome"], {"revision": gone, "changes": [
            {"op": "del", "key": "d0000", "last": "d4999", "count": 5000}]})

    def test_a_value_its_absence_and_a_range_are_proven_now_and_at_a_revision(self):
        self.batch([("a/1", "old"), ("a/2", "2"), ("b", "3")])
        before = self.cluster.cairn("put", "c", "4", "--json").json["revision"]
        self.cluster.put("a/1", "new")
        self.assertEqual(self.cluster.cairn("del", "a/2").code, 0)
        now = self.run_and_verify("get", "a/", "--prefix", "--proof")
        self.assertEqual((pairs_of(now), now["entries"]["newest"]), ([("a/1", "new")], True))
        self.assertEqual([self.demands("--key", key) for key in ("a/1", "a/2", "b")], [0, 3, 6])
        self.assertEqual(pairs_of(self.run_and_verify("get", "a/2", "--proof", code=3)), [])
        self.assertEqual(list(self.cluster.directory.rglob("versions")), [], "no index is started")

        past = self.run_and_verify("get", "a/", "--prefix", "--at", str(before), "--proof")
        self.assertEqual((pairs_of(past), past["entries"]["newest"]),
                         ([("a/1", "old"), ("a/2", "2")], False))
        self.assertEqual(self.cluster.cairn("compact", str(before + 1)).code, 0)
        for at, code, reason in ((before, 3, "compacted"), (999, 2, "has not reached")):
            done = self.cluster.cairn("get", "b", "--at", str(at), "--proof", self.path("none"))
            self.assertEqual((done.code, reason in str(done)), (code, True), done)
        self.assertFalse(self.path("none").exists())

    def test_a_long_range_comes_in_parts_of_one_revision_beside_a_writer(self):
        keys = [f"k{n:05}" for n in range(10_500)]
        self.batch((key, "v") for key in keys)
        stop = threading.Event()

        def write():
            while not stop.is_set():
                self.cluster.put(keys[-1], "changed")

        writer = threading.Thread(target=write)
        writer.start()
        done = self.cluster.cairn("get", "k", "--prefix", "--proof", self.path(), "--json",
                                  "--timeout", "120")
        stop.set()
        writer.join()
        self.assertEqual(done.json["files"], [str(self.path()), str(self.path("proof.part2"))])
        first, second = (self.verdict(self.path(name).read_bytes())["entries"]
                         for name in ("proof", "proof.part2"))
        self.assertEqual([item["key"] for item in first["items"] + second["items"]], keys)
        self.assertEqual((first["next"], first["revision"], second["next"]),
                         (second["from"], second["revision"], None))
        self.assertIn("holds for a part", self.first_line())
        self.path().unlink()
        shorter = self.cluster.cairn("get", keys[0], "--proof", self.path())
        self.assertEqual((shorter.code, "proof.part2 exists" in shorter.err), (2, True), shorter)
        self.path("proof.part2").unlink()
        self.run_and_verify("get", keys[0], "--proof")
        self.path("v").write_text("v")
        self.assertEqual(self.demands("--value", self.path("v")), 0)
        unproven = self.cluster.cairn("get", keys[0], "--cluster-key", self.cluster_key())
        self.assertEqual(unproven.code, 2, unproven)

    def test_a_refresh_after_pruning_keeps_the_receipt_with_the_outcome(self):
        outcome = self.run_and_verify("put", "k", "v", "--receipt")["outcome"]
        self.cluster.put("later", "v")
        base = self.cluster.cairn("prune", "--yes", "--json").json["base"]
        wait_until("all nodes have pruned",
                   lambda: {report["base"] for report in self.cluster.settle()} == {base})
        self.assertIsNone(self.run_and_verify("receipt", "refresh")["outcome"])
        self.assertEqual(self.verdict(self.path("proof.outcome").read_bytes())["outcome"], outcome)
        self.assertEqual(pairs_of(self.run_and_verify("get", "k", "--proof")), [("k", "v")])

    def test_a_bare_majority_proves_the_largest_value(self):
        self.cluster.kill(self.cluster.follower())
        largest = "x" * (1552 << 10)
        self.assertEqual(self.cluster.cairn("put", "k", "-", stdin=largest.encode()).code, 0)
        self.assertEqual(pairs_of(self.run_and_verify("get", "k", "--proof")), [("k", largest)])
        self.assertIsNotNone(self.run_and_verify("receipt", "--of", "k", "-o")["outcome"])

    def test_the_story_of_a_permission_that_did_not_exist(self):
        page = (ROOT / "docs/use/proofs.md").read_text("utf-8")
        story = page.split("## Prove that a permission did not exist")[1].split("\n## ")[0]
        steps = re.findall(r"^    \$ cairn (.*)\n((?:    [^$].*\n)*)", story, re.M)
        self.assertEqual(len(steps), 4)
        for command, shown in steps:
            words = [word.replace("cairn/51c3…", self.cluster_key()).replace(
                "bob.proof", str(self.path("bob.proof"))) for word in shlex.split(command)]
            done = self.cluster.cairn(*words)
            self.assertEqual(done.code, 0, done)
            for line in shown.splitlines():
                if line.split()[0] not in ("decided", "block", "head", "the"):
                    self.assertIn(line[4:], done.text)


class ProofsOverHttp(WithProofs, WithTokens, ProcessTest):
    def test_both_ports_serve_proofs_within_the_rights_of_the_caller(self):
        for key in ("billing/1", "billing/2", "secret"):
            self.assertEqual(self.ask(f"/put?key={key}", "admin", b"v")[0], 200)
        for port in (self.cluster.http_port(1), self.cluster.etcd_port(1)):
            for query, pairs in (
                ("prefix=billing/", [("billing/1", "v"), ("billing/2", "v")]),
                ("prefix=billing/&from=billing/2&hash_only=1", [("billing/2", None)]),
                ("key=billing/2&revision=2", []),
            ):
                status, file = self.ask(f"/proof?{query}", "billing", port=port)
                self.assertEqual(status, 200, file)
                self.assertEqual(pairs_of(self.verdict(file.encode())), pairs)
            for query, who, status in (
                ("key=secret", "billing", 403), ("prefix=", "billing", 403), ("key=a", None, 401),
                ("", "admin", 400), ("key=a&prefix=a", "admin", 400), ("key=", "admin", 400),
                ("prefix=b&from=a", "admin", 400), ("key=a&revision=99", "admin", 400),
            ):
                self.assertEqual(self.ask(f"/proof?{query}", who, port=port)[0], status, query)

    def test_the_end_of_a_lease_shows_no_key_outside_the_prefixes(self):
        etcd = self.cluster.etcd_port(1)

        def call(path, who, **body):
            status, reply = self.ask(f"/v3/{path}", who, json.dumps(body).encode(), etcd)
            self.assertEqual(status, 200, reply)
            return json.loads(reply)

        lease = call("lease/grant", "billing", TTL=600)["ID"]
        for key in ("billing/1", "billing/secret"):
            call("kv/put", "billing", key=encoded(key), value=encoded("v"), lease=lease)
        revision = call("lease/revoke", "billing", ID=lease)["header"]["revision"]
        config = self.cluster.config
        config.write_text(config.read_text().replace('["billing/"]', '["billing/1"]'))
        self.assertEqual(self.cluster.cairn("keys", "reload").code, 0)
        outcomes = {}
        for who in ("admin", "billing"):
            file = self.ask(f"/receipt?key=billing/1&revision={revision}", who)[1]
            outcomes[who] = self.verdict(file.encode())["outcome"]
        self.assertEqual([change["key"] for change in outcomes["admin"]["changes"]],
                         ["billing/1", "billing/secret"])
        self.assertIsNone(outcomes["billing"])
