"""The index of versions at a node whose base keeps moving."""

import itertools

from case import ProcessTest
from cluster import wait_until
from load import Writer

KEYS = 100_000


class MovingBase(ProcessTest):
    def test_the_index_is_built_although_checkpoints_come_faster(self):
        cluster = self.make_cluster(1).form()
        lines = "".join(f"put k/{number:06} v\n" for number in range(KEYS))
        self.assertEqual(cluster.cairn("batch", stdin=lines.encode()).code, 0)
        writer = Writer(cluster, 1, itertools.repeat("put steady 1"), 60)
        self.addCleanup(writer.finish)
        self.assertEqual(cluster.cairn("retain", "1s").code, 0)
        cluster[1].says("has moved its base")

        done = cluster.cairn("history", "k/000007", "--json")
        self.assertEqual(done.code, 0, done)
        self.assertEqual([each["value"] for each in done.lines], ["v"])
        moves = cluster[1].log().count("has moved its base")
        wait_until("the base moves on",
                   lambda: cluster[1].log().count("has moved its base") > moves)
