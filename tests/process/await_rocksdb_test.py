"""Node.await_rocksdb waits for the background work of a running node."""

from harness.case import ProcessTest
from harness.samples import SAMPLES, unpack
from harness.tools import require_permitted


class AwaitRocksDb(ProcessTest):
    def test_it_waits_for_a_compaction_and_the_deletion_of_its_inputs(self):
        cluster = self.make_cluster(3, name="upgrade")
        unpack(SAMPLES / "clusters/62662c85.tar.xz", cluster)
        node = cluster[1]
        # These tables of cluster version 4 overlap, and the raise to version 5 compacts them.
        inputs = list(node.data.glob("ledger/*.sst"))
        self.assertTrue(inputs)
        # Slow deletions expose a wait that ends early. A correct wait passes at any speed.
        node.start(wrap=[
            *require_permitted("strace", "-D"), "-f", "--seccomp-bpf",
            "-o", cluster.directory / "strace",
            "-e", "trace=/^unlink", "-e", "inject=/^unlink:delay_enter=500000",
            *(f"--trace-path={table}" for table in inputs)])
        cluster.start(2)
        node.says("the cluster version is now 5")
        node.await_rocksdb()
        self.assertEqual([table for table in inputs if table.exists()], [])
