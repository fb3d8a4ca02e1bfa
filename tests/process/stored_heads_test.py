"""Damage in a file of history/heads/ is repaired, and reaches no other node and no backup."""

import shutil

from harness.case import ProcessTest
from harness.cluster import wait_until


def heads_of(node):
    return sorted(node.data.glob("history/heads/" + "?" * 20))


def damage(path, at):
    """Changes one letter, so that the file is still a signed note. Returns the damaged line."""
    content = bytearray(path.read_bytes())
    content[at] = ord("A") if content[at] != ord("A") else ord("B")
    path.write_bytes(content)
    return bytes(content.split(b"\n")[content.count(b"\n", 0, at)])


class StoredHeads(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(3).form()
        for node in self.cluster.nodes.values():
            wait_until("a head is kept", lambda node=node: heads_of(node))
        self.cluster.stop()

    def assert_all_prove_and_verify(self):
        for node in self.cluster.nodes.values():
            done = self.cluster.cairn("head", "--node", str(node.id))
            self.assertEqual(done.code, 0, done)
            wait_until("a head is kept", lambda node=node: heads_of(node))
        self.cluster.stop()
        self.cluster.verify_all()

    def test_a_damaged_signature_reaches_no_new_node_and_no_backup(self):
        cluster, lines = self.cluster, []
        for node in (cluster[1], cluster[2]):
            (head,) = heads_of(node)
            # The first signature is the plain one, which no majority depends on.
            lines.append(damage(head, head.read_bytes().index(b"\n\n") + 120))
        shutil.rmtree(cluster[3].data)
        cluster.start()
        backup = cluster.cairn("backup", "-")
        self.assertEqual(backup.code, 0, backup)
        self.assertFalse([line for line in lines if line in backup.out])
        for node in (cluster[1], cluster[2]):
            node.says("the signed head of 3 blocks is damaged")
            self.assertTrue(list(node.data.glob("quarantine/head-3-*")))
        self.assert_all_prove_and_verify()

    def test_a_head_with_damaged_text_is_replaced(self):
        cluster = self.cluster
        (head,) = heads_of(cluster[1])
        damage(head, 80)
        head.with_name("2".zfill(20)).write_text("no head")
        cluster.start()
        cluster[1].says("the signed head of 2 blocks is damaged")
        self.assert_all_prove_and_verify()
