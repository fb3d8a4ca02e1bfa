"""Proofs that a client keeps: a receipt can be checked without a cluster, whatever becomes of its
nodes."""

import shutil

from harness.case import ProcessTest
from harness.cluster import run_cairn, wait_until


class Proofs(ProcessTest):
    def assert_proves(self, receipt, key, *words):
        """Nobody is asked: there is no cluster file."""
        done = run_cairn("prove", "verify", receipt, "--cluster-key", key, *words)
        self.assertEqual(done.code, 0, done)

    def change_disk(self, cluster, node_id):
        """The node comes back with an empty disk. Waits until it is readmitted, and the chain names
        its key under its new incarnation."""

        def own_blocks():
            ops = [block["requests"][0]["op"] for block in cluster.chain(cluster.leader())]
            return [op for op in ops if op in ("identify", "readmit")]

        before = len(own_blocks())
        cluster.kill(node_id)
        shutil.rmtree(cluster[node_id].data)
        cluster.start(node_id)
        wait_until(
            f"node {node_id} is readmitted",
            lambda: own_blocks()[before:][-2:] == ["readmit", "identify"],
        )

    def test_every_receipt_holds_between_a_readmission_and_the_next_write(self):
        cluster = self.make_cluster(3).form()
        cluster.put("k", "v")
        # After the second one, a majority of the first keys is gone.
        for lost in (1, 2):
            self.change_disk(cluster, lost)
            for node_id in [*cluster.nodes] * 2:
                done = cluster.cairn("receipt", "--of", "k", "--node", str(node_id))
                self.assertEqual(done.code, 0, done)

    def test_receipts_outlive_the_disks_of_the_nodes_that_signed(self):
        cluster = self.make_cluster(5).form()
        receipts = []

        def put(number):
            path = cluster.directory / f"{number}.proof"
            done = cluster.cairn("put", f"k{number}", f"value {number}", "--receipt", path)
            self.assertEqual(done.code, 0, done)
            receipts.append(path)

        put(0)
        key = cluster.cairn("key").text.strip()
        cluster.kill(1)
        put(1)
        cluster.start(1)
        # After three of five disks no majority of the first keys is left.
        for node_id in (2, 3, 4):
            self.change_disk(cluster, node_id)
            put(node_id)
        # A node that has lost all it had can prove the same.
        done = cluster.cairn("receipt", "--of", "k0", "--node", "4", "-o", cluster.directory / "old")
        self.assertEqual(done.code, 0, done)
        receipts.append(cluster.directory / "old")
        self.assertEqual(cluster.cairn("key").text.strip(), key)
        cluster.stop()
        for receipt in receipts:
            self.assert_proves(receipt, key)
        cluster.verify_all()

    def test_a_directory_without_a_history_makes_it_from_its_chain(self):
        cluster = self.make_cluster(3).form()
        for number in range(20):
            cluster.put(f"k{number}", "v")
        cluster.stop()
        for node in cluster.nodes.values():
            shutil.rmtree(node.data / "history")
        cluster.start()
        cluster.leader()
        path = cluster.directory / "proof"
        done = cluster.cairn("receipt", "--of", "k7", "-o", path)
        self.assertEqual(done.code, 0, done)
        self.assert_proves(path, cluster.cairn("key").text.strip())
