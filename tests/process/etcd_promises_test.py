"""What the etcd port promises: abandoned writes, large responses, and fresh answers."""

import base64
import concurrent.futures
import http.client
import json
import os
import pathlib
import re
import subprocess
import time

from harness.case import ProcessTest, SharedClusterTest
from harness.cluster import PATIENCE, PROGRAM, wait_until
from harness.tools import require

MEGABYTE = 1_000_000


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def prefix(text):
    return {"key": encoded(text), "range_end": encoded(text[:-1] + chr(ord(text[-1]) + 1))}


class EtcdClient:
    """For a test with `self.cluster`."""

    def send(self, path, request, node=1):
        """The connection, whose reply is unread."""
        port = self.cluster.etcd_port(node)
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=4 * PATIENCE)
        self.addCleanup(connection.close)
        connection.request("POST", "/v3/" + path, json.dumps(request))
        return connection

    def read(self, connection):
        reply = connection.getresponse()
        body = json.loads(reply.read())
        connection.close()
        self.assertEqual(reply.status, 200, body)
        return body

    def ask(self, path, request, node=1):
        return self.read(self.send(path, request, node))

    def put(self, key, value, node=1, **options):
        return self.ask("kv/put", {"key": encoded(key), "value": encoded(value), **options}, node)

    def ctl(self, *words, node=1):
        endpoint = f"127.0.0.1:{self.cluster.etcd_port(node)}"
        return subprocess.run([require("etcdctl"), "--endpoints", endpoint, *words],
                              env={**os.environ, "ETCDCTL_API": "3"}, capture_output=True,
                              text=True, timeout=4 * PATIENCE, check=False)

    def fill(self, start, count, size=MEGABYTE):
        keys = [f"{start}{number:03}" for number in range(count)]
        for key in keys:
            self.put(key, "v" * size)
        return keys

    def assert_bounded_memory(self, megabytes=512):
        status = pathlib.Path(f"/proc/{self.cluster[1].process.pid}/status").read_bytes()
        peak = int(re.search(rb"VmHWM:\s+(\d+) kB", status).group(1)) * 1024
        # A sanitizer multiplies the memory.
        if not re.search(rb"__[at]san_init", pathlib.Path(PROGRAM).read_bytes()):
            self.assertLess(peak, megabytes * MEGABYTE)


class EtcdAbandonedWrites(EtcdClient, ProcessTest):
    def test_a_write_whose_client_has_given_up_never_overtakes_the_next(self):
        self.cluster = self.make_cluster(3, etcd=True).form()
        self.put("session", "is open")
        self.cluster.kill(2, 3)
        wait_until("node 1 has no majority",
                   lambda: "no leader" in self.ctl("endpoint", "status").stdout)
        keys = [f"{way}/{number}" for way in ("closed", "deadline") for number in range(3)]
        for key in keys[:3]:
            connection = self.send("kv/put", {"key": encoded(key), "value": encoded("old")})
            self.ask("maintenance/status", {})  # The node has the put by now.
            connection.close()
        for key in keys[3:]:
            done = self.ctl("--command-timeout=200ms", "put", key, "old")
            self.assertIn("deadline exceeded", done.stderr)
        later = [self.send("kv/put", {"key": encoded(key), "value": encoded("new")})
                 for key in keys]
        self.cluster.start(2, 3)
        for key, connection in zip(keys, later):
            if connection.getresponse().status != 200:  # The election has taken too long.
                self.cluster.leader()
                self.put(key, "new")
        time.sleep(0.2)  # A write that is still alive is sent again within 50 ms.
        self.assertEqual([self.cluster.get(key) for key in keys], [b"new"] * len(keys))


