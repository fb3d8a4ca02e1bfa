"""The crash loop's copy of the chain tolerates a wiped node, but not blocks pruned too early."""

import shutil
from unittest import mock

from harness.case import ProcessTest
from harness.cluster import wait_until
from recovery.crash_pruning import Compactor, bases


class CopyOfChain(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(3)
        self.cluster.form()
        self.compactor = Compactor(self.cluster, load=None, compacts=False)

    def write(self):
        """Returns the slot of a put, once all nodes have its block."""
        slot = self.cluster.put("key", "value")["slot"]
        self.cluster.settle()
        return slot

    def test_copy_returns_false_if_the_source_is_wiped(self):
        self.assertTrue(self.compactor.copy_up_to(self.write()))
        slot = self.write()
        run = self.cluster.cairn
        errors = []

        def answer(args, options):
            done = run(*args, **options)
            return done if done.code == 3 else None

        def wipe_before_chain(*args, **options):
            if args[0] != "chain":
                return run(*args, **options)
            source = int(args[args.index("--node") + 1])
            self.cluster.kill(*self.cluster.nodes)
            shutil.rmtree(self.cluster[source].data)
            self.cluster.start(source)
            done = wait_until("the wiped node answers", lambda: answer(args, options))
            errors.append(done.json["error"])
            return done

        with mock.patch.object(self.cluster, "cairn", wipe_before_chain):
            self.assertFalse(self.compactor.copy_up_to(slot))
        self.assertEqual(errors, ["not_found"])

    def test_blocks_that_are_pruned_before_they_are_copied_fail_the_loop(self):
        slot = self.write()
        done = self.cluster.cairn("prune", "--yes")
        self.assertEqual(done.code, 0, done)
        self.assertGreater(min(bases(self.cluster).values()), 1)
        with self.assertRaisesRegex(AssertionError, "blocks are pruned that nobody has compacted"):
            self.compactor.copy_up_to(slot)
