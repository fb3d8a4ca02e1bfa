"""etcd's locks, elections and probes at a real cluster."""

import base64
import http.client
import json
import os
import subprocess

from harness.case import ProcessTest
from harness.cluster import PATIENCE, wait_until
from harness.tools import require


def encoded(text):
    return base64.b64encode(text.encode()).decode()


class EtcdServices(ProcessTest):
    def begin(self, path, request=None, node=1, headers=None):
        port = self.cluster.etcd_port(node)
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE)
        self.addCleanup(connection.close)
        if request is None:
            connection.request("GET", path)
        else:
            connection.request("POST", "/v3/" + path, json.dumps(request), headers or {})
        return connection

    def ask(self, path, request, node=1):
        return json.load(self.begin(path, request, node).getresponse())

    def lease(self, node=1):
        return self.ask("lease/grant", {"TTL": 600}, node)["ID"]

    def await_keys(self, count, node=1):
        queue = {"key": encoded("q/"), "range_end": encoded("q0")}
        wait_until(f"{count} keys",
                   lambda: self.ask("kv/range", queue, node).get("count") == str(count))

    def test_the_service_etcdctl_and_cairn_share_a_queue_over_a_change_of_leader(self):
        cluster = self.cluster = self.make_cluster(3, etcd=True).form()
        leader = cluster.leader()
        node = leader % 3 + 1
        held = self.ask("lock/lock", {"name": encoded("q"), "lease": self.lease(node)}, node)
        order = cluster.directory / "order"
        cluster.start_client("lock", "q", "--ttl", "120", "--",
                             "sh", "-c", f"echo cairn >> {order}")
        self.await_keys(2, node)
        quitter = self.begin("lock/lock", {"name": encoded("q"), "lease": self.lease(node)}, node)
        self.await_keys(3, node)
        cluster.adopt(subprocess.Popen(
            [require("etcdctl"), "--endpoints", f"127.0.0.1:{cluster.etcd_port(node)}", "lock",
             "--ttl", "120", "q", "--", "sh", "-c", f"echo etcdctl >> {order}"],
            env={**os.environ, "ETCDCTL_API": "3"}))
        self.await_keys(4, node)
        last = self.begin("lock/lock", {"name": encoded("q"), "lease": self.lease(node)}, node)
        self.await_keys(5, node)

        quitter.close()
        self.await_keys(4, node)
        cluster.kill(leader)
        cluster.leader(other_than=leader)
        self.assertFalse(order.exists())
        self.assertIn("header", self.ask("lock/unlock", {"key": held["key"]}, node))
        self.assertIn("key", json.load(last.getresponse()))
        self.assertEqual(order.read_text().split(), ["cairn", "etcdctl"])

    def test_a_node_without_a_majority_lives_and_keeps_its_candidates(self):
        cluster = self.cluster = self.make_cluster(2, etcd=True).form()
        name = {"name": encoded("q")}

        def campaign(value, headers=None):
            request = {**name, "lease": self.lease(), "value": encoded(value)}
            return self.begin("election/campaign", request, headers=headers)

        def observed():
            return base64.b64decode(json.loads(observer.readline())["result"]["kv"]["value"])

        def status(path):
            return self.begin(path).getresponse().status

        first = json.load(campaign("first").getresponse())["leader"]
        observer = self.begin("election/observe", name).getresponse()
        self.assertEqual(observed(), b"first")
        impatient = campaign("impatient", {"Grpc-Metadata-hasleader": "true"})
        self.await_keys(2)
        patient = campaign("patient")
        self.await_keys(3)
        self.assertEqual(status("/readyz"), 200)

        cluster.kill(2)
        self.assertEqual(json.load(impatient.getresponse())["message"], "etcdserver: no leader")
        probes = ("/readyz", "/health", "/livez", "/health?serializable=true")
        self.assertEqual([status(path) for path in probes], [503, 503, 200, 200])

        cluster.start(2)
        self.await_keys(2)
        self.ask("election/resign", {"leader": first})
        self.assertIn("leader", json.load(patient.getresponse()))
        self.assertEqual(observed(), b"patient")

    def test_the_cluster_file_sets_the_interval_of_progress(self):
        cluster = self.cluster = self.make_cluster(1, etcd=True)
        cluster.config.write_text(
            cluster.file_text().replace("[cluster]\n", "[cluster]\netcd_progress_seconds = 1\n"))
        cluster.form()
        create = {"key": encoded("quiet"), "progress_notify": True}
        watch = self.begin("watch", {"create_request": create}).getresponse()
        self.assertTrue(json.loads(watch.readline())["result"]["created"])
        revision = self.ask("kv/put", {"key": encoded("other")})["header"]["revision"]
        wait_until("progress",
                   lambda: json.loads(watch.readline())["result"]["header"]["revision"] == revision)
        status = self.ask("maintenance/status", {})
        self.assertGreater(int(status["dbSizeQuota"]), int(status["dbSize"]))
