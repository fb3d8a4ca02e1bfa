"""`cairn batch` reads the JSON of etcdctl, Consul and `cairn get`, and never guesses."""

import itertools
import json
import subprocess

from harness.case import ProcessTest
from harness.cluster import PATIENCE, wait_until
from harness.etcd_port import EtcdPort, b64

KEYS = {"app/city": "New York", "app/color": "green", "app/empty": ""}
REVISIONS = {"create_revision": 3, "mod_revision": 3, "version": 1}
KVS = [{"key": b64(key), **REVISIONS, **({"value": b64(value)} if value else {})}
       for key, value in KEYS.items()]
ETCD = {"header": {"revision": 5}, "kvs": KVS, "count": 3}
PAIRS = [{"key": key, "value": b64(value)} for key, value in KEYS.items()]
CONSUL = [{"key": key, "flags": 0, "value": b64(value)} for key, value in KEYS.items()]
AMBIGUOUS = {"keys": {}, "code": 2, "message": "--values"}


def reverse(entry):
    return dict(reversed(entry.items()))


def lines(objects, **options):
    return "".join(json.dumps(each, **options) + "\n" for each in objects)


class BatchFormats(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(1, etcd=True).form()

    def check(self, text, keys, code=0, message="", values=None):
        """Runs the batch on an empty store, and compares the keys that it leaves."""
        self.assertIn(self.cluster.cairn("del", "!", "--from-key").code, (0, 3))
        done = self.cluster.cairn("batch", *["--values", values] * bool(values),
                                  stdin=text.encode())
        stored = self.cluster.cairn("get", "!", "--from-key", "--json").lines
        self.assertEqual({each["key"]: each["value"] for each in stored}, keys, done)
        self.assertEqual((done.code, message in done.err), (code, True), done)
        return stored

    def test_a_form_with_a_field_of_its_own_loads_with_its_fields_in_any_order(self):
        scoped = [pair | {"namespace": "team", "partition": "eu"} for pair in PAIRS]
        for objects in ([ETCD], [reverse(ETCD | {"kvs": list(map(reverse, KVS))})], CONSUL,
                        [CONSUL], [list(map(reverse, CONSUL))], [scoped]):
            for options in ({}, {"indent": "\t", "sort_keys": True}):
                self.check(lines(objects, **options), KEYS)
        self.check(self.cluster.cairn("get", "app/", "--prefix", "--json").text, KEYS)
        self.check("".join(self.cluster.cairn("get", key, "--json").text for key in KEYS), KEYS)
        self.check(lines([{"header": {"revision": 1}}, []]), {})
        self.check(lines([[{"key": '"]}\\', "flags": 0, "value": ""}]], indent=1), {'"]}\\': ""})
        self.check(lines([scoped[0], scoped[0] | {"namespace": "other", "value": ""}]),
                   {"app/city": "New York"}, 2, "more than one namespace")

    def test_entries_whose_values_are_all_base64_are_refused_without_the_option(self):
        for values in (["ZGV2", "NDQz"], ["3q2+78r+8A3erb7v", "gIGCg4SFhoeI"], ["Rome", "true"],
                       [b64("New York"), b64("green")]):
            keys = {f"k{i}": value for i, value in enumerate(values)}
            pairs = [{"key": key, "value": value} for key, value in keys.items()]
            for objects in (pairs, [pairs], [keys]):
                with self.subTest(objects):
                    self.check(lines(objects), **AMBIGUOUS)
        self.check(lines([{"key": b64("app/city"), "value": b64("New York")}]), **AMBIGUOUS)

    def test_the_option_names_the_form(self):
        encoded = {pair["key"]: pair["value"] for pair in PAIRS}
        for objects in (PAIRS, [PAIRS], [encoded], [CONSUL]):
            self.check(lines(objects), KEYS, values="base64")
            self.check(lines(objects), encoded, values="text")
        self.check(lines({"key": kv["key"], "value": kv.get("value")} for kv in KVS), KEYS,
                   values="etcd")
        self.check(lines([{"port": 8080}]), {"port": "8080"}, values="base64")
        self.check(lines([[{"key": "a", "value": "New York"}]]), {}, 2, "not base64", "base64")

    def test_one_value_that_is_not_base64_makes_all_entries_text(self):
        keys = {"a": b64("green"), "b": "true", "c": "New York", "d": "Rome"}
        pairs = [{"key": key, "value": value} for key, value in keys.items()]
        for objects in (pairs, [pairs], [keys]):
            self.check(lines(objects), keys)

    def test_lines_behind_an_ambiguous_entry_wait_for_it_and_keep_their_order(self):
        text = 'put a 1\n{"key":"b","value":"Rome"}\n\nput b 2\ndel a\n'
        self.check(text, {}, 2, "line 2: the entries may be")
        self.check(text + '{"key":"c","value":"x"}', {"b": "2", "c": "x"})

    def test_an_ambiguous_entry_at_the_end_of_a_long_file_stores_nothing(self) -> None:
        file = self.cluster.directory / "input"
        file.write_text("".join(f"put k{i} {'x' * 100_000}\n\n" for i in range(100)) + lines(PAIRS))
        with file.open() as text:
            self.assertEqual(self.cluster.start_client("batch", stdin=text).wait(PATIENCE), 2)
        self.assertIsNone(self.cluster.get("k0"))

    def test_a_pipe_that_has_paused_stores_nothing_from_an_ambiguous_entry_on(self) -> None:
        batch = self.cluster.start_client("batch", stdin=subprocess.PIPE)
        with batch.stdin as pipe:
            pipe.write(b"put a 1\n")
            pipe.flush()
            wait_until("the first line is executed", lambda: self.cluster.get("a"))
            pipe.write(b'{"key":"b","value":"Rome"}\nput c 1\n')
        self.assertEqual((batch.wait(PATIENCE), *map(self.cluster.get, "bc")), (2, None, None))

    def test_flags_of_consul_are_refused_unless_they_are_0(self) -> None:
        flagged = [*CONSUL[:2], CONSUL[2] | {"flags": 0x2ddccbc058a50c18}]
        for values in (None, "base64", "text"):
            self.check(lines([flagged]), {}, 2, "element 3 of the JSON at line 1: cairn", values)
        self.check(lines(flagged), {}, 2, "line 3: cairn can't store the flags")

    def test_wrapped_base64_does_not_pass_for_text(self):
        self.check(lines([{"key": "a", "value": "ZGV2"}, {"key": "b", "value": "QUFB\nQUFB"}]),
                   **AMBIGUOUS)

    def test_base64_without_padding_does_not_pass_for_text(self):
        for value, extra in itertools.product(("New York", "true"), ({}, REVISIONS)):
            entries = [{"key": "a", "value": b64(value).rstrip("=")}, {"key": "b", "value": "ZGV2"}]
            self.check(lines(entry | extra for entry in entries), **AMBIGUOUS)

    def test_a_decoded_key_does_not_make_the_values_text(self):
        # The first key is also valid base64.
        keys = {"app/mode": "true", "app/home-town": "New York"}
        entries = [{"key": key, **REVISIONS, "value": b64(value)} for key, value in keys.items()]
        for step, values in itertools.product((1, -1), (None, "base64", "etcd")):
            self.check(lines(entries[::step]), {}, 2, "jq -c '.key |= @base64'", values)
        for first in ({"key": "app/none", **REVISIONS}, entries[0] | {"lease": 0}):
            self.check(lines([first, *entries]), {}, 2, "line 3: the key is not base64")
        self.check(lines(entry | {"key": b64(entry["key"])} for entry in entries), keys,
                   values="etcd")
        self.check(lines(entry | {"value": keys[entry["key"]]} for entry in entries), keys)

    def test_the_wait_for_a_value_that_is_not_base64_is_bounded(self):
        large = [{"key": f"k{i}", "value": "A" * 2**20} for i in range(65)]
        self.check(lines([*large, {"key": "a", "value": "x"}]), **AMBIGUOUS)

    def test_an_entry_that_was_added_to_a_list_has_the_form_of_the_list(self):
        for objects in ([[CONSUL[0], *PAIRS[1:]]], [[*PAIRS[:2], CONSUL[2]]],
                        [CONSUL[0], *PAIRS[1:]]):
            self.check(lines(objects), KEYS)
        self.check(lines([[*CONSUL, {"key": "x", "value": b64("dev")}]]), KEYS | {"x": "dev"})
        binary = "3q2+78r+8A3erb7v"
        self.check(lines([[*CONSUL, {"key": "x", "value": binary}]]),
                   KEYS | {"x": {"base64": binary}})
        self.check(lines([[*CONSUL, {"key": "x", "value": "New York"}]]), {}, 2, "not base64")
        self.check(lines([CONSUL, {"key": "x", "value": "true"}]), **AMBIGUOUS)

    def test_a_folder_of_consul_gets_an_empty_value(self):
        for folder in ({"flags": 0, "value": None}, {"flags": 0}, {"value": None}, {}):
            self.check(lines([[{"key": "app/", **folder}, *CONSUL]]), KEYS | {"app/": ""})
        # The output of a read with --keys-only must not empty its keys.
        for keys_only in ({"key": "app/"}, [{"key": "app/city"}]):
            self.check(lines([keys_only]), {}, 2)

    def test_an_object_of_keys_and_values_is_stored_if_it_is_the_whole_input(self):
        for indent in (None, 2):
            self.check("# settings\n" + lines([KEYS], indent=indent) + "\n", KEYS)
        self.check(lines([{"port": 8080, "debug": True, "b": {"base64": b64("x")}}]),
                   {"port": "8080", "debug": "true", "b": "x"})
        for keys in ({"net": "x"}, {"header": "Welcome"}):
            self.check(lines([keys]), keys)
        for value in (1.10, None, [1], {"b": "c"}):
            self.check(lines([KEYS | {"a": value}]), {}, 2, 'the value of "a"')
        self.check(lines([{"name": "a", "text": "b"}] * 2), {}, 2, "the whole input")
        for mistake in ({"pt": "a", "value": "b"}, {"header": {"a": "b"}}, {"delete": "a"}, [KEYS],
                        {"PUT": "a", "VALUE": "b"}, {"message": "Not Found", "status": 404},
                        {"Key": "a", "Value": "b"}, KEYS | {"end": "x"}):
            self.check(lines([mistake]), {}, 2)

    def test_a_large_object_is_read_in_linear_time(self):
        # A quadratic reader needs minutes, and fails by the harness's timeout.
        keys = {f"key/{number:06}": "x" for number in range(200_000)}
        self.check(lines([keys | {"last": None}]), {}, 2, 'the value of "last"')

    def test_a_key_keeps_its_lease_and_fails_if_the_lease_is_unknown(self):
        port = EtcdPort(self.cluster, 1)
        lease = int(port.call("lease/grant", {"TTL": 3600})["ID"])
        kvs = [KVS[0] | {"lease": lease}, KVS[1] | {"lease": lease + 1}]
        city = {"app/city": "New York"}
        self.check(lines([ETCD | {"kvs": kvs}]), city, 3, "element 2 of the JSON at line 1: this")
        self.check(lines(kvs), city, 3, 'remove its field "lease"')
        self.check(lines(port.call("kv/range", {"key": KVS[0]["key"]})["kvs"]), city)
        (entry,) = self.check(self.cluster.cairn("get", "app/city", "--json").text, city)
        self.assertEqual(int(entry["lease"], 16), lease)

    def test_the_keys_of_another_clusters_lease_share_a_new_lease(self):
        lease = {"lease": "1b6d0e2f5a9c4d73"}
        entries = [{"key": key, "value": value} | REVISIONS | lease for key, value in KEYS.items()]
        head = lines([{"cairn": 1, "revision": 3}, lease | {"ttl": 31536000}, *entries[:2]])
        # The empty line executes the first two keys before the third is read.
        stored = self.check(head + "\n" + lines([entries[2], {"end": 3}]), KEYS)
        (granted,) = self.cluster.cairn("lease", "list", "--json").lines
        self.assertEqual(({entry["lease"] for entry in stored}, granted["seconds"]),
                         ({granted["id"]}, 31536000))

    def test_an_entry_with_revisions_is_not_judged_by_the_order_of_its_fields(self):
        pair = {"key": KVS[0]["key"], "value": KVS[0]["value"]}
        keys = {pair["key"]: pair["value"]}
        for entry in (KVS[0], reverse(KVS[0]), pair | REVISIONS):
            self.check(lines([entry]), **AMBIGUOUS)
            self.check(lines([entry]), keys, values="text")
            self.check(lines([entry | {"lease": None}]), keys)
        self.check(lines(KVS), **AMBIGUOUS)
        for values in ("etcd", "base64"):
            self.check(lines(map(reverse, KVS)), KEYS, values=values)
        self.check(lines([{"key": "a", "value": "x"}, KVS[0]]), **AMBIGUOUS)

    def test_keys_without_values_are_stored_only_if_a_value_follows(self):
        self.check(lines(reversed(KVS)), KEYS)
        self.check("put a 1\n" + lines(KVS[2:]) + "put b 2\n", {}, 2, "line 2: etcd's keys")

    def test_a_truncated_list_fails(self):
        self.check(lines([ETCD | {"more": True}]), {}, 2, "truncated")
        self.check(lines([ETCD]), KEYS)
        part = self.cluster.cairn("get", "app/", "--prefix", "--limit", "1", "--json").text
        self.check(part, {}, 2, "truncated")

    def test_an_export_with_a_wrong_count_fails(self):
        entry = {"key": "a", "value": "Rome", **REVISIONS, "mod_revision": "3"}
        self.check(lines([{"cairn": 1, "revision": 3}, entry, {"end": 2}]), {"a": "Rome"}, 2,
                   "count differs")

    def test_broken_json_is_refused_with_a_next_step(self):
        consul = lines([CONSUL], indent=1)
        large = ETCD | {"kvs": [KVS[0] | {"value": "A" * 2**20}] * 9}
        for text, message in (
            (lines(KVS[2:]), "--keys-only"),
            (lines([ETCD | {"kvs": KVS[2:]}]), "--keys-only"),
            (lines([[{"Key": "a", "Value": None, "ModifyIndex": 1}]]), "element 1"),
            (consul[:-3], "line 16, column 3: invalid JSON"),
            (consul.replace('"app/color"', "color"), "line 8, column 10: invalid JSON"),
            (lines([[CONSUL[0] | {"value": "New York"}]]), "element 1"),
            ("[1]", "element 1"),
            (lines([large]), "jq -c '.kvs[]'"),
            (lines([large], indent=1), "jq -c '.kvs[]'"),
        ):
            self.check(text, {}, 2, message)

    def test_import_points_to_batch(self):
        for text in (lines([ETCD]), lines(KVS), lines([CONSUL], indent=1)):
            done = self.cluster.cairn("import", "-", "--out", self.cluster.directory / "out",
                                      stdin=text.encode())
            self.assertEqual((done.code, "`cairn batch <FILE`" in done.err), (2, True), done)
