"""What a crash leaves on a disk, as `cairn inspect`, a lone restart and the trace show it."""

import fcntl
import hashlib
import json
import os
import shutil
import signal

from harness.case import ProcessTest, report_of
from harness.cluster import run_cairn, wait_until
from harness.rot import flip, flip_in_value
from harness.tools import require_permitted


def inspect(directory, *options, **how):
    return run_cairn("inspect", directory, *map(str, options), **how)


def snapshot(directory):
    return {path: (path.stat().st_mtime_ns, path.is_file() and path.read_bytes())
            for path in [directory, *directory.rglob("*")]}


class Inspect(ProcessTest):
    def setUp(self):
        self.cluster = self.make_steady_cluster(1)
        self.cluster.form()
        self.node = self.cluster[1]
        self.data = self.node.data

    def check(self, code, message, directory, *options):
        before = snapshot(self.cluster.directory)
        done = inspect(directory, *options)
        self.assertEqual(done.code, code, done)
        self.assertRegex(done.text + done.err, message)
        self.assertEqual(inspect(directory, *options, "--json").json["ok"], code == 0)
        self.assertEqual(snapshot(self.cluster.directory), before)
        return done.text

    def test_a_crashed_node_shows_its_ballots_and_predicts_its_replay(self):
        self.cluster.put("\x1b[2J", "a\nb  (client ")
        report, chain = report_of(self.cluster, 1), self.cluster.chain(1)
        running = inspect(self.data)
        self.assertEqual(running.code, 1, running)
        self.assertRegex(running.err, f"node 1 is running .* {self.node.process.pid}.*cairn status")
        self.cluster.cairn("fault", "crash", "1", "after")
        client = self.cluster.start_client("put", "pay", "100")
        self.node.wait_exit()
        client.kill()

        tip = report["tip"] + 1
        text = self.check(0, f"replays {tip - 1} blocks, and asks a majority about slot {tip}\n",
                          self.data)
        self.assertIn("promised ballot {promised}    accepted ballot {accepted}".format(**report),
                      text)
        self.assertIn(r'put "\x1b[2J" = "a\nb  (client "' + "\n", text)
        self.assertRegex(
            text, rf'slot {tip}  accepted  \w+ <- {report["tip_hash"][:6]}  put "pay" = "100"\n')
        with (self.data / "LOCK").open() as lock:  # A starting node takes this lock first.
            fcntl.flock(lock, fcntl.LOCK_EX)
            disk = inspect(self.data, "--json").json
        self.assertEqual(disk["blocks"][:-1], [dict(block, decided=True) for block in chain])
        self.assertEqual((disk["promised"], disk["tip"]), (report["promised"], tip))
        self.node.start()
        self.node.says(f"{tip - 1} replayed")

    def test_ranges_and_a_pruned_chain(self):
        def slots(*options):
            return [each["slot"] for each in inspect(self.data, *options, "--json").json["blocks"]]

        for number in range(12):
            self.cluster.put("key", str(number))
        tip = report_of(self.cluster, 1)["tip"]
        self.node.stop()
        self.check(0, f"state/ ends at slot {tip}: the next start replays 0 blocks\n", self.data)
        self.assertEqual(slots(), list(range(tip - 9, tip + 1)))
        self.assertEqual(slots("--from", 1, "--to", 999), list(range(1, tip + 1)))
        self.assertEqual(slots("--to", 2), [0, 1, 2])
        self.check(2, "smaller slot first", self.data, "--from", 3, "--to", 2)
        self.check(3, f"slots 0 to {tip}", self.data, "--from", 999)

        self.node.start()
        self.assertEqual(self.cluster.cairn("prune", "--yes").code, 0)
        base = wait_until("the base moves", lambda: report_of(self.cluster, 1)["base"])
        self.node.stop()
        shutil.rmtree(self.data / "state")
        self.assertEqual(slots()[0], base)
        self.check(0, f"loads the checkpoint of slot {base}", self.data)
        self.check(3, f"slots {base} to", self.data, "--from", 1)

    def test_a_damaged_block_does_not_hide_the_others(self):
        value = os.urandom(100).hex()
        for key, content in ("before", "1"), ("lost", value), ("after", "2"):
            self.cluster.put(key, content)
        self.node.kill()
        flip_in_value(self.data / "ledger", value.encode())
        self.check(6, r'(?s)promised ballot \d.*"before".*is damaged.*"after".*cairn verify',
                   self.data)

    def test_the_promise_survives_damage_to_any_one_file(self):
        self.node.stop()
        self.node.start()
        self.cluster.put("color", "gold")
        self.node.stop()
        promised = inspect(self.data, "--json").json["promised"]
        files = [self.data / "identity", self.data / "guard", *self.data.glob("ledger/*"),
                 *self.data.glob("state/*")]
        noticed = set()
        for path in filter(os.path.getsize, files):
            content = path.read_bytes()
            for name, damage in ("flip", lambda file: flip(file, 0.01)), ("delete", os.unlink):
                damage(path)
                done = inspect(self.data, "--json")
                self.assertEqual(done.code, 0 if done.json["ok"] else 6, path)
                self.assertEqual(done.json["promised"], promised, path)
                self.assertTrue(done.code == 6 or path.name != "CURRENT", path)
                if done.code == 6 and path.suffix == ".sst":
                    noticed.add((path.parent.name, name))
                path.write_bytes(content)
        self.assertEqual(len(noticed), 4, noticed)

    def test_missing_empty_foreign_and_newer_directories(self):
        self.node.kill()
        other = self.cluster.directory / "other"
        self.check(2, "does not exist", other)
        other.mkdir()
        self.check(2, "not a node's data directory", other)
        (other / "identity").write_text("a private key")
        for path in other, other / "identity", self.data / "ledger":
            self.check(2, "not a node's data directory", path)

        text = b"format = 2\n"
        checksum = hashlib.sha256(text).hexdigest()[:16]
        (self.data / "identity").write_bytes(text + f"check = {checksum}\n".encode())
        self.check(2, "format version 2.*newer", self.data)

    def test_a_read_only_directory(self):
        self.node.kill()
        unshare = require_permitted("unshare", "--mount",
                                    *["--map-root-user"] * (os.geteuid() != 0))
        read_only = (*unshare, "sh", "-c", 'mount --bind -o ro "$0" "$0" && exec "$@"', self.data)
        self.assertEqual(inspect(self.data, wrap=read_only).text, self.check(0, "slot", self.data))


