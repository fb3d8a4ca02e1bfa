"""Signing keys that rot or are gone: the cluster goes on proving, or says that it can't."""

import shutil
import urllib.request

from harness import verifiers
from harness.case import ProcessTest
from harness.cluster import clean_environment, run_cairn, wait_until


class LostKeys(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(3, http=True).form()
        self.old = self.cluster.directory / "old"
        self.new = self.cluster.directory / "new"
        done = self.cluster.cairn("put", "k", "v", "--receipt", self.old)
        self.assertEqual(done.code, 0, done)
        self.key = self.cluster.cairn("key").text.strip()
        self.cluster.stop()

    def receipt(self, *words):
        self.new.unlink(missing_ok=True)
        return self.cluster.cairn("receipt", "--of", "k", "-o", self.new, *words)

    def verdict(self, path, *words):
        return run_cairn("prove", "verify", path, "--cluster-key", self.key, *words)

    def alarm(self):
        url = f"http://127.0.0.1:{self.cluster.http_port(3)}/metrics"
        with urllib.request.urlopen(url, timeout=60) as reply:
            return "\ncairn_proofs_lost 1\n" in reply.read().decode()

    def lose_the_keys_of_two(self):
        for node_id in (1, 2):
            for path in self.cluster[node_id].data.glob("key*"):
                path.unlink()
        self.cluster.start()
        self.cluster.leader()

    def assert_proves_after(self, word):
        """To those who accept that recovery, and to nobody else."""
        for node_id in self.cluster.running():
            done = self.receipt("--node", str(node_id), "--accept-recovery", word)
            self.assertEqual(done.code, 0, done)
        refused = self.verdict(self.new)
        self.assertEqual(refused.code, 6, refused)
        self.assertIn("--accept-recovery " + word, refused.err)
        self.assertEqual(self.verdict(self.new, "--accept-recovery", word).code, 0)
        file = self.new.read_bytes()
        self.assertTrue(verifiers.holds(file, self.key, [word]))
        self.assertFalse(verifiers.holds(file, self.key))
        self.assertEqual(self.verdict(self.old).code, 0)

    def test_a_flipped_bit_in_the_keys_of_two_of_three_nodes_costs_nothing(self):
        for node_id in (1, 2):
            path = self.cluster[node_id].data / "key"
            rotten = bytearray(path.read_bytes())
            rotten[20] ^= 1
            path.write_bytes(rotten)
        self.cluster.start()
        self.cluster.put("k", "w")
        done = self.receipt()
        self.assertEqual(done.code, 0, done)
        self.assertEqual(self.verdict(self.new).code, 0)
        self.cluster[1].says("signing key .* is damaged.* restored from its copy")

    def test_lost_keys_are_told_and_one_command_gives_proofs_again(self):
        cluster = self.cluster
        self.lose_the_keys_of_two()
        cluster.put("k", "w")
        for node in cluster.nodes.values():
            node.says("NO PROOFS: .*nodes 1 and 2 have other keys.*cairn key recover")
        self.assertIn("NO PROOFS", cluster.cairn("status").text)
        verified = cluster.cairn("verify", "--cluster")
        for done, code in ((verified, 6), (self.receipt("--timeout", "0.5"), 4)):
            self.assertEqual(done.code, code, done)
            self.assertIn("cairn key recover", done.err)
        wait_until("the metric says so", self.alarm)

        done = cluster.cairn("key", "recover")
        self.assertEqual(done.code, 0, done)
        _, word = done.text.split()
        self.assert_proves_after(word)
        self.assertEqual(cluster.cairn("key", "recover", "--json").json["recoveries"], [word])
        # Who has taken a head after the recovery is not asked again.
        remembers = clean_environment(
            CAIRN_CONFIG=cluster.config, XDG_STATE_HOME=cluster.directory / "state"
        )
        for words in (("head", "--accept-recovery", word), ("receipt", "--of", "k")):
            done = run_cairn(*words, environment=remembers)
            self.assertEqual(done.code, 0, done)
        self.assertEqual(cluster.cairn("verify", "--cluster").code, 0)
        wait_until("the metric is quiet again", lambda: not self.alarm())

    def test_cairn_recover_helps_after_changes_that_nobody_vouched_for(self):
        cluster = self.cluster
        self.lose_the_keys_of_two()

        def lists():
            blocks = cluster.chain(1)
            return [b for b in blocks if any(each["op"] == "identify" for each in b["requests"])]

        wait_until("the chain names other keys", lambda: len(lists()) == 3)
        cluster.put("k", "w")
        cluster.settle()
        before = len(lists())
        cluster.stop()
        self.assertIn("NO PROOFS", cluster.cairn("verify", cluster[1].data).err)
        out = cluster.directory / "recovered"
        words = ("--cluster-name", "cairn-test", "--out", out)
        done = cluster.cairn("recover", *words, cluster[1].data)
        self.assertEqual(done.code, 0, done)
        for node in cluster.nodes.values():
            shutil.rmtree(node.data)
            shutil.move(out / f"node{node.id}", node.data)
        cluster.start(1, 2)  # a majority is enough
        cluster.leader()
        (recovery,) = wait_until("the chain names the new keys", lambda: lists()[before:])
        self.assert_proves_after(f"{recovery['slot']}:{recovery['hash']}")
        cluster.stop()
        verified = cluster.cairn("verify", cluster[1].data)
        self.assertEqual((verified.code, "NO PROOFS" in verified.err), (0, False), verified)
