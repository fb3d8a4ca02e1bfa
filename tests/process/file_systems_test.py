"""A file system that lacks a feature either works, or is refused with the cause."""

import errno
import shutil

from harness import refusals
from harness.case import ProcessTest


class FileSystems(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(1)
        self.node = self.cluster[1]

    def refuse(self, error, calls):
        self.cluster.wrap_of = lambda node: refusals.wrap(self.cluster.directory, error, calls)

    def succeed(self, *words):
        done = self.cluster.cairn(*words, wrap=self.cluster.wrap_of(self.node))
        self.assertEqual(done.code, 0, done)

    def check_and_stop(self):
        self.assertEqual(self.cluster.get("color"), b"green")
        self.assertEqual(self.node.stop(), 0)
        self.succeed("verify", self.node.data)

    def test_a_node_prunes_stops_and_is_restored_without_hard_links(self):
        self.refuse(errno.EPERM, "link,allocate")
        cluster, folder = self.cluster.form(), self.cluster.directory
        cluster.put("color", "green")
        self.succeed("prune", "--yes")
        self.succeed("backup", folder / "backup")
        self.check_and_stop()
        self.assertNotIn("damage", self.node.log())
        shutil.rmtree(self.node.data)
        self.succeed("restore", folder / "backup", "--out", folder / "restored")
        cluster.take_directories(folder / "restored")
        cluster.start()
        self.check_and_stop()

    def test_a_ledger_is_salvaged_without_hard_links(self):
        self.refuse(errno.ENOSYS, "link")
        self.cluster.form().put("color", "green")
        self.node.kill()
        (self.node.data / "ledger/CURRENT").unlink()
        self.node.start()
        self.node.says("nothing is lost")
        self.check_and_stop()

    def test_keys_init_keeps_the_old_file_without_hard_links(self):
        self.refuse(errno.EPERM, "link")
        before = self.cluster.config.read_bytes()
        self.succeed("keys", "init")
        kept = self.cluster.directory / "cluster.toml.without-keys"
        self.assertEqual(kept.read_bytes(), before)
        self.assertEqual(kept.stat().st_mode, self.cluster.config.stat().st_mode)

    def test_a_link_that_fails_for_another_reason_is_no_damage(self):
        self.refuse(errno.EIO, "link")
        self.cluster.form().put("color", "green")
        self.assertEqual(self.node.stop(), 1)
        self.assertIn("Input/output error", self.node.log())
        self.assertNotIn("damage", self.node.log())

    def test_a_node_does_not_start_without_locks_or_directory_syncs(self):
        for error, calls in ((errno.ENOLCK, "lock"), (errno.EINVAL, "directory")):
            self.refuse(error, calls)
            self.node.start()
            self.assertEqual(self.node.wait_exit(), 1)
            self.assertIn("file system does not support", self.node.log())
