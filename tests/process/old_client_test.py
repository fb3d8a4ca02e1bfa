"""What the release 605a1b4 offered its clients: version 2 of the protocol, and its JSON."""

from harness import raw_client as raw
from harness.case import ProcessTest, steady_leader

WELCOME, ANSWER, STATUS, CHAIN = 16, 17, 18, 19
USAGE = 2


class OldClient(ProcessTest):
    def ask(self, client, header, call):
        """The version of the reply's frame, the reply's verb, and its fields."""
        client.header = header
        client.say(call)
        frame = client.hear()
        ((_, verb, body),) = raw.replies_in(frame)
        return dict(raw.fields_of(frame))[1], verb, list(raw.fields_of(body))

    def test_a_client_of_version_2_is_served_in_its_version(self):
        for cluster_version in (1, 2, 3):
            with self.subTest(cluster_version=cluster_version):
                self.assert_served(cluster_version)

    def assert_served(self, cluster_version):
        cluster = self.make_cluster(1)
        new = raw.header_of(cluster)
        self.assertEqual(new[:2], b"\x08\x03")
        old = b"\x08\x02" + new[2:]
        cluster.form(lambda _: ["env", f"CAIRN_CLUSTER_VERSION={cluster_version}"])
        client = raw.RawClient(cluster.client_port(1), old)
        self.addCleanup(client.close)

        def ask(call, verb):
            version, found, fields = self.ask(client, old, call)
            self.assertEqual((version, found), (2, verb), fields)
            return fields

        ask(raw.hello(), WELCOME)
        ask(raw.status(), STATUS)
        written = dict(ask(raw.request(key=b"k", value=b"v"), ANSWER))
        self.assertNotIn(1, written, "an error code")
        for read in (raw.get, raw.stale):
            self.assertEqual(dict(ask(read("k"), ANSWER))[4], b"v")
        # Block 2 names the keys that sign heads, which that release can't decode; nor can it
        # decode a cluster version in block 1.
        blocks = [number for number, _ in ask(raw.chain(0, 9), CHAIN)].count(1)
        self.assertEqual(blocks, 2 if cluster_version == 1 else 1)
        self.assertIn(b"newer than this client", dict(ask(raw.chain(2, 9), ANSWER))[2])
        ask(raw.chain(written[3], written[3]), CHAIN)

        self.assertEqual(self.ask(client, new, raw.chain(2, 9))[:2], (3, CHAIN))
        other_nodes = old[:4] + bytes(32) + old[36:]
        self.assertEqual(self.ask(client, other_nodes, raw.hello())[:2], (2, WELCOME))
        other_cluster = other_nodes[:38] + b"#" + other_nodes[39:]  # the name's first letter
        refusal = self.ask(client, other_cluster, raw.hello())
        self.assertIn(b"belongs to cluster", dict(refusal[2])[2])
        for version in (1, 4):
            refusal = self.ask(client, bytes([8, version]) + new[2:], raw.hello())
            self.assertEqual((refusal[0], dict(refusal[2])[1]), (3, USAGE))


class OldClientWithOneLeader(ProcessTest):
    def test_a_get_names_the_leader(self):
        cluster = self.make_steady_cluster(3).form()
        cluster.put("k", "v")
        self.assertEqual({steady_leader(cluster)}, {
            cluster.cairn("get", key, "--json", "--node", str(node), *stale).json["leader"]
            for key in ("k", "absent") for node in cluster.nodes for stale in ([], ["--stale"])})
