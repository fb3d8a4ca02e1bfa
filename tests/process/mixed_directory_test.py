"""A data directory into which another one was copied is refused, and stays unchanged."""

import shutil

from harness.case import ProcessTest


def contents(directory):
    return {path: path.read_bytes() for path in directory.rglob("*")
            if path.is_file() and path.name != "LOCK"}


def newest(folder, pattern):
    return max(folder.glob(pattern))


class MixedDirectory(ProcessTest):
    """`old` is the directory of a node that was restarted, and `new` was recovered from it."""

    def setUp(self):
        cluster = self.cluster = self.make_cluster(1).form()
        self.data = cluster[1].data
        for number in range(10):
            cluster.put("color", str(number))
        cluster.kill()
        self.first_log = newest(self.data / "ledger", "*.log").read_bytes()
        cluster.start()
        cluster.put("color", "green")
        cluster.kill()
        self.old = self.data.rename(cluster.directory / "old")
        done = cluster.cairn("recover", self.old, "--out", cluster.directory / "new",
                             "--cluster-name", cluster.name)
        self.assertEqual(done.code, 0, done)
        self.new = cluster.directory / "new/node1"

    def merge(self, *sources):
        shutil.rmtree(self.data, ignore_errors=True)
        for source in sources:
            shutil.copytree(source, self.data, dirs_exist_ok=True)

    def assert_refused(self, *files):
        before = contents(self.data)
        for words in (("verify", self.data), ("inspect", self.data), ("server", "1"),
                      ("recover", self.data, "--out", self.cluster.directory / "out")):
            done = self.cluster.cairn(*words)
            self.assertEqual(done.code, 2, done)
            for part in ("mixes the files of two data directories", *files):
                self.assertIn(str(part), done.err)
            self.assertTrue(contents(self.data) == before, f"{words[0]} changed the directory")

    def assert_serves(self):
        self.cluster.start()
        self.assertEqual(self.cluster.get("color"), b"green")

    def test_a_merged_ledger_is_refused(self):
        self.merge(self.old, self.new)
        self.assert_refused(*self.data.glob("ledger/MANIFEST-*"))

    def test_a_merged_state_does_no_harm(self):
        self.merge(self.new)
        for source in (self.old, self.new):
            shutil.copytree(source / "state", self.data / "state", dirs_exist_ok=True)
        for name in ("000098.log", "000099.log"):
            (self.data / "state" / name).write_bytes(self.first_log)
        self.cluster.verify_all()
        self.assert_serves()
        self.cluster.stop()
        self.cluster.verify_all()

    def test_a_log_of_another_ledger_is_refused(self):
        """A copy replaces the manifest of a node that never restarted, but not its later logs.
        The first log here repeats sequence numbers, and the second leaves a gap."""
        for log in (self.first_log, newest(self.old / "ledger", "*.log").read_bytes()):
            self.merge(self.new)
            (self.data / "ledger/000100.log").write_bytes(log)
            self.assert_refused(*self.data.glob("ledger/*.log"))

    def test_a_repeated_record_is_damage_and_is_salvaged(self):
        self.merge(self.new)
        log = newest(self.data / "ledger", "*.log")
        log.write_bytes(log.read_bytes() * 2)
        self.assertEqual(self.cluster.cairn("verify", self.data).code, 6)
        self.assert_serves()

    def test_the_leftovers_of_a_crash_are_accepted(self):
        self.merge(self.old)
        (self.data / "ledger/000004.log").write_bytes(self.first_log)
        for folder in (self.data / "ledger", self.data / "state"):
            for name in ("MANIFEST-000002", "MANIFEST-000100"):
                shutil.copy(newest(folder, "MANIFEST-*"), folder / name)
        self.assert_serves()
        self.cluster.stop()
        self.cluster.verify_all()
