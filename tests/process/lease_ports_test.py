"""Leases and locks that cairn and etcdctl share."""

import json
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

    def ask(self, path, **request):
        url = f"http://127.0.0.1:{self.cluster.etcd_port(1)}/v3/{path}"
        with urllib.request.urlopen(url, json.dumps(request).encode(), PATIENCE) as reply:
            return json.load(reply)

    def test_etcds_port_lists_leases_by_their_remaining_time_and_rounds_it_down(self):
        granted = {"5": 3000, "9": 1000, "7": 2000}
        for lease, seconds in granted.items():
            self.ask("lease/grant", ID=lease, TTL=seconds)
            self.addCleanup(self.ask, "lease/revoke", ID=lease)
            self.assertLess(int(self.ask("lease/timetolive", ID=lease)["TTL"]), seconds)
        listed = [lease["ID"] for lease in self.ask("lease/leases")["leases"]]
        self.assertEqual([lease for lease in listed if lease in granted], ["9", "7", "5"])

    def test_a_new_lease_has_one_spelling_at_both_ports(self):
        for _ in range(8):
            ours = self.cluster.cairn("lease", "grant", "600", "--json").json["id"]
            theirs = etcdctl(self.cluster, "lease", "grant", "600").split()[1]
            self.assertRegex(ours + theirs, "^([1-7][0-9a-f]{15}){2}$")
            etcdctl(self.cluster, "lease", "revoke", ours)
            self.assertEqual(self.cluster.cairn("lease", "revoke", theirs).code, 0)
