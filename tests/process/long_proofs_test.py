"""Proofs and backups after a thousand changes of keys, which takes minutes to reach."""

from harness import verifiers
from harness.case import ProcessTest
from harness.cluster import wait_until


def newest_head(node):
    """Returns the number of blocks that the node's newest kept head covers."""
    return max((int(path.name) for path in node.data.glob("history/heads/" + "?" * 20)), default=0)


def wait_for_head_above(cluster, size):
    wait_until("all nodes keep the next head",
               lambda: min(map(newest_head, cluster.nodes.values())) > size)


def change_keys(cluster, times):
    """Starts the followers in turn without their signing keys."""
    leader = cluster.leader()
    followers = [node for node in cluster.nodes.values() if node.id != leader]
    for number in range(times):
        node, before = followers[number % 2], newest_head(cluster[leader])
        node.kill()
        for path in node.data.glob("key*"):
            path.unlink()
        node.start()
        wait_for_head_above(cluster, before)


class LongProofsSoak(ProcessTest):
    def assert_proves_from(self, cluster, key):
        """Returns the value that offline verifiers need. Commands with a cluster need none."""
        receipt, backup = cluster.directory / "receipt", cluster.directory / "backup"
        for words in (("receipt", "--of", "k", "-o", receipt), ("head",), ("backup", backup)):
            done = cluster.cairn(*words, "--cluster-key", key)
            self.assertEqual(done.code, 0, done)
        (value,) = cluster.cairn("key", "recover", "--json").json["recoveries"]
        self.assertIn("--accept-recovery " + value, done.err)
        for words in (("prove", "verify", receipt), ("backup", "verify", backup)):
            refused = cluster.cairn(*words, "--cluster-key", key)
            self.assertEqual((refused.code, value in refused.err), (6, True), refused)
            done = cluster.cairn(*words, "--cluster-key", key, "--accept-recovery", value)
            self.assertEqual(done.code, 0, done)
        self.assertTrue(verifiers.holds(receipt.read_bytes(), key, [value]))
        self.assertFalse(verifiers.holds(receipt.read_bytes(), key))
        self.assertNotIn("changes of keys", cluster.cairn("status").text)
        # Otherwise change_keys could take the renewal's head for the head of a new key.
        wait_for_head_above(cluster, int(value.partition(":")[0]))
        return value

    def test_a_warning_comes_first_and_proofs_and_backups_never_stop(self):
        cluster = self.make_cluster(3).form()
        key, old = cluster.cairn("key").text.strip(), cluster.directory / "old"
        self.assertEqual(cluster.cairn("put", "k", "v", "--receipt", old).code, 0)
        change_keys(cluster, 500)
        self.assertIn("cairn key recover", cluster.cairn("status").text)
        cluster[cluster.leader()].says("proofs contain 500 changes of keys")
        self.assertEqual(cluster.cairn("key", "recover").code, 0)
        first = self.assert_proves_from(cluster, key)
        change_keys(cluster, 990)
        wait_until("the leader renews the keys",
                   lambda: "changes of keys" not in cluster.cairn("status").text)
        second = self.assert_proves_from(cluster, key)
        self.assertNotEqual(second, first)
        change_keys(cluster, 20)
        self.assertEqual(self.assert_proves_from(cluster, key), second)
        self.assertEqual(cluster.cairn("prove", "verify", old, "--cluster-key", key).code, 0)
        cluster.stop()
        cluster.verify_all()
