"""The envelope of the client protocol, as docs/internals/protocol.md describes it."""

from harness import raw_client as raw
from harness.case import ProcessTest, steady_leader

WELCOME, ANSWER, CHAIN = 16, 17, 19
USAGE = 2
# Field 6 of a CallEnvelope, which is reserved, as clients of 0.7.0 send it.
SPEAKS = b"\x30\x05"


class Envelope(ProcessTest):
    def setUp(self):
        super().setUp()
        cluster = self.make_cluster(1)
        self.header = raw.header_of(cluster)
        cluster.form()
        self.client = raw.RawClient(cluster.client_port(1), self.header)
        self.addCleanup(self.client.close)

    def ask(self, header, call):
        """Returns the reply's type and fields."""
        self.client.header = header
        self.client.say(call)
        frame = self.client.hear()
        self.assertEqual(dict(raw.fields_of(frame))[1], 3, "the reply's wire version")
        ((_, kind, body),) = raw.replies_in(frame)
        return kind, dict(raw.fields_of(body))

    def test_a_client_of_0_7_0_reads_the_large_value_that_it_put(self):
        header = self.header + SPEAKS
        value = b"v" * 1_200_000
        _, written = self.ask(header, raw.request(key=b"k", value=value))
        self.assertNotIn(1, written, "an error code")
        for read in (raw.get, raw.stale):
            _, answer = self.ask(header, read("k"))
            self.assertTrue(answer.get(4) == value, answer.get(2))
        kind, part = self.ask(header, raw.chain(written[3], written[3]))
        self.assertEqual(kind, CHAIN)
        self.assertTrue(value in part[1], "the block hides the request")

    def test_other_wire_versions_are_refused(self):
        self.assertEqual(self.header[:2], b"\x08\x03")
        for version in (1, 2, 4):
            kind, answer = self.ask(bytes([8, version]) + self.header[2:], raw.hello())
            self.assertEqual((kind, answer[1]), (ANSWER, USAGE))
            self.assertIn(b"protocol version %d" % version, answer[2])

    def test_the_name_identifies_the_cluster_if_the_genesis_hash_differs(self):
        other_nodes = self.header[:4] + bytes(32) + self.header[36:]
        self.assertEqual(self.ask(other_nodes, raw.hello())[0], WELCOME)
        other_cluster = other_nodes[:38] + b"#" + other_nodes[39:]  # the name's first letter
        self.assertIn(b"belongs to cluster", self.ask(other_cluster, raw.hello())[1][2])


class LeaderInAnswers(ProcessTest):
    def test_a_get_names_the_leader(self):
        cluster = self.make_steady_cluster(3).form()
        cluster.put("k", "v")
        self.assertEqual({steady_leader(cluster)}, {
            cluster.cairn("get", key, "--json", "--node", str(node), *stale).json["leader"]
            for key in ("k", "absent") for node in cluster.nodes for stale in ([], ["--stale"])})
