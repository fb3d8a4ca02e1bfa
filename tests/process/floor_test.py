"""Stored clusters and backups of older cluster versions rise to version 5 without a command."""

import shutil

from harness.case import ProcessTest
from harness.cluster import wait_until
from harness.samples import SAMPLES, unpack
from harness.small_disk import MIB, RESERVE, Forbidden, SmallDisk

AT_VERSION_1 = SAMPLES / "clusters/3b89c5c.tar.xz"
AT_VERSION_2 = SAMPLES / "clusters/version-2.tar.xz"
AT_VERSION_4 = SAMPLES / "clusters/875e0355-version-4.tar.xz"


class Floor(ProcessTest):
    def test_a_majority_raises_version_1_before_the_first_write(self):
        cluster = self.make_cluster(3, name="upgrade")
        unpack(AT_VERSION_1, cluster)
        cluster.start(1, 2)
        too_large_for_version_1 = b"v" * (MIB + 1)
        done = cluster.cairn("put", "k", "-", stdin=too_large_for_version_1)
        self.assertEqual(done.code, 0, done)
        cluster.start(3)
        cluster[3].says("the cluster version is now 5")
        self.assertEqual({node["cluster_version"] for node in cluster.settle()}, {5})
        self.assertEqual(cluster.get("k", "--stale", "--node", "3"), too_large_for_version_1)
        cluster.stop()
        cluster.verify_all()

    def test_full_disks_take_the_raise_from_their_reserve_and_serve_reads(self):
        cluster = self.make_cluster(3, name="upgrade")
        try:
            disks = [SmallDisk(node.data) for node in cluster.nodes.values()]
        except Forbidden as reason:
            self.skipTest(f"no small disks here: {reason}")
        unpack(AT_VERSION_4, cluster)
        for disk in disks:
            self.addCleanup(disk.unmount)
            disk.fill(RESERVE - 16 * MIB)
        cluster.start()
        for node in cluster.nodes.values():
            node.says("the cluster version is now 5")
        self.assertEqual(cluster.get("other"), b"up")
        refused = cluster.cairn("put", "k", "v", "--json")
        self.assertEqual((refused.code, refused.json["error"]), (4, "full"))
        for disk in disks:
            disk.empty()
        wait_until("a put succeeds", lambda: cluster.cairn("put", "k", "v").code == 0)
        cluster.settle()
        cluster.stop()
        cluster.verify_all()

    def test_restore_and_recover_make_directories_of_version_5(self):
        cluster = self.make_cluster(3, name="upgrade")
        unpack(AT_VERSION_2, cluster)
        for words in (("restore", cluster.directory / "backup.cairn"),
                      ("recover", cluster[1].data, cluster[2].data, "--cluster-name", "upgrade",
                       "--config", cluster.config)):
            out = cluster.directory / words[0]
            done = cluster.cairn(*words, "--out", out)
            self.assertIn("The new directories have cluster version 5", done.text, done)
            self.assertEqual(cluster.cairn("verify", out / "node1").code, 0)

    def test_after_a_recovery_without_a_file_the_leader_records_the_addresses(self):
        cluster = self.make_cluster(3, name="upgrade")
        unpack(AT_VERSION_2, cluster)
        out = cluster.directory / "out"
        done = cluster.cairn("recover", cluster[1].data, cluster[2].data, "--cluster-name",
                             "upgrade", "--out", out)
        self.assertEqual(done.code, 0, done)
        for node in cluster.nodes.values():
            shutil.rmtree(node.data)
            (out / f"node{node.id}").rename(node.data)
        cluster.start()
        cluster.put("k", "v")
        self.assertEqual({node["cluster_version"] for node in cluster.settle()}, {5})
        self.assertIn(f"client_port = {cluster.client_port(3)}\n",
                      cluster.cairn("member", "list", "--toml").text)
