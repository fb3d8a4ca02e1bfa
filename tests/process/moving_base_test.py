"""The index of versions, and long commands, at a node whose base keeps moving."""

import itertools
import json
import subprocess

from harness.case import ProcessTest
from harness.cluster import wait_until
from harness.load import Writer

KEYS = 100_000


class MovingBase(ProcessTest):
    def test_the_index_is_built_although_checkpoints_come_faster(self):
        cluster = self.make_cluster(1).form()
        lines = "".join(f"put k/{number:06} v\n" for number in range(KEYS))
        self.assertEqual(cluster.cairn("batch", stdin=lines.encode()).code, 0)
        writer = Writer(cluster, 1, itertools.repeat("put steady 1"), 60)
        self.addCleanup(writer.finish)
        self.assertEqual(cluster.cairn("retain", "1s", "--yes").code, 0)
        cluster[1].says("has moved its base")

        done = cluster.cairn("history", "k/000007", "--json")
        self.assertEqual(done.code, 0, done)
        self.assertEqual([each["value"] for each in done.lines], ["v"])
        moves = cluster[1].log().count("has moved its base")
        wait_until("the base moves on",
                   lambda: cluster[1].log().count("has moved its base") > moves)


class LongCommands(ProcessTest):
    def test_a_prune_in_the_middle_of_the_output_is_not_reported_as_damage(self):
        cluster = self.make_cluster(1).form()
        for key in "abcdkkkk":
            self.assertEqual(cluster.cairn("put", key, "-", stdin=b"v" * 700_000).code, 0)
        commands = [cluster.start_client(*words.split(), "--json", "--timeout", "60",
                                         stdout=subprocess.PIPE)
                    for words in ("chain", "export", "get a --from-key", "history k")]
        # Each command now blocks on its full pipe.
        starts = [command.stdout.read(100_000) for command in commands]
        cluster.put("later", "v")
        self.assertEqual(cluster.cairn("prune", "--yes").code, 0)
        outputs = [
            [json.loads(line) for line in (start + command.stdout.read()).splitlines()]
            for start, command in zip(starts, commands)]
        self.assertEqual([command.wait() for command in commands], [3] * 4)
        self.assertEqual([lines[-1]["error"] for lines in outputs], ["compacted"] * 4)
        chain, export = outputs[:2]
        self.assertIn(f"ends early, at slot {chain[-2]['slot']}:", chain[-1]["message"])
        self.assertIn("the export is incomplete", export[-1]["message"])