class EtcdFreshAnswers(EtcdClient, ProcessTest):
    def test_a_follower_reads_the_write_that_it_has_acknowledged(self):
        self.cluster = self.make_cluster(3, etcd=True).form()
        follower = self.cluster.follower()
        for number in range(100):
            revision = self.put("own", str(number), follower)["header"]["revision"]
            found = self.ask("kv/range", {"key": encoded("own"), "serializable": True}, follower)
            self.assertEqual(found.get("kvs", [{}])[0].get("mod_revision"), revision)
            members = self.ask("cluster/member/list", {}, follower)
            self.assertEqual(members["header"]["revision"], revision)

    def test_the_first_answer_after_an_election_has_the_new_term(self):
        self.cluster = self.make_cluster(3, etcd=True).form()
        leader, follower = self.cluster.leader(), self.cluster.follower()
        before = int(self.put("term", "1", follower)["header"]["raft_term"])
        self.cluster.kill(leader)
        self.cluster.leader(other_than=leader)
        self.assertGreater(int(self.put("term", "2", follower)["header"]["raft_term"]), before)


class EtcdLargePreviousValues(EtcdClient, SharedClusterTest):
    size = 1
    options = {"etcd": True}

    def test_parallel_puts_all_return_their_large_previous_values(self):
        keys = self.fill("p/", 400)

        def replace(key):
            request = {"key": encoded(key), "value": encoded("new"), "prev_kv": True}
            return self.send("kv/put", request).getresponse().read()

        # Parsing in the threads could keep one from reading for so long that the node drops it.
        with concurrent.futures.ThreadPoolExecutor(len(keys)) as pool:
            replies = list(pool.map(replace, keys))
        self.assertEqual({len(json.loads(reply)["prev_kv"]["value"]) for reply in replies},
                         {len(encoded("v" * MEGABYTE))})
        # The limits on replies keep the peak near 550 MB. All values and replies would take 930 MB.
        self.assert_bounded_memory(700)


class EtcdLargeAnswers(EtcdClient, SharedClusterTest):
    size = 1
    options = {"etcd": True}

    def test_a_transaction_answers_with_a_range_between_its_writes(self):
        self.fill("t/", 3, 100_000)
        puts = [{"request_put": {"key": encoded(key), "value": encoded("new")}}
                for key in ("t/a", "t/b")]
        operations = [puts[0], {"request_range": prefix("t/")}, puts[1]]
        found = self.ask("kv/txn", {"success": operations})["responses"][1]["response_range"]
        self.assertEqual([entry["key"] for entry in found["kvs"]],
                         [encoded(key) for key in ("t/000", "t/001", "t/002", "t/a")])


class EtcdLargeRanges(EtcdClient, SharedClusterTest):
    size = 1
    options = {"etcd": True}

    def test_ranges_have_any_size_and_wait_for_their_readers(self):
        keys = self.fill("r/", 36)
        unread = [self.send("kv/range", {**prefix("r/"), "limit": 25}) for _ in range(20)]

        def get(*words):
            done = self.ctl("--command-timeout=100s", "get", "--prefix", "r/", *words)
            self.assertEqual(done.returncode, 0, done.stderr)
            return done.stdout.split()

        self.assertTrue(get() == [text for key in keys for text in (key, "v" * MEGABYTE)])
        # They are read side by side, because a node breaks off a response that rests for 30 s.
        replies = [connection.getresponse() for connection in unread]
        self.assertEqual({reply.status for reply in replies}, {200})
        body = bytearray()
        while (pieces := {reply.read(MEGABYTE) for reply in replies}) != {b""}:
            self.assertEqual(len(pieces), 1, "the responses differ")
            body += pieces.pop()
        answer = json.loads(body)
        self.assertEqual((len(answer["kvs"]), answer["more"], answer["count"]), (25, True, "36"))
        self.assertEqual(get("--order=DESCEND", "--limit=1")[::2], keys[-1:])
        self.assertEqual(get("--sort-by=MODIFY", "--order=DESCEND", "--limit=2")[::2], keys[:-3:-1])
        self.assertEqual(self.ask("kv/range", {**prefix("r/"), "count_only": True})["count"], "36")
        done = self.ctl("--command-timeout=100s", "del", "--prefix", "--prev-kv", "r/")
        lines = done.stdout.split()
        self.assertEqual(lines[:1] + lines[1::2], ["36", *keys], done.stderr)
        self.assert_bounded_memory()
