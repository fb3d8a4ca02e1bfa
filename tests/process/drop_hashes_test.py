"""`cairn retain --drop-hashes`: what proofs can and can't do afterwards."""

import shutil

from harness.case import ProcessTest, report_of
from harness.cluster import clean_environment, run_cairn, wait_until
from harness.load import Shell

# Blocks of a tile of the history, and its bytes.
TILE = 256
TILE_BYTES = 32 * TILE


class DropHashes(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(3).form()
        self.environment = clean_environment(
            CAIRN_CONFIG=self.cluster.config, XDG_STATE_HOME=self.cluster.directory / "state"
        )

    def ask(self, *words, code=0):
        """Runs a verb as a user who remembers heads."""
        done = run_cairn(*words, "--timeout", "60", environment=self.environment)
        self.assertEqual(done.code, code, done)
        return done

    def fill_up_to(self, slot):
        shell = Shell(self.cluster, self.cluster.leader(), timeout=60)
        while shell.ask("put small value")["slot"] < slot:
            pass
        shell.close()

    def prune(self):
        base = self.ask("prune", "--yes", "--json").json["base"]
        for node_id in self.cluster.nodes:
            wait_until(
                f"node {node_id} has the base",
                lambda node_id=node_id: report_of(self.cluster, node_id)["base"] >= base,
            )
            self.assertFalse(report_of(self.cluster, node_id)["wrong_digest"])

    def await_holes(self):
        for node in self.cluster.nodes.values():

            def has_a_hole(path=node.data / "history" / "0"):
                return path.stat().st_blocks * 512 <= path.stat().st_size - TILE_BYTES

            wait_until(f"node {node.id} gives the space of a tile back", has_a_hole)

    def offline(self, *words):
        done = self.cluster.cairn(*words)
        self.assertEqual(done.code, 0, done)
        return done

    def assert_holds(self, file, *trust):
        self.offline("prove", "verify", file, "--cluster-key", self.ask("key").text.strip(), *trust)

    def wipe(self, node_id):
        """Waits until the chain names the new key of the node, and it votes again."""
        before = self.ask("key", "--vkeys").text
        self.cluster.kill(node_id)
        shutil.rmtree(self.cluster[node_id].data)
        self.cluster.start(node_id)
        wait_until("the chain names its key", lambda: self.ask("key", "--vkeys").text != before)
        wait_until(
            f"node {node_id} votes",
            lambda: report_of(self.cluster, node_id)["role"] in ("leader", "follower"),
        )

    def assert_all_nodes_prove(self, *trust):
        file = self.cluster.directory / "new.proof"
        self.cluster.put("new", "value")
        for node_id in self.cluster.nodes:
            file.unlink(missing_ok=True)
            self.ask("receipt", "--of", "new", "--node", str(node_id), "-o", file, *trust)
            self.assert_holds(file, *trust)

    def test_old_proofs_hold_and_new_ones_lead_through_all_changes_of_keys(self):
        directory = self.cluster.directory
        old, backup = directory / "old.proof", directory / "backup.cairn"
        self.fill_up_to(TILE)
        self.ask("put", "old", "value", "--receipt", old)
        self.ask("head")
        self.fill_up_to(2 * TILE)
        self.wipe(3)
        self.fill_up_to(3 * TILE)
        self.ask("retain", "all", "--drop-hashes")
        self.prune()
        self.await_holes()

        self.assert_holds(old)
        self.assertIn("dropped the hashes", self.ask("receipt", "refresh", old, code=3).err)
        self.assertIn("pruned with its hash", self.ask("receipt", "--of", "old", code=3).err)
        # The last write of this key shares its tile with the base, so its hash stays.
        self.assertIn("receipt refresh", self.ask("receipt", "--of", "small", code=3).err)
        self.assert_holds(old)
        self.assert_all_nodes_prove()

        (remembered,) = directory.glob("state/cairn/heads/*/head")
        self.assertIn(str(remembered), self.ask("head", code=3).err)
        self.assertIn(str(remembered), self.ask("backup", backup).err)
        self.offline("backup", "verify", backup, "--cluster-key", self.ask("key").text.strip())
        remembered.unlink()
        self.ask("head")

        # The new node never had the dropped hashes, and still gets the others' digest.
        self.ask("retain", "all")
        self.wipe(2)
        self.prune()
        self.assert_all_nodes_prove()
        self.ask("head")
        self.cluster.stop()
        self.cluster.verify_all()

        made = self.offline("restore", backup, "--out", directory / "restored", "--json").json
        for node in self.cluster.nodes.values():
            shutil.rmtree(node.data)
        self.cluster.take_directories(directory / "restored")
        self.cluster.start()
        self.cluster.leader()
        self.prune()
        self.assert_all_nodes_prove("--accept-recovery", made["accept_recovery"])
