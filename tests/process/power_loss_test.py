"""A power loss: what was acknowledged is synced, so nothing of it is gone."""

import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from harness import power_loss
from harness.case import ProcessTest
from harness.load import Shell, Writer, unique_puts

_WRITER = """
import os
def write(name, *parts):
    file = os.open(name, os.O_CREAT | os.O_RDWR)
    for at, data in parts:
        os.pwrite(file, data, at) if data else os.fsync(file)
write("grown", (0, b"safe"), (0, None), (4, b"gone"))
write("overwritten", (0, b"old"), (0, None), (0, b"new"))
write("never", (0, b"synced"))
write("large", (0, b"x" * 70000), (0, None), (70000, b"y" * 5))
write("preallocated", (0, b"x" * 70000 + bytes(5000)), (0, None), (70000, b"gone"))
write("moved", (0, b"safe"), (0, None))
os.rename("moved", "at-last")
os.fsync(os.open(".", os.O_RDONLY))
"""
_NAMER = """
import os
def sync(path):
    os.fsync(os.open(path, os.O_RDONLY))
def make(*names):
    for name in names:
        with open(name, "w") as file:
            file.write(name)
        sync(name)
for folder in ("known", "old", "target"):
    os.mkdir(folder)
sync(".")
os.mkdir("unknown")
make("unknown/file", "old/file", *("known/" + name for name in (
    "stays", "before", "deleted", "replaced", "gone", "overwritten", "moved")))
sync("known")
sync("old")
os.unlink("known/gone")
make("known/heir")
os.rename("known/heir", "known/overwritten")
os.rename("known/moved", "target/moved")
sync("target")
sync("unknown")
os.rename("known/before", "known/after")
os.rename("old", "new")
os.unlink("known/deleted")
make("known/late", "known/draft")
os.rename("known/draft", "known/replaced")
"""


def _files(root):
    return {
        path.relative_to(root): path.read_bytes()
        for path in root.rglob("*")
        if path.is_file() and path.name != "LOCK"
    }


