"""Requests at the etcd port that overlap with writes: conditional updates, paged lists, and reads
during a commit."""

import re
import select
import urllib.request

from harness.case import ProcessTest, steady_leader
from harness.cluster import wait_until
from process.etcd_promises_test import MEGABYTE, EtcdClient, encoded, prefix
from harness.grpc_connection import GrpcConnection, field
from harness.trace import fields_of
from harness.slow_disk import slow_down


def put_request(key, value):
    return field(1, key.encode()) + field(2, value.encode())


def update_request(key, mod_revision):
    """Encodes an update as Kubernetes sends it: if mod_revision matches then put, else get."""
    target_is_mod_revision = field(2, 2)
    compare = target_is_mod_revision + field(3, key.encode()) + field(6, mod_revision)
    put, get = field(2, put_request(key, "updated")), field(1, field(1, key.encode()))
    return field(1, compare) + field(2, put) + field(3, get)


def revision_of(response):
    return fields_of(fields_of(response)[1])[3]


class _ConcurrencyCase(EtcdClient, ProcessTest):
    def form(self, size):
        self.cluster = self.make_cluster(size, etcd=True, http=True).form()
        return steady_leader(self.cluster) if size > 1 else 1

    def write(self, key, value, node=1):
        """Puts the key and returns the revision."""
        return int(self.put(key, value, node)["header"]["revision"])

    def version_indexes(self):
        return list(self.cluster.directory.glob("node?/versions"))


class EtcdConditionalUpdates(_ConcurrencyCase):
    def connect(self, node):
        connection = GrpcConnection(self.cluster.etcd_port(node))
        self.addCleanup(connection.close)
        return connection

    def wait_for_open_requests(self, node, count):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

        def are_open():
            with opener.open(f"http://127.0.0.1:{self.cluster.http_port(node)}/metrics") as reply:
                return int(re.search(rb"(?m)^cairn_open_requests (\d+)", reply.read())[1]) >= count

        wait_until(f"{count} requests are open at once", are_open, 20)

    def test_many_are_open_on_one_connection_and_return_the_values_of_their_revision(self):
        leader = self.form(2)
        follower = self.cluster[self.cluster.follower()]
        values = {"small": "old", "empty": "", "large": "v" * MEGABYTE, "deleted": "last"}
        revisions = {key: self.write(key, value, leader) for key, value in values.items()}
        current = self.write("current", "old", leader)
        # The first 48 reserve memory for their results. The others read their values afterwards.
        keys = ["small", "absent"] * 24 + [*values, "absent"] * 12

        follower.answers("hold accepted", "holds back")
        connection = self.connect(leader)
        streams = [connection.send("Txn", update_request(key, current)) for key in keys]
        streams.append(connection.send("Txn", update_request("current", current)))
        self.wait_for_open_requests(leader, len(streams))
        # These writes queue behind the updates, so they are applied before the values are read.
        streams += [connection.send("Put", put_request(key, "new"))
                    for key in ("small", "empty", "large", "absent")]
        streams.append(connection.send("DeleteRange", field(1, b"deleted")))
        self.wait_for_open_requests(leader, len(streams))
        follower.answers("release", "no longer holds")

        responses = connection.responses(streams)
        self.assertNotIn(b"", responses, "a call has failed")
        succeeded, *overwrites = responses[len(keys):]
        self.assertEqual(fields_of(succeeded).get(2), 1)
        for key, response in zip(keys, responses):
            self.assertLess(revision_of(response), min(map(revision_of, overwrites)))
            self.assertNotIn(2, fields_of(response), "the comparison must fail")
            found = fields_of(fields_of(fields_of(response)[3])[1])
            if key == "absent":
                self.assertEqual((found.get(2), found.get(4, 0)), (None, 0))
                continue
            entry = fields_of(found[2])
            self.assertEqual((found[4], entry[1], entry[2], entry[3], entry[4]),
                             (1, key.encode(), revisions[key], revisions[key], 1))
            self.assertTrue(entry.get(5, b"").decode() == values[key], key)
        self.assertEqual([self.cluster.get(key) for key in ("current", "large", "deleted")],
                         [b"updated", b"new", None])
        self.assertEqual(self.version_indexes(), [])

    def test_an_unchanged_key_needs_no_index_after_a_delete_that_empties_the_undo_log(self):
        leader = self.form(2)
        follower = self.cluster[self.cluster.follower()]
        filler = self.connect(leader)
        filler.responses([filler.send("Put", put_request(f"many/{i}", "v")) for i in range(600)])
        self.write("key", "old", leader)

        follower.answers("hold accepted", "holds back")
        connection = self.connect(leader)
        streams = [connection.send("Txn", update_request("key", 1)) for _ in range(60)]
        self.wait_for_open_requests(leader, len(streams))
        delete = connection.send("DeleteRange", field(1, b"many/") + field(2, b"many0"))
        self.wait_for_open_requests(leader, len(streams) + 1)
        follower.answers("release", "no longer holds")

        for response in connection.responses([*streams, delete])[:-1]:
            entry = fields_of(fields_of(fields_of(fields_of(response)[3])[1])[2])
            self.assertEqual(entry[5], b"old")
        self.assertEqual(self.version_indexes(), [])

    def test_failed_updates_whose_responses_are_not_read_take_bounded_memory(self):
        self.form(1)
        stale = self.write("large", "old")
        self.write("large", "v" * MEGABYTE)
        connection = self.connect(1)
        for _ in range(900):
            connection.send("Txn", update_request("large", stale))
        # The node has read all updates once it has applied this put.
        connection.send("Put", put_request("last", "sent"))
        wait_until("the last call is applied", lambda: self.cluster.get("last"))
        for _ in range(50):
            self.put("other", "v")
        self.assert_bounded_memory()


