"""Exit codes and HTTP statuses show whether a write was applied, also if a later step fails."""

import json
import os
import unittest

from harness.case import ProcessTest, SharedClusterTest
from harness.cluster import wait_until
from process.health_test import ask

FULL_OUTPUT = ("sh", "-c", 'exec "$@" >/dev/full', "sh")


class AppliedWrites(SharedClusterTest):
    size = 1

    def test_a_bad_path_for_the_receipt_is_refused_before_the_write(self):
        folder = self.cluster.directory
        for path in (folder / "missing/receipt", folder, folder / ("x" * 255)):
            done = self.cluster.cairn("put", "unwritten", "v", "--receipt", path)
            self.assertEqual(done.code, 2, done)
            self.assertIn("nothing was sent", done.err)
        self.assertIsNone(self.cluster.get("unwritten"))

    def test_a_proof_does_not_replace_a_pipe(self):
        self.cluster.put("proven", "v")
        path = self.cluster.directory / "pipe"
        os.mkfifo(path)
        for words in (("head",), ("receipt", "--of", "proven")):
            done = self.cluster.cairn(*words, "-o", path)
            self.assertEqual(done.code, 2, done)
            self.assertIn("not a regular file", done.err)
        self.assertTrue(path.is_fifo())

    def test_a_write_without_its_receipt_has_an_exit_code_of_its_own(self):
        other_key = self.make_cluster(1).form().cairn("key").text.strip()
        path = self.cluster.directory / "receipt"
        done = self.cluster.cairn("put", "k", "v", "--receipt", path, "--cluster-key", other_key)
        self.assertEqual(done.code, 8, done)
        self.assertIn("the write was applied", done.err)
        self.assertIn('cairn receipt --of "k" -o FILE', done.err)
        self.assertEqual(self.cluster.get("k"), b"v")
        done = self.cluster.cairn("put", "k", "w", "--if-absent", "--receipt", path)
        self.assertEqual(done.code, 3, done)
        self.assertEqual(list(self.cluster.directory.glob("receipt*")), [])
        self.assertEqual(self.cluster.cairn("receipt", "--of", "k", "-o", path).code, 0)

    def test_a_write_whose_output_is_lost_has_the_same_exit_code(self):
        for words in ("put a 1", "put a 2 --prev", "cas a 2 3", "txn", "del a", "del b --prefix",
                      "lease grant 60", "compact 2"):
            done = self.cluster.cairn(*words.split(), "--json", stdin=b"\nput b 1\n",
                                      wrap=FULL_OUTPUT)
            self.assertEqual(done.code, 8, done)
        self.assertEqual(self.cluster.cairn("del", "a", "--json", wrap=FULL_OUTPUT).code, 1)

    def test_the_other_branch_of_a_transaction_is_a_write_too(self):
        text = b'value("absent") = "x"\n\nget absent\n\nput other 1\n'
        self.assertEqual(self.cluster.cairn("txn", "--json", stdin=text).code, 3)
        self.assertEqual(self.cluster.cairn("txn", "--json", stdin=text, wrap=FULL_OUTPUT).code, 8)

    def test_a_transaction_that_wrote_nothing_is_not_reported_as_applied(self):
        self.cluster.put("read", "v")
        for text in (b"\nget read\n", b'value("read") = "x"\n\nput read 1\n\nget read\n',
                     b'value("read") = "v"\n\nget read\n\nput read 1\n',
                     b"\ndel absent\nget read\n"):
            for words in ((), ("--json",)):
                done = self.cluster.cairn("txn", *words, stdin=text, wrap=FULL_OUTPUT)
                self.assertEqual((done.code, "was applied" in done.err), (1, False), done)
        for words in ("cas read x y", "put read x --if-absent", "del absent --prefix",
                      "del absent --prev", "compact 99999", "lease revoke 0000000000000001"):
            done = self.cluster.cairn(*words.split(), "--json", wrap=FULL_OUTPUT)
            self.assertNotIn(done.code, (0, 8), done)
        done = self.cluster.cairn("txn", "--json", stdin=b"\ndel read\n", wrap=FULL_OUTPUT)
        self.assertEqual(done.code, 8, done)


class RefusedWritesAlone(ProcessTest):
    def test_a_post_without_a_majority_is_not_applied(self):
        cluster = self.make_cluster(3, http=True).form()
        port = cluster.http_port(1)
        cluster.kill(2, 3)
        wait_until("node 1 has no majority",
                   lambda: not json.loads(ask(port, "/status")[1])["quorum"])
        self.assertEqual(ask(port, "/put?key=k", "POST", b"v")[0], 503)
        cluster.start(2, 3)
        self.assertIsNone(cluster.get("k"))


if __name__ == "__main__":
    unittest.main()