class PowerLossTool(unittest.TestCase):
    def test_what_was_synced_stays_and_all_else_goes(self):
        directory = pathlib.Path(tempfile.mkdtemp(prefix="cairn-test-"))
        self.addCleanup(shutil.rmtree, directory)
        data, notes = directory / "data", directory / "notes"
        data.mkdir()
        words = [*power_loss.preload(notes), sys.executable, "-c", _WRITER]
        subprocess.run(words, cwd=data, check=True)
        lost = power_loss.lose(data, notes)
        self.assertEqual(lost, {"grown": 4, "large": 5, "never": 6, "preallocated": 4})
        self.assertEqual((data / "grown").read_bytes(), b"safe")
        self.assertEqual((data / "overwritten").read_bytes(), b"old")
        self.assertEqual((data / "never").read_bytes(), b"")
        self.assertEqual((data / "large").read_bytes(), b"x" * 70000)
        self.assertEqual((data / "preallocated").read_bytes(), b"x" * 70000 + bytes(5000))
        self.assertEqual((data / "at-last").read_bytes(), b"safe")
        self.assertEqual(power_loss.lose(data, notes), {})

        # A file that has the place of a deleted one on the disk has not its syncs.
        (data / "grown").unlink()
        (data / "heir").write_bytes(b"never synced")
        self.assertEqual(power_loss.lose(data, notes), {"heir": 12})

    def test_names_that_were_not_synced_are_taken_back_in_place_and_in_a_copy(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        data, notes = directory / "data", directory / "notes"
        data.mkdir()
        words = [*power_loss.preload(notes), sys.executable, "-c", _NAMER]
        subprocess.run(words, cwd=data, check=True)
        same = ("old/file", "known/stays", "known/before", "known/deleted", "known/replaced",
                "known/moved")
        expected = {name: name for name in same}
        expected |= {"known/overwritten": "known/heir", "target/moved": "known/moved"}
        expected = {pathlib.Path(name): text.encode() for name, text in expected.items()}
        self.assertEqual(_files(power_loss.copy_synced(data, notes, directory / "copy")), expected)
        lost = power_loss.lose(data, notes)
        self.assertEqual(_files(data), expected)
        self.assertEqual((lost["known/after"], lost["known/late"]), (0, len("known/late")))
        self.assertFalse((data / "known/moved").samefile(data / "target/moved"))
        self.assertEqual(power_loss.lose(data, notes), {})


class SyncedFiles(ProcessTest):
    def test_the_history_is_synced_at_a_clean_stop_and_after_its_copy_from_a_checkpoint(self):
        cluster = self.make_cluster(1)
        cluster.wrap_of = power_loss.wrap
        node = cluster.form()[1]
        history, notes = node.data / "history", power_loss.journal_of(node)
        shell = Shell(cluster, 1)
        for number in range(260):  # The file takes whole tiles of 256 blocks.
            shell.ask(f"put k {number}")
        shell.close()
        self.assertEqual(cluster.cairn("prune", "--yes").code, 0)
        node.stop()
        self.assertEqual(power_loss.lose(history, notes), {})

        (history / "0").unlink()
        node.start()
        self.assertEqual(cluster.cairn("head").code, 0)
        node.kill()
        self.assertGreater((history / "0").stat().st_size, 0)
        self.assertEqual(power_loss.lose(history, notes), {})

    def test_the_names_of_new_keys_and_certificates_are_synced(self):
        cluster = self.make_cluster(1)
        folder, notes = cluster.directory / "new", cluster.directory / "notes"
        config = ("--config", folder / "cluster.toml")
        for words in (("init", folder, "--nodes", "1"), ("keys", "init", *config),
                      ("keys", "certs", *config),
                      ("keys", "new", "app", "--out", folder / "keys/app.key")):
            done = cluster.cairn(*words, wrap=power_loss.preload(notes))
            self.assertEqual(done.code, 0, done)
        image = power_loss.copy_synced(cluster.directory, notes, cluster.directory / "image")
        self.assertEqual(_files(image / "new"), _files(folder))


class PowerLoss(ProcessTest):
    def assert_tools_read_it(self, cluster, acknowledged, recover):
        """What a power loss left is what verify and recover read, and they change nothing of it."""
        before = {node.id: _files(node.data) for node in cluster.nodes.values()}
        tips = [report["tip"] for report in cluster.verify_all()]
        newest = max(answer["slot"] for _, answer in acknowledged)
        self.assertGreaterEqual(sum(tip >= newest for tip in tips), 2, "a majority stores it")
        if recover:
            out = cluster.directory / "recovered"
            directories = [node.data for node in cluster.nodes.values()]
            words = ("--json", "--out", out, "--cluster-name", cluster.name)
            done = cluster.cairn("recover", *words, *directories)
            self.assertEqual(done.code, 0, done)
            self.assertEqual(done.json["tip"], max(tips))
            done = cluster.cairn("verify", out / "node1", "--json")
            self.assertEqual(done.code, 0, done)
            # Each acknowledged put is a request of its own, and block 1 and the decision are two.
            self.assertGreaterEqual(done.json["requests"], len(acknowledged) + 2)
            shutil.rmtree(out)
        self.assertEqual(before, {node.id: _files(node.data) for node in cluster.nodes.values()})

    def test_what_a_restore_has_finished_outlasts_a_power_loss(self):
        cluster = self.make_cluster(3).form()
        values = {"small": b"green", "large": bytes(range(1, 256)) * 1000}
        for key, value in values.items():
            self.assertEqual(cluster.cairn("put", key, "-", stdin=value).code, 0)
        self.assertEqual(cluster.cairn("prune", "--yes", "--timeout", "60").code, 0)
        values["above"] = b"the base"
        cluster.put("above", "the base")
        file, out, notes = (cluster.directory / name for name in ("backup", "restored", "notes"))
        done = cluster.cairn("backup", file, "--timeout", "30")
        self.assertEqual(done.code, 0, done)
        cluster.kill()
        for node in cluster.nodes.values():
            shutil.rmtree(node.data)
        done = cluster.cairn("restore", file, "--out", out, wrap=power_loss.preload(notes))
        self.assertEqual(done.code, 0, done)
        lost = power_loss.lose(out, notes)
        self.assertEqual([path for path in lost if not path.endswith(("/LOG", "/LOCK"))], [])
        cluster.take_directories(out)
        cluster.verify_all()
        cluster.start()
        cluster.leader()
        self.assertEqual({key: cluster.get(key, "--timeout", "30") for key in values}, values)
        self.assertEqual(list(cluster.directory.glob("node?/quarantine/*")), [])

    def test_all_nodes_lose_power_at_once_and_nothing_acknowledged_is_gone(self):
        """From the second time on, they have a base. In every second round, slowDisk moves their
        commits to the background thread."""
        cluster = self.make_cluster(3)
        cluster.wrap_of = power_loss.wrap
        cluster.form()
        acknowledged, lost = [], {}
        for number in range(4):
            if number % 2 == 1:
                for node in cluster.nodes.values():
                    node.answers("slowDisk 1", "1 ms longer")
            writers = [
                Writer(cluster, node_id, unique_puts(f"{number}-{node_id}"), 1)
                for node_id in cluster.nodes
            ]
            if number > 0:
                done = cluster.cairn("prune", "--yes", "--timeout", "60")
                self.assertIn(done.code, (0, 8), done)  # 8: a torn write is in quarantine
            for writer in writers:
                writer.wait_for(30)
            cluster.kill()
            for writer in writers:
                writer.tell_to_stop()
            for node in cluster.nodes.values():
                lost.update(power_loss.lose(node.data, power_loss.journal_of(node)))
            for writer in writers:
                acknowledged += writer.finish()
            self.assert_tools_read_it(cluster, acknowledged, recover=number == 0)
            cluster.start()
            cluster.leader()
        self.assertTrue(lost, "nothing was unsynced, so that nothing was tried")
        stored = {entry["key"]: (entry["value"], entry["slot"])
                  for entry in cluster.cairn("get", "", "--prefix", "--json").lines}
        for line, answer in acknowledged:
            _, key, value = line.split()
            self.assertEqual(stored.get(key), (value, answer["slot"]), key)
        cluster.settle()
        for node in cluster.nodes.values():
            self.assertFalse(list(node.data.glob("quarantine/*")), "a lost tail is no damage")
        cluster.stop()
        cluster.verify_all()
