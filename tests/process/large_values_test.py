"""A value of any size is stored in RocksDB's files of the ledger, and the state has its own copy.
When either copy rots, the node repairs it."""

import base64
import json
import pathlib
import random
import shutil
import urllib.request

from harness import power_loss
from harness.case import ProcessTest, report_of
from harness.cluster import wait_until
from harness.rot import flip_in_value

KEYS = 10
SIZE = 100_000
MIB = 1 << 20
# Bytes. The last one is kMaxValueBytes.
SIZES = (64, 2_000, 40_000, 100_000, MIB, MIB + 1, (1536 + 16) * 1024)
LOG_PAGE = 32 * 1024
LOG_HEADER = 7


def records_of(log):
    """The content of a RocksDB log without the header with which each page begins."""
    return b"".join(log[at + LOG_HEADER:at + LOG_PAGE] for at in range(0, len(log), LOG_PAGE))


def is_in_rocksdb(node, value):
    """Whether a log, table or blob file of the stopped node's ledger has the whole value."""
    for path in (node.data / "ledger").iterdir():
        if path.suffix in (".log", ".sst", ".blob"):
            content = path.read_bytes()
            if value in (records_of(content) if path.suffix == ".log" else content):
                return True
    return False


class BlocksInRocksDb(ProcessTest):
    """The specification: accepted values are durably written to RocksDB before any reply."""

    def check(self, size):
        cluster = self.make_cluster(size)
        cluster.wrap_of = power_loss.wrap
        cluster.form()
        for length in SIZES:
            value = random.Random(length).randbytes(length)  # RocksDB can't compress it.
            done = cluster.cairn("put", str(length), "-", "--timeout", "60", stdin=value)
            cluster.kill()
            self.assertEqual(done.code, 0, done)
            for node in cluster.nodes.values():
                power_loss.lose(node.data, power_loss.journal_of(node))
            holders = [node.id for node in cluster.nodes.values() if is_in_rocksdb(node, value)]
            self.assertGreater(len(holders), size // 2, f"a value of {length} bytes")
            self.assertEqual(list(cluster.directory.rglob("*.blocks")), [])
            cluster.start()
            self.assertEqual(cluster.get(str(length), "--timeout", "60"), value)

    def test_a_single_node_has_synced_a_value_of_each_size_when_it_replies(self):
        self.check(1)

    def test_a_majority_has_synced_a_value_of_each_size_when_a_node_replies(self):
        self.check(3)


class LargeValues(ProcessTest):
    def form(self, size):
        """Returns a stopped cluster whose states have all values. The ledgers have them in their
        logs, until a start moves them into tables."""
        self.cluster = self.make_cluster(size, etcd=True).form()
        # LZ4 leaves random Base64 as it is, so a test can find a value in a file.
        self.values = {str(key): base64.b64encode(random.randbytes(SIZE * 3 // 4)).decode()
                       for key in range(KEYS)}
        for key, value in self.values.items():
            self.cluster.put(key, value)
        for _ in range(3):
            self.cluster.put("newest", "small")
        self.cluster.settle()
        self.cluster.stop()
        return self.cluster

    def start_and_await_scrub(self):
        self.cluster.start()
        self.cluster.leader()
        wait_until("the scrub rests", lambda: "verifies the blocks" not in str(
            self.cluster.settle(*self.cluster.nodes)))

    def rot(self, node, key, folder="ledger"):
        if node.running:
            node.await_rocksdb()
        return flip_in_value(node.data / folder, self.values[key].encode())

    def assert_serves_all(self, node):
        for key, value in self.values.items():

            def read(key=key):
                done = self.cluster.cairn("get", key, "--raw", "--stale", "--node", str(node.id))
                return done.code == 0 and done.out

            self.assertEqual(wait_until(f"node {node.id} serves {key}", read), value.encode())

    def assert_repaired_once(self, *nodes, folder="ledger"):
        for node in nodes:
            self.assert_serves_all(node)
            wait_until(f"node {node.id} has moved {folder}/ away",
                       (node.data / "quarantine" / f"{folder}-1").exists)
        self.cluster.put("newest", "again")
        wait_until("no block is lost", lambda: not any(n["lost"] for n in self.cluster.settle()))
        self.cluster.stop()
        for node in nodes:
            self.assertEqual([path.name for path in node.data.glob("quarantine/*")],
                             [f"{folder}-1"])
        self.cluster.verify_all()

    def test_counts_and_key_lists_read_no_values(self):
        cluster = self.form(1)
        self.start_and_await_scrub()
        pid = cluster[1].process.pid

        def read_by_the_loop():
            return int(pathlib.Path(f"/proc/{pid}/task/{pid}/io").read_text().split()[1])

        def etcd_range(**flags):
            request = json.dumps({"key": "MA==", "range_end": "YQ==", **flags}).encode()
            url = f"http://127.0.0.1:{cluster.etcd_port(1)}/v3/kv/range"
            with urllib.request.urlopen(url, request, timeout=60) as reply:
                return json.load(reply)

        before = read_by_the_loop()
        get = ("get", "0", "--to", "a")
        self.assertEqual(int(cluster.cairn(*get, "--count").text), KEYS)
        self.assertEqual(len(cluster.cairn(*get, "--keys-only").text.split()), KEYS)
        self.assertEqual(int(etcd_range(count_only=True)["count"]), KEYS)
        self.assertEqual(len(etcd_range(keys_only=True)["kvs"]), KEYS)
        self.assertLess(read_by_the_loop() - before, SIZE)
        self.assertEqual([base64.b64decode(kv["value"]).decode() for kv in etcd_range()["kvs"]],
                         list(self.values.values()))
        self.assertGreater(read_by_the_loop() - before, KEYS * SIZE)

    def test_a_read_finds_a_rotten_value_and_its_node_rebuilds_the_state(self):
        node = self.form(3)[1]
        self.start_and_await_scrub()
        (blob,) = self.rot(node, "4", "state")
        self.assertEqual(blob.suffix, ".blob")
        self.assert_repaired_once(node, folder="state")

    def test_a_read_finds_a_rotten_block_and_its_node_fetches_it_again(self):
        node = self.form(3)[1]
        self.start_and_await_scrub()
        (table,) = self.rot(node, "4")

        def has_found_it():
            done = self.cluster.cairn("chain", "--node", "1", "--json", "--timeout", "60")
            self.assertEqual(done.code, 0, done)
            self.assertTrue(self.values["4"] in done.text)
            return table.name in node.log()

        wait_until("node 1 names the damaged table", has_found_it)
        self.assert_repaired_once(node)

    def test_a_node_serves_the_value_of_a_lost_block_from_its_state(self):
        cluster = self.form(3)
        self.rot(cluster[1], "4")
        cluster.start(1)
        self.assert_serves_all(cluster[1])
        self.assertGreater(report_of(cluster, 1)["lost"], 0)
        cluster.start()
        self.assert_repaired_once(cluster[1])

    def test_a_node_that_has_lost_both_copies_serves_nothing_until_it_has_the_block_again(self):
        cluster = self.form(3)
        self.rot(cluster[1], "4")
        shutil.rmtree(cluster[1].data / "state")
        cluster.start(1)
        cluster[1].says("neither votes nor serves")
        cluster.start()
        self.assert_repaired_once(cluster[1])

    def test_nodes_that_all_have_rotten_blocks_and_no_state_repair_each_other(self):
        cluster = self.form(3)
        for node, keys in zip(cluster.nodes.values(), ("037", "148", "256")):
            shutil.rmtree(node.data / "state")
            for key in keys:
                self.rot(node, key)
        cluster.start()
        self.assert_repaired_once(*cluster.nodes.values())

    def test_two_nodes_run_without_the_blocks_of_replaced_values_and_repair_each_other(self):
        cluster = self.form(3)
        cluster.start()
        for key in "45":
            cluster.put(key, "small")
        cluster.settle(1, 2, 3)
        cluster.stop()
        self.rot(cluster[1], "4")
        self.rot(cluster[2], "5")
        self.values |= {"4": "small", "5": "small"}
        for node in (cluster[1], cluster[2]):
            node.start()
            node.says("quarantine/ledger-1")
            self.assert_serves_all(node)
            node.stop()
        cluster.start(1, 2)
        self.assert_repaired_once(cluster[1], cluster[2])

    def test_a_single_node_keeps_a_second_copy(self):
        cluster = self.form(1)
        self.rot(cluster[1], "4")
        cluster.start()
        cluster[1].says("quarantine/ledger-1")
        self.assert_serves_all(cluster[1])
