"""Transactions, conditions and large deletes, as people type them."""

import concurrent.futures
import json

from harness.case import SharedClusterTest
from harness.cluster import wait_until


class Transactions(SharedClusterTest):
    def txn(self, text, *words):
        return self.cluster.cairn("txn", *words, stdin=text.encode())

    def test_a_condition_that_fails_changes_nothing_and_says_what_is_there(self):
        self.assertEqual(self.cluster.cairn("put", "k", "one", "--if-absent").code, 0)
        refused = self.cluster.cairn("put", "k", "two", "--if-absent")
        self.assertEqual(refused.code, 3, refused)
        self.assertIn('"k" has revision', refused.err)
        entry = self.cluster.cairn("get", "k", "--json").json["entry"]
        self.assertEqual(entry["version"], 1)
        revision = str(entry["revision"])
        swapped = self.cluster.cairn("put", "k", "two", "--if-revision", revision, "--prev")
        self.assertEqual((swapped.code, swapped.text), (0, '"k" = "one"\n'))
        self.assertEqual(self.cluster.cairn("del", "k", "--if-revision", revision).code, 3)
        self.assertEqual(self.cluster.cairn("cas", "k", "two", "three").code, 0)
        self.assertEqual(self.cluster.cairn("get", "k").text, "three\n")

    def test_a_transaction_runs_one_of_its_branches(self):
        text = 'version("t/a") = 0\n\nput t/a 1\nput t/b 2\n\nget t/ --prefix\n'
        self.assertEqual(self.txn(text).code, 0)
        again = self.txn(text)
        self.assertEqual((again.code, again.text), (3, '"t/a" = "1"\n"t/b" = "2"\n'))
        wrong = self.txn("nonsense")
        self.assertEqual(wrong.code, 2)
        self.assertIn("line 1", wrong.err)

    def test_a_variable_that_is_not_set_changes_nothing(self):
        self.cluster.put("unset", "kept")
        for words in (("put", "unset", "v", "--lease", ""), ("del", "unset", "--to", "")):
            self.assertEqual(self.cluster.cairn(*words).code, 2, words)
        self.assertEqual(self.txn('{"then": [{"del": "unset", "to": ""}]}').code, 2)
        self.assertEqual(self.cluster.get("unset"), b"kept")

    def test_a_benchmark_overwrites_and_deletes_only_its_own_keys(self):
        def bench(*words, code=0):
            done = self.cluster.cairn("bench", "--keys", "20", "--warmup", "0", "--seconds", "0.1",
                                      *words)
            self.assertEqual(done.code, code, done)
            return done

        def stored():
            return self.cluster.cairn("get", "bench-", "--prefix", "--json").lines

        for key in ("bench-mark", "bench-0000000003/config", "bench-0000000007"):
            self.cluster.put(key, "mine")
        before = stored()
        bench("--fill")
        self.assertIn("bench-0000000007", bench("--fill", "--keep", code=2).err)
        self.assertEqual(stored(), before)

        self.cluster.cairn("del", "bench-0000000007")
        for _ in range(2):
            bench("--fill", "--keep")
        before = stored()
        self.assertEqual(len(before), 22)
        for op in ("get", "mix", "put"):
            self.assertEqual(bench("--op", op, "--json").json["not_found"], 0)
        self.assertEqual(stored(), before)

    def test_a_benchmark_leaves_the_keys_of_one_that_still_runs(self):
        def count():
            return int(self.cluster.cairn("get", "bench-", "--prefix", "--count").text)

        words = ("bench", "--keys", "20", "--fill", "--op", "get", "--warmup", "0", "--rate", "20")
        before = count()
        running = self.cluster.start_client(*words, "--seconds", "600")
        self.addCleanup(self.cluster.cairn, "del", "bench-x", "--prefix")
        self.addCleanup(running.kill)
        wait_until("the first benchmark has filled its keys", lambda: count() == before + 20)
        self.assertEqual(self.cluster.cairn(*words, "--seconds", "0.1").code, 0)
        self.assertEqual(count(), before + 20)

    def test_a_long_value_is_shown_whole(self):
        value = "long" * 100
        self.cluster.put("whole", value)
        self.assertIn(value, self.cluster.cairn("history", "whole").text)
        self.assertIn(value, self.cluster.cairn("cas", "whole", "other", "new").err)

    def fill(self, keys, value):
        lines = "".join(f"put {key} {value}\n" for key in keys)
        self.assertEqual(self.cluster.cairn("batch", stdin=lines.encode()).code, 0)

    def test_a_result_without_room_is_completed_or_fails(self):
        keys = [f"cut/{number:04}" for number in range(1000)]
        self.fill(keys, "v" * 1000)
        for command in ("txn", "batch"):
            for options, count in (("", 1000), ("--limit 3", 3), ("--limit 900", 900)):
                done = self.cluster.cairn(command, stdin=f"\nget cut/ --prefix {options}".encode())
                self.assertEqual((done.code, done.text.count("\n")), (0, count), done.err)
            write = b'{"then": [{"put": "beside", "value": ""}, {"get": "cut/", "prefix": true}]}'
            done = self.cluster.cairn(command, "--json", stdin=write)
            self.assertEqual((done.code, done.lines[-1]["ok"]), (8, False), done.err)
            self.assertIn("not complete", done.lines[-1]["message"])
        deleted = self.cluster.cairn("del", "cut/", "--prefix", "--prev", "--json").json
        self.assertEqual([entry["key"] for entry in deleted["previous"]], keys)

    def test_a_large_range_of_the_longest_keys_is_deleted(self):
        self.fill((f"long/{number:04091}" for number in range(2100)), "v")
        self.assertEqual(self.cluster.cairn("del", "long/", "--prefix", "--json").json["deleted"], 2100)

    def test_the_limits_that_large_values_meet_are_named(self):
        value = b"v" * (1 << 20)
        for number in range(9):
            self.assertEqual(self.cluster.cairn("put", f"big/{number}", "-", stdin=value).code, 0)
        with self.subTest("a count"):
            self.assertEqual(self.txn("\nget big/ --prefix --count\n").text, "9\n")
            self.assertIn("8 MiB", self.txn("\nput beside 1\nget big/ --prefix --count\n").err)
        with self.subTest("a put with an option"):
            refused = self.cluster.cairn("put", "big/0", "-", "--prev", stdin=bytes(1552 << 10))
            self.assertIn("keys, values and options", refused.err)
        deleted = self.cluster.cairn("del", "big/", "--prefix", "--json").json
        self.assertEqual((deleted["key"], deleted["deleted"]), ("big/", 9))

    def test_a_deletion_has_no_revision_of_creation(self):
        self.cluster.cairn("put", "gone", "x")
        self.cluster.cairn("del", "gone")
        deletion, put = self.cluster.cairn("history", "gone", "--json").lines
        self.assertEqual((deletion["created"], put["created"]), (0, put["revision"]))

    def test_each_increment_of_a_contended_counter_counts_once(self):
        self.cluster.cairn("put", "counter", "0")

        def count(times):
            while times > 0:
                old = self.cluster.cairn("get", "counter").text.strip()
                times -= self.cluster.cairn("cas", "counter", old, str(int(old) + 1)).code == 0

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(count, [5] * 4))
        self.assertEqual(self.cluster.cairn("get", "counter").text, "20\n")

    def test_a_range_of_any_size_is_deleted(self):
        for part in range(40):
            puts = [{"put": f"many/{part:02}/{i:03}", "value": ""} for i in range(128)]
            self.assertEqual(self.txn(json.dumps({"then": puts})).code, 0)
        self.can_be_read_backwards("many/")
        deleted = self.cluster.cairn("del", "many/", "--prefix", "--json").json
        self.assertEqual(deleted["deleted"], 5120)
        self.assertEqual(self.cluster.cairn("get", "many/", "--prefix", "--count").text, "0\n")
        self.assertEqual(self.cluster.cairn("del", "many/", "--prefix").code, 3)

    def can_be_read_backwards(self, prefix):
        def keys(*words):
            read = self.cluster.cairn("get", prefix, "--prefix", "--keys-only", "--json", *words)
            return [entry["key"] for entry in read.lines]

        forwards = keys()
        self.assertEqual(keys("--descending"), forwards[::-1])
        self.assertEqual(keys("--descending", "--limit", "3"), forwards[:-4:-1])
        for order, left_out in (((), forwards[3]), (("--descending",), forwards[-4])):
            read = self.cluster.cairn("get", prefix, "--prefix", "--limit", "3", "--json", *order)
            self.assertEqual(read.lines[-1]["more"]["next"], left_out)

    def test_a_key_with_a_time_to_live_vanishes_and_leaves_no_lease(self):
        put = self.cluster.cairn("put", "short", "x", "--ttl", "4", "--json").json
        self.assertEqual(self.cluster.cairn("get", "short", "--json").json["entry"]["lease"], put["lease"])
        refused = self.cluster.cairn("put", "short", "y", "--ttl", "1000", "--if-absent", "--json")
        self.assertEqual((refused.code, "lease" in refused.json), (3, False))
        wait_until("the key vanishes", lambda: self.cluster.cairn("get", "short").code == 3)
        self.assertEqual(self.cluster.cairn("lease", "list").text, "")
