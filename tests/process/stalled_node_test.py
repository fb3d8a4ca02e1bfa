"""A command for one node waits for a node that is stalled, as it is during a long sync."""

import signal
import subprocess

from harness.case import ProcessTest


class StalledNode(ProcessTest):
    def test_a_stalled_node_is_not_reported_as_down(self):
        cluster = self.make_cluster(1).form()
        cluster.put("k", "v")
        for words in (("fault", "release", "1"), ("chain", "--node", "1")):
            cluster[1].signal(signal.SIGSTOP)
            command = cluster.start_client(*words, "--timeout", "60")
            with self.assertRaises(subprocess.TimeoutExpired):
                command.wait(1.6)
            cluster[1].signal(signal.SIGCONT)
            self.assertEqual(command.wait(60), 0, words)
