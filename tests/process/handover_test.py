"""Leaders hand over, on demand and at SIGTERM, and no client notices."""

import http.client
import json
import signal
import threading

from harness.case import ProcessTest, report_of, steady_leader
from harness.cluster import TOO_LATE_TO_LEAD, wait_until
from harness.load import Writer, put_and_delete


def post(connection, path, request):
    connection.request("POST", "/v3/" + path, json.dumps(request))
    reply = connection.getresponse()
    return reply.status, json.loads(reply.read())


class _HandoverCase(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(3, http=True, etcd=True).form()


class Handover(_HandoverCase):
    def test_a_node_that_is_unknown_or_down_is_refused(self):
        cluster = self.cluster
        self.assertEqual(cluster.cairn("member", "lead", "7").code, 2)
        down = cluster.follower()
        cluster[down].stop()
        # A leader that has not noticed begins the handover, which then fails in another way.
        wait_until("the leader misses it",
                   lambda: report_of(cluster, cluster.leader())["links"][str(down)] != "up")
        done = cluster.cairn("member", "lead", str(down), "--timeout", "1", "--json")
        self.assertEqual(done.code, 4, done)
        cluster.put("k", "writes go on")

    def test_a_leader_stops_even_if_nobody_answers(self):
        cluster = self.cluster
        leader = steady_leader(cluster)
        for node_id in set(cluster.nodes) - {leader}:
            cluster[node_id].signal(signal.SIGSTOP)
            self.addCleanup(cluster[node_id].signal, signal.SIGCONT)
        self.assertEqual(cluster[leader].stop(), 0)
        self.assertIn("stops cleanly", cluster[leader].log())


class HandoverAlone(_HandoverCase):
    def test_each_node_leads_when_asked(self):
        cluster = self.cluster
        writer = Writer(cluster, 1, put_and_delete("w"))

        def all_lead_in_turn():
            for node_id in (1, 2, 3, 3):
                writer.wait_for(5)
                done = cluster.cairn("member", "lead", str(node_id))
                if TOO_LATE_TO_LEAD in done.err:
                    return False
                self.assertEqual((done.code, done.text), (0, f"node {node_id} leads\n"), done)
                if cluster.leader() != node_id:
                    return False
            return True

        self.undisturbed(all_lead_in_turn)
        writer.finish()
        self.assertEqual(writer.refused, [])
        self.assertEqual(
            cluster.cairn("member", "lead", "3", "--json").json,
            {"ok": True, "op": "member lead", "leader": 3},
        )

    def test_no_request_fails_during_a_rolling_restart(self):
        cluster = self.cluster
        writers = [Writer(cluster, n, put_and_delete(f"w{n}")) for n in cluster.nodes]

        def leader_hands_over():
            return "has handed over to node" in restart(steady_leader(cluster))

        def restart(node_id):
            """Returns the log of the life that has ended."""
            self.assertEqual(cluster[node_id].stop(), 0)
            log = cluster[node_id].log()
            for writer in writers:
                writer.wait_for(5)
            cluster[node_id].start()
            cluster[node_id].says(r"node \d leads")
            steady_leader(cluster)
            return log

        self.undisturbed(leader_hands_over)
        for node_id in cluster.nodes:
            restart(node_id)
        for writer in writers:
            writer.finish()
            # A deletion that is applied twice would be answered "not found".
            self.assertEqual(writer.refused, [])


class EtcdHandover(ProcessTest):
    def setUp(self):
        self.cluster = self.make_steady_cluster(3, http=True, etcd=True).form()

    def etcd(self, node_id):
        connection = http.client.HTTPConnection(
            "127.0.0.1", self.cluster.etcd_port(node_id), timeout=60
        )
        self.addCleanup(connection.close)
        return connection

    def test_etcd_moves_the_leader(self):
        client = self.etcd(1)
        members = post(client, "cluster/member/list", {})[1]["members"]
        target = steady_leader(self.cluster) % 3 + 1
        request = {"targetID": members[target - 1]["ID"]}
        status, _ = post(client, "maintenance/transfer-leadership", request)
        self.assertEqual((status, self.cluster.leader()), (200, target))
        status, body = post(client, "maintenance/transfer-leadership", {"targetID": "5"})
        self.assertEqual((status, body["message"]), (412, "etcdserver: bad leader transferee"))

    def test_a_busy_connection_over_http_is_told_to_go_before_it_is_closed(self):
        cluster = self.cluster
        leader = steady_leader(cluster)
        client = self.etcd(leader)
        statuses = []

        def write():
            # The library drops the socket when a response says "Connection: close".
            while not statuses or client.sock is not None:
                try:
                    statuses.append(post(client, "kv/put", {"key": "aw==", "value": "dg=="})[0])
                except (OSError, http.client.HTTPException):
                    statuses.append(None)
                    return

        thread = threading.Thread(target=write, daemon=True)
        thread.start()
        wait_until("the client writes", lambda: len(statuses) > 5)
        cluster[leader].signal(signal.SIGTERM)
        self.assertEqual(cluster[leader].wait_exit(), 0)
        thread.join()
        self.assertEqual(set(statuses), {200})
