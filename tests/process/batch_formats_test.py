"""`cairn batch` reads the JSON of etcdctl, Consul and `cairn get`."""

import json

from harness.case import ProcessTest
from harness.etcd_port import EtcdPort, b64

KEYS = {"app/city": "New York", "app/color": "green", "app/empty": ""}
REVISIONS = {"create_revision": 3, "mod_revision": 3, "version": 1}
KVS = [{"key": b64(key), **REVISIONS, **({"value": b64(value)} if value else {})}
       for key, value in KEYS.items()]
ETCD = {"header": {"revision": 5}, "kvs": KVS, "count": 3}
PAIRS = [{"key": key, "value": b64(value)} for key, value in KEYS.items()]
CONSUL = [{"key": key, "flags": 0, "value": b64(value)} for key, value in KEYS.items()]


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

    def test_each_unambiguous_form_gives_the_same_keys(self):
        for objects in (KVS, [ETCD], [KVS], CONSUL, [CONSUL]):
            for indent in (None, "\t"):
                self.check(lines(objects, indent=indent), KEYS, message="decoded from base64")
        self.check(lines([ETCD], sort_keys=True), KEYS)
        self.check(self.cluster.cairn("get", "app/", "--prefix", "--json").text, KEYS)
        self.check("".join(self.cluster.cairn("get", key, "--json").text for key in KEYS), KEYS)
        self.check(lines([{"header": {}}, []]), {})
        self.check(lines([[{"key": '"]}\\', "flags": 7, "value": ""}]], indent=1),
                   {'"]}\\': ""}, message="flags")

    def test_a_list_that_may_be_text_or_base64_needs_the_option(self):
        encoded = {pair["key"]: pair["value"] for pair in PAIRS}
        for document in (PAIRS, encoded):
            self.check(lines([document]), {}, 2, "--values base64")
            self.check(lines([document]), KEYS, values="base64")
            self.check(lines([document]), encoded, values="text")
        self.check(lines([CONSUL]), encoded, values="text")
        self.check(lines([[{"key": "port", "value": b64("80")}]]), {}, 2, "--values base64")
        self.check(lines([[{"key": "a", "value": "New York"}]]), {}, 2, "not base64", "base64")

    def test_single_lines_that_may_be_base64_stay_text_with_a_warning(self):
        self.check(lines(PAIRS[:1]), {"app/city": b64("New York")}, message="--values base64")
        self.check(lines(PAIRS), KEYS, values="base64")

    def test_a_list_of_plain_text_needs_no_option(self):
        for values in (["New York", b64("green")], ["Rome", "true", "8080"], ["bill", "city"],
                       ["0123456789abcdef" * 4], ["/+8A/w=="]):
            keys = {f"k{i}": value for i, value in enumerate(values)}
            self.check(lines([[{"key": key, "value": keys[key]} for key in keys]]), keys)

    def test_an_entry_that_was_added_to_a_list_has_the_form_of_the_list(self):
        for objects in ([[CONSUL[0], *PAIRS[1:]]], [[*PAIRS[:2], CONSUL[2]]],
                        [CONSUL[0], *PAIRS[1:]],
                        [[KVS[0], KVS[2], {"key": b64("app/color"), "value": b64("green")}]]):
            self.check(lines(objects), KEYS, message="decoded from base64")
        for word in ("New York", "true"):
            self.check(lines([[*CONSUL, {"key": "x", "value": word}]]), KEYS | {"x": word},
                       message="read as text")
        self.check(lines([CONSUL, {"key": "x", "value": b64("green")}]), KEYS | {"x": b64("green")})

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
        for value in (1.10, None, [1], {"b": "c"}):
            self.check(lines([KEYS | {"a": value}]), {}, 2, 'the value of "a"')
        self.check(lines([{"name": "a", "text": "b"}] * 2), {}, 2, "the whole input")
        for mistake in ({"pt": "a", "value": "b"}, {"gte": "a"}, {"delete": "a"}, [KEYS],
                        {"PUT": "a", "VALUE": "b"}, {"message": "Not Found", "status": 404},
                        {"Key": "a", "Value": "b"}, KEYS | {"end": "x"}):
            self.check(lines([mistake]), {}, 2)

    def test_a_key_keeps_its_lease_or_is_skipped(self):
        port = EtcdPort(self.cluster, 1)
        lease = int(port.call("lease/grant", {"TTL": 3600})["ID"])
        kvs = [KVS[0] | {"lease": lease}, KVS[1] | {"lease": lease + 1}]
        city = {"app/city": "New York"}
        self.check(lines([ETCD | {"kvs": kvs}]), city, 0, "element 2 of the JSON at line 1 is skip")
        self.check(lines(kvs), city, 0, "del(.lease)")
        self.check(lines(port.call("kv/range", {"key": KVS[0]["key"]})["kvs"]), city)
        (entry,) = self.check(self.cluster.cairn("get", "app/city", "--json").text, city)
        self.assertEqual(int(entry["lease"], 16), lease)

    def test_text_that_looks_like_base64_stays_text(self):
        pair = {"key": KVS[0]["key"], "value": KVS[0]["value"]}
        keys = {pair["key"]: pair["value"]}
        self.check(lines([pair | REVISIONS | {"lease": None}], sort_keys=True), keys)
        self.check(lines([pair | REVISIONS]), keys)
        self.check(lines([pair]), keys, message="look like base64")
        self.check(lines([{"key": "app/city", "value": "Rome", **REVISIONS}], sort_keys=True),
                   {"app/city": "Rome"})

    def test_words_stay_text_in_any_order_of_fields(self):
        for key, value in (("bill", "paid"), ("bill", ""), ("user", "test"), ("app/city", "Rome")):
            for sort in (False, True):
                self.check(lines([{"key": key, **REVISIONS, "value": value}], sort_keys=sort),
                           {key: value})

    def test_keys_without_values_are_stored_only_if_a_value_follows(self):
        self.check(lines(reversed(KVS)), KEYS)
        self.check("put a 1\n" + lines(KVS[2:]) + "put b 2\n", {"a": "1"}, 2, "line 2: etcd's keys")

    def test_truncated_output_is_reported(self):
        self.check(lines([ETCD | {"more": True}]), KEYS, message="truncated")

    def test_ambiguous_or_broken_json_is_refused_with_a_next_step(self):
        consul = lines([CONSUL], indent=1)
        large = ETCD | {"kvs": [KVS[0] | {"value": "A" * 2**20}] * 9}
        for text, message in (
            (lines(KVS, sort_keys=True), "{base64: .key}"),
            (lines([dict(reversed(KVS[0].items()))]), '"lease":null'),
            (lines(KVS[2:]), "--keys-only"),
            (lines([ETCD | {"kvs": KVS[2:]}]), "--keys-only"),
            (lines([[{"Key": "a", "Value": None, "ModifyIndex": 1}]]), "{key: .Key"),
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
