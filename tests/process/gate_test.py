"""The version of a new cluster, and the large values that it allows."""

import base64
import json
import urllib.error
import urllib.request

from harness.case import ProcessTest
from harness.cluster import PATIENCE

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
    def test_a_request_for_an_older_version_is_ignored_with_a_warning(self):
        cluster = self.make_cluster(3)
        cluster.form(lambda node: ["env", f"CAIRN_CLUSTER_VERSION={(1, 5, 6)[node.id - 1]}"])
        self.assertEqual({node["cluster_version"] for node in cluster.settle()}, {6})
        self.assertEqual(["have no effect" in node.log() for node in cluster.nodes.values()],
                         [True, True, False])
        for words, code in (((), 0), (("--dry-run",), 0), (("--to", "6"), 0), (("--to", "5"), 2),
                            (("--to", "7"), 2), (("--without", "7"), 2)):
            done = cluster.cairn("upgrade", *words)
            self.assertEqual(done.code, code, done)
        again = cluster.cairn("upgrade", "--json").json
        self.assertEqual((again["cluster_version"], again["changed"]), (6, False))
        cluster.stop()
        self.assertEqual(cluster.cairn("upgrade", "--dry-run", "--timeout", "0.2").code, 4)

    def test_a_new_cluster_takes_the_largest_value_by_every_port(self):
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
