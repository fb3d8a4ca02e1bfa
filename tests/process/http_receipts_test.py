"""GET /receipt at both HTTP ports."""

import base64
import hashlib
import http.client
import json
import pathlib
import re
import subprocess

from harness.case import ProcessTest
from harness.cluster import PROGRAM, clean_environment
from process.tokens_test import WithTokens, encoded
from harness.verifiers import ROOT, judge, python_verifier

LARGEST_VALUE = 1552 << 10


class HttpReceipts(WithTokens, ProcessTest):
    def ports(self):
        return self.cluster.http_port(1), self.cluster.etcd_port(1)

    def write(self, path, value=b""):
        status, reply = self.ask(path, "admin", value)
        self.assertEqual(status, 200, reply)
        return json.loads(reply)["revision"]

    def proven(self, queries):
        """What the receipts for these queries prove, at both ports."""
        replies = [self.ask(f"/receipt?{query}", "admin", port=port)
                   for port in self.ports() for query in queries]
        self.assertEqual([reply for reply in replies if reply[0] != 200], [])
        key = self.cluster.cairn("key").text.strip()
        verdicts = judge([text.encode() for _, text in replies], key)
        self.assertEqual([verdict for verdict in verdicts if not verdict["ok"]], [])
        requests = [verdict["request"] for verdict in verdicts]
        self.assertEqual(requests[:len(queries)], requests[len(queries):])
        return requests[:len(queries)]

    def test_each_version_and_each_delete_has_a_receipt(self):
        first = self.write("/put?key=k", b"1")
        other = self.write("/put?key=large", bytes(LARGEST_VALUE))
        second = self.write(f"/put?key=k&revision={first}", b"2")
        gone = self.write("/del?key=k")
        requests = self.proven([f"key=k&revision={at}" for at in (first, other, second, gone)])
        self.assertEqual([request["text"] for request in requests], [
            'put "k" = "1"', 'put "k" = "1"',
            f'txn if revision("k") = {first} then put "k" = "2" else nothing', 'del "k"'])
        shown, hidden = self.proven(["key=large", "key=large&hash_only=1"])
        self.assertEqual((len(shown["value"]), hidden["value"]), (LARGEST_VALUE, None))
        self.assertEqual(hidden["value_sha256"], hashlib.sha256(bytes(LARGEST_VALUE)).hexdigest())

    def test_no_outcome_gives_a_receipt_without_a_statement(self):
        def kind(receipt):
            return base64.b64decode(receipt.split()[2])[len("cairnprf") + 1]

        def saved_by(*words):
            if "refresh" not in words:
                (self.cluster.directory / "receipt").unlink(missing_ok=True)
            done = self.cluster.cairn(*words, self.cluster.directory / "receipt")
            self.assertEqual(done.code, 0, done)
            self.assertNotIn("does not show", done.err)
            return (self.cluster.directory / "receipt").read_bytes()

        self.assertEqual(kind(saved_by("put", "k", "v", "--receipt")), 4)
        receipts = [saved_by("receipt", "--no-outcome", "refresh"),
                    saved_by("receipt", "refresh"),
                    saved_by("put", "k", "v", "--no-outcome", "--receipt"),
                    saved_by("receipt", "--of", "k", "--no-outcome", "-o")]
        receipts += [self.ask("/receipt?key=k&no_outcome=1", "admin", port=port)[1].encode()
                     for port in self.ports()]
        self.assertEqual(list(map(kind, receipts)), [1] * 6)
        verdicts = judge(receipts, self.cluster.cairn("key").text.strip())
        self.assertEqual([verdict["ok"] for verdict in verdicts], [True] * 6)
        self.assertEqual(kind((self.cluster.directory / "receipt.outcome").read_bytes()), 4)

    def test_the_receipts_of_a_leased_key_name_the_lease(self):
        lease = self.cluster.cairn("lease", "grant", "600", "--json").json["id"]
        put = self.cluster.cairn("put", "k", "v", "--lease", lease, "--json").json["revision"]
        self.assertEqual(self.cluster.cairn("lease", "revoke", lease).code, 0)
        requests = self.proven([f"key=k&revision={at}" for at in (put, put + 1)])
        self.assertEqual([request["text"] for request in requests],
                         [f'txn put "k" = "v" with lease {lease}', f"revoke {lease}"])

    def test_a_delete_does_not_pass_for_an_empty_value(self):
        self.write("/put?key=k", b"1")
        gone = self.write("/del?key=k")
        receipt, empty = self.cluster.directory / "receipt", self.cluster.directory / "empty"
        receipt.write_text(self.ask(f"/receipt?key=k&revision={gone}", "admin")[1], "utf-8")
        empty.touch()
        words = [receipt, "--key", "k", "--cluster-key", self.cluster.cairn("key").text.strip()]
        for command in ([PROGRAM, "prove", "verify"], python_verifier()):
            codes = [subprocess.run([*command, *words, *more], capture_output=True,
                                    env=clean_environment()).returncode
                     for more in ([], ["--value", empty])]
            self.assertEqual(codes, [0, 6], command)

    def test_refusals_have_a_status_and_a_reason(self):
        self.write("/put?key=billing/1", b"1")
        old = self.write("/put?key=secret", b"1")
        self.write("/put?key=secret", b"2")
        newest = self.write("/put?key=late", b"1")
        both = {"success": [{"request_put": {"key": encoded(key), "value": encoded("3")}}
                            for key in ("billing/2", "other")]}
        etcd = self.cluster.etcd_port(1)
        self.assertEqual(self.ask("/v3/kv/txn", "admin", json.dumps(both).encode(), etcd)[0], 200)
        self.assertEqual(self.cluster.cairn("compact", str(old + 1)).code, 0)
        for port in self.ports():
            for query, who, status, reason in (
                ("key=billing/1", "billing", 200, "c2sp.org/tlog-proof"),
                ("key=billing/1", None, 401, "token"),
                ("key=secret", "billing", 403, "billing"),
                ("key=billing/2", "billing", 403, "all of its keys"),
                ("key=none", "admin", 404, "name a revision"),
                (f"key=late&revision={newest - 1}", "admin", 404, "no version up to"),
                ("key=late&revision=999", "admin", 400, "has not reached revision 999"),
                (f"key=secret&revision={old}", "admin", 410, "compacted"),
                ("key=late&revison=2", "admin", 400, "revision"),
                ("key=late&revision=x", "admin", 400, "revision"),
                ("", "admin", 400, "the key is empty"),
            ):
                got, text = self.ask(f"/receipt?{query}", who, port=port)
                self.assertEqual((got, reason in text), (status, True), (query, text))
            self.assertEqual(self.ask("/receipt?key=late", "admin", b"", port)[0], 405)


