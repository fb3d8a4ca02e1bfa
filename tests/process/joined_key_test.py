"""A node stops on a chain with another cluster key only if it has joined by a key."""

import shutil

from harness.case import ProcessTest

OTHER_KEY = "cairn/" + "a" * 64


class JoinedKey(ProcessTest):
    def test_a_node_that_learns_a_chain_with_another_key_stops_and_stays_stopped(self):
        cluster = self.make_cluster(3).form()
        cluster.pin_key()
        node = cluster[3]
        node.says("belongs to the cluster")
        node.stop()
        # The directory becomes that of a node whose peer has reported a key that it does not have.
        identity = (node.data / "identity").read_bytes()
        shutil.rmtree(node.data)
        node.data.mkdir(mode=0o700)
        (node.data / "identity").write_bytes(identity)
        (node.data / "joined-key").write_text(OTHER_KEY + "\n", "utf-8")

        for _ in range(2):
            node.start()
            self.assertEqual(node.wait_exit(), 6, node.log())
            self.assertIn(f"joined by the cluster key {OTHER_KEY}", node.log())
            self.assertIn("mv -T", node.log())
            self.assertTrue((node.data / "ledger").exists())
        cluster.put("the others", "go on")

    def test_a_member_runs_with_a_wrong_key_in_its_file(self):
        cluster = self.make_cluster(1).form()
        cluster.pin_key()
        right = cluster.config.read_text("utf-8")
        key = cluster.cairn("key").text.strip()
        cluster[1].stop()
        cluster.config.write_text(right.replace(key, OTHER_KEY), "utf-8")
        cluster[1].start()
        cluster[1].says("leads")
        cluster.config.write_text(right, "utf-8")
        cluster.put("it", "serves")
