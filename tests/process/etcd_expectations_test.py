"""What clients of etcd rely on besides keys: terms, "require leader", reads in transactions, and
refusals with a reason."""

import hashlib
import re
import shutil
import socket
import struct
from pathlib import Path

from harness.case import ProcessTest
from harness.cluster import wait_until
from harness.etcd_port import EtcdPort, b64
from harness.grpc_connection import GrpcConnection, field


def read_txn(key, **options):
    return {"compare": [{"key": b64(key), "target": "VERSION", "result": "GREATER", "version": 0}],
            "success": [{"request_range": {"key": b64(key), **options}}]}


class EtcdExpectations(ProcessTest):
    def ok(self, *words, **options):
        done = self.cluster.cairn(*words, **options)
        self.assertEqual(done.code, 0, done)
        return done

    def term(self):
        self.cluster.leader()
        reply = EtcdPort(self.cluster, 1).call("kv/range", {"key": b64("k")})
        return int(reply["header"]["raft_term"])

    def test_the_term_never_falls_after_a_restore_an_import_or_a_recovery(self):
        cluster = self.cluster = self.make_cluster(1, etcd=True).form()
        backup, out = cluster.directory / "backup", cluster.directory / "out"
        cluster.put("k", "v")
        self.ok("backup", backup)
        export = self.ok("export").out
        terms = [self.term()]
        for words, stdin in ((("restore", backup), b""), (("restore", backup), b""),
                             (("import", "-"), export), (("import", "-"), export),
                             (("recover", cluster[1].data, "--cluster-name", cluster.name), b"")):
            cluster.kill()
            cluster.start()
            terms.append(self.term())
            cluster.kill()
            self.ok(*words, "--out", out, stdin=stdin)
            shutil.rmtree(cluster[1].data)
            cluster.take_directories(out)
            cluster.start()
            terms.append(self.term())
        self.assertEqual(terms, sorted(set(terms)))
        self.assertLess(terms[-1], 2**53)

    def test_without_a_majority_only_serializable_reads_that_need_no_leader_are_served(self):
        cluster = self.cluster = self.make_cluster(2, etcd=True).form()
        port = EtcdPort(cluster, 1)
        strict = EtcdPort(cluster, 1, **{"Grpc-Metadata-hasleader": "true"})
        key = {"key": b64("k")}
        stale = {**key, "serializable": True}
        self.assertIn("header", strict.call("kv/put", key))
        cluster.kill(2)
        wait_until("it refuses", lambda: "error" in strict.call("kv/range", stale))
        for path, request in (("kv/range", stale), ("kv/put", key), ("lease/keepalive", {"ID": 1}),
                              ("watch", {"create_request": key})):
            self.assertIn("etcdserver: no leader", str(strict.call(path, request)), path)
        self.assertEqual(port.call("kv/range", stale)["count"], "1")
        self.assertTrue(port.call("kv/txn", read_txn("k", serializable=True))["succeeded"])
        saved = port.ctl("snapshot", "save", str(cluster.directory / "snapshot"))
        self.assertIn("a snapshot needs a majority", saved.stderr)
        cluster.start(2)
        wait_until("it serves again", lambda: "error" not in strict.call("kv/put", key))
        self.assertEqual(port.call("maintenance/snapshot", {})["result"]["version"], "3.6.0")

    def test_a_reader_with_its_own_password_runs_transactions_and_hears_why_it_is_refused(self):
        cluster = self.cluster = self.make_cluster(2, etcd=True)
        self.ok("keys", "init")
        key_file = cluster.directory / "app.key"
        table = self.ok("keys", "new", "app", "--role", "reader", "--out", key_file).text
        digest = hashlib.sha256(b"old password").hexdigest()
        with cluster.config.open("a") as config:
            config.write(f'\n{table}prefixes = ["app/"]\ntoken_sha256 = "{digest}"\n')
        cluster.form()
        for number in range(3):
            self.ok("put", f"app/{number}", "-", stdin=b"v" * 200_000)
        cluster.settle()
        chain = cluster.chain(1)

        login = {"name": "app", "password": "old password"}
        token = EtcdPort(cluster, 1).call("auth/authenticate", login)["token"]
        self.assertNotIn("password", token)
        port = EtcdPort(cluster, 2, Authorization=token)
        large = port.call("kv/txn", read_txn("app/0", range_end=b64("app0")))
        self.assertEqual(len(large["responses"][0]["response_range"]["kvs"]), 3)
        self.assertIn("permission denied", port.call("kv/txn", read_txn("other"))["error"])
        get = b'{"then": [{"get": "app/1"}]}\n'
        for command in ("txn", "batch"):
            self.assertIn("vvv", self.ok(command, "--key", key_file, stdin=get).text)
        self.assertEqual(cluster.chain(1), chain)

        watch = port.call("watch", {"create_request": {"key": b64("other")}})["result"]
        self.assertTrue(watch["created"] and watch["canceled"], watch)
        self.assertIn("permission denied", watch["cancel_reason"])
        user = ("--user", "app:old password")
        self.assertIn("permission denied", port.ctl(*user, "watch", "other").stderr)
        for words in (("user", "list"), ("role", "add", "r"), ("auth", "enable")):
            self.assertIn("permission denied", port.ctl(*user, *words).stderr)


class EtcdUnreadResultsMemory(ProcessTest):
    def test_few_reads_take_a_large_result_at_once(self):
        cluster = self.make_cluster(1, etcd=True).form()
        for key in range(40):
            self.assertEqual(cluster.cairn("put", f"k{key}", "-", stdin=b"v" * 100_000).code, 0)
        get_all = field(2, field(1, field(1, b"k") + field(2, b"l")))
        for _ in range(4):
            connection = GrpcConnection(cluster.etcd_port(1))
            self.addCleanup(connection.close)
            for _ in range(40):
                connection.send("Txn", get_all)
        for _ in range(50):
            cluster.put("other", "v")
        status = Path(f"/proc/{cluster[1].process.pid}/status").read_text(encoding="ascii")
        self.assertLess(int(re.search(r"VmHWM:\s*(\d+)", status)[1]) // 1024, 300)

    def test_transactions_whose_results_are_not_read_take_bounded_memory(self):
        def frame(kind, flags, stream, payload=b""):
            return struct.pack(">IBBI", len(payload), kind, flags, stream)[1:] + payload

        cluster = self.make_cluster(1, etcd=True).form()
        self.assertEqual(cluster.cairn("put", "k", "-", stdin=b"v" * 1_000_000).code, 0)
        fields = {b":method": b"POST", b":scheme": b"http", b":path": b"/etcdserverpb.KV/Txn",
                  b":authority": b"localhost", b"content-type": b"application/grpc"}
        head = b"".join(b"\0%c%s%c%s" % (len(name), name, len(value), value)
                        for name, value in fields.items())
        get_k = b"\0\0\0\0\7" + b"\x12\5\n\3\n\1k"
        with socket.create_connection(("127.0.0.1", cluster.etcd_port(1))) as connection:
            connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
            connection.sendall(frame(4, 0, 0) + frame(4, 1, 0))
            for stream in range(1, 1800, 2):
                connection.sendall(frame(1, 4, stream, head) + frame(0, 1, stream, get_k))
            for _ in range(50):
                cluster.put("other", "v")
            status = Path(f"/proc/{cluster[1].process.pid}/status").read_text(encoding="ascii")
        self.assertLess(int(re.search(r"VmHWM:\s*(\d+)", status)[1]) // 1024, 512)
