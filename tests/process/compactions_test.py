"""RocksDB's compactions: they wait for free space, and reads of deleted keys start them."""

from harness.case import ProcessTest
from harness.cluster import wait_until
from harness.small_disk import MIB, RESERVE, Forbidden, SmallDisk
from process.space_test import TIMEOUT, Writes, metric, space_of


class Compactions(Writes, ProcessTest):
    def restart(self):
        """Moves the ledger's log and the state's overlay to tables."""
        self.cluster.stop()
        self.cluster.start()
        self.cluster.leader()

    def test_a_compaction_that_does_not_fit_waits_and_a_prune_frees_its_input(self):
        self.cluster = cluster = self.make_cluster(1, http=True)
        cluster.server_words = ("--cluster-version", "4")  # Its ledger's tables overlap.
        try:
            disk = SmallDisk(cluster[1].data)
        except Forbidden as reason:
            self.skipTest(f"no small disks here: {reason}")
        self.addCleanup(disk.unmount)
        cluster.form()
        for _ in range(3):
            self.write(24, 500_000)
            self.restart()
        ledger = cluster[1].data / "ledger"
        tables = set(ledger.glob("*.sst"))
        self.assertEqual(len(tables), 3)
        cluster.put("stays", "value")
        disk.fill(RESERVE // 2 + 20 * MIB)
        self.restart()  # The fourth table starts a compaction.
        cluster[1].await_rocksdb()
        self.assertLess(tables, set(ledger.glob("*.sst")), "36 MB were copied into 20 MiB")
        level0 = 'cairn_level0_tables{part="ledger"}'
        wait_until("the metric shows them", lambda: metric(cluster, 1, level0) == 4)

        self.ok("del", "big/", "--prefix")
        self.ok("prune", "--yes")
        self.assertLess(space_of(ledger), 8 * MIB)
        self.assertEqual(metric(cluster, 1, "cairn_background_errors_total"), 0)
        self.assertEqual(cluster.get("stays"), b"value")
        cluster.stop()
        cluster.verify_all()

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
