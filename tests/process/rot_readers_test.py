"""Files that rot under a running node, after its scrub has passed them: the reader that meets the
damage starts the repair, and its client gets the right answer."""

import base64
import http.client
import json
import os
import secrets
import subprocess

from harness.case import ProcessTest, report_of, steady_leader
from harness.cluster import wait_until
from harness.load import Shell
from harness.rot import flip_in_value, table_of

# The files of a data directory that a running node reads, and what its log says of their damage.
READ_WHILE_RUNNING = {
    "state/*.blob": r"quarantine/state-\d",
    "state/*.sst": r"quarantine/state-\d",
    "history/0": "the history for proofs in .* is damaged",
    "ledger/*.sst": r"quarantine/ledger-\d",
    "versions/*.sst": r"quarantine/versions-\d",
}
# Those that are read at a start, if at all. The files of one group are damaged together.
READ_AT_A_START = [
    ["state/MANIFEST-*", "versions/MANIFEST-*", "history/[1-7]", "history/heads/*", "LOCK",
     "*/LOCK", "*/LOG*", "*/OPTIONS-*", "*/IDENTITY", "state/*.log", "versions/*.log"],
    ["state/CURRENT", "versions/CURRENT"],
]
# Their damage may end the incarnation: RotTest, process.Rot and the tests of proofs have them.
OF_THE_INCARNATION = ["identity", "key", "key.copy", "guard", "ledger/CURRENT",
                      "ledger/MANIFEST-*", "ledger/*.log"]


def garble(path, begin, end):
    """Flips a bit in every 32 bytes of this part (0 to 1) of the file."""
    with open(path, "r+b") as file:
        content = bytearray(file.read())
        part = slice(int(len(content) * begin), int(len(content) * end), 32)
        content[part] = bytes(byte ^ 0x10 for byte in content[part])
        file.seek(0)
        file.write(content)


