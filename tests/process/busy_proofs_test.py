"""Proofs of keys that are being written come from recent states, without the version index."""

import contextlib
import http.client
import itertools

from harness.case import ProcessTest
from harness.cluster import PATIENCE
from harness.load import Writer
from process.statements_test import WithProofs

KEYS = [f"k{number:03}" for number in range(200)]
VALUE = "v" * 10_000  # The range then exceeds the 1.5 MiB of one part.
BUSY_KEYS = (KEYS[0], KEYS[-1])  # Each part has a key that changes.


class BusyProofs(WithProofs, ProcessTest):
    """Each test has a new cluster, so that its first proof finds the undo logs turned off."""

    def setUp(self):
        self.cluster = self.make_cluster(3, http=True).form()

    @contextlib.contextmanager
    def writing(self):
        """Overwrites the busy keys during the block, then checks that no node has an index."""
        leader = self.cluster.leader()
        writers = [Writer(self.cluster, leader, map(f"put {key} {{}}".format, itertools.count()))
                   for key in BUSY_KEYS]
        try:
            for writer in writers:
                writer.wait_for(5)
            yield
        finally:
            for writer in writers:
                writer.finish()
        self.assertEqual([writer.refused for writer in writers], [[], []])
        indexed = [node.id for node in self.cluster.nodes.values()
                   if (node.data / "versions").exists()]
        self.assertEqual(indexed, [], "these nodes have created a version index")

    def prove(self, *arguments):
        for file in self.cluster.directory.glob("proof*"):
            file.unlink()
        done = self.cluster.cairn("get", *arguments, "--proof", self.path(), "--json")
        self.assertEqual(done.code, 0, done)
        return done.json["files"]

    def fetch(self, node_id, query, name="proof"):
        connection = http.client.HTTPConnection("127.0.0.1", self.cluster.http_port(node_id),
                                                timeout=PATIENCE)
        with contextlib.closing(connection):
            connection.request("GET", "/proof?" + query)
            response = connection.getresponse()
            body = response.read()
        self.assertEqual(response.status, 200, body[:500])
        self.path(name).write_bytes(body)
        return self.path(name)

    def assert_verifies(self, *arguments):
        done = self.cluster.cairn("prove", "verify", *arguments,
                                  "--cluster-key", self.cluster_key())
        self.assertEqual(done.code, 0, done)

    def test_a_range_by_command(self):
        self.batch((key, VALUE) for key in KEYS)
        with self.writing():
            first, second = self.prove("k", "--prefix")
        self.assert_verifies(first, second, "--prefix", "k")

    def test_a_range_over_http(self):
        self.batch((key, VALUE) for key in KEYS)
        node_id = self.cluster.follower()
        with self.writing():
            first = self.fetch(node_id, "prefix=k")
            part = self.cluster.cairn("prove", "show", first, "--json").json["entries"]
            second = self.fetch(
                node_id, f"prefix=k&revision={part['revision']}&from={part['next']}", "second")
        self.assert_verifies(first, second, "--prefix", "k")

    def test_single_keys_by_command(self):
        with self.writing():
            for key in BUSY_KEYS * 2:
                self.prove(key)
        self.assert_verifies(self.path(), "--key", BUSY_KEYS[-1])

    def test_single_keys_over_http(self):
        with self.writing():
            for node_id, key in itertools.product(self.cluster.nodes, BUSY_KEYS):
                self.fetch(node_id, f"key={key}")
        self.assert_verifies(self.path(), "--key", BUSY_KEYS[-1])
