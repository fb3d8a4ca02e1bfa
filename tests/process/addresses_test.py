"""Names of hosts, and the addresses at which nodes listen. The names are those of a file that only
this process and its children see as /etc/hosts."""

import ctypes
import pathlib
import re
import socket
import subprocess
import tempfile
import unittest

from harness.case import ProcessTest
from harness.cluster import die_with_the_tests, wait_until
from harness.small_disk import Forbidden, enter_namespace
from harness.tools import require, require_permitted
from process.health_test import ask

HOSTS = "127.0.0.1 localhost both\n::1 six both\n127.0.1.1 db1\n"
MS_BIND = 4096
# A private network, in which fd77::1 to fd77::3 are local, 192.0.2.0/24 drops all packets, and no
# other network has a route. The argument becomes /etc/hosts.
NETWORK = """
mount --bind "$0" /etc/hosts
ip link set lo up
for n in 1 2 3; do ip address add fd77::$n/128 dev lo nodad; done
ip link add near type veth peer name far
ip link set near arp off up
ip link set far up
ip address add 192.0.2.254/24 dev near
echo ready
exec cat
"""


def setUpModule():
    try:
        enter_namespace()
    except Forbidden as reason:
        raise unittest.SkipTest(f"no names of our own here: {reason}") from None
    folder = tempfile.TemporaryDirectory(prefix="cairn-test-")
    unittest.addModuleCleanup(folder.cleanup)
    hosts = pathlib.Path(folder.name) / "hosts"
    hosts.write_text(HOSTS)
    libc = ctypes.CDLL(None)
    if libc.mount(bytes(hosts), b"/etc/hosts", None, MS_BIND, None) != 0:
        raise unittest.SkipTest("no names of our own here: /etc/hosts can't be covered")
    unittest.addModuleCleanup(libc.umount, b"/etc/hosts")


class Addresses(ProcessTest):
    def named(self, host, size=1, **options):
        cluster = self.make_cluster(size, **options)
        cluster.config.write_text(cluster.file_text(host=host))
        return cluster

    def with_keys(self, cluster):
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        return cluster

    def test_clients_reach_a_name_whatever_addresses_it_has(self):
        try:
            socket.create_server(("::1", 0), family=socket.AF_INET6).close()
        except OSError:
            self.skipTest("this machine has no IPv6")
        for host, address in (("six", "[::1]"), ("both", "127.0.0.1")):
            cluster = self.with_keys(self.named(host, 2))
            cluster.start()
            cluster[1].says("the cluster key is")
            cluster.put("a", "1")
            self.assertIn(f"listens on {address}:{cluster.client_port(1)} ", cluster[1].log())

    def test_a_node_whose_name_is_a_loopback_address_says_so(self):
        cluster = self.with_keys(self.named("db1")).form()
        self.assertIn(f"listens on 127.0.1.1:{cluster.client_port(1)} ", cluster[1].log())
        self.assertRegex(cluster[1].log(), "warning db1 is the loopback address .* --listen")

    def test_all_ports_are_opened_at_the_address_of_listen(self):
        cluster = self.named("127.0.0.2", http=True, etcd=True)
        cluster[1].start(["env", "CAIRN_LISTEN=127.0.0.1"])
        cluster[1].says("the cluster key is")
        socket.create_connection(("127.0.0.1", cluster.peer_port(1))).close()
        self.assertEqual(ask(cluster.http_port(1), "/livez")[0], 200)
        self.assertEqual(ask(cluster.etcd_port(1), "/version")[0], 200)
        cluster.config.write_text(cluster.file_text())
        cluster.put("a", "1")

    def test_listen_does_not_open_a_cluster_without_keys_to_the_network(self):
        cluster = self.named("127.0.0.1")
        # Should the check fail, the start ends at the data directory, before a port is opened.
        done = cluster.cairn("server", "1", "--listen", "0.0.0.0", "--data", cluster.config)
        self.assertEqual(done.code, 2, done)
        self.assertIn("cairn keys init", done.err)


