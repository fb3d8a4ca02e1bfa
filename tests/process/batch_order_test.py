"""A failed line of `cairn batch` stops later deletes, and a failed condition stops all lines."""

import itertools
import json

from harness.case import ProcessTest
from harness.cluster import PATIENCE

# Each line changes the existing key K, whose value is "old", or prints it.
HOLDS = '"compare":[{"key":"K","value":"old"}]'
FAILS = '"compare":[{"key":"K","version":0}]'
WITHOUT_DELETE = ["put K new", "put K new --prev", "get K", "get K --prefix",
                  '{"key":"K","value":"new value"}',
                  '{%s,"then":[{"put":"K","value":"new"}]}' % HOLDS]
WITH_DELETE = ["del K", "del K\ndel K/other", "del K --prev", "del K --prefix", '{"del":"K"}',
               '{%s,"then":[{"del":"K"}]}' % HOLDS, '{%s,"else":[{"del":"K"}]}' % FAILS,
               '{"then":[{"put":"K/other","value":""},{"txn":{"then":[{"del":"K"}]}}]}']
FAILED_CONDITIONS = ['{%s,"then":[{"put":"K","value":"new"}]}' % FAILS,
                     '{%s,"then":[{"del":"K"}],"else":[{"get":"K"}]}' % FAILS,
                     '{%s,"else":[{"put":"K","value":"old"}]}' % FAILS, '{%s,"then":[]}' % FAILS]


class BatchOrder(ProcessTest):
    def setUp(self):
        self.cluster = cluster = self.make_cluster(1)
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        self.key = cluster.directory / "app.key"
        table = cluster.cairn("keys", "new", "app", "--out", self.key).text
        with cluster.config.open("a", encoding="utf-8") as file:
            file.write(f"{table}prefixes = ['app/']\nappend_prefixes = ['log/']\n")
        cluster.form()

    def fill(self, keys):
        lines = "".join(f"put {key} old\n" for key in keys)
        self.assertEqual(self.cluster.cairn("batch", stdin=lines.encode()).code, 0)

    def batch(self, *lines):
        return self.cluster.cairn("batch", "--json", "--key", self.key,
                                  stdin="\n".join(lines).encode())

    def store(self):
        entries = self.cluster.cairn("get", "app/", "--prefix", "--json").lines
        return {entry["key"]: entry["value"] for entry in entries}

    def test_every_pair_of_lines_whose_first_fails(self):
        failures = [(line.replace("K", "denied"), 7) for line in WITHOUT_DELETE + WITH_DELETE]
        failures += [(line.replace("K", "app/first"), 3) for line in FAILED_CONDITIONS]
        failures += [("put log/exists new", 7), ("put app/first new --lease 1", 3),
                     ("put app/absent --ignore-value", 3)]
        pairs = list(itertools.product(failures, WITHOUT_DELETE + WITH_DELETE))
        keys = [f"app/{number:04}" for number in range(len(pairs))]
        self.fill(["app/first", "log/exists", *keys])
        runs = [(key, first, code, second, self.batch(first, second.replace("K", key)))
                for key, ((first, code), second) in zip(keys, pairs)]
        store = self.store()
        for key, first, code, second, done in runs:
            with self.subTest(first=first, second=second):
                self.assertEqual(done.code, code, done)
                self.assertIn("line 1: ", done.lines[-1]["message"])
                has_run = store.get(key) != "old" or key in done.text
                if second in WITH_DELETE or "compare" in first:
                    self.assertFalse(has_run, done)
                elif (first, second) == ("put denied new", "put K new"):
                    self.assertTrue(has_run, "plain puts run concurrently")

    def test_a_move_deletes_its_source_only_if_the_condition_holds(self):
        move = {"compare": [{"key": "app/new", "version": 0}],
                "then": [{"put": "app/new", "value": "moved"}], "else": [{"get": "app/new"}]}
        self.fill(["app/a", "app/b"])
        self.assertEqual(self.batch(json.dumps(move), "", "del app/a").code, 0)
        done = self.batch(json.dumps(move), "", "del app/b")
        self.assertEqual((done.code, done.lines[0]), (3, {"key": "app/new", "value": "moved"}))
        self.assertEqual(self.store(), {"app/b": "old", "app/new": "moved"})
        # The condition of a nested transaction only selects a branch, as in `cairn txn`.
        self.assertEqual(self.batch(json.dumps({"txn": move}), "del app/b").code, 0)
        self.assertEqual(self.store(), {"app/new": "moved"})

    def test_a_run_of_deletes_shares_writes_and_ends_at_the_failed_line(self):
        keys = [f"app/{number:04}" for number in range(400)]
        deletes = [f"del {key}" for key in keys]
        self.fill(keys)
        before = self.cluster.put("mark", "")["revision"]
        report = self.batch(*deletes[:200], deletes[199], "del app/absent", "put app/0199 new").json
        self.assertEqual([report[name] for name in ("ok", "executed", "deleted", "not_found")],
                         [True, 203, 200, 2])
        self.assertLess(self.cluster.put("mark", "")["revision"] - before, 10)
        done = self.batch(*deletes[200:340], "del denied", *deletes[340:])
        self.assertEqual((done.code, done.json["deleted"]), (7, 140))
        self.assertIn("line 141: ", done.json["message"])
        self.assertEqual(self.store(), {"app/0199": "new"} | dict.fromkeys(keys[340:], "old"))

    def test_a_key_is_not_deleted_if_its_value_could_not_be_printed(self):
        self.fill(["app/a"])
        source = self.cluster.directory / "input"
        source.write_text("get app/a\ndel app/a\n")
        with source.open() as lines, open("/dev/full", "w", encoding="utf-8") as full:
            code = self.cluster.start_client("batch", stdin=lines, stdout=full).wait(PATIENCE)
        self.assertEqual((code, self.store()), (1, {"app/a": "old"}))
