"""Names of hosts, and the addresses at which nodes listen. The names are those of a file that only
this process and its children see as /etc/hosts."""

import ctypes
import pathlib
import socket
import tempfile
import unittest

from harness.case import ProcessTest
from process.health_test import ask
from harness.small_disk import Forbidden, enter_namespace

HOSTS = "127.0.0.1 localhost both\n::1 six both\n127.0.1.1 db1\n"
MS_BIND = 4096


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
