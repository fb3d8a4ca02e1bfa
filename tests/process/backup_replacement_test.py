"""A job that backs up to one name keeps working, but never destroys the only copy of a block."""

import shutil

from harness.case import ProcessTest, report_of
from harness.cluster import wait_until

DROPPED = "writes that a restore or a recovery has dropped"
PRUNED = "has blocks that the cluster has pruned"


class BackupReplacement(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(1).form()
        self.file = self.cluster.directory / "nightly"
        self.accept = []

    def ok(self, *words, **options):
        done = self.cluster.cairn(*words, **options)
        self.assertEqual(done.code, 0, done)
        return done

    def back_up(self, *words, file=None):
        return self.ok("backup", file or self.file, "--json", *words, *self.accept).json

    def assert_kept(self, reason):
        before = self.file.read_bytes()
        done = self.cluster.cairn("backup", self.file, *self.accept)
        self.assertEqual((done.code, reason in done.err), (2, True), done)
        self.assertEqual(self.file.read_bytes(), before)

    def write(self, count):
        """Adds this many blocks."""
        self.ok("client", "1", stdin=b"put k v\n" * count)

    def restore(self, *words):
        cluster, out = self.cluster, self.cluster.directory / "restored"
        cluster.kill()
        made = self.ok("restore", self.file, "--out", out, "--json", *words, *self.accept).json
        self.accept += ["--accept-recovery", made["accept_recovery"]]
        shutil.rmtree(cluster[1].data)
        cluster.take_directories(out)
        cluster.start()
        cluster.leader()

    def let_the_policy_prune(self, *words):
        """Prunes all blocks up to now, and then stops pruning."""
        slot = self.cluster.put("k", "v")["slot"]
        self.ok("retain", "1s", "--yes", *words)
        wait_until("the policy prunes", lambda: report_of(self.cluster, 1)["base"] > slot)
        self.ok("retain", "365d", "--yes", *words)

    def damage(self, offset):
        content = bytearray(self.file.read_bytes())
        content[offset] ^= 1
        self.file.write_bytes(content)

    def test_the_only_copy_of_writes_that_a_restore_dropped_stays(self):
        self.back_up()
        self.restore()
        self.back_up()
        self.write(260)  # The hashes of the first 256 blocks can be dropped.
        point = self.cluster.put("k", "kept")["slot"]
        self.write(3)
        self.back_up()
        self.restore("--at", str(point))
        self.write(260)
        self.assert_kept(DROPPED)
        after = self.cluster.directory / "after"
        self.back_up(file=after)
        self.let_the_policy_prune()
        self.assert_kept(DROPPED)
        self.write(260)
        self.let_the_policy_prune("--drop-hashes")
        size = self.ok("backup", "verify", after, "--json").json["last"] + 1
        wait_until("the hashes are dropped",
                   lambda: self.cluster.cairn("head", "--since", str(size), *self.accept).code == 3)
        self.assert_kept(DROPPED)
        self.back_up(file=after)
        self.damage(500)
        self.assert_kept("is damaged, but")

    def test_a_concatenated_series_counts_up_to_its_end(self):
        self.back_up()
        point = self.cluster.put("k", "kept")["slot"]
        self.write(3)
        self.file.write_bytes(
            self.file.read_bytes() + self.ok("backup", "-", "--after", self.file).out)
        self.restore("--at", str(point))
        self.write(6)
        self.assert_kept(DROPPED)

    def test_the_only_copy_of_what_an_admin_has_pruned_stays_until_the_policy_gives_it_up(self):
        self.back_up()
        for policy in ("365d", "all"):
            self.ok("retain", policy, "--yes")
            self.write(1)
            self.ok("prune", "--yes")
            self.assert_kept(PRUNED)
        self.let_the_policy_prune()
        self.back_up()
        self.back_up()

    def test_an_admin_may_prune_if_the_policy_keeps_only_what_is_not_compacted(self):
        self.ok("retain", "compacted", "--yes")
        self.back_up()
        self.ok("compact", str(self.cluster.put("k", "newest")["revision"]))
        self.ok("prune", "--yes")
        self.back_up()

    def test_an_admin_may_prune_what_is_older_than_the_period(self):
        self.back_up()
        self.let_the_policy_prune()  # This takes a second.
        self.ok("prune", "--yes")
        self.assert_kept(PRUNED)
        self.ok("retain", "1s", "--yes")
        wait_until("the job works again", lambda: self.cluster.cairn("backup", self.file).code == 0)

    def test_a_damaged_backup_is_replaced_if_its_cluster_is_known(self):
        self.back_up()
        for offset in (500, -1):
            self.damage(offset)
            self.back_up()
        for size in (500, 50):
            self.file.write_bytes(self.file.read_bytes()[:size])
            self.back_up()
        self.damage(20)
        self.assert_kept("is a damaged backup")
