"""RocksDB's compactions: a metric shows their backlog, and reads of deleted keys start them."""

from harness.case import ProcessTest
from harness.cluster import wait_until
from process.space_test import TIMEOUT, Writes, metric, space_of


class Compactions(Writes, ProcessTest):
    def restart(self):
        """Moves the ledger's log and the state's overlay to tables."""
        self.cluster.stop()
        self.cluster.start()
        self.cluster.leader()

    def test_a_metric_counts_the_tables_that_wait_for_a_compaction(self):
        self.cluster = cluster = self.make_cluster(1, http=True).form()
        for _ in range(2):  # The state's first table does not stay at level 0.
            cluster.put("key", "value")
            self.restart()
        wait_until("the metric shows the state's table",
                   lambda: metric(cluster, 1, 'cairn_level0_tables{part="state"}') > 0)

    def test_a_read_of_a_drained_queue_removes_its_tombstones_from_the_files(self):
        self.cluster = cluster = self.make_cluster(1).form()
        puts = "".join(f"put q/{number} v\n" for number in range(90_000))
        filled = cluster.cairn("batch", *TIMEOUT, stdin=puts.encode(), patience=300)
        self.assertEqual(filled.code, 0, filled)
        self.restart()
        self.ok("del", "q/", "--prefix")
        cluster.put("q/last", "v")
        cluster.stop()
        # A start counts the keys, and on a fast machine that read already causes the compaction.
        state = cluster[1].data / "state"
        before = space_of(state)
        cluster.start()
        cluster.leader()
        self.assertEqual(self.ok("get", "q/", "--prefix")["key"], "q/last")
        wait_until("the state is compacted", lambda: space_of(state) < before - 500_000)
        # A start that has no time to count all keys reports no count.
        self.assertRegex(cluster[1].says(r"recovery 2/4: .*\n")[0],
                         r"(slot \d+|empty state|which gives 1 key)\n")
