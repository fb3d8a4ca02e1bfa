"""Proofs of all puts and deletes under a prefix, and heads over HTTP."""

import pathlib
import re
import shutil

from harness.case import ProcessTest
from harness.cluster import wait_until
from process.statements_test import WithProofs
from process.tokens_test import WithTokens
from harness.verifiers import ROOT, exit_code, judge


def events_of(changes):
    return [(item["op"], item["key"], item["value"]) for item in changes["items"]]


class StoredChangeProof(ProcessTest):
    def test_the_first_proof_of_changes_holds(self):
        folder = ROOT / "tests/upgrade/statements"
        key = (folder / "changes-cluster-key.txt").read_text().strip()
        (verdict,) = judge([(folder / "changes.proof").read_bytes()], key)
        self.assertEqual(events_of(verdict["changes"]), [
            ("put", "log/1", "first"), ("put", "log/2", "second"), ("del", "log/1", None)])


class ChangeProofs(WithProofs, ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(3).form()

    def run_ok(self, *words, **options):
        done = self.cluster.cairn(*words, **options)
        self.assertEqual(done.code, 0, done)
        return done

    def changes(self, *words):
        return self.run_and_verify("history", "log/", "--prefix", *words, "--proof")["changes"]

    def assert_refused(self, code, reason, *words):
        done = self.cluster.cairn("history", "log/", "--prefix", "--proof", self.path("no"), *words)
        self.assertEqual((done.code, reason in done.err), (code, True), done)
        self.assertFalse(self.path("no").exists())

    def replace_directories(self, *words):
        """Restarts the cluster on the directories that the command makes."""
        self.cluster.stop()
        done = self.run_ok(*words, "--out", self.path("new"))
        for node in self.cluster.nodes.values():
            shutil.rmtree(node.data)
        self.cluster.take_directories(self.path("new"))
        self.cluster.start()
        self.cluster.settle()
        return done

    def test_every_change_is_proven_after_a_compaction_and_until_a_prune(self):
        self.cluster.put("log/1", "a")
        self.cluster.put("other", "b")
        self.assertEqual(self.cluster.cairn("put", "log/1", "lost", "--if-absent").code, 3)
        self.run_ok("txn", stdin=b"\nput log/2 c\ndel log/1\n")
        self.cluster.put("log/3", "d", "--ttl", "2")
        wait_until("the lease has expired", lambda: self.cluster.cairn("get", "log/3").code == 3)
        self.run_ok("compact", "6")
        events = [("put", "log/1", "a"), ("put", "log/2", "c"), ("del", "log/1", None),
                  ("put", "log/3", "d"), ("del", "log/3", None)]
        self.assertEqual(events_of(self.changes()), events)
        self.assertEqual(self.demands("--append-only"), 6)
        self.assertEqual(events_of(self.changes("--from", "4", "--at", "5")), events[1:4])
        self.assertEqual(events_of(self.changes("--at", "3", "--hash-only")),
                         [("put", "log/1", None)])
        self.assertEqual([self.demands("--append-only", *at) for at in ((), ("--at", "3"))], [6, 0])
        self.assertEqual(list(self.cluster.directory.rglob("versions")), [], "no index is started")
        self.assert_refused(2, "has not reached", "--at", "99")
        self.assert_refused(2, "begins after", "--from", "99")

        self.run_ok("prune", "--yes")
        self.cluster.put("log/4", "e")
        rest = self.changes()
        self.assertEqual((rest["begin"]["revision"], events_of(rest)), (7, [("put", "log/4", "e")]))
        self.assertEqual(self.demands("--append-only"), 6)
        self.assert_refused(3, "before revision 7 are pruned", "--from", "6")
        self.assert_refused(3, "before revision 7 are pruned", "--at", "3")

    def test_a_part_ends_within_a_long_delete(self):
        keys = [f"log/{n:04}" + "k" * 1000 for n in range(1000)]
        self.batch((key, "v") for key in keys)
        self.run_ok("del", "log/", "--prefix")
        done = self.run_ok("history", "log/", "--prefix", "--proof", self.path(), "--json")
        files = [pathlib.Path(name).read_bytes() for name in done.json["files"]]
        first, second = (verdict["changes"] for verdict in judge(files, self.cluster_key()))
        self.assertGreater(second["begin"]["offset"], 0)
        events = events_of(first) + events_of(second)
        self.assertEqual(sorted(events[:1000]), [("put", key, "v") for key in keys])
        self.assertEqual(events[1000:], [("del", key, None) for key in keys])

    def test_a_span_names_the_restore_that_it_crosses(self):
        self.cluster.put("log/1", "kept")
        key = self.cluster_key()
        self.run_ok("backup", self.path("backup"))
        self.cluster.put("log/2", "lost")
        done = self.replace_directories("restore", self.path("backup"))
        recovery = re.search(r"--accept-recovery (\d+:\w+)", done.text + done.err)[1]
        self.cluster.put("log/3", "new")
        self.run_ok("history", "log/", "--prefix", "--proof", self.path(),
                    "--accept-recovery", recovery)
        changes = judge([self.path().read_bytes()], key, [recovery])[0]["changes"]
        self.assertEqual(events_of(changes), [("put", "log/1", "kept"), ("put", "log/3", "new")])
        self.assertEqual(changes["skipped_after"], 2)
        trusted = (self.path(), "--cluster-key", key, "--accept-recovery", recovery)
        self.assertEqual([exit_code(*trusted), exit_code(*trusted, "--append-only")], [0, 6])
        self.assert_refused(3, "a restore skipped", "--at", "3")

        advice = self.cluster.cairn("prove", "verify", *trusted, "--append-only").err
        first, gap = re.search(r"--from (\d+), .* --accept-gap (1-\d+)", advice).groups()
        self.run_ok("head", "-o", self.path("start"), "--accept-recovery", recovery)
        after = ("--after", self.path("start"), "--accept-recovery", recovery)
        self.run_ok("history", "log/", "--prefix", "--proof", self.path("new"), "--from", first,
                    *after)
        self.assertEqual(exit_code(self.path("new"), "--cluster-key", key, *after, "--append-only",
                                   "--accept-gap", gap), 0)

    def test_overwriting_an_imported_key_does_not_pass_for_an_append(self):
        self.cluster.put("log/1", "old")
        self.path("export").write_bytes(self.run_ok("export").out)
        self.replace_directories("import", self.path("export"), "--skip")
        self.cluster.put("log/1", "new")
        self.assertEqual(events_of(self.changes()), [("put", "log/1", "new")])
        self.assertEqual(self.demands("--append-only"), 6)
        self.assert_refused(3, "import", "--from", "1")


class ChangeProofsOverHttp(WithProofs, WithTokens, ProcessTest):
    def fetch(self, path, port):
        status, file = self.ask(path, "billing", port=port)
        self.assertEqual(status, 200, file)
        return file.encode()

    def test_both_ports_serve_changes_with_their_authors(self):
        for path, who, body in (("put", "billing", b"v"), ("del", "admin", b"")):
            self.assertEqual(self.ask(f"/{path}?key=billing/1", who, body)[0], 200)
        query = "/proof?prefix=billing/&changes=1"
        for port in (self.cluster.http_port(1), self.cluster.etcd_port(1)):
            put, delete = self.verdict(self.fetch(query, port))["changes"]["items"]
            self.assertEqual(len({put["author"], delete["author"], None}), 3)
            rest = self.verdict(self.fetch(query + "&from_revision=2&offset=1", port))
            self.assertEqual(rest["changes"]["items"], [delete])
            status, error = self.ask("/proof?prefix=bill&changes=1", "billing", port=port)
            self.assertEqual((status, "billing/" in error), (403, True), error)
            for wrong in (query + "&offset=1", query + "&from=billing/1", query + "x",
                          query + f"&from_revision={2**64 - 1}", "/head?since=-1",
                          "/proof?prefix=billing/&from_revision=1", "/head?size=1"):
                self.assertEqual(self.ask(wrong, "billing", port=port)[0], 400, wrong)

    def test_a_head_continues_the_one_of_the_given_size(self):
        self.path("old").write_bytes(self.fetch("/head", self.cluster.http_port(1)))
        size = self.verdict(self.path("old").read_bytes())["size"]
        self.cluster.put("k", "v")
        self.path("new").write_bytes(self.fetch(f"/head?since={size}", self.cluster.etcd_port(1)))
        done = self.cluster.cairn("head", "check", self.path("old"), self.path("new"),
                                  "--cluster-key", self.cluster_key())
        self.assertIn(f"continues that of {size} blocks", done.text)
        self.assertEqual(self.ask("/head", None)[0], 401)
