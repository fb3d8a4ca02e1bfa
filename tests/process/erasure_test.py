"""When `cairn prune` ends, no file of a node has a pruned value, or the command names the file."""

import contextlib
import http.client
import random

from harness import power_loss
from harness.case import ProcessTest, report_of
from harness.cluster import PATIENCE, wait_until

# Bytes of a value that a table holds, and of one that goes to a file of large values.
SMALL = 64
LARGE = 100_000


def files_with(node, secret):
    """Random bytes do not compress, so the middle of a value appears in a file as it is."""
    while True:
        try:
            return [path for path in node.data.rglob("*")
                    if path.is_file() and secret[16:48] in path.read_bytes()]
        except FileNotFoundError:
            continue


@contextlib.contextmanager
def viewer_of(node):
    """Yields a function that returns the next events of /events, up to the first with a text."""
    connection = http.client.HTTPConnection("127.0.0.1", node.cluster.http_port(node.id),
                                            timeout=PATIENCE)
    with contextlib.closing(connection):
        connection.request("GET", "/events")
        reply = connection.getresponse()

        def read_until(text):
            seen = []
            wait_until(f"an event has {text}",
                       lambda: seen.append(reply.readline().decode()) or text in seen[-1])
            return "".join(seen)

        yield read_until


class Erasure(ProcessTest):
    def ok(self, *words, **options):
        done = self.cluster.cairn(*words, **options)
        self.assertEqual(done.code, 0, done)
        return done

    def put(self, key, size):
        value = random.randbytes(size)
        self.ok("put", key, "-", stdin=value)
        return value

    def restart(self):
        """A clean stop writes the state to its files."""
        self.cluster.settle()
        self.cluster.stop()
        self.cluster.start()
        self.cluster.leader()

    def assert_erases(self, nodes, size):
        cluster = self.cluster = self.make_cluster(nodes).form()
        kept = {f"kept/{number}": self.put(f"kept/{number}", size) for number in range(12)}
        secrets = [self.put("deleted", size), self.put("replaced", size), self.put("shrunk", size)]
        self.restart()
        self.ok("history", "deleted", "--node", "1", "--json")
        self.assertIn("state", [path.parent.name for path in files_with(cluster[1], secrets[0])])
        secrets.append(self.put("recent", size))
        self.ok("del", "deleted")
        self.ok("del", "recent")
        kept["replaced"] = self.put("replaced", size)
        kept["shrunk"] = self.put("shrunk", 1)

        done = self.ok("prune", "--yes", "--json").json
        for node in cluster.nodes.values():
            for secret in secrets:
                self.assertEqual(files_with(node, secret), [])
        self.assertEqual((done["pending_nodes"], done["leftovers"]), ([], []))
        for key, value in kept.items():
            self.assertEqual(cluster.get(key), value)
        cluster.stop()
        cluster.verify_all()

    def test_no_power_loss_brings_a_file_with_a_pruned_value_back(self):
        cluster = self.cluster = self.make_cluster(1)
        cluster.wrap_of = power_loss.wrap
        node = cluster.form()[1]
        secrets = [self.put("small", SMALL), self.put("large", LARGE)]
        self.restart()
        files = {path for secret in secrets for path in files_with(node, secret)}
        self.assertLessEqual({"state", "ledger"}, {path.parent.name for path in files})
        self.ok("del", "small")
        self.ok("del", "large")
        self.ok("prune", "--yes")
        node.kill()
        notes = power_loss.journal_of(node)
        self.assertEqual([path for path in files if path.parent.exists()
                          and path.name in power_loss.durable_names(path.parent, notes)], [])

    def test_no_trace_has_a_pruned_value(self):
        # The node and its HTTP port each buffer events, and only while somebody polls them.
        for viewer in ("stays", "leaves", "comes later"):
            with self.subTest(viewer=viewer), contextlib.ExitStack() as first:
                cluster = self.cluster = self.make_cluster(1, http=True)
                node = cluster.form()[1]
                if viewer == "comes later":
                    cluster.start_client("trace", "--html", cluster.directory / "trace.html")
                else:
                    read_until = first.enter_context(viewer_of(node))
                    read_until('"verb":"state"')
                cluster.put("password", "hunter2")
                if viewer != "comes later":
                    read_until('"verb":"reply"')
                if viewer == "leaves":
                    first.close()
                self.ok("del", "password")
                self.ok("prune", "--yes")
                with viewer_of(node) as read_until:
                    seen = read_until('"earlier"')
                    cluster.put("color", "green")
                    seen += read_until("green")
                self.assertNotIn("hunter2", seen)

    def test_small_values_are_gone_from_all_files(self):
        self.assert_erases(3, SMALL)

    def test_large_values_are_gone_from_all_files(self):
        self.assert_erases(1, LARGE)

    def test_a_node_that_was_down_erases_when_it_is_back_and_only_once(self):
        cluster = self.cluster = self.make_cluster(3).form()
        secret = self.put("secret", SMALL)
        self.restart()
        self.ok("del", "secret")
        cluster.settle()
        cluster[3].stop()
        done = cluster.cairn("prune", "--yes", "--json")
        self.assertEqual((done.code, done.json["ok"], done.json["pending_nodes"]), (8, False, [3]))
        done = cluster.cairn("client", "1", stdin=f"prune {cluster.name}".encode())
        self.assertEqual(done.code, 8, done)
        cluster.start(3)
        cluster[3].says("has erased the values")
        self.assertEqual(files_with(cluster[3], secret), [])
        self.restart()
        wait_until("it has the base", lambda: report_of(cluster, 3)["base"])
        self.assertNotIn("erasing", str(report_of(cluster, 3)["notes"]))
        self.assertNotIn("has erased the values", cluster[3].log())

    def test_the_quarantine_and_the_archive_are_named_and_only_the_quarantine_fails(self):
        cluster = self.cluster = self.make_cluster(1)
        archive, quarantine = cluster.directory / "archive", cluster[1].data / "quarantine"
        cluster.server_words = ("--archive", str(archive))
        cluster.form()
        self.assertIn(f"pruned values in {archive}: ", self.ok("prune", "--yes").text)
        (quarantine / "state-1").mkdir(parents=True)
        done = cluster.cairn("prune", "--yes")
        self.assertEqual(done.code, 8, done)
        self.assertRegex(done.text,
                         f"node 1 may still have pruned values in {quarantine}: .*; in {archive}: ")
