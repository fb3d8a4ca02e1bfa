"""While RocksDB can't finish a table file, writes wait, and the node's loop goes on."""

import itertools
import pathlib
import random

from case import ProcessTest
from cluster import PROGRAM
from preload import preloading
from space_test import metric

VALUE = random.randbytes(1_000_000)


class Backpressure(ProcessTest):
    def assert_only_writes_wait(self, database):
        cluster = self.make_cluster(1, http=True)
        cluster.form(lambda _: preloading(pathlib.Path(PROGRAM).parent / "libcairn-hold-tables.so"))
        cluster.put("before", "value")
        promised = cluster.status()["nodes"][0]["promised"]
        hold = cluster[1].data / database / "hold"
        hold.touch()
        acknowledged = []
        for number in itertools.count():
            self.assertLess(number, 100, "the node buffers writes without a bound")
            if cluster.cairn("put", f"key{number}", "-", "--timeout", "2", stdin=VALUE).code == 0:
                acknowledged.append(f"key{number}")
            # The loop updates the metrics.
            elif metric(cluster, 1, "cairn_backpressure_seconds_total") > 0:
                break
            else:
                self.assertEqual(cluster.get("before", "--stale", "--node", "1"), b"value")
        self.assertEqual(cluster.get("before", "--stale", "--node", "1"), b"value")
        hold.unlink()
        cluster.put("after", "value")
        self.assertEqual(cluster.get(acknowledged[-1]), VALUE)
        self.assertEqual(cluster.status()["nodes"][0]["promised"], promised)
        self.assertEqual(cluster.stop(), [0])
        cluster.verify_all()

    def test_the_writer_of_the_state_is_held(self):
        self.assert_only_writes_wait("state")

    def test_the_flush_of_the_ledger_is_held(self):
        self.assert_only_writes_wait("ledger")
