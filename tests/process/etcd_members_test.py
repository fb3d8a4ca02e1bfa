"""etcd's calls change the members of a real cluster."""

import http.client
import json

from harness.case import ProcessTest
from harness.cluster import wait_until

BEHIND = "etcdserver: can only promote a learner member which is in sync with leader"
NOT_YET = {BEHIND, "etcdserver: unhealthy cluster"}


class EtcdMembers(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(1, etcd=True).form()

    def post(self, path, request, node=1):
        client = http.client.HTTPConnection("127.0.0.1", self.cluster.etcd_port(node), timeout=60)
        self.addCleanup(client.close)
        client.request("POST", "/v3/" + path, json.dumps(request))
        return json.loads(client.getresponse().read())

    def change(self, verb, request, node=1):
        """Asks again while the cluster is not ready for the change."""

        def answered():
            answer = self.post("cluster/member/" + verb, request, node)
            return answer.get("message") not in NOT_YET and answer

        answer = wait_until(f"the cluster takes {verb}", answered)
        self.assertIn("members", answer)
        return answer

    def peer_urls(self, node_id):
        return {"peerURLs": [f"http://127.0.0.1:{self.cluster.peer_port(node_id)}"]}

    def test_a_learner_comes_votes_and_takes_the_place_of_the_node_that_serves_the_calls(self):
        cluster = self.cluster
        cluster.put("k", "v")
        first = self.post("maintenance/status", {})["leader"]
        node = cluster.enlist(5)
        added = self.change("add", {**self.peer_urls(5), "isLearner": True})["member"]
        self.assertNotIn("name", added)
        self.assertEqual(cluster.members(), {1: "voter", 5: "learner"})
        its_id = {"ID": added["ID"]}
        self.assertEqual(self.post("cluster/member/promote", its_id)["message"], BEHIND)

        cluster.move(5)
        moved = self.change("update", {**its_id, **self.peer_urls(5)})["members"][1]
        self.assertEqual(moved, {**added, **self.peer_urls(5)})
        node.start()
        voter = self.change("promote", its_id)["members"][1]
        self.assertEqual(voter["clientURLs"], [f"http://127.0.0.1:{cluster.etcd_port(5)}"])
        cluster.settle()
        self.assertEqual(self.post("maintenance/status", {}, 5)["header"]["member_id"], added["ID"])

        left = self.change("remove", {"ID": first})["members"]
        self.assertEqual([member["name"] for member in left], ["node5"])
        self.assertEqual(self.post("cluster/member/list", {})["code"], 14)
        self.assertEqual(cluster.members(), {5: "voter"})
        self.assertEqual(cluster.get("k"), b"v")

    def test_bad_input_changes_nothing(self):
        own = {"ID": self.post("maintenance/status", {})["leader"]}
        for verb, request, words in (
            ("remove", own, "not enough started members"),
            ("remove", {"ID": "5"}, "member not found"),
            ("promote", own, "can only promote a learner member"),
            ("add", self.peer_urls(1), "Peer URLs already exists"),
            ("add", {"peerURLs": ["127.0.0.1"]}, "given member URLs are invalid"),
        ):
            self.assertIn(words, self.post("cluster/member/" + verb, request)["message"])
        self.assertEqual(self.cluster.members(), {1: "voter"})
