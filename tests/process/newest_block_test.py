"""The newest block of an idle cluster rots: no node knows yet that it is decided."""

import secrets
import shutil
import subprocess

from harness.case import ProcessTest, steady_leader
from harness.cluster import slow_clock, wait_until


def rot(node, needle):
    """Flips a bit in the ledger's only file with these bytes; returns the file's suffix."""
    ledger = node.data / "ledger"
    paths = [path for path in ledger.iterdir() if needle.encode() in path.read_bytes()]
    assert len(paths) == 1, f"node {node.id} has {needle} in {paths}"
    content = bytearray(paths[0].read_bytes())
    content[content.find(needle.encode())] ^= 0x10
    paths[0].write_bytes(content)
    return paths[0].suffix


class NewestBlock(ProcessTest):
    def test_two_nodes_of_three_fetch_it_from_the_third_and_stay_who_they_are(self):
        cluster = self.make_cluster(3).form()
        for suffix, size in ((".log", 8), (".log", 20_000), (".sst", 8), (".sst", 20_000)):
            value = secrets.token_hex(size)
            cluster.put("key", value)
            cluster.settle()
            cluster.kill()
            for node in (cluster[1], cluster[2]):
                if suffix == ".sst":  # A start moves the log to a table.
                    node.start()
                    node.says("listens on")
                    node.await_rocksdb()  # It deletes the old log in the background.
                    node.kill()
                self.assertEqual(rot(node, value[4:12]), suffix)
            cluster.start()
            for node in (cluster[1], cluster[2]):
                node.says("the blocks that were lost are back")
            cluster.leader()
            self.assertEqual(cluster.get("key"), value.encode())
        self.assertNotIn("readmit", cluster.cairn("chain").text)
        cluster.settle()
        cluster.stop()
        cluster.verify_all()

    def test_where_no_node_has_it_the_advice_leads_to_a_cluster_that_serves(self):
        cluster = self.make_cluster(3).form()
        value = secrets.token_hex(8)
        cluster.put("kept", "v")
        cluster.settle()
        cluster.put("key", value)
        cluster.settle()
        cluster.kill()
        for node in (cluster[1], cluster[2]):
            rot(node, value)
            node.start()
            node.says("If no node has them, .*`cairn recover`")
        cluster.kill()
        done = cluster.cairn("recover", "--json", "--cluster-name", cluster.name, cluster[1].data,
                             cluster[2].data)
        self.assertEqual(done.code, 0, done)
        self.assertIn("MISSING", done.err)
        self.assertNotIn("start these nodes instead", done.err)
        for node in done.json["nodes"]:
            subprocess.run(" && ".join(node["commands"]), shell=True, check=True)
        cluster.start()
        cluster.leader()
        self.assertEqual(cluster.get("kept"), b"v")

    def test_a_node_gives_up_a_block_that_nobody_else_had_once_the_others_work(self):
        cluster = self.make_cluster(3).form()
        cluster.put("key", "decided")
        cluster.settle()
        cluster.stop()
        for node_id in cluster.nodes:
            shutil.copytree(cluster[node_id].data, cluster.directory / f"before{node_id}")
        for node in cluster.nodes.values():
            node.start(wrap=slow_clock(node))  # An idle second would store the decision.
        # A leader writes a block before it is decided. A follower may get it afterwards.
        node = cluster[steady_leader(cluster)]
        others = [node_id for node_id in cluster.nodes if node_id != node.id]
        value = secrets.token_hex(8)
        cluster.put("key", value)
        cluster.settle()
        cluster.kill()
        for node_id in others:  # As if the block had never reached them.
            shutil.rmtree(cluster[node_id].data)
            (cluster.directory / f"before{node_id}").rename(cluster[node_id].data)
        rot(node, value)
        cluster.start(node.id, others[0])
        node.says("until then this node neither votes nor serves")
        self.assertEqual(cluster.cairn("get", "--timeout", "1", "key").code, 4)
        self.assertNotIn("new incarnation", node.log())
        cluster.start(others[1])
        new = node.says(r"no other node sends it.*It has the new incarnation (\w+)")[1]
        wait_until("it is readmitted", lambda: new in cluster.cairn("chain").text)
        self.assertEqual(cluster.get("key"), b"decided")
