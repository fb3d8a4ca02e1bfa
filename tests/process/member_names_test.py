"""Members have names, and come, move and go while the running nodes keep their cluster files."""

import shutil

from harness.cluster import wait_until
from harness.users import UserTest


class UntouchedFiles(UserTest):
    """Each node has its own copy of the cluster file, as on its own machine."""

    def setUp(self):
        self.cluster = cluster = self.make_cluster(3)
        self.folder = cluster.directory
        self.must("keys", "init")
        self.edit("id = 2\n", 'id = 2\nname = "db2"\n')
        cluster.form().pin_key()
        cluster.stop()
        for node in cluster.nodes:
            self.install(node)

    def file_of(self, node):
        """Lies beside the admin's file, so that it finds the keys and the data."""
        return self.folder / f"file{node}.toml"

    def install(self, node):
        shutil.copy(self.cluster.config, self.file_of(node))
        self.cluster[node].start(config=self.file_of(node))

    def names(self):
        members = self.cluster.member("list", "--json").json["members"]
        return {member["id"]: member["name"] for member in members}

    def assert_no_reports(self):
        self.cluster.settle()
        self.assertEqual([line for node in self.cluster.status()["nodes"]
                          for line in node["differences"]], [])
        self.must("status")

    def test_a_cluster_grows_shrinks_and_survives_a_wipe(self):
        cluster = self.cluster
        self.must("user", "add", "app")
        cluster.enlist(4)
        key = self.must("keys", "show", "keys/node4.key", "--json").json["key"]
        self.edit(key, self.must("keys", "new", "unused", "--json").json["key"])
        remote = (self.folder / "keys/node4.key").rename(self.folder / "remote.key")
        before = cluster.config.read_text("utf-8")
        for name, public in (("db2", key), ("node1", key), ("a b", key), ("x" * 65, key),
                             ("db4", "nonsense")):
            self.must("member", "add", 4, "--no-wait", "--name", name, "--public-key", public,
                      code=2)
            self.assertEqual(cluster.config.read_text("utf-8"), before, name)
        added = self.must("member", "add", 4, "--no-wait", "--name", "db4", "--public-key", key)
        self.assertNotIn("keys reload", added.err)
        self.assertFalse((self.folder / "keys/node4.key").exists())
        remote.rename(self.folder / "keys/node4.key")
        self.install(4)
        cluster.member("promote", 4)
        self.assertEqual(self.names(), {1: "node1", 2: "db2", 3: "node3", 4: "db4"})
        self.assertIn('name = "db4"', cluster.member("list", "--toml").text)
        self.assert_no_reports()

        cluster.remove(1)
        self.assert_no_reports()
        cluster.kill(3)
        shutil.rmtree(cluster[3].data)
        cluster[3].start(config=self.file_of(3))
        self.must("wait", "--readmitted", 3)
        cluster.kill(2)
        cluster.put("k", "v", "--key", self.folder / "app.key", "--config", self.file_of(3))
        cluster[2].start(config=self.file_of(2))
        cluster.remove(2)
        wait_until("the status reports the file that lacks a majority",
                   lambda: "names no majority of the voters" in self.cairn("status").text)

    def test_a_node_moves_gets_a_new_key_and_is_replaced(self):
        """Follows the guides on members and on security."""
        cluster = self.cluster

        def assert_votes():
            """With node 1 down, a write needs node 2."""
            self.assert_no_reports()
            cluster.kill(1)
            cluster.put("k", "v")
            cluster[1].start(config=self.file_of(1))

        cluster.leader()
        cluster[2].stop()
        cluster.move(2)
        self.install(2)
        cluster.member("update", 2)
        assert_votes()

        self.must("keys", "new", "node2", "--add")
        (self.folder / "node2.key").replace(self.folder / "keys/node2.key")
        cluster[2].stop()
        self.install(2)
        cluster.member("update", 2)
        assert_votes()

        cluster.kill(2)
        self.must("wait", "--down", 2, "--leader")
        cluster.enlist(2)
        cluster.member("replace", 2, "--name", "spare", "--no-wait")
        self.install(2)
        self.must("wait", "--readmitted", 2)
        assert_votes()
        self.assertEqual(self.names()[2], "spare")