class EtcdPagedLists(_ConcurrencyCase):
    PAGE = 7

    def fill(self, keys):
        for start in range(0, len(keys), 100):
            puts = [{"request_put": {"key": encoded(key), "value": encoded(f"old {key}")}}
                    for key in keys[start:start + 100]]
            self.ask("kv/txn", {"success": puts})

    def assert_list_shows_one_revision(self, keys, between_pages):
        """Lists the keys, and asks the nodes in turn for a page as etcd's clients do."""
        whole = self.ask("kv/range", prefix("list/"))
        self.assertEqual([(entry["key"], entry["value"]) for entry in whole["kvs"]],
                         [(encoded(key), encoded(f"old {key}")) for key in keys])
        request = {**prefix("list/"), "limit": self.PAGE}
        for number, start in enumerate(range(0, len(keys), self.PAGE)):
            page = self.ask("kv/range", request, 1 + number % 3)
            end = min(start + self.PAGE, len(keys))
            self.assertEqual(page["kvs"], whole["kvs"][start:end])
            self.assertEqual((int(page["count"]), page.get("more", False)),
                             (len(keys) - start, end < len(keys)))
            request.setdefault("revision", page["header"]["revision"])
            request["key"] = encoded(keys[end - 1] + "\0")
            between_pages(number)

    def prepare(self, keys):
        self.form(3)
        # A node keeps an undo log only while it serves lists or transactions. These lists
        # precede the writes, so that no node keeps a snapshot of the revision under test.
        for node in self.cluster.nodes:
            self.ask("kv/range", {**prefix("list/"), "limit": self.PAGE}, node)
        self.fill(keys)

    def test_pages_from_all_nodes_show_one_revision_without_a_version_index(self):
        keys = [f"list/{number:02}" for number in range(45)]
        self.prepare(keys)

        def change(number):
            following = keys[(number + 1) * self.PAGE:][:3]
            for key in following:
                self.put(key, "new")
                self.put(key + "-created", "new")
            for key in [*following[:1], keys[-1 - number]]:
                self.ask("kv/deleterange", {"key": encoded(key)})
            self.put(keys[-1], "created again")

        self.assert_list_shows_one_revision(keys, change)
        self.assertEqual(self.version_indexes(), [])

    def test_pages_show_one_revision_after_a_delete_that_is_too_large_for_the_undo_log(self):
        keys = [f"list/{number:02}" for number in range(30)]
        # The undo log holds 16,384 changes.
        self.prepare(keys + [f"list0/{number}" for number in range(17000)])

        def change(number):
            self.put(f"list/{number}5-created", "new")
            if number == 0:
                span = {"key": encoded(keys[10]), "range_end": encoded("list1")}
                self.assertEqual(self.ask("kv/deleterange", span)["deleted"], "17020")

        self.assert_list_shows_one_revision(keys, change)
        self.assertTrue(self.version_indexes(), "the test must go beyond the undo log")


class EtcdReadsDuringCommits(EtcdClient, ProcessTest):
    def test_a_get_is_answered_while_a_write_is_open_and_does_not_see_it(self):
        self.cluster = self.make_steady_cluster(3, etcd=True).form()
        leader = steady_leader(self.cluster)
        self.put("key", "old", leader)
        tip = self.cluster.settle()[0]["tip"]
        for node in self.cluster.nodes.values():
            node.answers("slowDisk 1", "ms longer")  # A slow disk's commits run in the background.
        releases = [slow_down(node, 600) for node in self.cluster.nodes.values()]
        write = self.send("kv/put", {"key": encoded("key"), "value": encoded("new")}, leader)
        wait_until("all nodes have the block of the put",
                   lambda: all((node["tip"] or 0) > tip for node in self.cluster.status()["nodes"]))
        self.assertEqual(self.values(), {encoded("old")})
        self.assertFalse(select.select([write.sock], [], [], 0)[0], "the put must still be open")
        for release in releases:
            release()
        self.read(write)
        self.assertEqual(self.values(), {encoded("new")})

    def values(self):
        return {self.ask("kv/range", {"key": encoded("key")}, node)["kvs"][0]["value"]
                for node in self.cluster.nodes}
