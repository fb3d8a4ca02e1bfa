"""Leases and locks that cairn and etcdctl share."""

import os
import subprocess
import urllib.request

from harness.case import SharedClusterTest
from harness.cluster import PATIENCE, PROGRAM, wait_until
from harness.tools import require


def etcdctl(cluster, *words):
    done = subprocess.run([require("etcdctl"), "--endpoints", f"127.0.0.1:{cluster.etcd_port(1)}",
                           *words],
                          env={**os.environ, "ETCDCTL_API": "3"}, capture_output=True, text=True,
                          timeout=PATIENCE, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout


class LeasePorts(SharedClusterTest):
    size = 1
    options = {"etcd": True}

    def test_a_lock_waits_for_a_holder_whose_lease_is_short_or_negative(self):
        cluster = self.cluster
        for lease in (0x123456789ABCDEF, -0xAB):
            name = f"{lease:x}"  # as `etcdctl lock` spells it
            urllib.request.urlopen(f"http://127.0.0.1:{cluster.etcd_port(1)}/v3/lease/grant",
                                   b'{"TTL": 600, "ID": "%d"}' % lease, PATIENCE).close()
            etcdctl(cluster, "put", f"--lease={name}", f"job/{name}", "holder")
            observer = cluster.start_client("elect", "job", "--observe", stdout=subprocess.PIPE)
            self.assertIn(b"holder", observer.stdout.readline())
            observer.kill()
            waiter = cluster.start_client("lock", "job", "--", PROGRAM, "get", f"job/{name}")
            wait_until("it is in the queue", lambda waiter=waiter: waiter.poll() is not None or len(
                cluster.cairn("get", "job/", "--prefix", "--json").lines) == 2)
            self.assertEqual(cluster.cairn("lease", "revoke", "--", name).code, 0)
            self.assertEqual(waiter.wait(PATIENCE), 3, "the command has seen the holder's key")

    def test_a_new_lease_has_one_spelling_at_both_ports(self):
        for _ in range(8):
            ours = self.cluster.cairn("lease", "grant", "600", "--json").json["id"]
            theirs = etcdctl(self.cluster, "lease", "grant", "600").split()[1]
            self.assertRegex(ours + theirs, "^([1-7][0-9a-f]{15}){2}$")
            etcdctl(self.cluster, "lease", "revoke", ours)
            self.assertEqual(self.cluster.cairn("lease", "revoke", theirs).code, 0)
