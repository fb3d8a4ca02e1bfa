"""Cluster versions: `cairn upgrade`, and the larger values behind it."""

import base64
import json
import urllib.error
import urllib.request

from harness.case import ProcessTest, steady_leader
from harness.cluster import PATIENCE, wait_until

MIB = 1 << 20
LARGEST = 1552 << 10
OF_ETCD = 1536 << 10


def post(port, path, body):
    """The status of the reply, and its body."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(f"http://127.0.0.1:{port}{path}", body, PATIENCE) as reply:
            return reply.status, reply.read()
    except urllib.error.HTTPError as error:
        with error:
            return error.code, error.read()


def etcd_put(cluster, size, **options):
    body = {"key": "ZXRjZA==", "value": base64.b64encode(b"e" * size).decode(), **options}
    return post(cluster.etcd_port(1), "/v3/kv/put", json.dumps(body).encode())


class Gate(ProcessTest):
    def test_a_cluster_stays_at_version_1_until_it_is_upgraded(self):
        cluster = self.make_cluster(3, http=True, etcd=True)
        cluster.form(lambda node: ["env", "CAIRN_CLUSTER_VERSION=1"] if node.id == 2 else None)
        advice = "cluster version 1; all 3 nodes can run 5: cairn upgrade\n"
        wait_until("status advises the upgrade", lambda: advice in cluster.cairn("status").text)
        self.assertEqual(cluster.cairn("put", "k", "-", stdin=b"v" * MIB).code, 0)
        for node in cluster.nodes:
            done = cluster.cairn("put", "k", "-", "--node", str(node), stdin=b"v" * (MIB + 1))
            self.assertEqual(done.code, 2, done)
            self.assertIn("needs cluster version 2", done.err)
        self.assertIn(b"needs cluster version 2",
                      post(cluster.http_port(1), "/put?key=k", b"v" * (MIB + 1))[1])
        self.assertIn(b"needs cluster version 2", etcd_put(cluster, MIB + 1)[1])
        self.assertIn(b"needs cluster version 2", etcd_put(cluster, MIB + 1, prev_kv=True)[1])
        values = [request["value"] for block in cluster.chain(1) for request in block["requests"]
                  if request["op"] == "put"]
        self.assertLessEqual({len(value) for value in values}, {MIB})

        absent = max(set(cluster.nodes) - {steady_leader(cluster)})
        cluster[absent].kill()
        wait_until("the others miss it", lambda: all(
            node["links"] and node["links"][str(absent)] != "up"
            for node in cluster.status()["nodes"] if node["id"] != absent))
        for words, code in (((), 4), (("--without", "7"), 2), (("--without", str(absent)), 0)):
            planned = cluster.cairn("upgrade", "--dry-run", *words)
            self.assertEqual(planned.code, code, planned)
        self.assertEqual(cluster.cairn("upgrade", "--without", "7").code, 2)
        done = cluster.cairn("upgrade", "--timeout", "1")
        self.assertEqual(done.code, 4, done)
        done = cluster.cairn("upgrade", "--without", str(absent))
        self.assertEqual(done.code, 0, done)
        self.assertIn("can't be undone", done.err)
        self.assertRegex(done.text, r"^cluster version 5 from slot \d+\n$")
        again = cluster.cairn("upgrade", "--json").json
        self.assertEqual((again["cluster_version"], again["changed"]), (5, False))

        self.assertEqual(cluster.cairn("put", "k", "-", stdin=b"w" * LARGEST).code, 0)
        cluster.start(absent)
        self.assertEqual({node["cluster_version"] for node in cluster.settle()}, {5})
        self.assertEqual(cluster.get("k", "--stale", "--node", str(absent)), b"w" * LARGEST)
        cluster.stop()
        cluster.verify_all()

    def test_an_upgrade_warns_first_and_stops_at_the_chosen_version(self):
        cluster = self.make_cluster(1)
        cluster.form(lambda _: ["env", "CAIRN_CLUSTER_VERSION=1"])
        refused = cluster.cairn("upgrade", "--without", "7")
        self.assertRegex(refused.err, r"(?s)can't be undone.*version 5.*has no node 7")
        planned = cluster.cairn("upgrade", "--to", "4", "--dry-run")
        self.assertEqual(planned.text, "cluster version 1 would become 4; nothing was changed\n")
        self.assertRegex(planned.err, r"can't be undone.*version 4")
        planned = cluster.cairn("upgrade", "--dry-run", "--json").json
        self.assertEqual((planned["cluster_version"], planned["target_version"]), (1, 5))
        self.assertFalse(planned["changed"])
        for wanted, code, version in ((3, 0, 3), (3, 0, 3), (2, 2, 3), (6, 2, 3), (4, 0, 4)):
            done = cluster.cairn("upgrade", "--to", str(wanted))
            self.assertEqual((done.code, cluster.settle()[0]["cluster_version"]), (code, version),
                             done)
        cluster.stop()
        self.assertEqual(cluster.cairn("upgrade", "--dry-run", "--timeout", "0.2").code, 4)

    def test_a_restore_demands_its_cluster_version_and_not_this_release(self):
        cluster = self.make_cluster(1)
        cluster.form(lambda _: ["env", "CAIRN_CLUSTER_VERSION=4"])
        backup = cluster.directory / "backup"
        self.assertEqual(cluster.cairn("backup", backup).code, 0)
        done = cluster.cairn("restore", backup, "--out", cluster.directory / "restored")
        self.assertIn("cluster version 4, and need a release that supports it", done.text)

    def test_a_new_cluster_has_version_5_unless_one_node_requests_4(self):
        for setting, line in ((["-u", "CAIRN_CLUSTER_VERSION"], "5"),
                              (["CAIRN_CLUSTER_VERSION=4"],
                               "4; all 3 nodes can run 5: cairn upgrade")):
            cluster = self.make_cluster(3)
            cluster.form(lambda node, setting=setting: [
                "env", *(setting if node.id == 2 else ["-u", "CAIRN_CLUSTER_VERSION"])])
            cluster.settle()
            self.assertIn(f"cluster version {line}\n", cluster.cairn("status").text)

    def test_a_new_cluster_takes_the_largest_value_by_every_door(self):
        cluster = self.make_cluster(1, http=True, etcd=True)
        cluster.form()
        self.assertEqual([request["op"] for request in cluster.chain(1)[1]["requests"]],
                         ["form", "version", "members"])
        receipt = cluster.directory / "receipt"
        done = cluster.cairn("put", "k", "-", "--receipt", str(receipt), stdin=b"a" * LARGEST)
        self.assertEqual(done.code, 0, done)
        key = cluster.cairn("key").text.strip()
        done = cluster.cairn("prove", "verify", str(receipt), "--cluster-key", key)
        self.assertEqual(done.code, 0, done)
        self.assertEqual(cluster.cairn("put", "k", "-", stdin=b"a" * (LARGEST + 1)).code, 2)
        self.assertEqual(post(cluster.http_port(1), "/put?key=k", b"b" * LARGEST)[0], 200)
        self.assertEqual(etcd_put(cluster, OF_ETCD - 100)[0], 200)
        self.assertIn(b"request is too large", etcd_put(cluster, OF_ETCD)[1])
        cluster.stop()
        cluster.start()
        cluster.leader()
        self.assertEqual(cluster.get("k"), b"b" * LARGEST)
        self.assertEqual(cluster.get("etcd"), b"e" * (OF_ETCD - 100))
