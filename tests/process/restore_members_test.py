"""`restore` and `recover` after the members have changed, and into other members."""

import shutil

from harness.case import ProcessTest


class RestoreMembers(ProcessTest):
    def ok(self, cluster, *words):
        done = cluster.cairn(*words)
        self.assertEqual(done.code, 0, done)
        return done

    def start_from(self, cluster, *words):
        """Runs `restore` or `recover`, and starts all nodes on its directories."""
        out = cluster.directory / "new"
        made = self.ok(cluster, *words, "--out", out, "--json").json
        for node in cluster.nodes.values():
            shutil.rmtree(node.data, ignore_errors=True)
        cluster.take_directories(out)
        cluster.start()
        cluster.leader()
        return made

    def test_one_node_becomes_three_and_three_become_one_under_the_first_key(self):
        cluster = self.make_cluster(1).form()
        cluster.put("k", "1")
        trust = ["--cluster-key", self.ok(cluster, "key").text.strip()]
        for size in (3, 1):
            backup = cluster.directory / "backup"
            self.ok(cluster, "backup", backup, *trust)
            before = list(cluster.nodes)
            cluster.kill()
            cluster = self.make_cluster(size)
            made = self.start_from(cluster, "restore", backup, *trust)
            self.assertEqual(made["nodes_before"], before)
            self.assertEqual(cluster.members(), dict.fromkeys(cluster.nodes, "voter"))
            self.assertEqual(cluster.get("k"), b"1")
            trust += ["--accept-recovery", made["accept_recovery"]]
            receipt = cluster.directory / "receipt"
            self.ok(cluster, "put", "new", "1", "--receipt", receipt, *trust)
            self.ok(cluster, "prove", "verify", receipt, *trust)
        cluster.settle()
        cluster.stop()
        cluster.verify_all()

    def test_a_recovery_has_the_members_and_the_roles_of_the_chain(self):
        cluster = self.make_cluster(2).form()
        cluster.add(4, learner=True)
        cluster.put("k", "1")
        cluster.remove(1)
        cluster.settle()
        cluster.kill()
        made = self.start_from(cluster, "recover", cluster[4].data, "--cluster-name", cluster.name)
        roles = {2: "voter", 4: "learner"}
        self.assertEqual({node["id"]: node["role"] for node in made["nodes"]}, roles)
        self.assertEqual(cluster.members(), roles)
        self.assertEqual(cluster.get("k"), b"1")
        cluster.member("promote", 4)
        cluster.settle()
        cluster.stop()
        cluster.verify_all()

    def test_an_outdated_file_does_not_bring_back_a_retired_key(self):
        cluster = self.make_cluster(3)
        self.ok(cluster, "keys", "init")
        cluster.form()
        outdated = cluster.copy_of_file()
        before = cluster.put("k", "1")["slot"]
        cluster.remove(3)
        backup, out = cluster.directory / "backup", cluster.directory / "new"
        self.ok(cluster, "backup", backup)
        cluster.kill()
        commands = (("restore", backup), ("restore", backup, "--at", str(before)),
                    ("recover", cluster[1].data, "--cluster-name", cluster.name))
        for words in commands:
            done = cluster.cairn(*words, "--out", out, "--config", outdated)
            self.assertEqual(done.code, 2, done)
            self.assertIn("has for node 3", done.err)
            self.assertFalse(out.exists())
        self.ok(cluster, "keys", "new", "node3", "--add", "--config", outdated,
                "--out", cluster.directory / "new.key")
        for number, words in enumerate(commands):
            self.ok(cluster, *words, "--out", out / str(number), "--config", outdated)

    def test_a_cluster_returns_from_a_spare_node_with_its_own_keys(self):
        original, spare = self.make_cluster(3), self.make_cluster(1)
        for cluster in (original, spare):
            self.ok(cluster, "keys", "init")
        original.form().put("k", "1")
        trust = []
        for source, target in ((original, spare), (spare, original)):
            backup = source.directory / "backup"
            self.ok(source, "backup", backup, *trust)
            source.kill()
            made = self.start_from(target, "restore", backup, *trust)
            trust += ["--accept-recovery", made["accept_recovery"]]
            self.assertEqual(target.get("k"), b"1")
            self.ok(target, "prune", "--yes")
