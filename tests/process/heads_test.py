"""A client remembers the newest head of a cluster, and notices when the history is another one."""

import concurrent.futures
import re
import shutil

from harness.case import ProcessTest
from harness.cluster import COMMAND_TIMEOUT, clean_environment, run_cairn


def size_of(proof):
    """The number of blocks that the head in a proof covers."""
    return int(proof.split("\n\n")[1].split("\n")[1])


class Heads(ProcessTest):
    def test_a_head_covers_every_write_acknowledged_before_whichever_node_is_asked(self):
        cluster = self.make_cluster(3).form()
        leader = str(cluster.leader())
        asked = "2" if leader == "1" else "1"
        # The asked node learns of new blocks only from the other follower, and later.
        self.assertEqual(cluster.cairn("fault", "failLink", asked, leader).code, 0)
        slot = cluster.put("key", "value", "--node", leader)["slot"]
        head = cluster.cairn("head", "--node", asked, "--json")
        self.assertEqual(head.code, 0, head)
        self.assertGreater(size_of(head.json["proof"]), slot)

    def test_backups_and_heads_of_one_user_run_side_by_side(self):
        cluster = self.make_cluster(1).form()
        user = clean_environment(CAIRN_CONFIG=cluster.config, CAIRN_TIMEOUT=COMMAND_TIMEOUT,
                                 XDG_STATE_HOME=cluster.directory / "state")

        def run(number):
            cluster.put("key", str(number))
            words = ("backup", cluster.directory / f"{number}.backup") if number % 2 else ("head",)
            return run_cairn(*words, environment=user)

        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            failed = [str(done) for done in pool.map(run, range(48)) if done.code != 0]
        self.assertEqual(failed, [])

    def test_head_fails_and_backup_warns_if_the_head_can_not_be_stored(self):
        cluster = self.make_cluster(1).form()
        file = cluster.directory / "a file"
        file.touch()
        for variables in ({"XDG_STATE_HOME": file}, {"XDG_STATE_HOME": "", "HOME": ""}):
            user = clean_environment(CAIRN_CONFIG=cluster.config, **variables)
            self.assertFalse(run_cairn("head", "--json", environment=user).json["ok"])
            for words, code in ((("head",), 8), (("backup", "-"), 0)):
                done = run_cairn(*words, environment=user)
                self.assertEqual(done.code, code, done)
                self.assertRegex(done.err, "warning: .* the check for a rewritten history is off")
        self.assertNotIn("warning", cluster.cairn("head").err, "/dev/null turns the check off")

    def test_a_client_notices_that_all_nodes_were_put_back_to_a_backup(self):
        cluster = self.make_cluster(3).form()
        environment = clean_environment(
            CAIRN_CONFIG=cluster.config, XDG_STATE_HOME=cluster.directory / "state"
        )

        def head(*words):
            return run_cairn("head", *words, environment=environment)

        old, new = cluster.directory / "old.proof", cluster.directory / "new.proof"
        cluster.put("before", "the backup")
        first = head("-o", old)
        self.assertEqual(first.code, 0, first)
        self.assertIn("this is the first contact with this cluster", first.err)
        key = re.search("cairn/[0-9a-f]{64}", first.err)[0]
        size = size_of(old.read_text(encoding="utf-8"))

        cluster.stop()
        for node in cluster.nodes.values():
            shutil.copytree(node.data, f"{node.data}.backup")
        cluster.start()
        cluster.put("after", "the backup")
        second = head("--since", str(size), "-o", new)
        self.assertEqual(second.code, 0, second)
        self.assertEqual(head().code, 0)
        check = ("head", "check", old, new, "--cluster-key", key)
        done = run_cairn(*check, environment=clean_environment())
        self.assertEqual(done.code, 0, done)
        self.assertIn("continues", done.text)

        cluster.stop()
        for node in cluster.nodes.values():
            shutil.rmtree(node.data)
            shutil.copytree(f"{node.data}.backup", node.data)
        cluster.start()
        for number in range(5):
            cluster.put("instead", str(number))
        refused = head()
        self.assertEqual(refused.code, 6, refused)
        evidence = re.search("the evidence is in ([^ \n]+)", refused.err)[1]
        words = ("head", "evidence", evidence, "--cluster-key", key)
        judged = run_cairn(*words, environment=clean_environment())
        self.assertEqual(judged.code, 0, judged)
        self.assertIn("signed both", judged.text)