class ReceiptsWithoutKeys(ProcessTest):
    def test_a_page_can_not_read_a_receipt_by_dns_rebinding(self):
        cluster = self.make_cluster(1, http=True, etcd=True).form()
        cluster.put("k", "v")
        for port in (cluster.http_port(1), cluster.etcd_port(1)):
            for host, status in (("127.0.0.1", 200), ("localhost", 200), ("other.example", 403)):
                connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
                self.addCleanup(connection.close)
                connection.request("GET", "/receipt?key=k", headers={"Host": f"{host}:{port}"})
                self.assertEqual(connection.getresponse().status, status, (port, host))

    def test_the_example_of_the_manual_keeps_and_verifies_a_receipt(self):
        cluster = self.make_cluster(3, etcd=True).form()
        page = (ROOT / "docs/use/proofs.md").read_text("utf-8")
        example = re.search(r"```python\n(.*?)```", page, re.S)[1]
        example = example.replace("127.0.0.1:2379", f"127.0.0.1:{cluster.etcd_port(2)}")
        python, _, verifier = python_verifier()
        done = subprocess.run(
            [python, "-B", "-c", example], cwd=cluster.directory, capture_output=True, text=True,
            env={"PYTHONPATH": str(verifier.parent),
                 "CAIRN_CLUSTER_KEY": cluster.cairn("key").text.strip()})
        self.assertEqual(done.stdout, 'put "contract" = "signed"\n', done.stderr)
        self.assertTrue(pathlib.Path(cluster.directory, "contract.proof").exists())
