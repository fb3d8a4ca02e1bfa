"""A cluster whose nodes each have a network namespace, and are joined by a bridge. The bridge and
the clients are in one more namespace, so nothing touches the machine's own network."""

import ctypes
import re
import subprocess
import unittest

from harness.cluster import PATIENCE, die_with_the_tests
from harness.tools import require, require_permitted


def _address(node_id):
    return f"10.0.0.{node_id}"


class Bridge:
    """Rewrites the cluster file, and makes the nodes start in their namespaces."""

    def __init__(self, cluster):
        require("ip")
        require("nsenter")
        require_permitted("unshare", "--net")
        self._cluster = cluster
        self._hub = self._new_namespace()
        try:
            self._ip(self._hub, "link add name hub type bridge")
        except subprocess.CalledProcessError as error:
            raise unittest.SkipTest("the kernel has no bridges") from error
        self._ip(self._hub, f"address add {_address(254)}/24 dev hub", "link set hub up")
        self._namespaces = {node_id: self._connect(node_id) for node_id in cluster.nodes}
        cluster.wrap_of = lambda node: self.inside(node.id)
        cluster.client_wrap = self._enter(self._hub)
        text = re.sub(r'id = (\d)\nhost = ".*"',
                      lambda m: f'id = {m[1]}\nhost = "{_address(m[1])}"', cluster.file_text())
        cluster.config.write_text(text.replace("[cluster]\n", "[cluster]\ninsecure = true\n"))

    def inside(self, node_id):
        """Returns the prefix of a command that runs on the node's host."""
        return self._enter(self._namespaces[node_id])

    def host(self, node_id):
        return _address(node_id)

    def set_mtu(self, node_id, mtu):
        """Changes the node's port of the bridge. Its host keeps 1500, and learns of no drop."""
        self._ip(self._hub, f"link set port{node_id} mtu {mtu}")

    def isolate_nodes(self):
        """Lets the bridge pass packets only between a node and the clients."""
        self._ip(self._hub, *(f"link set port{node_id} type bridge_slave isolated on"
                              for node_id in self._namespaces))

    def enter(self):
        """Moves the calling thread into the clients' namespace for good."""
        with open(f"/proc/{self._hub}/ns/net", "rb") as namespace:
            assert ctypes.CDLL(None).setns(namespace.fileno(), 0) == 0, "setns has failed"
        self._cluster.client_wrap = ()

    def _connect(self, node_id):
        namespace = self._new_namespace()
        self._ip(self._hub,
                 f"link add name port{node_id} type veth peer name eth0 netns {namespace}",
                 f"link set port{node_id} master hub up")
        # With segmentation offload, large packets would pass the bridge whatever its MTU.
        self._ip(namespace, f"address add {_address(node_id)}/24 dev eth0",
                 "link set eth0 gso_max_segs 1 up", "link set lo up")
        return namespace

    def _new_namespace(self):
        """Returns the id of a process that holds the namespace until the cluster is closed."""
        holder = self._cluster.adopt(subprocess.Popen(
            ["unshare", "--net", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, preexec_fn=die_with_the_tests))
        assert holder.stdout.readline(), "unshare has failed"
        return holder.pid

    def _enter(self, namespace):
        return ["nsenter", "--net", f"--target={namespace}"]

    def _ip(self, namespace, *commands):
        subprocess.run([*self._enter(namespace), "ip", "-batch", "-"], check=True, text=True,
                       input="\n".join(commands) + "\n", timeout=PATIENCE)
