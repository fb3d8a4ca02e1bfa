"""Two clusters of one name and one file, as the template makes them, and a wrong address."""

import concurrent.futures
import shutil

from harness.case import ProcessTest, steady_leader
from harness.cluster import clean_environment, run_cairn, wait_until


class _TwoClustersCase(ProcessTest):
    def setUp(self):
        self.a = self.make_cluster(3, name="twin").form()
        self.b = self.make_cluster(3, name="twin").form()


class TwoClusters(_TwoClustersCase):
    def identities(self, cluster):
        return {node["formed"] for node in cluster.status()["nodes"]}

    def test_a_cluster_is_told_by_its_block_1(self):
        for cluster in (self.a, self.b):
            cluster.settle()
            block_1 = cluster.chain(1)[1]["hash"]
            self.assertEqual(self.identities(cluster), {block_1})
            for node in cluster.nodes.values():
                node.says(rf'belongs to the cluster "twin" whose block 1 is {block_1}')
        self.assertNotEqual(self.identities(self.a), self.identities(self.b))
        # It is kept over a restart of all.
        before = self.identities(self.a)
        self.a.kill()
        self.a.start()
        self.a.settle(1, 2, 3)
        self.assertEqual(self.identities(self.a), before)


class TwoClustersAlone(_TwoClustersCase):
    def test_a_wrong_address_in_one_file_disturbs_neither_cluster_and_is_named(self):
        self.a.put("whose", "a")
        self.b.put("whose", "b")
        self.b.stop()
        text = self.b.config.read_text("utf-8")
        for port in ("client_port", "peer_port"):
            mine, theirs = (getattr(cluster, port)(3) for cluster in (self.b, self.a))
            text = text.replace(f"{port} = {mine}\n", f"{port} = {theirs}\n")
        self.b.config.write_text(text, "utf-8")
        self.undisturbed(self.b_runs_and_a_keeps_its_ballot)
        # With the right address all is well.
        self.b.config.write_text(self.b.file_text(), "utf-8")
        self.b.start()
        self.b.settle(1, 2, 3)
        self.assertEqual(self.b.get("whose"), b"b 19")

    def b_runs_and_a_keeps_its_ballot(self):
        steady_leader(self.a)
        ballots = {node["ballot"] for node in self.a.settle()}
        self.b.start(1, 2)
        said = self.a[3].says(
            r'node [12] at 127\.0\.0\.1 belongs to another cluster with the name "twin" \(block 1 is '
            r"(\w+)…\), this node 3 to the one whose block 1 is (\w+)…: compare the addresses"
        )
        self.assertTrue(self.a.chain(1)[1]["hash"].startswith(said[2]))
        self.assertTrue(self.b.chain(1)[1]["hash"].startswith(said[1]))
        # The cause is in B's file, so B's own log names it.
        for node_id in (1, 2):
            self.b[node_id].says(
                rf"node 3 at 127\.0\.0\.1:{self.a.peer_port(3)} belongs to another cluster .*"
                r"compare the addresses in the two cluster files"
            )
        # Neither believes the other: B goes on with its majority, A as if nothing were.
        for number in range(20):
            self.b.put("whose", f"b {number}", "--node", "1")
            self.a.put("whose", f"a {number}")
        self.assertEqual(self.b.get("whose", "--node", "2"), b"b 19")
        self.assertEqual(self.a.get("whose"), b"a 19")
        said = self.b.cairn("status")
        self.assertIn("another cluster", said.text + said.err)
        self.b.stop()
        return {node["ballot"] for node in self.a.settle()} == ballots


class ClusterFormsAnew(ProcessTest):
    def test_a_put_for_the_old_cluster_is_not_applied_by_one_that_forms_at_its_ports(self):
        cluster = self.make_cluster(2).form()
        environment = clean_environment(CAIRN_CONFIG=cluster.config,
                                        XDG_STATE_HOME=cluster.directory / "known")

        def put(key, seconds):
            return run_cairn("put", key, "1", "--node", "1", "--timeout", seconds,
                             environment=environment)

        self.assertEqual(put("old", "30").code, 0)  # The client now knows block 1.
        cluster.kill()
        for node in cluster.nodes.values():
            shutil.rmtree(node.data)
        cluster.start(1)
        wait_until("node 1 says whom it waits for", lambda: "node 2" in put("early", "1").err)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            puts = [pool.submit(put, f"astray {number}", "3") for number in range(2)]
            cluster.start(2)
            self.assertNotIn(0, [each.result().code for each in puts])
        cluster.leader()
        for key in ("early", "astray 0", "astray 1"):
            self.assertIsNone(cluster.get(key), key)
