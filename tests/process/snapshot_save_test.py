"""`etcdctl snapshot save` against cairn gives a file that etcdctl and `cairn import` accept."""

import base64
import contextlib
import hashlib
import json
import os
import pathlib
import socket
import urllib.request

from harness.case import ProcessTest
from harness.cluster import wait_until
from harness.etcd_state import ask, connect, etcdctl, fill, put, state_of
from process.tokens_test import WithTokens


def file_of(lines):
    """The file in the answers of the JSON gateway."""
    return b"".join(base64.b64decode(json.loads(line)["result"]["blob"]) for line in lines)


class SnapshotSave(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(1, etcd=True).form()
        self.port = self.cluster.etcd_port(1)
        self.file = self.cluster.directory / "saved"

    def imported_state(self):
        other = self.make_cluster(1, name="other", etcd=True)
        done = other.cairn("import", self.file, "--out", other.directory / "imported",
                           "--bump-revision", "0")
        self.assertEqual((done.code, done.err), (0, ""), done)
        other.take_directories(other.directory / "imported")
        other.start()
        other.leader()
        return state_of(other.etcd_port(1))

    def begin(self):
        """A snapshot of which the client reads only what it is told to."""
        connection = connect(self.port)
        self.addCleanup(connection.close)
        connection.sock = socket.socket()
        connection.sock.settimeout(connection.timeout)
        connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)
        connection.sock.connect((connection.host, connection.port))
        connection.request("POST", "/v3/maintenance/snapshot", "{}")
        return connection

    def scratch_files(self):
        """The node's open files that have never had a name."""
        count = 0
        for descriptor in pathlib.Path(f"/proc/{self.cluster[1].process.pid}/fd").iterdir():
            with contextlib.suppress(FileNotFoundError):
                count += os.readlink(descriptor).startswith(f"{self.cluster[1].data}/#")
        return count

    def test_etcdctl_saves_checks_and_restores_it_and_cairn_imports_it(self):
        fill(self.port)
        state = state_of(self.port)
        etcdctl(self.port, "snapshot", "save", self.file)
        status = json.loads(etcdctl(None, "snapshot", "status", self.file, "-w", "json"))
        self.assertEqual(status["revision"], state["revision"])
        etcdctl(None, "snapshot", "restore", self.file, "--data-dir", self.file.with_name("etcd"))
        self.assertEqual(self.imported_state(), state)
        self.assertEqual(file_of(self.begin().getresponse()), self.file.read_bytes())

    def test_slow_clients_get_their_revision_and_take_turns(self):
        for number in range(10):
            put(self.port, f"large/{number}", str(number) * 1_000_000)
        state = state_of(self.port)
        slow, gone = self.begin(), self.begin()
        answers, abandoned = slow.getresponse(), gone.getresponse()
        third = self.begin()
        ask(self.port, "kv/compaction", revision=put(self.port, "large/9", "changed"))
        self.assertEqual(self.scratch_files(), 2)
        # The third one waits for a place, so it has a write that came after its request.
        last = put(self.port, "last", "v")
        abandoned.close()
        gone.close()
        lines = list(third.getresponse())
        self.assertEqual(json.loads(lines[0])["result"]["header"]["revision"], str(last))
        self.file.write_bytes(file_of(answers))
        self.assertEqual(self.imported_state(), state)
        wait_until("the scratch files are closed", lambda: self.scratch_files() == 0)


class SnapshotRights(WithTokens, ProcessTest):
    def test_only_who_may_read_all_keys_gets_one(self):
        def snapshot(who):
            return self.ask("/v3/maintenance/snapshot", who, b"{}", self.cluster.etcd_port(1))

        self.assertEqual(snapshot(None)[0], 401)
        self.assertEqual(snapshot("billing")[0], 403)
        file = file_of(snapshot("admin")[1].splitlines())
        self.assertEqual(hashlib.sha256(file[:-32]).digest(), file[-32:])

    def test_a_reload_ends_the_transfer_to_a_client_that_is_gone(self):
        for number in range(24):  # More than the buffers of the sockets hold.
            done = self.cluster.cairn("put", str(number), "-", stdin=bytes(1 << 20))
            self.assertEqual(done.code, 0, done)
        request = urllib.request.Request(
            f"https://127.0.0.1:{self.cluster.etcd_port(1)}/v3/maintenance/snapshot", b"{}",
            {"Authorization": f"Bearer {self.tokens['admin']}"})
        with urllib.request.urlopen(request, timeout=120, context=self.trust) as answers:
            digest = hashlib.sha256(self.tokens["admin"].encode()).hexdigest()
            config = self.cluster.config
            config.write_text(config.read_text().replace(digest, "0" * 64))
            self.assertEqual(self.cluster.cairn("keys", "reload").code, 0)
            self.assertEqual(json.loads(list(answers)[-1])["error"]["http_code"], 403)