class SeveralAddresses(ProcessTest):
    """Node N has the name dbN. All processes run in a network and mount namespace of the test."""

    def setUp(self):
        prefix = require_permitted("unshare", "--net", "--mount")
        require("ip")
        self.hosts = pathlib.Path(self.enterContext(tempfile.NamedTemporaryFile()).name)
        network = self.enterContext(subprocess.Popen(
            [*prefix, "sh", "-ec", NETWORK, self.hosts], stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, preexec_fn=die_with_the_tests))
        if not network.stdout.readline():
            self.skipTest("the kernel has no IPv6 or no veth")
        self.inside = [require("nsenter"), "--net", "--mount", f"--target={network.pid}"]

    def set_addresses(self, *patterns):
        """Gives each name these addresses, with the node's id in the place of N."""
        self.hosts.write_text("".join(f"{pattern.replace('N', str(node))} db{node}\n"
                                      for node in (1, 2) for pattern in patterns))

    def listening_at(self, pattern):
        return lambda node: [*self.inside, "env",
                             f"CAIRN_LISTEN={pattern.replace('N', str(node.id))}"]

    def cluster_at(self, pattern, text=None):
        cluster = self.make_cluster(2)
        cluster.config.write_text(text or re.sub(
            r'id = (\d)\nhost = ".*"', r'id = \1\nhost = "db\1"', cluster.file_text()))
        cluster.without_keys = cluster.config.read_text()
        cluster.client_wrap, cluster.wrap_of = self.inside, self.listening_at(pattern)
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        return cluster

    def assert_serves(self, cluster):
        cluster.form()
        for node in cluster.nodes:
            cluster.put("k", str(node), "--node", str(node))
            self.assertEqual(cluster.get("k", "--stale", "--node", str(node)), b"%d" % node)
        wait_until("both nodes answer",
                   lambda: all(node["reachable"] for node in cluster.status()["nodes"]))
        cluster.kill()

    def test_a_cluster_serves_however_the_first_addresses_fail(self):
        for failure, first, working in (("no route", "198.51.100.N", "fd77::N"),
                                        ("silence", "192.0.2.N", "::"),
                                        ("refusal", "127.0.0.N", "127.0.1.N")):
            with self.subTest(failure):
                self.set_addresses(first, "127.0.1.N" if failure == "refusal" else "fd77::N")
                self.assert_serves(self.cluster_at(working))

    def test_a_cluster_serves_although_another_one_listens_at_the_first_addresses(self):
        self.set_addresses("127.0.0.N", "fd77::N")
        other = self.cluster_at("127.0.0.N").form()
        self.assert_serves(self.cluster_at("fd77::N", other.without_keys))

    def test_nodes_and_a_running_client_follow_a_change_of_the_addresses(self):
        self.set_addresses("127.0.0.N", "192.0.2.N")
        cluster = self.cluster_at("127.0.0.N")
        cluster.form(lambda node: self.listening_at("::")(node) if node.id == 1 else None)
        client = cluster.start_client("client", "1", stdin=subprocess.PIPE)
        self.addCleanup(client.stdin.close)

        def put(value):
            client.stdin.write(b"put k %s\n" % value)
            client.stdin.flush()

        put(b"before")
        wait_until("the first put", lambda: cluster.get("k") == b"before")
        self.set_addresses("192.0.2.N", "fd77::N")
        cluster.wrap_of = self.listening_at("fd77::N")
        for node in (2, 1):
            cluster.kill(node)
            cluster.start(node)
            cluster.put("other", "key")
        wait_until("a later put", lambda: put(b"after") or cluster.get("k") == b"after")

    def test_messages_name_the_addresses(self):
        self.set_addresses("198.51.100.N", "fd77::N")
        cluster = self.cluster_at("fd77::N")
        cluster.start(1)
        addresses = "(198.51.100.2, fd77::2)"
        cluster[1].says(re.escape(f"no link to node 2 at db2:{cluster.peer_port(2)} {addresses}"))
        tried = f"tried db2:{cluster.client_port(2)} {addresses}"
        for words in (["status"], ["get", "k", "--stale", "--node", "2"], ["chain", "--node", "2"]):
            def output(words=words):
                done = cluster.cairn(*words, "--timeout", "1")
                return done.code != 0 and done.text + done.err

            wait_until(f"`cairn {words[0]}` names the addresses", lambda: tried in output())
