"""A client with prefixes is judged by the keys that a call touches, however it is carried out."""

import base64
import json
import subprocess
import urllib.error
import urllib.request

from harness.case import ProcessTest
from harness.cluster import PATIENCE, Cluster, wait_until


class _LimitedClient(ProcessTest):
    RIGHTS = ""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster = cluster = Cluster(3, etcd=True, http=True)
        cls.addClassCleanup(cluster.close)
        cls._clusters.append(cluster)
        cluster.cairn("keys", "init")
        cls.key = str(cluster.directory / "app.key")
        table = cluster.cairn("keys", "new", "app", "--out", cls.key).text
        token = cluster.cairn("keys", "token", "--json").json
        cls.token = token["token"]
        with cluster.config.open("a") as config:
            config.write(f'\n{table}{cls.RIGHTS}\ntoken_sha256 = "{token["token_sha256"]}"\n')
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


class Prefixes(_LimitedClient):
    RIGHTS = 'prefixes = ["web/", "app/x", "app/"]'

    def test_it_gets_the_receipt_of_the_expiry_of_its_own_keys_only(self):
        def expire(run, key):
            def attach():
                lease = run("lease", "grant", "1", "--json").json["id"]
                return self.cluster.cairn("put", key, "v", "--lease", lease).code == 0

            wait_until("the key is attached", attach)
            wait_until("the lease expires", lambda: self.cluster.get(key) is None)
            return self.cluster.put("after", "it")

        path = self.cluster.directory / "expiry"
        after = expire(self.app, "app/brief")
        self.app("receipt", "--of", "app/brief", "--at", str(after["revision"]), "-o", path)
        self.app("receipt", "refresh", path)
        self.app("receipt", str(expire(self.cluster.cairn, "brief")["slot"] - 1), code=7)

    def test_its_lease_does_not_end_with_a_key_of_others(self):
        lease = self.lease_with(["app/own"], "other")
        self.assertIn("a key that this client may not write",
                      self.app("lease", "revoke", lease, code=7).err)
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
        path.unlink()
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


