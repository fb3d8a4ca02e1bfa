"""Backups, restores and imports with overlapping files, redirections, shares and packed files."""

import errno
import lzma
import pathlib
import shutil
import subprocess

from harness import refusals
from harness.case import ProcessTest
from harness.cluster import PATIENCE, PROGRAM, clean_environment

SAMPLES = pathlib.Path(__file__).parent / "backups"
EXPORT = b'{"cairn":1,"revision":1}\n{"end":0}\n'


class BackupMistakes(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(1)
        self.out = self.cluster.directory / "out"

    def expect(self, code, *words, **options):
        done = self.cluster.cairn(*words, **options)
        self.assertEqual(done.code, code, done)
        return done

    def restore_sample(self, code, *files, **options):
        shutil.rmtree(self.out, ignore_errors=True)
        return self.expect(code, "restore", *files, "--config", SAMPLES / "one.toml",
                           "--out", self.out, "--json", **options).json

    def test_a_restore_skips_overlap_or_names_the_file_to_leave_out(self):
        full, shorter, longer = sorted(SAMPLES.glob("fork-*.cairn"))
        wanted = self.restore_sample(0, full, longer)
        restored = self.restore_sample(0, full, shorter, longer)
        self.assertEqual([restored[name] for name in ("tip", "revision")],
                         [wanted[name] for name in ("tip", "revision")])
        self.assertIn(f"leave {shorter} out",
                      self.restore_sample(6, full, longer, shorter)["message"])

    def test_messages_never_enter_a_backup_on_standard_output(self):
        self.cluster.form().put("color", "green")
        file = self.cluster.directory / "file"
        environment = clean_environment(CAIRN_CONFIG=self.cluster.config, CAIRN_TIMEOUT=PATIENCE,
                                        XDG_STATE_HOME=self.cluster.directory / "state")

        def back_up(*words, stdout):
            return subprocess.run([PROGRAM, "backup", "-", *words], stdout=stdout, env=environment,
                                  stderr=subprocess.STDOUT, timeout=PATIENCE, check=False)

        with file.open("wb") as output:
            self.assertEqual(back_up(stdout=output).returncode, 0)
        self.expect(0, "backup", "verify", file)
        piped = back_up("--json", stdout=subprocess.PIPE).stdout
        self.expect(0, "backup", "verify", "-", stdin=piped)
        failed = back_up("--after", self.out, stdout=subprocess.PIPE)
        self.assertEqual((failed.returncode, b"No such file" in failed.stdout), (2, True), failed)

    def test_the_error_for_a_backup_with_messages_names_the_command_that_repairs_it(self):
        mixed = (SAMPLES / "report-behind-the-end.cairn").read_bytes()
        self.assertIn("`head -c 3108`", self.restore_sample(6, "-", stdin=mixed)["message"])
        self.assertIn("`tail -c +7`",
                      self.restore_sample(6, "-", stdin=b"note:\n" + mixed)["message"])
        self.restore_sample(0, "-", stdin=mixed[:3108])

    def test_a_share_that_cannot_sync_directories_takes_backups_and_archives(self):
        share = self.cluster.directory / "share"
        share.mkdir()
        wrap = refusals.wrap(share, errno.EINVAL, "directory")
        self.cluster.server_words = ("--archive", str(share / "archive"))
        self.cluster.wrap_of = lambda node: wrap
        self.cluster.form().put("color", "green")
        self.expect(0, "prune", "--yes")
        self.expect(0, "backup", share / "full", wrap=wrap)
        self.expect(0, "backup", "verify", share / "archive", share / "full")

    def test_a_node_keeps_no_ledger_on_such_a_share(self):
        node = self.cluster[1]
        node.start(wrap=refusals.wrap(node.data, errno.EINVAL, "directory"))
        self.assertNotEqual(node.wait_exit(), 0)
        self.assertIn("Invalid argument", node.log())

    def test_restore_recover_and_import_fill_an_empty_directory(self):
        cluster = self.cluster.form()
        cluster.put("color", "green")
        backup, export = self.expect(0, "backup", "-").out, self.expect(0, "export").out
        cluster.stop()
        old = cluster[1].data.rename(cluster.directory / "old")
        for words, given in ((("restore", "-"), backup), (("import", "-"), export),
                             (("recover", old, "--cluster-name", cluster.name), b"")):
            with self.subTest(words[0]):
                out = cluster.directory / words[0]
                (out / "lost+found").mkdir(parents=True)
                inode = out.stat().st_ino
                if given:
                    cut = cluster.cairn(*words, "--out", out, stdin=given[:-9])
                    self.assertNotEqual(cut.code, 0)
                    self.assertEqual(list(out.iterdir()), [out / "lost+found"])
                (out / "nodes.partial/node1").mkdir(parents=True)  # A killed run leaves this.
                self.expect(0, *words, "--out", out, stdin=given)
                self.assertEqual(sorted(out.iterdir()), [out / "lost+found", out / "node1"])
                self.assertEqual(out.stat().st_ino, inode, "a mount point can't be replaced")
                self.assertIn("not an empty directory",
                              self.expect(2, *words, "--out", out, stdin=given).err)
                shutil.rmtree(cluster[1].data, ignore_errors=True)
                cluster.take_directories(out)
                cluster.start()
                self.assertEqual(cluster.get("color"), b"green")
                cluster.kill()

    def test_a_compressed_file_is_refused_with_the_advice_to_unpack_it(self):
        for code, words in ((2, ("import", "-", "--out", self.out)), (2, ("batch",)),
                            (6, ("backup", "verify", "-"))):
            self.assertIn("unpack", self.expect(code, *words, stdin=lzma.compress(EXPORT)).err)
