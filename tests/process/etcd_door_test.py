"""Clients of etcd at a real cluster: by HTTP and JSON, as they speak it."""

import base64
import http.client
import json
import os
import subprocess

from harness.case import SharedClusterTest
from harness.etcd_port import EtcdPort
from harness.tools import require


def base64_of(text):
    return base64.b64encode(text.encode()).decode()


class EtcdDoor(SharedClusterTest):
    options = {"etcd": True}

    def connect(self, node):
        connection = http.client.HTTPConnection("127.0.0.1", self.cluster.etcd_port(node), timeout=60)
        self.addCleanup(connection.close)
        return connection

    def post(self, path, request, node=1):
        connection = self.connect(node)
        connection.request("POST", "/v3/" + path, json.dumps(request))
        reply = connection.getresponse()
        return reply.status, json.loads(reply.read())

    def ask(self, path, request, node=1):
        status, body = self.post(path, request, node)
        self.assertEqual(status, 200, body)
        return body

    def test_keys_revisions_and_leases_are_those_of_cairn(self):
        self.cluster.put("shared/a", "1")
        key = {"key": base64_of("shared/a")}
        entry = self.ask("kv/range", key, node=2)["kvs"][0]
        self.assertEqual(base64.b64decode(entry["value"]), b"1")

        lease = self.ask("lease/grant", {"TTL": 60}, node=3)["ID"]
        done = self.ask("kv/put", {**key, "value": base64_of("2"), "lease": lease})
        self.assertEqual(int(done["header"]["revision"]), int(entry["mod_revision"]) + 1)
        self.assertEqual(self.cluster.get("shared/a"), b"2")
        self.assertEqual(self.ask("lease/keepalive", {"ID": lease}, node=2)["result"]["TTL"], "60")
        self.ask("lease/revoke", {"ID": lease})
        self.assertIsNone(self.cluster.get("shared/a"))

    def test_a_list_is_paged_past_the_longest_keys(self):
        def encoded(**fields):
            return {name: base64.b64encode(data).decode() for name, data in fields.items()}

        def in_a_transaction(request):
            done = self.ask("kv/txn", {"success": [{"request_range": request}]})
            return done["responses"][0]["response_range"]

        keys = [b"\xff" + b"a" * 4095, b"\xff" + b"a" * 4094 + b"b", b"\xffb", b"\xff" * 4096]
        for key in keys:
            self.ask("kv/put", encoded(key=key))
        for read in (lambda request: self.ask("kv/range", request), in_a_transaction):
            for i, key in enumerate(keys):
                after = read({**encoded(key=key + b"\0", range_end=b"\0"), "limit": 1})
                self.assertEqual([base64.b64decode(one["key"]) for one in after.get("kvs", [])],
                                 keys[i + 1:i + 2])
                up_to = read(encoded(key=keys[0], range_end=key + b"\0"))
                self.assertEqual(up_to["count"], str(i + 1))
        listed = self.cluster.cairn("get", keys[0] + b"+", "--from-key", "--count")
        self.assertEqual(listed.text, "3\n", listed)
        rest = encoded(key=keys[0] + b"\0", range_end=b"\0")
        self.assertEqual(self.ask("kv/deleterange", rest)["deleted"], "3")
        self.assertEqual(self.post("kv/put", encoded(key=keys[0] + b"\0"))[0], 400)

    def test_a_cluster_without_keys_has_no_users_and_no_roles(self):
        for kind in ("user", "role"):
            self.assertEqual(list(self.ask(f"auth/{kind}/list", {})), ["header"])
            done = EtcdPort(self.cluster, 1).ctl(kind, "list")
            self.assertEqual((done.returncode, done.stdout), (0, ""), done.stderr)

    def test_all_nodes_end_reads_of_a_compacted_past_and_hash_alike(self):
        key = {"key": base64_of("compacted")}
        put = [self.ask("kv/put", {**key, "value": base64_of(text)}) for text in "abc"]
        first, second, last = (int(answer["header"]["revision"]) for answer in put)
        self.ask("kv/compaction", {"revision": second}, node=2)
        hashes = set()
        for node in (1, 2, 3):
            status, body = self.post("kv/range", {**key, "revision": first}, node)
            self.assertEqual((status, body.get("code")), (400, 11))
            entry = self.ask("kv/range", {**key, "revision": second}, node)["kvs"][0]
            self.assertEqual(entry["value"], base64_of("b"))
            answer = self.ask("maintenance/hashkv", {"revision": last}, node)
            self.assertEqual(answer["compact_revision"], str(second))
            hashes.add(answer["hash"])
        self.assertEqual(len(hashes), 1)
        self.assertEqual(self.cluster.cairn("get", "compacted", "--at", str(first)).code, 3)
        self.assertEqual(self.cluster.cairn("compact", str(second)).code, 3)
        history = self.cluster.cairn("history", "compacted", "--json").lines
        self.assertEqual([version["value"] for version in history], ["c", "b"])

    def test_a_watch_misses_nothing_that_any_client_writes(self):
        key = base64_of("watched")
        start = self.ask("kv/range", {"key": key, "serializable": True})["header"]["revision"]
        watcher = self.connect(1)
        create = {"key": key, "start_revision": int(start) + 1}
        watcher.request("POST", "/v3/watch", json.dumps({"create_request": create}))
        events = watcher.getresponse()
        self.assertTrue(json.loads(events.readline())["result"]["created"])
        self.cluster.put("watched", "1")
        self.ask("kv/deleterange", {"key": key}, node=2)
        seen = []
        while len(seen) < 2:
            seen += json.loads(events.readline())["result"]["events"]
        self.assertEqual(seen[0]["kv"]["value"], base64_of("1"))
        self.assertEqual(seen[1]["type"], "DELETE")

    def ctl(self, *words, stdin=None, node=2):
        """What etcdctl prints, which speaks gRPC."""
        done = subprocess.run([require("etcdctl"), "--endpoints",
                               f"127.0.0.1:{self.cluster.etcd_port(node)}", *words],
                              env={**os.environ, "ETCDCTL_API": "3"}, input=stdin, capture_output=True, text=True, timeout=60,
                              check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def test_etcdctl_finds_what_cairn_has_written_and_the_other_way_round(self):
        self.cluster.put("ctl/a", "1")
        self.assertEqual(self.ctl("get", "ctl/a"), "ctl/a\n1\n")
        self.ctl("txn", stdin='value("ctl/a") = "1"\n\nput ctl/a 2\nput ctl/b 3\n\n\n')
        self.assertEqual(self.cluster.get("ctl/a"), b"2")
        self.assertEqual(self.ctl("get", "--prefix", "ctl/", "--keys-only").split(), ["ctl/a", "ctl/b"])
        self.assertIn("held", self.ctl("lock", "ctl/lock", "echo", "held"))
        self.assertEqual(len(self.ctl("member", "list").splitlines()), self.cluster.size)

    def test_a_watch_of_etcdctl_outlives_a_leader(self):
        leader = self.cluster.leader()
        other = leader % self.cluster.size + 1
        watcher = self.cluster.adopt(subprocess.Popen(
            [require("etcdctl"), "--endpoints", f"127.0.0.1:{self.cluster.etcd_port(other)}",
             "watch", "--rev=1", "watched/ctl"],
            env={**os.environ, "ETCDCTL_API": "3"}, stdout=subprocess.PIPE, text=True))
        self.cluster.put("watched/ctl", "1")
        self.assertEqual([watcher.stdout.readline() for _ in range(3)], ["PUT\n", "watched/ctl\n", "1\n"])
        self.cluster.kill(leader)
        self.addCleanup(self.cluster.settle)
        self.addCleanup(self.cluster.start, leader)
        self.ctl("put", "watched/ctl", "2", node=other)
        self.assertEqual([watcher.stdout.readline() for _ in range(3)], ["PUT\n", "watched/ctl\n", "2\n"])
