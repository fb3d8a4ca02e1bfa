"""A kill and a power loss at each step of a checkpoint, of a move of the base, and of an install.

The directory of each image must verify by itself. From some images, or from all in the soak, the
cluster also starts, has all values, and prunes again.
"""

import re
import shutil

from harness import power_loss
from harness.case import ProcessTest
from harness.cluster import wait_until
from harness.pruning_stage import TIMEOUT, PruningStage
from harness.steps import Steps, put_back

GAVE_BACK = "has freed the space of the blocks below slot"


class PruningSteps(ProcessTest):
    def form(self, size):
        """The nodes have a base already, so that there is an older checkpoint to delete."""
        self.cluster = self.make_cluster(size)
        self.cluster.wrap_of = power_loss.wrap
        self.stage = PruningStage(self.cluster.form())
        self.stage.write()
        self.old_base = self.stage.prune()
        for node in self.cluster.nodes.values():
            node.says(f"{GAVE_BACK} {self.old_base}")
        self.stage.write()
        self.cluster.settle()

    def to_start(self, images):
        """The power losses around each rename and deletion of a checkpoint, and the last one."""
        marks = [at for at, image in enumerate(images)
                 if re.match("(rename|delete) checkpoints", image.step) and image.cause != "kill"]
        chosen = {at + after for at in marks for after in (0, 2)} | {len(images) - 1}
        return [image for at, image in enumerate(images) if at in chosen]

    def assert_steps(self, images, *patterns):
        steps = "\n".join(image.step for image in images)
        for pattern in patterns:
            self.assertRegex(steps, pattern)

    def check(self, images, node, verifies_from=0):
        self.cluster.wrap_of = lambda _: ()
        for image in images[verifies_from:]:
            done = self.cluster.cairn("verify", image.folder / node.data.name)
            self.assertEqual(done.code, 0, f"{image}: {done}")
        for image in self.to_start(images):
            try:
                self.check_start(image)
            except AssertionError as error:
                self.fail(f"{image}: {error}")

    def check_start(self, image):
        cluster = self.cluster
        put_back(cluster, image.folder)
        cluster.start()
        self.stage.await_whole()
        self.stage.check_values()
        base = self.stage.prune()
        for node in cluster.nodes.values():
            wait_until(f"node {node.id} keeps one checkpoint", lambda n=node: [
                path.name for path in (n.data / "checkpoints").iterdir()] == [str(base)])
            # A power loss may tear the last write, and the node keeps that end.
            self.assertEqual([path for path in node.data.glob("quarantine/*")
                              if "-end" not in path.name], [])
            self.assertNotRegex(node.log(), "is missing|is damaged")
        self.stage.check_values()
        cluster.kill()

    def prune_in_steps(self, size):
        self.form(size)
        node = self.cluster[self.cluster.leader()]
        old_file = node.data / "checkpoints" / str(self.old_base)
        steps = Steps(node)
        self.cluster.start_client("prune", "--yes", *TIMEOUT)
        images = steps.follow(lambda: node.log().count(GAVE_BACK) > 1 and not old_file.exists())
        self.assert_steps(images, r"rename checkpoints/\d+\.(new|parts)",
                          f"delete checkpoints/{self.old_base}")
        self.check(images, node)

    def install_in_steps(self, wiped):
        self.form(3)
        node = self.cluster[self.cluster.follower()]
        self.assertEqual(node.stop(), 0)
        self.stage.write()
        self.stage.prune()
        if wiped:
            shutil.rmtree(node.data)
        steps = Steps(node)
        node.start()
        images = steps.follow(
            lambda: re.search("has installed the checkpoint.*listens on", node.log(), re.DOTALL))
        self.assert_steps(images, r"rename checkpoints/\d+\.parts", r"rename state\.new")
        # Before the install, a wiped node has no directory that could verify.
        first = next(at for at, image in enumerate(images) if ".parts" in image.step)
        self.check(images, node, verifies_from=first if wiped else 0)

    def test_a_single_node_loses_nothing_at_any_step_of_pruning(self):
        self.prune_in_steps(1)

    def test_a_node_that_is_behind_loses_nothing_at_any_step_of_an_install(self):
        self.install_in_steps(wiped=False)


class PruningStepsSoak(PruningSteps):
    def to_start(self, images):
        return images

    def test_three_nodes_lose_nothing_at_any_step_of_pruning(self):
        self.prune_in_steps(3)

    def test_a_wiped_node_comes_back_from_any_step_of_an_install(self):
        self.install_in_steps(wiped=True)
