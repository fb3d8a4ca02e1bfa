"""The series that etcd's dashboard and alert rules read follow what happens to a real cluster."""

import json
import os
import re
import subprocess
import time
import urllib.request

from harness.case import ProcessTest, steady_leader
from harness.cluster import PATIENCE, wait_until
from process.manual_test import listed_series
from harness.tools import require

PUT = 'grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"'


class _EtcdMetricsCase(ProcessTest):
    def text(self, node):
        url = f"http://127.0.0.1:{self.cluster.etcd_port(node)}/metrics"
        with urllib.request.urlopen(url, timeout=PATIENCE) as reply:
            return reply.read().decode()

    def series(self, node):
        lines = re.findall(r"(?m)^(\w\S*) (\S+)$", self.text(node))
        return {name: float(value) for name, value in lines}

    def reaches(self, node, name, condition):
        wait_until(name, lambda: name in (now := self.series(node)) and condition(now[name]))

    def ctl(self, node, *words):
        return subprocess.run(
            [require("etcdctl"), "--endpoints", f"127.0.0.1:{self.cluster.etcd_port(node)}",
             "--dial-timeout=60s", "--command-timeout=60s", *words],
            env={**os.environ, "ETCDCTL_API": "3"}, capture_output=True, text=True, timeout=120,
            check=False)

    def member_ids(self):
        members = json.loads(self.ctl(1, "member", "list", "-w", "json").stdout)["members"]
        return {int(member["name"].removeprefix("node")): f"{member['ID']:x}" for member in members}


class EtcdMetricsWithOneLeader(_EtcdMetricsCase):
    def test_the_series_follow_a_write_and_a_failed_call(self):
        cluster = self.cluster = self.make_steady_cluster(3, etcd=True).form()
        leader = steady_leader(cluster)
        node = next(other for other in cluster.nodes if other != leader)
        ids = self.member_ids()
        self.reaches(node, "etcd_server_has_leader", bool)
        trips = f'etcd_network_peer_round_trip_time_seconds_count{{To="{ids[leader]}"}}'
        self.reaches(node, trips, bool)
        before = self.series(node)
        self.assertIn(f'etcd_server_id{{server_id="{ids[node]}"}}', before)

        self.assertEqual(self.ctl(node, "put", "key", "v" * 10_000).returncode, 0)
        self.assertIn("lease not found", self.ctl(node, "put", "key", "v", "--lease=1234").stderr)
        self.assertEqual(self.ctl(node, "put", "gone", "v").returncode, 0)
        self.assertEqual(self.ctl(node, "del", "gone").returncode, 0)
        self.assertEqual(self.ctl(node, "get", "key").returncode, 0)
        for name, more in {
            "etcd_mvcc_put_total": 2,
            "etcd_mvcc_delete_total": 1,
            "etcd_mvcc_txn_total": 1,
            "etcd_mvcc_range_total": 1,
            f"grpc_server_started_total{{{PUT}}}": 2,
            f'grpc_server_handled_total{{grpc_code="OK",{PUT}}}': 1,
            f'grpc_server_handled_total{{grpc_code="NotFound",{PUT}}}': 1,
            f"grpc_server_handling_seconds_count{{{PUT}}}": 2,
            "etcd_network_client_grpc_received_bytes_total": 10_000,
            "etcd_network_client_grpc_sent_bytes_total": 1,
            f'etcd_network_peer_sent_bytes_total{{To="{ids[leader]}"}}': 10_000,
            f'etcd_network_peer_received_bytes_total{{From="{ids[leader]}"}}': 10_000,
            "etcd_server_proposals_committed_total": 1,
            "etcd_server_proposals_applied_total": 1,
            "etcd_disk_wal_fsync_duration_seconds_count": 1,
            "etcd_disk_backend_commit_duration_seconds_count": 1,
        }.items():
            self.reaches(node, name, lambda value, least=before.get(name, 0) + more: value >= least)
        self.reaches(node, "etcd_debugging_mvcc_keys_total", lambda keys: keys == 1)
        now = self.series(node)
        self.assertEqual(now['etcd_server_version{server_version="3.6.5"}'], 1)
        self.assertEqual(now['etcd_cluster_version{cluster_version="3.6"}'], 1)
        self.assertLess(0, now["etcd_mvcc_db_total_size_in_bytes"])
        self.assertLess(now["etcd_mvcc_db_total_size_in_bytes"],
                        now["etcd_server_quota_backend_bytes"])
        self.assertCountEqual(
            listed_series("etcd's dashboard and alerts"),
            re.findall(r"# TYPE (?!cairn_|process_cpu|process_resident)(\w+) (\w+)",
                       self.text(node)))


class EtcdMetrics(_EtcdMetricsCase):
    def test_the_series_follow_the_death_of_nodes(self):
        self.cluster = self.make_cluster(3, etcd=True).form()
        ids = self.member_ids()
        leader = steady_leader(self.cluster)
        node, third = (other for other in (1, 2, 3) if other != leader)
        self.reaches(node, "etcd_server_has_leader", bool)
        active = f'etcd_network_active_peers{{Local="{ids[node]}",Remote="{ids[leader]}"}}'
        self.reaches(node, active, bool)
        now = self.series(node)
        self.assertAlmostEqual(now["process_start_time_seconds"], time.time(), delta=3600)

        self.cluster.kill(leader)
        for name in ("etcd_server_leader_changes_seen_total",
                     f'etcd_network_peer_sent_failures_total{{To="{ids[leader]}"}}'):
            self.reaches(node, name, lambda value, least=now[name]: value > least)
        self.reaches(node, active, lambda value: value == 0)

        self.cluster.kill(third)
        self.reaches(node, "etcd_server_has_leader", lambda value: value == 0)
        self.cluster.start_client("put", "key", "in vain", "--node", str(node), "--timeout", "60")
        self.reaches(node, "etcd_server_proposals_pending", bool)
        self.reaches(node, "etcd_server_proposals_failed_total", bool)
