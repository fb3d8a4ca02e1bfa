"""While RocksDB can't finish a table file, writes wait, and the node's loop goes on."""

import itertools
import pathlib
import random

from harness.case import ProcessTest
from harness.cluster import PROGRAM
from harness.preload import preloading
from process.space_test import metric

VALUE = random.randbytes(1_000_000)


class Backpressure(ProcessTest):
    def setUp(self):
        super().setUp()
        self.cluster = self.make_cluster(1, http=True)
        library = pathlib.Path(PROGRAM).parent / "libcairn-hold-tables.so"
        self.cluster.form(lambda _: preloading(library))
        self.cluster.put("before", "value")

    def hold_and_fill(self, database):
        """Writes until a put waits. Returns the file that holds the database."""
        hold = self.cluster[1].data / database / "hold"
        hold.touch()
        for number in itertools.count():
            self.assertLess(number, 100, "the node buffers writes without a bound")
            put = self.cluster.cairn("put", f"key{number}", "-", "--timeout", "2", stdin=VALUE)
            if put.code == 0:
                self.last_acknowledged = f"key{number}"
                continue
            self.assertEqual(self.cluster.get("before", "--stale", "--node", "1"), b"value")
            if metric(self.cluster, 1, "cairn_backpressure_seconds_total") > 0:
                return hold

    def assert_only_writes_wait(self, database):
        cluster = self.cluster
        promised = cluster.status()["nodes"][0]["promised"]
        self.hold_and_fill(database).unlink()
        cluster.put("after", "value")
        self.assertEqual(cluster.get(self.last_acknowledged), VALUE)
        self.assertEqual(cluster.status()["nodes"][0]["promised"], promised)
        self.assertEqual(cluster.stop(), [0])
        cluster.verify_all()

    def assert_a_failure_stops_the_node(self, database):
        hold = self.hold_and_fill(database)
        fail = hold.rename(hold.with_name("fail"))
        self.assertEqual(self.cluster[1].wait_exit(), 1)
        self.assertIn("Input/output error", self.cluster[1].log())
        fail.unlink()
        self.cluster.start()
        self.assertEqual(self.cluster.get(self.last_acknowledged), VALUE)

    def test_the_held_writer_of_the_state_fails(self):
        self.assert_a_failure_stops_the_node("state")

    def test_the_held_flush_of_the_ledger_fails(self):
        self.assert_a_failure_stops_the_node("ledger")

    def test_the_writer_of_the_state_is_held(self):
        self.assert_only_writes_wait("state")

    def test_the_flush_of_the_ledger_is_held(self):
        self.assert_only_writes_wait("ledger")
