"""Node.await_rocksdb waits for the background work of a running node."""

from harness.case import ProcessTest, at_cluster_version
from harness.tools import require_permitted


class AwaitRocksDb(ProcessTest):
    @at_cluster_version(4)  # Version 5 does not compact these tables.
    def test_it_waits_for_a_compaction_and_the_deletion_of_its_inputs(self):
        cluster = self.make_cluster(1)
        node = cluster[1]
        # Each restart turns the log into a table, and the fourth table starts a compaction.
        while len(inputs := list(node.data.glob("ledger/*.sst"))) < 3:
            node.start()
            cluster.put("key", "value")
            node.stop()
        # Slow deletions expose a wait that ends early. A correct wait passes at any speed.
        node.start(wrap=[
            *require_permitted("strace", "-D"), "-f", "--seccomp-bpf",
            "-o", cluster.directory / "strace",
            "-e", "trace=/^unlink", "-e", "inject=/^unlink:delay_enter=500000",
            *(f"--trace-path={table}" for table in inputs)])
        node.says("listens on")
        node.await_rocksdb()
        self.assertEqual([table for table in inputs if table.exists()], [])