class AfterACrash(ProcessTest):
    def watch(self, cluster, node_id):
        """Starts `cairn trace`, and returns a function that lists the node's events so far."""
        path = cluster.directory / "trace"
        with path.open("wb") as output:
            cluster.start_client("trace", "all", "heartbeats", "--json", "--nodes", str(node_id),
                                 stdout=output)

        def events():
            return [json.loads(line) for line in path.read_text().split("\n")[:-1]]

        wait_until("the trace runs", events)
        return events

    def test_a_lone_restart_lists_the_last_key_of_an_idle_node(self):
        cluster = self.make_cluster(3)
        cluster.form()
        node = cluster[cluster.leader()]
        cluster.put("color", "green")
        cluster.settle()

        def has_stored_the_decision():
            copy = cluster.directory / "copy"
            shutil.rmtree(copy, ignore_errors=True)
            shutil.copytree(node.data, copy)
            disk = inspect(copy, "--json").json
            return disk["ok"] and disk["decided"] == disk["tip"]

        wait_until("the idle node has stored its decided slot", has_stored_the_decision)
        cluster.kill()
        node.start()
        self.assertIn('"color" = "green"\n1 key', node.answers("printKVStore", "at slot"))

    def test_a_lone_restart_names_the_block_that_awaits_a_majority(self):
        cluster = self.make_steady_cluster(2)
        cluster.form()
        cluster.cairn("fault", "crash", "1", "after")
        cluster.start_client("put", "pay", "100")
        cluster[1].wait_exit()
        cluster[2].kill()
        cluster[1].start()
        cluster[1].answers("printKVStore", "0 keys .*\nnot listed: 1 stored block .* a majority")

    def test_an_injected_crash_skips_the_idle_commit_and_delivers_its_trace(self):
        cluster = self.make_steady_cluster(2)
        cluster.form()
        node = cluster[cluster.follower()]
        events = self.watch(cluster, node.id)

        def tips(name):
            return [event["tip"] for event in events() if event["event"] == name]

        cluster.put("color", "green")
        cluster.cairn("fault", "crash", str(node.id), "after")
        tip = report_of(cluster, node.id)["tip"]
        wait_until("the idle commit", lambda: tips("synced").count(tip) == 2)
        cluster.start_client("put", "pay", "100")
        self.assertEqual(node.wait_exit(), -signal.SIGKILL)
        wait_until("the last sync is in the trace", lambda: tip + 1 in tips("synced"))
        self.assertEqual(max(tips("Accepted")), tip)
        self.assertEqual(report_of(cluster, 3 - node.id)["decided"], tip)
