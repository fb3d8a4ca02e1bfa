"""Backups, archives, restores and recoveries of a cluster that prunes."""

import shutil
import subprocess

from harness.case import ProcessTest, report_of
from harness.cluster import wait_until
from harness.pruning_stage import PruningStage


class PrunedCase:
    """Three nodes that have not pruned yet."""

    archives = False

    def setUp(self):
        self.cluster = self.make_cluster(3)
        self.archive = self.cluster.directory / "archive"
        self.cluster.server_words = ("--archive", str(self.archive)) if self.archives else ()
        self.stage = PruningStage(self.cluster.form())
        self.key = ("--cluster-key", self.ok("key").text.strip())
        self.out = self.cluster.directory / "out"
        self.stage.write()

    def ok(self, *words, **options):
        done = self.cluster.cairn(*words, **options)
        self.assertEqual(done.code, 0, done)
        return done

    def fails(self, code, said, *words):
        done = self.cluster.cairn(*words)
        self.assertEqual(done.code, code, done)
        self.assertIn(said, done.err)

    def back_up(self, name, *words):
        path = self.cluster.directory / name
        return path, self.stage.ok("backup", path, "--json", *words).json

    def go_on_from(self, made):
        """Starts the new directories. They have all values, give a backup, and prune again."""
        cluster = self.cluster
        cluster.kill()
        for node in cluster.nodes.values():
            shutil.rmtree(node.data, ignore_errors=True)
        cluster.take_directories(self.out)
        cluster.verify_all()
        if made["base"]:
            self.assertIn("has the digest that block", self.ok("verify", cluster[1].data).text)
        cluster.start()
        cluster.leader()
        self.stage.check_values()
        accept = [word for each in made["recoveries"] for word in ("--accept-recovery", each)]
        path, _ = self.back_up("afterwards", *accept)
        self.ok("backup", "verify", path, *self.key, *accept)
        path.unlink()
        self.stage.write()
        self.assertGreater(self.stage.prune(), made["slot"])
        self.stage.check_values()


class PrunedBackup(PrunedCase, ProcessTest):
    def test_a_backup_does_not_replace_the_only_copy_of_what_an_admin_has_pruned(self):
        full, _ = self.back_up("full")
        self.stage.write()
        later, _ = self.back_up("later", "--after", full)
        for path in (full, later, self.cluster.directory / "with-base"):
            if not path.exists():
                self.back_up(path.name)
                self.back_up(path.name)  # Nothing was pruned in between.
            before = path.read_bytes()
            self.stage.write()
            self.stage.prune()
            self.fails(2, "has blocks that the cluster has pruned", "backup", path)
            self.assertEqual(path.read_bytes(), before)
        self.ok("retain", "30d")
        self.fails(2, "has blocks that the cluster has pruned", "backup", full)

    def test_a_refreshed_receipt_leaves_a_copy_with_the_signatures_of_witnesses(self):
        receipt, lines = self.cluster.directory / "receipt", self.cluster.directory / "lines"
        kept = receipt.with_name("receipt.witnessed")
        self.ok("put", "signed", "yes", "--receipt", receipt)
        self.ok("receipt", "refresh", receipt)
        self.assertFalse(kept.exists())
        for signature in ("AAAAAAECAwQ=", "AAAAAAUGBwg="):
            lines.write_text(f"— witness {signature}\n", "utf-8")
            self.ok("head", "join", receipt, lines)
            witnessed = receipt.read_bytes()
            if kept.exists():
                self.fails(2, "move that file away", "receipt", "refresh", receipt)
                self.assertEqual(receipt.read_bytes(), witnessed)
                kept.unlink()
            self.assertIn("receipt.witnessed", self.ok("receipt", "refresh", receipt).err)
            self.assertEqual(kept.read_bytes(), witnessed)

    def test_a_full_backup_begins_with_the_base_and_brings_the_cluster_back(self):
        stage = self.stage
        old, _ = self.back_up("old")
        stage.write()
        base = stage.prune()
        self.fails(3, "make a full backup", "backup", self.out, "--after", old)
        full, made = self.back_up("full")
        self.assertEqual(made["base"], base)
        stage.write()
        later, _ = self.back_up("later", "--after", full)
        said = self.ok("backup", "verify", full, later, *self.key).text
        self.assertIn(f"the checkpoint of slot {base} and slots {base + 1} to", said)
        piped = self.ok("backup", "verify", "-", "--json", stdin=full.read_bytes()).json
        self.assertEqual((piped["base"], piped["last"]), (base, made["last"]))

        self.fails(2, f"begins at slot {base}", "restore", full, "--out", self.out, "--at", "3")
        restored = self.ok("restore", full, later, "--out", self.out, "--json", *self.key).json
        self.assertEqual(restored["base"], base)
        self.go_on_from(restored)

    def test_a_restore_to_the_base_itself_repeats_its_prune_also_without_old_hashes(self):
        self.stage.ok("retain", "all", "--drop-hashes")
        self.stage.write(blocks=520)  # The history has a whole tile that nothing needs.
        base = self.stage.prune()
        self.cluster.put("lost", "by the restore")
        full, _ = self.back_up("full")
        words = ("--out", self.out, "--at", str(base), "--json")
        self.go_on_from(self.ok("restore", full, *words).json)

    def test_a_base_whose_index_has_several_pieces_is_verified_on_a_disk(self):
        keys = [f"long/{number:04000}" for number in range(1500)]
        self.stage.ok("batch", stdin="".join(f"put {key} v\n" for key in keys).encode())
        self.stage.values.update(dict.fromkeys(keys, "v"))
        base = self.stage.prune()
        full, _ = self.back_up("full")
        self.assertEqual(self.ok("backup", "verify", full, "--json").json["base"], base)
        self.go_on_from(self.ok("restore", full, "--out", self.out, "--json").json)

    def test_nodes_keep_their_base_until_a_backup_has_ended(self):
        cluster, stage = self.cluster, self.stage
        base = stage.prune()
        stage.write()
        # The pipe is full long before the base is through.
        backup = cluster.start_client("backup", "-", "--timeout", "60", stdout=subprocess.PIPE)
        first = backup.stdout.read(1)
        later = stage.ok("prune", "--yes", "--no-wait", "--json").json["base"]
        for node_id in cluster.nodes:
            wait_until(f"node {node_id} waits for the backup",
                       lambda n=node_id: "backup" in (report_of(cluster, n)["prune_waits"] or ""))
        whole = first + backup.stdout.read()
        verdict = self.ok("backup", "verify", "-", "--json", stdin=whole).json
        self.assertEqual((backup.wait(60), verdict["base"]), (0, base))
        for node_id in cluster.nodes:
            wait_until(f"node {node_id} moves on",
                       lambda n=node_id: report_of(cluster, n)["base"] == later)

    def test_a_recovery_takes_the_parts_of_the_base_from_all_survivors(self):
        cluster = self.cluster
        base = self.stage.prune()
        self.stage.write()
        cluster.settle()
        cluster.kill()
        for node_id, key in ((1, "large/1"), (2, "large/again")):
            file = cluster[node_id].data / "checkpoints" / str(base)
            content = bytearray(file.read_bytes())
            content[content.index(b"k" + key.encode(), 100) + 1000] ^= 1
            file.write_bytes(content)
        recover = ("recover", "--cluster-name", cluster.name, "--out", self.out, cluster[1].data)
        self.fails(6, "none of these directories has all of it", *recover)
        self.fails(2, "are pruned", *recover, "--up-to", "3")
        made = self.ok(*recover, cluster[2].data, "--json").json
        self.assertEqual(made["base"], base)
        self.go_on_from(made)


