"""Ranges that need several parts: of the past, and across deleted keys."""

import json
import socket

from harness.case import ProcessTest
from harness.cluster import PATIENCE
from process.health_test import ask


class LongPast(ProcessTest):
    def test_a_range_of_the_past_is_answered_after_some_and_after_all_of_its_keys_are_deleted(self):
        cluster = self.make_cluster(1).form()
        keys = [f"k/{number:05}" for number in range(2_049)]
        done = cluster.cairn("batch", stdin="".join(f"put {key} v\n" for key in keys).encode())
        self.assertEqual(done.code, 0, done)
        full = str(cluster.put("other", "v")["revision"])
        for deleted in (["k/00007"], ["k/", "--prefix"]):
            self.assertEqual(cluster.cairn("del", *deleted).code, 0)
            done = cluster.cairn("get", "k/", "--prefix", "--at", full, "--keys-only")
            self.assertTrue(done.code == 0 and done.text.replace('"', "").split() == keys, done)
            done = cluster.cairn("get", "k/", "--prefix", "--at", full, "--count")
            self.assertEqual(done.text.split()[0], "2049")

    def test_every_port_finds_the_keys_behind_many_deleted_ones(self):
        cluster = self.make_cluster(1, http=True, etcd=True).form()
        lines = "".join(f"put k/{number:05} v\n" for number in range(40_003))
        self.assertEqual(cluster.cairn("batch", stdin=lines.encode()).code, 0)
        self.assertEqual(cluster.cairn("del", "k/", "--to", "k/40000").code, 0)

        def first_by_transaction():
            text = b"version('k/40000') '>' 0\n\n" + 3 * b"get k/ --prefix --limit 1\n"
            done = cluster.cairn("txn", "--json", stdin=text)
            self.assertEqual(done.code, 0, done)
            return [result["entries"][0]["key"] for result in done.json["results"]]

        page = json.loads(ask(cluster.http_port(1), "/keys?prefix=k/")[1])
        self.assertEqual(len(page["entries"]), 3)
        with socket.create_connection(("127.0.0.1", cluster.etcd_port(1)), PATIENCE) as link:
            body = '{"key": "ay8=", "range_end": "azA="}'
            link.sendall(f"POST /v3/kv/range HTTP/1.1\r\nHost: 127.0.0.1:{cluster.etcd_port(1)}\r\n"
                         f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
            link.shutdown(socket.SHUT_WR)  # It still waits for the reply.
            with link.makefile() as reply:
                self.assertIn('"count":"3"', reply.read())
        self.assertEqual(first_by_transaction(), 3 * ["k/40000"])
        cluster.put("k/20000", "in the gap")
        self.assertEqual(first_by_transaction(), 3 * ["k/20000"])
