"""Large values stand in their blocks alone, so a node needs those blocks to serve them."""

import re
import secrets

from case import ProcessTest
from cluster import wait_until
from rot import flip

KEYS = 10
SIZE = 100_000


class LargeValues(ProcessTest):
    def form(self, size):
        """Returns a stopped cluster, whose states have all values."""
        self.cluster = self.make_cluster(size).form()
        self.values = {str(key): secrets.token_hex(SIZE // 2) for key in range(KEYS)}
        for key, value in self.values.items():
            self.cluster.put(key, value)
        for _ in range(3):
            self.cluster.put("newest", "small")
        self.cluster.settle()
        self.cluster.stop()
        return self.cluster

    def rot(self, node, key):
        blocks = node.data / "ledger" / "000001.blocks"
        content = blocks.read_bytes()
        # A put that was sent again may stand in two blocks.
        for found in re.finditer(self.values[key][:64].encode(), content):
            flip(blocks, (found.start() + SIZE / 2) / len(content))

    def assert_serves_all(self, node):
        for key, value in self.values.items():

            def read(key=key):
                return self.cluster.cairn("get", key, "--raw", "--stale", "--node", str(node.id)).out

            self.assertEqual(wait_until(f"node {node.id} serves {key}", read), value.encode())

    def assert_mended_once(self, *nodes):
        for node in nodes:
            self.assert_serves_all(node)
            self.assertEqual([path.name for path in node.data.glob("quarantine/*")], ["ledger-1"])
        self.cluster.put("newest", "again")
        wait_until("no block is lost", lambda: not any(n["lost"] for n in self.cluster.settle()))
        self.cluster.stop()
        self.cluster.verify_all()

    def test_a_read_finds_a_rotten_value_and_its_node_fetches_it_again(self):
        cluster = self.form(3)
        node = cluster[1]
        self.assertLess(sum(file.stat().st_size for file in node.data.glob("state/*")), 2 * SIZE)
        cluster.start()
        wait_until("the scrub rests", lambda: "verifies the blocks" not in str(cluster.settle()))
        self.rot(node, "4")
        self.assert_mended_once(node)
        self.assertIn("000001.blocks", node.log())

    def test_a_node_serves_nothing_until_it_has_its_values_again(self):
        cluster = self.form(3)
        self.rot(cluster[1], "4")
        cluster.start(1)
        cluster[1].says("neither votes nor serves")
        cluster.start()
        self.assert_mended_once(cluster[1])

    def test_nodes_that_all_have_rotten_values_mend_each_other(self):
        cluster = self.form(3)
        for node, keys in zip(cluster.nodes.values(), ("037", "148", "256")):
            for key in keys:
                self.rot(node, key)
        cluster.start()
        self.assert_mended_once(*cluster.nodes.values())

    def test_two_nodes_run_without_the_blocks_of_replaced_values_and_mend_each_other(self):
        cluster = self.form(3)
        cluster.start()
        for key in "45":
            cluster.put(key, "small")
        cluster.settle()
        cluster.stop()
        self.rot(cluster[1], "4")
        self.rot(cluster[2], "5")
        self.values |= {"4": "small", "5": "small"}
        for node in (cluster[1], cluster[2]):
            node.start()
            node.says("quarantine/ledger-1")
            self.assert_serves_all(node)
            node.stop()
        cluster.start(1, 2)
        self.assert_mended_once(cluster[1], cluster[2])

    def test_a_single_node_keeps_a_second_copy(self):
        cluster = self.form(1)
        self.rot(cluster[1], "4")
        cluster.start()
        cluster[1].says("quarantine/ledger-1")
        self.assert_serves_all(cluster[1])