class PrunedArchive(PrunedCase, ProcessTest):
    """All nodes share one archive."""

    archives = True

    def test_it_gives_the_whole_chain_and_first_receipts(self):
        cluster, stage = self.cluster, self.stage
        early = cluster.put("early", "1")
        stage.values["early"] = "1"
        values = dict(stage.values)
        first = stage.prune()
        older, _ = self.back_up("older")
        stage.write()
        second = stage.prune()
        self.assertEqual({file.name for file in self.archive.iterdir()},
                         {f"0-{first}.cairn", f"{first + 1}-{second}.cairn"})

        receipt = cluster.directory / "receipt"
        for what in ((str(early["slot"]),), ("--of", "early")):
            self.fails(3, "--archive", "receipt", *what)
            receipt.unlink(missing_ok=True)
            stage.ok("receipt", *what, "--archive", self.archive, "-o", receipt)
            self.assertIn("early", self.ok("prove", "verify", receipt, *self.key).text)
        at = ("--at", str(early["revision"]))
        self.fails(3, "With --archive, name SLOT:INDEX", "receipt", "--of", "early", *at)

        full, made = self.back_up("full")
        rest, _ = self.back_up("rest", "--after", self.archive)
        for last in (full, rest):
            verdict = self.ok("backup", "verify", self.archive, last, "--json", *self.key).json
            self.assertEqual((verdict["base"], verdict["unsigned_from"]), (0, None))
            self.assertGreaterEqual(verdict["last"], made["last"])
        self.assertIn("are left out", self.ok("backup", "verify", self.archive, older).err)
        restore = ("restore", "--out", cluster.directory / "piped")
        self.fails(2, "To do without them, pass --at", *restore, self.archive, older)
        for words in (("verify",), (*restore, "--at", "2")):
            piped = self.ok(*words, self.archive, "-", stdin=older.read_bytes())
            self.assertIn("are left out", piped.err)
        self.fails(6, "--unsigned", "backup", "verify", self.archive)
        self.assertIn("not proven", self.ok("backup", "verify", self.archive, "--unsigned").text)

        cluster.server_words = ()
        stage.values = values
        words = ("--out", self.out, "--at", str(early["slot"]), "--json")
        self.go_on_from(self.ok("restore", self.archive, full, *words).json)

    def test_the_archive_alone_brings_back_what_was_pruned(self):
        self.stage.prune()
        self.stage.write()
        base = self.stage.prune()
        self.cluster.server_words = ()
        made = self.ok("restore", self.archive, "--unsigned", "--out", self.out, "--json").json
        self.assertEqual((made["tip"], made["unsigned_from"]), (base, 0))
        self.go_on_from(made)

    def test_the_base_stays_while_it_cannot_be_written(self):
        cluster = self.cluster
        self.archive.rmdir()
        self.archive.write_text("in the way", "utf-8")
        base = self.stage.ok("prune", "--yes", "--no-wait", "--json").json["base"]
        for node in cluster.nodes.values():
            node.says("the base stays .*archive")
            self.assertEqual(report_of(cluster, node.id)["base"], 0)
        cluster[3].stop()
        cluster[3].start()
        self.assertEqual(cluster[3].wait_exit(), 2)
        self.assertIn("the archive can't be written", cluster[3].log())
        self.archive.unlink()
        self.archive.mkdir()
        cluster.start(3)
        for node_id in cluster.nodes:
            wait_until(f"node {node_id} has the base",
                       lambda n=node_id: report_of(cluster, n).get("base") == base)
        self.ok("backup", "verify", self.archive, "--unsigned")