class RotUnderReaders(ProcessTest):
    def form(self):
        """Node 1 is the one to be damaged. The first value of `old` stands only in its block."""
        self.cluster = self.make_cluster(3, http=True, etcd=True).form()
        self.node = self.cluster[1]
        self.values = {"old": secrets.token_hex(50_000), "large": secrets.token_hex(50_000),
                       "blob": secrets.token_hex(15_000)}
        # A start reads slot 1, and RocksDB caches the records beside it. Keep `old` away from them.
        self.cluster.put("spacer", secrets.token_hex(50_000))
        self.first = self.cluster.put("old", self.values["old"])
        for key in ("large", "blob"):
            self.cluster.put(key, self.values[key])
        self.cluster.put("old", "new")

    def restart(self):
        """The node has nothing of its files in memory, and its scrub rests."""
        self.cluster.put("newest", "small")
        self.cluster.settle(1, 2, 3)
        self.node.stop()
        self.node.start()
        self.await_rest()
        steady_leader(self.cluster)  # until then, a client may pass node 1 over
        self.node.await_rocksdb()

    def await_rest(self):
        def rests():
            report = report_of(self.cluster, 1)
            serves = report["role"] in ("leader", "follower")
            return serves and not report["lost"] and "verifies the blocks" not in str(report)

        wait_until("node 1 has all blocks, and its scrub rests", rests)

    def cairn(self, *words, node=1):
        done = self.cluster.cairn(*words, "--node", str(node), "--timeout", "30")
        self.assertEqual(done.code, 0, done)
        return done

    def http(self, port, path, body=None):
        """Asks again, as clients of HTTP do, when the node restarts or is not ready."""

        def ask():
            connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
            try:
                connection.request("POST" if body else "GET", path, body and json.dumps(body))
                reply = connection.getresponse()
                return reply.read() if reply.status == 200 else None
            except (OSError, http.client.HTTPException):
                return None
            finally:
                connection.close()

        return wait_until(f"node 1 answers {path}", ask)

    # Each of these reads the first value of `old`.

    def get_at(self, *words):
        return self.cairn("get", "old", "--at", str(self.first["revision"]), *words).text

    def stale_get_at(self):
        return self.get_at("--stale")

    def history(self):
        return self.cairn("history", "old", "--json").text

    def watch(self):
        words = ("watch", "old", "--from", "1", "--node", "1")
        watcher = self.cluster.start_client(*words, stdout=subprocess.PIPE)
        line = watcher.stdout.readline().decode()
        watcher.kill()
        return line

    def receipt(self):
        path = self.cluster.directory / "receipt"
        path.unlink(missing_ok=True)
        self.cairn("receipt", str(self.first["slot"]), path)
        return self.values["old"] if path.stat().st_size > len(self.values["old"]) else ""

    def chain(self):
        return self.cairn("chain", "--json", "--to", "280").text

    def page(self):
        block = self.http(self.cluster.http_port(1), f"/block?slot={self.first['slot']}")
        return block.decode("latin-1")

    def etcd(self):
        request = {"key": base64.b64encode(b"old").decode(), "revision": self.first["revision"]}
        reply = json.loads(self.http(self.cluster.etcd_port(1), "/v3/kv/range", request))
        return base64.b64decode(reply["kvs"][0]["value"]).decode()

    def readers(self):
        return [self.get_at, self.stale_get_at, self.history, self.watch, self.receipt, self.chain,
                self.page, self.etcd]

    def assert_reads(self, reader):
        self.assertTrue(self.values["old"] in reader(), reader.__name__)

    def assert_whole(self):
        self.assertTrue(self.node.running)
        self.await_rest()
        self.cluster.settle()
        self.cluster.stop()
        self.cluster.verify_all()

    def test_each_reader_of_a_rotten_block_starts_the_repair_and_gets_its_answer(self):
        self.form()
        for number, reader in enumerate(self.readers()):
            self.restart()
            flip_in_value(self.node.data / "ledger", self.values["old"].encode())
            repaired = f"quarantine/ledger-{number + 1}"
            for _ in range(3):  # --node is a preference: another node may have given the answer
                self.assert_reads(reader)
                if repaired in self.node.log():
                    break
            self.node.says(repaired)
            self.await_rest()
        self.assert_whole()

    def make(self, pattern):
        """Writes what it takes to have such a file."""
        if pattern == "state/*.blob":  # mostly large values, in small blocks
            for number in range(10):
                self.cluster.put(f"blob/{number}", self.values["blob"])
        elif pattern == "state/*.sst":  # and the blocks for a tile of the history
            shell = Shell(self.cluster, 1)
            for number in range(260):
                shell.ask(f"put small/{number} {secrets.token_hex(50)}")
            shell.close()
        elif pattern == "versions/*.sst":  # more keys than the index keeps in memory
            puts = "".join(f"put long/{secrets.token_hex(2_000)} v\n" for _ in range(2_400))
            self.assertEqual(self.cluster.cairn("batch", stdin=puts.encode()).code, 0)
            self.stale_get_at()
            wait_until("the index has a table", lambda: self.files("versions/0*.sst"))

    def read_everything(self):
        for reader in self.readers():
            self.assert_reads(reader)
        self.cairn("head")
        for key in ("large", "blob"):
            self.assertEqual(self.cairn("get", key, "--raw").text, self.values[key])
        # The other nodes are sound.
        before = str(self.cluster.put("newest", "small")["revision"] - 1)
        for words in (["a", "--to", "long"], ["small/", "--prefix"], ["a", "--to", "n", "--count"],
                      ["a", "--from-key", "--count", "--at", before]):
            self.assertEqual(self.cairn("get", *words).out, self.cairn("get", *words, node=2).out)
        # Only the leader has served these as single keys.
        for key in ("large", "blob"):
            wait_until(f"node 1 serves {key}", lambda key=key: self.serves(key))

    def serves(self, key):
        done = self.cluster.cairn("get", key, "--raw", "--stale", "--node", "1")
        return done.text == self.values[key]

    def files(self, *patterns):
        return {path for pattern in patterns for path in self.node.data.glob(pattern)}

    def test_every_file_of_a_directory_may_rot_under_every_kind_of_call(self):
        self.form()
        for pattern, words in READ_WHILE_RUNNING.items():
            self.make(pattern)
            self.restart()
            self.assertTrue(self.files(pattern), pattern)
            # The ledger's small tables have its head, with which the incarnation would end.
            of_ledger = pattern == "ledger/*.sst"
            for path in [table_of(self.node.data / "ledger")] if of_ledger else self.files(pattern):
                garble(path, 0.2, 0.5)
            self.read_everything()
            self.node.says(words)
            self.await_rest()
        self.node.await_rocksdb()
        known = self.files(*READ_WHILE_RUNNING, *sum(READ_AT_A_START, []), *OF_THE_INCARNATION)
        for folder, folders, names in os.walk(self.node.data):
            folders[:] = set(folders) - {"quarantine"}
            for name in names:
                self.assertIn(self.node.data / folder / name, known, "no test damages this file")
        for patterns in READ_AT_A_START:
            self.node.stop()
            for path in self.files(*patterns):
                garble(path, 0, 1)
            self.node.start()
            self.await_rest()
            self.read_everything()
        self.assert_whole()
