"""Keys for a cluster that runs without them, and what a server says of its cluster file."""

import os
import signal
import unittest

from harness.case import ProcessTest
from harness.cluster import wait_until


class Keys(ProcessTest):
    def test_a_running_cluster_is_given_keys_and_no_write_fails(self):
        cluster = self.make_cluster(3).form()
        written = 0

        def write(*words):
            nonlocal written
            written += 1
            cluster.put(f"key{written}", "value", *words)

        write()
        old_file = cluster.directory / "cluster.toml.without-keys"
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        with_keys = cluster.config.read_text()
        cluster.config.write_text(with_keys.replace("[cluster]", "[cluster]\nplain_links = true", 1))
        for node in cluster.nodes.values():
            self.assertEqual(node.stop(), 0)
            write("--config", str(old_file))
            node.start()
            node.says("links without keys are accepted")
            write("--config", str(old_file))
        write()  # with a key
        cluster.config.write_text(with_keys)
        os.chmod(cluster.config, 0o666)
        for node in cluster.nodes.values():
            node.signal(signal.SIGHUP)
            node.says("reloaded 3 node keys and 1 client from")
            write()
        self.assertEqual(cluster.cairn("keys", "reload").code, 0)
        refused = cluster.cairn("get", "key1", "--config", str(old_file))
        self.assertEqual(refused.code, 7, refused)

        def all_links_are_up():
            nodes = cluster.cairn("status", "--json").json["nodes"]
            return all(set((node["links"] or {"": ""}).values()) == {"up"} for node in nodes)

        wait_until("all links are up again", all_links_are_up)
        for number in range(1, written + 1):
            self.assertEqual(cluster.get(f"key{number}"), b"value")
        cluster[1].stop()
        cluster[1].start()
        cluster[1].says("other users may write .*cluster.toml")

    def test_the_key_of_a_node_comes_with_advice_for_a_node(self):
        cluster = self.make_cluster(1)
        for name, is_node in (("node2", True), ("nodes", False)):
            made = cluster.cairn("keys", "new", name, "--out", cluster.directory / f"{name}.key")
            self.assertTrue(made.text.startswith(f'[[client]]\nname = "{name}"\n'), made)
            self.assertEqual("[[node]]" in made.err, is_node, made)
            self.assertEqual(f"at keys/{name}.key" in made.err, is_node, made)

    def test_a_client_with_prefixes_has_locks_and_elections_within_them(self):
        cluster = self.make_cluster(1)
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        made = cluster.cairn("keys", "new", "billing", "--out",
                             str(cluster.directory / "keys/billing.key"))
        self.assertEqual(made.code, 0, made)
        with cluster.config.open("a") as file:
            file.write(made.text + '\nprefixes = ["billing/"]\n')
        cluster.form()

        def billing(*words):
            at = words.index("--") if "--" in words else len(words)
            return cluster.cairn(*words[:at], "--key", str(cluster.directory / "keys/billing.key"),
                                 *words[at:])

        held = billing("lock", "billing/job", "--", "sh", "-c", "echo $CAIRN_LOCK_REVISION")
        self.assertEqual((held.code, int(held.text) > 0), (0, True), held)
        self.assertEqual(billing("lock", "other/job", "--", "true").code, 7)
        granted = billing("lease", "grant", "600")
        self.assertEqual(granted.code, 0, granted)
        self.assertEqual(billing("put", "billing/1", "a", "--ttl", "600").code, 0)
        cluster.put("secret", "treasure")
        chain = billing("chain").text
        self.assertIn('put "billing/1"', chain.replace("txn ", ""))
        self.assertIn("hidden ", chain)
        self.assertNotIn("secret", chain)


if __name__ == "__main__":
    unittest.main()
