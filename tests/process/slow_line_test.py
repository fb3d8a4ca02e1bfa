"""A slow line is no dead one: a transfer that makes progress is neither cut nor repeated."""

import concurrent.futures
import json
import random
import signal
import urllib.request

from harness.case import ProcessTest, report_of
from harness.cluster import PATIENCE, wait_until
from harness.etcd_port import EtcdPort, b64
from harness.ports import Ports
from harness.slow_net import Proxy

# The value takes five seconds at 2 Mbit/s.
VALUE = random.Random(1).randbytes(625_000).hex().encode()
NARROW = {"bandwidth": 250_000, "chunk": 2048}
DISTANT = {"delay": 0.3}


class _Lines(ProcessTest):
    def line(self, cluster, targets, network):
        """Returns a proxy in front of the target ports, and a cluster file that leads to it."""
        ports = Ports(len(targets))
        self.addCleanup(ports.release)
        ways = {ports[i]: target for i, target in enumerate(targets)}
        text = cluster.config.read_text()
        for port, target in ways.items():
            text = text.replace(f"_port = {target}\n", f"_port = {port}\n")
        file = cluster.directory / f"line{ports[0]}.toml"
        file.write_text(text)
        return Proxy(cluster, ways, **network), file

    def with_keys(self, size):
        cluster = self.make_cluster(size)
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        return cluster

    def client_line(self, cluster, network, *ids):
        return self.line(cluster, [cluster.client_port(i) for i in ids or cluster.nodes], network)

    def ok(self, cluster, *words, **options):
        done = cluster.cairn(*words, "--timeout", "30", **options)
        self.assertEqual(done.code, 0, done.err)
        return done

    def assert_copies(self, carried, count):
        """The margin is for heartbeats and headers."""
        self.assertAlmostEqual(carried / len(VALUE), count + 0.2, delta=0.2)


class NarrowClientLine(_Lines):
    def carries_once(self, *words, stdin=b"", keys=False):
        cluster = self.with_keys(1) if keys else self.make_cluster(1)
        self.ok(cluster.form(), "put", "k", "-", stdin=VALUE)
        proxy, file = self.client_line(cluster, NARROW)
        words = [word.format(cluster.directory) for word in words]
        done = self.ok(cluster, *words, "--config", file, stdin=stdin)
        self.assert_copies(proxy.carried(), 1)
        return done

    def test_get(self):
        self.assertEqual(self.carries_once("get", "--raw", "k").out, VALUE)

    def test_stale_get_with_keys(self):
        self.carries_once("get", "k", "--stale", "--node", "1", keys=True)

    def test_export(self):
        self.assertIn(VALUE, self.carries_once("export").out)

    def test_backup(self):
        self.carries_once("backup", "{}/backup")

    def test_put_with_keys(self):
        self.carries_once("put", "k", "-", stdin=VALUE, keys=True)

    def test_batch(self):
        self.carries_once("batch", stdin=b'{"put": "k", "value": "%s"}\n' % VALUE)

    def test_the_timeout_ends_a_transfer(self):
        cluster = self.make_cluster(1).form()
        self.ok(cluster, "put", "k", "-", stdin=VALUE)
        _, file = self.client_line(cluster, {**NARROW, "bandwidth": 25_000})
        self.assertEqual(cluster.cairn("get", "k", "--timeout", "2", "--config", file).code, 4)

    def test_a_line_that_dies_in_a_transfer_is_left(self):
        cluster = self.make_cluster(3).form()
        self.ok(cluster, "put", "k", "-", stdin=VALUE)
        backup = cluster.directory / "backup"
        for words in (["get", "k"], ["backup", backup]):
            proxy, file = self.client_line(cluster, NARROW, 1)
            client = cluster.start_client(*words, "--node", "1", "--timeout", "600",
                                          "--config", file)
            wait_until("the transfer has begun", lambda: proxy.carried() > 100_000)
            proxy.process.send_signal(signal.SIGSTOP)
            wait_until("another node has served", lambda: client.poll() == 0 or backup.exists())


class NarrowEtcdLine(ProcessTest):
    def test_a_put_of_etcdctl_outlasts_its_keepalive_and_the_timeout_of_a_body(self):
        cluster = self.make_cluster(1, etcd=True).form()
        ports = Ports(1)
        self.addCleanup(ports.release)
        Proxy(cluster, {ports[0]: cluster.etcd_port(1)}, bandwidth=3_000, chunk=1024)
        etcd = EtcdPort(cluster, 1)
        etcd.port = ports[0]
        value = VALUE[:100_000]  # It takes 33 s.
        done = etcd.ctl("put", "k", value)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(cluster.get("k"), value)