class AppendPrefixes(_LimitedClient):
    RIGHTS = 'read_prefixes = ["conf/"]\nappend_prefixes = ["log/"]'

    def http(self, node_id, path, data=None):
        return self.http_reply(node_id, path, data)[0]

    def http_reply(self, node_id, path, data):
        request = urllib.request.Request(
            f"http://127.0.0.1:{self.cluster.http_port(node_id)}{path}", data,
            {"Authorization": f"Bearer {self.token}"})
        try:
            with urllib.request.urlopen(request, timeout=PATIENCE) as reply:
                return reply.status, reply.read()
        except urllib.error.HTTPError as error:
            with error:
                return error.code, error.read()

    def test_a_put_creates_its_key_once_at_every_port_of_every_node(self):
        denied = "etcdserver: permission denied"
        for node_id in self.cluster.nodes:
            keys = [f"log/{node_id}/{number}" for number in range(4)]
            at = ("--node", str(node_id))
            self.app("put", keys[0], "one", *at)
            self.assertIn("already exists", self.app("put", keys[0], "two", *at, code=7).err)
            self.app("put", keys[0], "two", "--if-absent", *at, code=3)
            self.app("del", keys[0], *at, code=7)
            self.assertEqual(self.http(node_id, f"/put?key={keys[1]}", b"one"), 200)
            self.assertEqual(self.http(node_id, f"/put?key={keys[1]}", b"two"), 403)
            for key, previous in ((keys[2], False), (keys[3], True)):
                key = base64.b64encode(key.encode()).decode()
                for value, error in (("b25l", None), ("dHdv", f"{denied}: key already exists")):
                    reply = self.etcd(node_id, "kv/put", key=key, value=value, prev_kv=previous)
                    self.assertEqual(reply.get("error"), error)
                self.assertEqual(self.etcd(node_id, "kv/deleterange", key=key)["error"], denied)
            self.assertEqual([self.cluster.get(key) for key in keys], [b"one"] * 4)

    def test_a_retry_can_tell_an_existing_key_from_a_forbidden_one(self):
        for key in ("log/retried", "conf/retried"):
            self.cluster.put(key, "v")
        for key, reason in (("log/retried", "key_exists"), ("conf/retried", None)):
            error = "etcdserver: permission denied" + (": key already exists" if reason else "")
            self.assertEqual(self.app("put", key, "v", "--json", code=7).json.get("reason"), reason)
            for node_id in self.cluster.nodes:
                put = {"key": base64.b64encode(key.encode()).decode()}
                for reply in (self.etcd(node_id, "kv/put", **put),
                              self.etcd(node_id, "kv/txn", success=[{"request_put": put}])):
                    self.assertEqual((reply["code"], reply["error"]), (7, error))
                status, body = self.http_reply(node_id, f"/put?key={key}", b"v")
                self.assertEqual((status, json.loads(body).get("reason")), (403, reason))

    def test_a_repeated_batch_writes_and_counts_the_missing_keys(self):
        self.app("batch", stdin=b"put log/batch/1 v\nput log/batch/3 v\n")
        lines = b"put log/batch/1 v\nput log/batch/2 v\n\nput log/batch/3 v\nput log/batch/4 v\n"
        report = self.app("batch", "--json", stdin=lines, code=7).json
        self.assertEqual((report["executed"], report.get("key_exists")), (2, 2))
        self.assertIn("line 1: ", report["message"])
        self.assertEqual(self.cluster.get("log/batch/4"), b"v")
        self.assertIn("4 refused for an existing key", self.app("batch", stdin=lines, code=7).err)

    def test_a_batch_that_fails_counts_the_lines_that_ran_beside_the_failed_one(self):
        lines = b"put conf/no v\nput log/beside v\n\nput log/later v\n"
        report = self.app("batch", "--json", stdin=lines, code=7).json
        self.assertEqual(report["executed"], 1)
        self.assertEqual(self.cluster.get("log/beside"), b"v")
        self.assertIsNone(self.cluster.get("log/later"))

    def test_a_writer_may_not_list_the_users_and_roles(self):
        for kind in ("user", "role"):
            self.assertEqual(self.etcd(1, f"auth/{kind}/list")["code"], 7)

    def test_a_transaction_appends_all_of_its_keys_or_none(self):
        self.app("txn", stdin=b"\nput log/a 1\nput log/b 1\n\n")
        self.app("txn", stdin=b"\nput log/c 2\nput log/b 2\n\n", code=7)
        self.assertEqual((self.cluster.get("log/b"), self.cluster.get("log/c")), (b"1", None))

    def test_no_lease_lock_or_compaction_removes_a_record(self):
        for key in ("log/attached", "conf/attached"):
            lease = self.lease_with([], key)
            self.app("lease", "revoke", lease, code=7)
        self.assertIn("with a lease", self.app("put", "log/x", "v", "--lease", lease, code=7).err)
        self.app("lock", "log/lock", "true", code=7)
        self.app("del", "log/", "--prefix", code=7)
        self.assertEqual(self.etcd(1, "kv/compaction", revision=1)["code"], 7)

    def test_it_reads_and_proves_both_lists_and_nothing_else(self):
        path = self.cluster.directory / "proof"
        self.app("put", "log/proven", "v", "--receipt", path)
        for key, code in (("conf/seen", 0), ("log/seen", 0), ("unseen", 7)):
            revision = self.cluster.put(key, "v")["revision"]
            self.app("get", key, "--proof", path.with_name(str(revision)), code=code)
            watch = self.cluster.start_client("watch", key, "--from", str(revision), "--key",
                                              self.key, stdout=subprocess.PIPE)
            self.addCleanup(watch.kill)
            self.assertEqual(key.encode() in watch.stdout.readline(), code == 0)
            self.app("put", key, "w", code=7)
            self.assertEqual(key in self.app("chain").text, code == 0)
        self.assertEqual(self.http(1, "/log"), 403)
        self.assertIn("members", self.etcd(1, "cluster/member/list", linearizable=True))

    def test_a_client_is_added_by_a_command_and_limited_by_a_reload(self):
        cluster = self.cluster
        self.key = str(cluster.directory / "new.key")
        add = ("keys", "new", "new", "--add", "--out", self.key, "--append-prefix", "new/")
        for words, reason in ((("--role", "reader"), "can't append"),
                              (("--role", "admin"), "may do everything"),
                              (("--prefix", "n"), "could still overwrite")):
            self.assertIn(reason, cluster.cairn(*add, *words).err)
            printed = cluster.cairn(*(word for word in add if word != "--add"), *words)
            self.assertEqual((printed.code, printed.text), (2, ""))
            self.assertIn(reason, printed.err)
        self.assertEqual(cluster.cairn(*add, "--prefix", "new/tmp/").code, 0)
        other = cluster.cairn("keys", "token", "--add", "new", "--read-prefix", "new/")
        self.assertIn("has access to other keys", other.err)
        self.assertEqual(cluster.cairn("keys", "reload").code, 0)
        for key, code in (("new/1", 0), ("new/1", 7), ("new/tmp/1", 0), ("new/tmp/1", 0)):
            self.app("put", key, "v", code=code)
        line = 'append_prefixes = ["new/"]'
        self.assertIn(line, cluster.member("list", "--toml").text)
        cluster.config.write_text(
            cluster.config.read_text().replace(line, 'read_prefixes = ["new/"]'))
        self.assertEqual(cluster.cairn("keys", "reload").code, 0)
        self.app("put", "new/2", "v", code=7)
        self.app("get", "new/1")
