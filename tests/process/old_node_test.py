"""Directories from before `cairn recover`, or of a copy of the cluster, started beside it."""

import shutil
import subprocess

from harness.case import ProcessTest
from harness.cluster import wait_until


class OldNode(ProcessTest):
    def readmit(self, cluster, node_id):
        """Wipes the node, and waits until it votes again."""

        def readmissions():
            chain = cluster.cairn("chain", "--node", "2", "--from", "1").text
            return chain.count(f"readmit: node {node_id} is")

        cluster.leader()
        before = readmissions()
        cluster.kill(node_id)
        shutil.rmtree(cluster[node_id].data)
        cluster.start(node_id)
        wait_until(f"a block readmits node {node_id}", lambda: readmissions() > before)

    def recover_all_but_node_1(self, cluster):
        cluster.kill()
        done = cluster.cairn("recover", "--json", "--cluster-name", cluster.name, cluster[5].data)
        self.assertEqual(done.code, 0, done)
        for node in done.json["nodes"][1:]:
            subprocess.run(" && ".join(node["commands"]), shell=True, check=True)
        cluster.start(2, 3, 4, 5)
        cluster.leader()

    def test_one_that_the_recovered_chain_has_never_named_is_refused_and_named(self):
        cluster = self.make_cluster(5).form()
        cluster.put("kept", "1")
        cluster.settle()
        cluster.kill(5)
        self.readmit(cluster, 1)
        for number in range(10):
            cluster.put(f"late{number}", "lost")
        cluster.settle()
        self.recover_all_but_node_1(cluster)
        cluster.start(1)
        for node_id in (2, 3, 4, 5):
            cluster[node_id].says("node 1 at .* is of the first era.*they refuse each other")
        cluster[1].says("node 2 at .* is of era .*they refuse each other")
        cluster.put("new", "beside the old node")
        self.assertEqual(cluster.get("kept"), b"1")
        self.assertIsNone(cluster.get("late0"))
        wait_until("status names it", lambda: "1 other era" in cluster.cairn("status").text)
        self.assertEqual(cluster.running(), [1, 2, 3, 4, 5])
        self.readmit(cluster, 1)
        cluster.settle()

    def test_one_of_a_copy_that_went_its_own_way_is_refused_and_named(self):
        cluster = self.make_cluster(3).form()
        cluster.settle()
        cluster.stop()
        saved = cluster.directory / "saved"
        for node_id in (2, 3):
            shutil.copytree(cluster[node_id].data, saved / str(node_id))
        cluster.start()
        self.readmit(cluster, 1)  # The saved directories know nothing of this incarnation.
        for number in range(10):
            cluster.put("there", str(number))
        cluster.settle()
        cluster.stop()
        for node_id in (2, 3):
            shutil.rmtree(cluster[node_id].data)
            (saved / str(node_id)).rename(cluster[node_id].data)
        cluster.start(2, 3)
        cluster.leader()
        for number in range(3):
            cluster.put("here", str(number))
        cluster.settle()
        cluster.start(1)
        for node_id in (2, 3):
            cluster[node_id].says("node 1 at .* has another chain than this node")
        cluster[1].says("node . at .* has another chain than this node")
        wait_until("status names it", lambda: "1 forked" in cluster.cairn("status").text)
        self.assertEqual(cluster.cairn("status").code, 6)
        cluster.put("here", "beside the other chain")
        self.assertIsNone(cluster.get("there", "--node", "2"))
        self.assertEqual(cluster.running(), [1, 2, 3])

    def test_one_that_the_recovery_has_replaced_is_not_readmitted(self):
        cluster = self.make_cluster(5).form()
        cluster.settle()
        self.recover_all_but_node_1(cluster)
        identity = (cluster[1].data / "identity").read_text()
        cluster.start(1)
        cluster[1].says("node 1 and node . are of different eras")
        # A lease measures more than the time after which a replaced directory may return.
        lease = cluster.cairn("lease", "grant", "5", "--json").json["id"]
        cluster.put("clock", "v", "--lease", lease)
        wait_until("the lease has run out", lambda: cluster.get("clock") is None)
        self.assertEqual((cluster[1].data / "identity").read_text(), identity)
