"""`cairn txn` and `cairn batch` print a large range as they read it."""

import json
import pathlib
import re
import subprocess

from harness.case import ProcessTest
from harness.cluster import PATIENCE

KEYS = [f"k/{number:02}" for number in range(48)]
VALUE = "v" * 1_000_000


class StreamedReads(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(1).form()

    def fill(self, keys):
        lines = "".join(f"put {key} {VALUE}\n" for key in keys)
        self.assertEqual(self.cluster.cairn("batch", stdin=lines.encode()).code, 0)

    def start(self, *words, text=""):
        process = self.cluster.start_client(*words, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.addCleanup(process.stdout.close)
        with process.stdin as pipe:
            pipe.write(text.encode())
        return process

    def peak_kib(self, *words, text=""):
        """Measures while the command waits to print its last value."""
        process = self.start(*words, text=text)
        process.stdout.read((len(KEYS) - 1) * len(VALUE))
        status = pathlib.Path(f"/proc/{process.pid}/status").read_text("utf-8")
        self.assertGreater(len(process.stdout.read()), len(VALUE))
        self.assertEqual(process.wait(PATIENCE), 0)
        return int(re.search(r"VmHWM:\s*(\d+)", status)[1])

    def test_they_need_about_as_much_memory_as_get(self):
        self.fill(KEYS)
        bound = self.peak_kib("get", "k/", "--prefix") + len(KEYS) * len(VALUE) // 2048
        for words in (["batch"], ["batch", "--json"], ["txn"], ["txn", "--json"]):
            with self.subTest(words):
                self.assertLess(self.peak_kib(*words, text="\nget k/ --prefix"), bound)

    def test_all_gets_of_a_transaction_see_one_revision(self):
        keys = KEYS[:3]
        self.fill(keys)
        get = {"get": "k/", "prefix": True}
        then = [get, {"txn": {"then": [get | {"limit": 2}]}}, get | {"count_only": True}]
        process = self.start("txn", "--json", text=json.dumps({"then": then}))
        first = process.stdout.read(1)
        self.assertEqual(self.cluster.cairn("del", "k/", "--prefix").code, 0)
        report = json.loads(first + process.stdout.read())
        self.assertEqual((process.wait(PATIENCE), report["ok"]), (0, True))
        self.assertEqual([(part["count"], part["more"], [entry["key"] for entry in part["entries"]])
                          for part in report["results"]],
                         [(3, False, keys), (1, False, []), (2, True, keys[:2]), (3, False, [])])

    def test_a_range_that_is_compacted_before_it_is_read_fails_with_valid_json(self):
        self.fill(KEYS[:3])
        process = self.start("txn", "--json", text="\nget k/ --prefix\nget k/ --prefix")
        first = process.stdout.read(1)
        revision = self.cluster.put("other", "")["revision"]
        self.assertEqual(self.cluster.cairn("compact", str(revision)).code, 0)
        report = json.loads(first + process.stdout.read())
        self.assertEqual((process.wait(PATIENCE), report["ok"], report["results"][1]["more"]),
                         (1, False, True))
