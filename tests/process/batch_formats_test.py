"""`cairn batch` reads the JSON of etcdctl, Consul and `cairn get`."""

import json

from harness.case import ProcessTest
from harness.etcd_port import EtcdPort, b64

KEYS = {"app/city": "New York", "app/color": "green", "app/empty": ""}
REVISIONS = {"create_revision": 3, "mod_revision": 3, "version": 1}
KVS = [{"key": b64(key), **REVISIONS, **({"value": b64(value)} if value else {})}
       for key, value in KEYS.items()]
ETCD = {"header": {"revision": 5}, "kvs": KVS, "count": 3}
CONSUL = [{"key": key, "flags": 0, "value": b64(value)} for key, value in KEYS.items()]


def lines(objects, **options):
    return "".join(json.dumps(each, **options) + "\n" for each in objects)


class BatchFormats(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(1, etcd=True).form()

    def check(self, text, keys, code=0, message=""):
        """Runs the batch on an empty store, and compares the keys that it leaves."""
        self.assertIn(self.cluster.cairn("del", "!", "--from-key").code, (0, 3))
        done = self.cluster.cairn("batch", stdin=text.encode())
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
