"""A delete and the end of a lease of any size take one revision."""

import base64
import http.client
import json

from harness.case import ProcessTest
from harness.cluster import wait_until

KEYS = 9_000


def base64_of(text):
    return base64.b64encode(text.encode()).decode()


class LargeDeletes(ProcessTest):
    keys = [f"many/{number:05}" for number in range(KEYS)]

    def form(self, size):
        self.cluster = self.make_cluster(size, etcd=True)
        return self.cluster.form()

    def ask(self, path, request, node=1):
        port = self.cluster.etcd_port(node)
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=120)
        self.addCleanup(connection.close)
        connection.request("POST", "/v3/" + path, json.dumps(request))
        reply = connection.getresponse()
        self.assertEqual(reply.status, 200)
        return json.loads(reply.readline() if path == "watch" else reply.read()), reply

    def fill(self, **options):
        """Each value is its key. Returns the revision."""
        for first in range(0, KEYS, 125):
            puts = [{"request_put": {"key": base64_of(key), "value": base64_of(key), **options}}
                    for key in self.keys[first:first + 125]]
            done, _ = self.ask("kv/txn", {"success": puts})
        return int(done["header"]["revision"])

    def assert_each_key_with_its_value(self, entries):
        self.assertEqual([(entry["key"], entry["value"]) for entry in entries],
                         [(base64_of(key),) * 2 for key in self.keys])

    def count(self, *words):
        return self.cluster.cairn("get", "many/", "--prefix", "--count", *words).text

    def test_a_range_goes_at_one_revision_with_all_previous_values(self):
        cluster = self.form(3)
        before = self.fill()
        span = {"key": base64_of("many/"), "range_end": base64_of("many0")}
        create = {**span, "prev_kv": True, "start_revision": before + 1}
        _, watch = self.ask("watch", {"create_request": create}, node=2)
        cluster.kill(3)
        done, _ = self.ask("kv/deleterange", {**span, "prev_kv": True})
        self.assertEqual((done["header"]["revision"], done["deleted"]),
                         (str(before + 1), str(KEYS)))
        self.assert_each_key_with_its_value(done["prev_kvs"])
        events = json.loads(watch.readline())["result"]["events"]
        self.assertEqual({event["kv"]["mod_revision"] for event in events}, {str(before + 1)})
        self.assert_each_key_with_its_value([event["prev_kv"] for event in events])

        cluster.start(3)
        cluster.settle()
        cluster.kill(3)  # Its next start replays the delete.
        cluster.start(3)
        cluster.settle()
        self.assertEqual(self.count("--node", "3"), "0\n")
        self.assertEqual(self.count("--node", "3", "--at", str(before)), f"{KEYS}\n")
        versions = cluster.cairn("history", self.keys[-1], "--json", "--node", "3").lines
        self.assertEqual([version["revision"] for version in versions], [before + 1, before])
        cluster.stop()
        cluster.verify_all()

    def test_a_lease_with_many_keys_ends_at_one_revision(self):
        self.form(3)
        lease = self.ask("lease/grant", {"TTL": 3600})[0]["ID"]
        before = self.fill(lease=lease)
        done, _ = self.ask("lease/revoke", {"ID": lease})
        self.assertEqual(int(done["header"]["revision"]), before + 1)
        wait_until("node 2 has no key", lambda: self.count("--stale", "--node", "2") == "0\n")
        before = self.fill()
        deleted = self.cluster.cairn("del", "many/", "--prefix", "--json").json
        self.assertEqual((deleted["deleted"], deleted["revision"]), (KEYS, before + 1), deleted)
