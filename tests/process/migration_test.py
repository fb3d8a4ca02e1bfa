"""The first start on a directory of bab981bf moves its block files into RocksDB, and rebuilds its
state. Damage, a full disk or a crash during this migration loses nothing."""

import os
import re
import shutil
import unittest

from harness import power_loss
from harness.case import ProcessTest, report_of, steady_leader
from harness.cluster import wait_until
from harness.rot import flip
from harness.samples import SAMPLES, fields_of, unpack
from harness.small_disk import MIB, Forbidden, SmallDisk, enter_namespace
from harness.steps import Steps, copy_directories, put_back

ALL_KEYS = ["get", "", "--prefix"]
STATE_IS_REBUILT = r"migrating \S+/state: it is rebuilt"
DAMAGES = {
    "missing": os.unlink,
    "cut": lambda path: os.truncate(path, path.stat().st_size // 2),
    "rotten": lambda path: flip(path, 0.5),
}


def block_files(node):
    return sorted(node.data.glob("ledger/*.blocks"))


def contents(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


class Sample:
    """For tests on a cluster with the sample's directories."""

    def setUp(self):
        self.cluster = self.make_cluster(3, name="upgrade")
        self.recorded = unpack(SAMPLES / "clusters/bab981bf.tar.xz", self.cluster)
        self.node = self.cluster[1]
        self.assertGreater(len(block_files(self.node)), 2)

    def assert_answer(self, answer, *words, without=()):
        """`without`: keys that are not compared."""
        done = self.cluster.cairn(*answer["words"], *words, "--json")
        self.assertEqual(done.code, 0, done)
        then, now = ([line for line in lines if line.get("key") not in without]
                     for lines in (answer["lines"], done.lines))
        # assertEqual would take minutes to print the difference of such long lists.
        self.assertTrue(fields_of(then, now) == then, done)

    def assert_has_all_values(self, node):
        """A lone node can't know that its newest block, which puts `contract`, is decided."""
        (answer,) = (each for each in self.recorded["answers"] if each["words"] == ALL_KEYS)
        self.assert_answer(answer, "--stale", "--node", str(node.id),
                           without=["contract"] if self.cluster.running() == [node.id] else [])

    def assert_migrated(self, answers=()):
        """Stops the cluster at the end."""
        cluster = self.cluster
        steady_leader(cluster)
        wait_until("no block is lost",
                   lambda: not any(node["lost"] for node in cluster.settle(*cluster.nodes)))
        for answer in answers:
            self.assert_answer(answer)
        for node in cluster.nodes.values():
            self.assert_has_all_values(node)
            self.assertEqual(block_files(node), [])
            self.assertNotIn("new incarnation", node.log())
        self.assertEqual(cluster.stop(), [0, 0, 0])
        cluster.verify_all()


class Migration(Sample, ProcessTest):
    def test_the_first_start_migrates_and_the_second_has_nothing_to_do(self):
        cluster = self.cluster
        before = contents(self.node.data / "ledger")
        cluster.verify_all()
        self.assertTrue(contents(self.node.data / "ledger") == before, "verify changed the ledger")
        counts = {node: len(block_files(node)) for node in cluster.nodes.values()}
        cluster.start()
        for node, count in counts.items():
            node.says("listens on")
            self.assertIn(f"into RocksDB: {count} of {count} done", node.log())
            self.assertRegex(node.log(), STATE_IS_REBUILT)
        self.assert_migrated(self.recorded["answers"])
        cluster.start()
        for node in cluster.nodes.values():
            node.says("listens on")
            self.assertNotRegex(node.log(), "migrating|loading the state")
        self.assertEqual(list(cluster.directory.glob("node?/quarantine/*")), [])

    def test_a_node_needs_no_peer_and_keeps_its_index_of_versions(self):
        # The node may compact the tables, but a rebuilt database has another identity.
        self.assertTrue(list(self.node.data.glob("versions/*.sst")))
        identity = self.node.data / "versions/IDENTITY"
        before = identity.read_bytes()
        self.node.start()
        self.node.says("listens on")
        self.assert_has_all_values(self.node)
        (past,) = (each for each in self.recorded["answers"] if "--at" in each["words"])
        self.assert_answer(past, "--stale", "--node", "1")
        self.assertEqual(identity.read_bytes(), before)

    def test_a_node_fetches_the_blocks_of_a_damaged_file_from_its_peers(self):
        """The peers have migrated before, as in a rolling upgrade."""
        cluster, whole = self.cluster, self.cluster.directory / "whole"
        for peer in (cluster[2], cluster[3]):
            peer.start()
            peer.says("listens on")
            self.assertEqual(peer.stop(), 0)
        copy_directories(cluster, whole)
        for (name, damage), file in zip(DAMAGES.items(), block_files(self.node)):
            with self.subTest(f"{file.name} is {name}"):
                cluster.kill()
                put_back(cluster, whole)
                damage(file)
                done = cluster.cairn("verify", self.node.data)
                self.assertEqual(done.code, 6, done)
                self.assertIn(file.name, done.err)
                self.node.start()
                self.node.says("until then this node neither votes nor serves")
                self.assertIn(file.name, self.node.log())
                cluster.start()
                self.node.says("the blocks that were lost are back")
                self.assert_migrated()
                self.assertEqual(os.listdir(self.node.data / "quarantine"), ["ledger-1"])
                self.assertEqual((self.node.data / "quarantine/ledger-1" / file.name).exists(),
                                 name != "missing")

    def test_nodes_with_different_damaged_files_repair_each_other(self):
        for at, (node, damage) in enumerate(zip(self.cluster.nodes.values(), DAMAGES.values())):
            damage(block_files(node)[-1 - at])
        self.cluster.start()
        self.assert_migrated()

    def test_a_node_without_any_block_file_keeps_its_state_until_it_has_the_blocks(self):
        for file in block_files(self.node):
            file.unlink()
        self.node.start()
        self.node.says("neither votes nor serves.*But first try release 0.3")
        self.assertNotRegex(self.node.log(), STATE_IS_REBUILT)
        self.cluster.start()
        self.assert_migrated()

    def test_a_node_with_a_damaged_base_keeps_its_state_until_it_has_the_base(self):
        (base,) = self.node.data.glob("checkpoints/*")
        flip(base, 0.95)  # In the rows of the state. Any start reads the first part.
        self.node.start()
        self.node.says("neither votes nor serves.*But first try release 0.3")
        self.assertNotRegex(self.node.log(), STATE_IS_REBUILT)
        self.cluster.start()
        self.assert_migrated()


class MigrationOnAFullDisk(Sample, ProcessTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        try:
            enter_namespace()
        except Forbidden as reason:
            raise unittest.SkipTest(f"no small disks here: {reason}") from None

    def setUp(self):
        super().setUp()
        sample = self.node.data.rename(self.cluster.directory / "sample")
        self.disk = SmallDisk(self.node.data)
        self.addCleanup(self.disk.unmount)
        shutil.copytree(sample, self.node.data, dirs_exist_ok=True)
        self.disk.fill(MIB)

    def leave(self, free):
        self.disk.empty()
        self.disk.fill(free)

    def files(self, *folders):
        return {path: content for folder in folders
                for path, content in contents(self.node.data / folder).items()}

    def refused_start(self, purpose):
        """Returns the bytes that the node asks for."""
        self.node.start()
        self.assertEqual(self.node.wait_exit(), 1)
        return int(self.node.says(rf"has \d+ bytes free, and {purpose} needs (\d+)")[1])

    def test_the_node_names_the_space_that_it_needs_and_continues_when_it_has_that_much(self):
        folders = ("ledger", "state", "versions", "checkpoints", "history")
        before = self.files(*folders)
        need = self.refused_start("migrating the block files")
        self.leave(need - 64 * 1024)
        self.assertEqual(self.refused_start("migrating the block files"), need)
        self.assertTrue(self.files(*folders) == before, "a refused start has changed files")
        self.leave(need + 4096)
        self.node.start()
        self.node.says("listens on")
        self.assert_has_all_values(self.node)
        self.disk.empty()
        self.cluster.start()
        wait_until("node 1 has free space", lambda: not report_of(self.cluster, 1)["full"])
        self.assert_migrated()

    def test_the_old_state_stays_if_there_is_no_space_for_the_new_one(self):
        """The directory is as after a crash between the two parts of the migration."""
        state = shutil.copytree(self.node.data / "state", self.cluster.directory / "state")
        self.leave(100 * MIB)
        for _ in range(2):  # The second start frees the space of the log.
            self.node.start()
            self.node.says("listens on")
            self.node.kill()
        shutil.rmtree(self.node.data / "state")
        shutil.copytree(state, self.node.data / "state")
        tables = list(self.node.data.glob("state/*.sst"))
        self.leave(MIB)
        self.leave(self.refused_start("a start") + 4096)
        need = self.refused_start("migrating the state")
        self.assertEqual([table for table in tables if not table.exists()], [])
        self.leave(need + MIB // 2)
        self.node.start()
        self.node.says(f"(?s){STATE_IS_REBUILT}.*listens on")
        self.assert_has_all_values(self.node)
        self.disk.empty()
        self.cluster.start()
        self.assert_migrated()


class MigrationSteps(Sample, ProcessTest):
    """A kill and a power loss before each sync, rename and deletion. The node has no peers, so it
    can't fetch what it loses."""

    def choose(self, images):
        """Both images after each deletion of a block file and each rename of the state, and the
        last one. The soak takes all."""
        marks = [at for at, image in enumerate(images)
                 if re.match(r"delete .*\.blocks|rename state(\.new)?$", image.step)]
        return [images[at + 2] for at in marks] + images[-1:]

    def take_images(self):
        node = self.node
        for peer in (self.cluster[2], self.cluster[3]):
            shutil.rmtree(peer.data)
        power_loss.assume_synced(node.data, power_loss.journal_of(node))
        files = block_files(node)
        steps = Steps(node)
        node.start(wrap=power_loss.wrap(node))
        images = steps.follow(lambda: "listens on" in node.log())
        self.assertLessEqual(
            {*(f"delete ledger/{file.name}" for file in files), "rename state", "rename state.new"},
            {image.step for image in images})
        return images

    def assert_verifies(self, data, image):
        done = self.cluster.cairn("verify", data, "--json")
        self.assertEqual(done.code, 0, f"{image}: {done}")
        return done.json["tip_hash"]

    def test_a_node_loses_nothing_at_any_step(self):
        node = self.node
        tip = self.assert_verifies(node.data, "the sample")
        for image in self.choose(self.take_images()):
            with self.subTest(str(image)):
                self.cluster.kill()
                put_back(self.cluster, image.folder)
                self.assertEqual(self.assert_verifies(node.data, image), tip)
                node.start()
                node.says("listens on")
                self.assert_has_all_values(node)
                self.assertEqual(node.stop(), 0)
                self.assertEqual(block_files(node), [])
                self.assertEqual(list(node.data.glob("quarantine/*")), [])
                self.assertEqual(self.assert_verifies(node.data, image), tip)


class MigrationStepsSoak(MigrationSteps):
    def choose(self, images):
        return images
