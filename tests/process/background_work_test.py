"""The threads that a node gives to RocksDB."""

import contextlib
import pathlib

from harness.case import ProcessTest


class BackgroundThreads(ProcessTest):
    def assert_pools(self, threads, *wrap):
        cluster = self.make_cluster(1).form(wrap_of=lambda _: wrap)
        cluster.put("k", "v")
        tasks = pathlib.Path(f"/proc/{cluster[1].process.pid}/task")
        names = []
        for task in tasks.iterdir():
            with contextlib.suppress(OSError):  # The thread has ended.
                names.append((task / "comm").read_text("ascii").strip())
        self.assertEqual([names.count("rocksdb:high"), names.count("rocksdb:low")], [threads] * 2)
        cluster.stop()

    def test_each_database_has_its_own_threads(self):
        self.assert_pools(3)

    def test_a_node_with_the_least_address_space_starts_no_more_threads(self):
        self.assert_pools(1, "prlimit", f"--as={1 << 30}")