class DistantClientLine(_Lines):
    def answering(self, cluster, file):
        nodes = self.ok(cluster, "status", "--json", "--config", file).json["nodes"]
        return [node["id"] for node in nodes if node["tip_hash"]]

    def test_status_waits_for_distant_nodes_and_not_for_a_stopped_one(self):
        cluster = self.with_keys(3).form()
        cluster.lead(1)
        for distant in ([3], [1, 2, 3]):
            _, file = self.client_line(cluster, DISTANT, *distant)
            self.assertEqual(self.answering(cluster, file), [1, 2, 3])
        cluster[3].signal(signal.SIGSTOP)
        self.assertEqual(self.answering(cluster, file), [1, 2])

    def test_a_long_timeout_allows_for_a_long_round_trip(self):
        cluster = self.with_keys(1).form()
        _, file = self.client_line(cluster, {"delay": 0.6})
        self.assertEqual(self.answering(cluster, file), [1])

    def test_wait_does_not_outlast_its_timeout_for_a_late_answer(self):
        cluster = self.with_keys(1).form()
        _, file = self.client_line(cluster, DISTANT)
        done = cluster.cairn("wait", "--leader", "--timeout", "0.3", "--config", file)
        self.assertEqual(done.code, 4, done)

    def test_commands_that_poll_all_nodes(self):
        cluster = self.with_keys(3).form()
        _, file = self.client_line(cluster, DISTANT)
        for words in (["backup", cluster.directory / "backup"], ["verify", "--cluster"]):
            with self.subTest(words[0]):
                self.ok(cluster, *words, "--config", file)


class NarrowPeerLine(_Lines):
    def form(self, *slow, **ports):
        """Node 1 leads. All that the `slow` nodes receive from their peers crosses the proxy."""
        cluster = self.make_cluster(3, **ports)
        proxies = []
        for node_id, node in cluster.nodes.items():
            targets = [cluster.peer_port(other) for other in slow if other != node_id]
            proxy, file = self.line(cluster, targets, NARROW) if targets else (None, None)
            proxies += [proxy] if proxy else []
            node.start(config=file)
        cluster.leader()
        cluster.lead(1)
        cluster.settle()
        return cluster, lambda: sum(proxy.carried() for proxy in proxies)

    def test_a_follower_does_not_fetch_the_blocks_that_the_leader_is_sending(self):
        cluster, carried = self.form(3)
        before = carried()
        for key in "ab":
            self.ok(cluster, "put", key, "-", "--node", "1", stdin=VALUE)
        cluster.settle()
        self.assert_copies(carried() - before, 2)

    def test_after_a_handover_each_leader_has_sent_the_blocks_once(self):
        cluster, carried = self.form(3)
        before = carried()
        self.ok(cluster, "put", "k", "-", "--node", "1", stdin=VALUE)
        cluster.lead(2)
        cluster.settle()
        cluster[1].kill()
        self.ok(cluster, "put", "voted", "behind all copies", "--node", "2")
        self.assertLess((carried() - before) / len(VALUE), 2.4)

    def test_a_write_that_replicates_slowly_is_sent_once(self):
        cluster, _ = self.form(2, 3)
        proxy, file = self.client_line(cluster, {})
        self.ok(cluster, "put", "k", "-", "--node", "2", "--config", file, stdin=VALUE)
        self.assert_copies(proxy.carried(), 1)

    def test_the_etcd_and_http_ports_wait_for_a_write_that_replicates_slowly(self):
        cluster, _ = self.form(2, 3, etcd=True, http=True)
        leader, follower = EtcdPort(cluster, 1), EtcdPort(cluster, 2)
        large = {"key": b64("large"), "value": b64(VALUE.decode())}

        def put_over_http():
            url = f"http://127.0.0.1:{cluster.http_port(1)}/put?key=other"
            with urllib.request.urlopen(url, VALUE, PATIENCE) as response:
                return json.load(response)

        # The three large writes take 15 s, and the small one waits behind some of them.
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            writes = [pool.submit(leader.call, "kv/put", large) for _ in range(2)]
            writes.append(pool.submit(put_over_http))
            wait_until("the first is applied", lambda: any(write.done() for write in writes))
            small = follower.ctl("put", "small", "v")
        self.assertEqual(small.returncode, 0, small.stderr)
        self.assertEqual([write.result().get("error") for write in writes], [None] * 3)

    def test_a_read_at_the_etcd_port_waits_until_its_node_has_caught_up(self):
        cluster, _ = self.form(3, etcd=True)
        for key in "ab":
            self.ok(cluster, "put", key, "-", "--node", "1", stdin=VALUE)
        found = EtcdPort(cluster, 3).call("kv/range", {"key": b64("b"), "keys_only": True})
        self.assertEqual(found.get("count"), "1", found)

    def returns(self, keys, prune):
        cluster, carried = self.form(3)
        cluster[3].kill()
        for key in keys:
            self.ok(cluster, "put", key, "-", "--node", "1", stdin=VALUE)
        if prune:
            base = self.ok(cluster, "prune", "--yes", "--no-wait", "--json").json["base"]
            wait_until("both prune",
                       lambda: all(report_of(cluster, i)["base"] == base for i in (1, 2)))
        before = carried()
        cluster[3].start()
        cluster.settle()
        cluster[2].kill()
        cluster.put("voted", "behind all copies", "--node", "1")
        return carried() - before

    def test_catch_up_brings_each_block_once(self):
        self.assert_copies(self.returns("abc", prune=False), 3)

    def test_a_base_comes_once(self):
        self.assert_copies(self.returns("a", prune=True), 1)
