"""A client with prefixes is judged by the keys that a call touches, however it is carried out."""

import base64
import json
import subprocess
import urllib.error
import urllib.request

from case import ProcessTest
from cluster import PATIENCE, Cluster


class Prefixes(ProcessTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster = cluster = Cluster(3, etcd=True)
        cls.addClassCleanup(cluster.close)
        cls._clusters.append(cluster)
        cluster.cairn("keys", "init")
        cls.key = str(cluster.directory / "app.key")
        table = cluster.cairn("keys", "new", "app", "--out", cls.key).text
        token = cluster.cairn("keys", "token", "--json").json
        cls.token = token["token"]
        with cluster.config.open("a") as config:
            config.write(f'\n{table}prefixes = ["web/", "app/x", "app/"]\n'
                         f'token_sha256 = "{token["token_sha256"]}"\n')
        cluster.form()

    def app(self, *words, code=0, **options):
        done = self.cluster.cairn(*words, "--key", self.key, **options)
        self.assertEqual(done.code, code, done)
        return done

    def etcd(self, node_id, path, **message):
        request = urllib.request.Request(
            f"http://127.0.0.1:{self.cluster.etcd_port(node_id)}/v3/{path}",
            json.dumps(message).encode(), {"Authorization": f"Bearer {self.token}"})
        try:
            with urllib.request.urlopen(request, timeout=PATIENCE) as reply:
                return json.load(reply)
        except urllib.error.HTTPError as error:
            with error:
                return json.load(error)

    def lease_with(self, own, foreign):
        lease = self.app("lease", "grant", "600", "--json").json["id"]
        for key in own:
            self.app("put", key, "v", "--lease", lease)
        self.cluster.put(foreign, "v", "--lease", lease)
        return lease

    def test_its_lease_does_not_end_with_a_key_of_others(self):
        lease = self.lease_with(["app/own"], "other")
        self.assertIn("outside the prefixes", self.app("lease", "revoke", lease, code=7).err)
        for node_id in self.cluster.nodes:  # whoever leads, and whoever forwards
            refusal = self.etcd(node_id, "lease/revoke", ID=str(int(lease, 16)))
            self.assertEqual(refusal.get("error"), "etcdserver: permission denied")
        self.assertEqual((self.cluster.get("other"), self.cluster.get("app/own")), (b"v", b"v"))
        self.cluster.put("other", "stays")
        self.app("lease", "revoke", lease)
        self.assertEqual((self.cluster.get("other"), self.cluster.get("app/own")), (b"stays", None))

    def test_it_reads_its_own_keys_of_its_lease(self):
        own = ["app/x1", "web/1"]
        lease = self.lease_with(own, "unseen")
        found = self.etcd(1, "lease/timetolive", ID=str(int(lease, 16)), keys=True)
        keys = [base64.b64decode(key).decode() for key in found.get("keys", [])]
        self.assertEqual(keys, own, found)

    def test_it_gets_the_receipts_of_requests_for_its_keys_alone(self):
        path = self.cluster.directory / "proof"
        self.app("put", "app/proven", "v", "--if-absent", "--receipt", path)
        self.app("receipt", "--of", "app/proven", "-o", path)
        self.app("receipt", "refresh", path)
        both = self.cluster.cairn("txn", "--json", stdin=b"\nput app/proven w\nput secret w\n\n")
        self.app("receipt", "--of", "app/proven", code=7)
        self.app("receipt", str(both.json["slot"]), code=7)
        self.app("receipt", str(self.cluster.put("secret", "x")["slot"]), code=7)
        self.app("receipt", "--of", "secret", code=7)

    def test_it_observes_an_office_whose_queue_is_its_prefix(self):
        observer = self.cluster.start_client("elect", "web", "--observe", "--key", self.key,
                                             stdout=subprocess.PIPE)
        self.addCleanup(observer.kill)
        self.assertEqual(observer.stdout.readline(), b"nobody leads\n")
