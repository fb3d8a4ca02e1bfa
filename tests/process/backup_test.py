"""`cairn backup`, `cairn backup verify` and `cairn export` against real nodes."""

import errno
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import urllib.request

from harness import power_loss
from harness import refusals
from harness.case import ProcessTest, SharedClusterTest, report_of, steady_leader
from harness.cluster import PATIENCE, PROGRAM, clean_environment, run_cairn, wait_until


def backup(cluster, *words):
    done = cluster.cairn("backup", "--json", *words)
    assert done.code == 0, done
    return done.json


def verify(*words, **options):
    return run_cairn("backup", "verify", "--json", *words, **options)


def fill(cluster, count, size):
    for number in range(count):
        done = cluster.cairn("put", f"large/{number}", "-", stdin=os.urandom(size))
        assert done.code == 0, done


class Backup(SharedClusterTest):
    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=self.cluster.directory))
        self.file = self.folder / "full"

    def wrapped(self, wrap, *words):
        return run_cairn(*wrap[1:], PROGRAM, *words, program=wrap[0],
                         environment=clean_environment(CAIRN_CONFIG=self.cluster.config))

    def assertRefused(self, done, code, words):
        self.assertEqual(done.code, code, done)
        self.assertIn(words, done.text + done.err)

    def test_a_series_holds_all_acknowledged_writes(self):
        first = self.cluster.put("a", "1")
        full = backup(self.cluster, self.file)
        self.assertEqual((full["first"], full["bytes"]), (0, self.file.stat().st_size))
        self.assertGreaterEqual(full["last"], first["slot"])
        self.assertEqual(self.file.stat().st_mode & 0o777, 0o600)
        empty, later = self.folder / "empty", self.folder / "later"
        backup(self.cluster, empty, "--after", self.file)
        second = self.cluster.put("a", "2")
        made = backup(self.cluster, later, "--after", empty)
        self.assertEqual(sorted(os.listdir(self.folder)), ["empty", "full", "later"])

        key = self.cluster.cairn("key").text.strip()
        checked = verify(self.file, empty, later, "--cluster-key", key)
        self.assertEqual(checked.code, 0, checked)
        self.assertEqual([checked.json[name] for name in ("revision", "hash", "key_given")],
                         [second["revision"], made["hash"], True])
        joined = b"".join(path.read_bytes() for path in (self.file, empty, later))
        self.assertEqual(verify("-", stdin=joined).json["revision"], second["revision"])
        self.assertRefused(run_cairn("backup", "verify", self.file), 0, "not proven")

        self.assertRefused(verify(later), 6, "is an incremental backup")
        self.assertRefused(verify(self.file, later, empty), 6, "out of order")
        other = "cairn/" + "0" * 64
        self.assertRefused(verify(self.file, "--cluster-key", other), 6, "another cluster")
        self.assertRefused(verify("-", stdin=joined[:-1]), 6, "standard input is cut")
        self.assertRefused(verify(self.folder / "none"), 2, "No such file")

    def test_standard_output_has_the_file_alone(self):
        done = self.cluster.cairn("backup", "-", "--json", "--node", "2")
        self.assertEqual(json.loads(done.err)["bytes"], len(done.out), done.err)
        self.assertEqual(verify("-", stdin=done.out).code, 0)
        with open("/dev/full", "wb") as full:
            running = self.cluster.start_client("backup", "-", stdout=full)
        self.assertEqual(running.wait(PATIENCE), 1)

    def test_it_replaces_only_a_backup_that_is_not_needed(self):
        backup(self.cluster, self.file)
        later, notes = self.folder / "later", self.folder / "notes"
        backup(self.cluster, later, "--after", self.file)
        notes.write_text("no backup")
        self.cluster.put("a", "newer")
        middle, newest = self.folder / "middle", self.folder / "newest.new"
        backup(self.cluster, middle, "--after", later)
        backup(self.cluster, newest, "--after", middle)
        (self.folder / "letter.new").write_text("no draft")
        before = {path: path.read_bytes() for path in self.folder.iterdir()}
        for words, code, reason in (
            ([notes], 2, "exists and is not a backup"),
            ([self.folder], 2, "not a regular file"),
            ([later, "--after", later], 2, "a restore needs that file"),
            ([self.file, "--after", later], 2, "a restore needs that file"),
            ([middle, "--after", newest], 2, "a restore needs that file"),
            ([self.folder / "new", "--after", notes], 6, "does not begin like a backup"),
            ([self.folder / "no/folder"], 1, "Make its directory"),
            ([], 2, "cairn backup FILE"),
        ):
            self.assertRefused(self.cluster.cairn("backup", *words), code, reason)
        self.assertEqual({path: path.read_bytes() for path in self.folder.iterdir()}, before)
        backup(self.cluster, self.folder / "newest", "--after", newest)
        backup(self.cluster, self.folder / "letter")
        self.assertEqual({path: path.read_bytes() for path in before}, before)

    def test_a_full_disk_leaves_the_older_backup(self):
        backup(self.cluster, self.file)
        before = self.file.read_bytes()
        noted = report_of(self.cluster, 1)["backup_slot"]
        self.cluster.put("a", "newer")
        for calls in ("write", "sync"):
            full = refusals.wrap(self.folder, errno.ENOSPC, calls)
            done = self.wrapped(full, "backup", self.file)
            self.assertRefused(done, 1, "No space left")
            self.assertEqual((os.listdir(self.folder), self.file.read_bytes()), (["full"], before))
        # The second sync is that of the directory.
        done = self.wrapped(refusals.wrap(self.folder, errno.EIO, "sync", 2), "backup", self.file)
        self.assertEqual((done.code, verify(self.file).code), (1, 0), done)
        self.assertEqual(report_of(self.cluster, 1)["backup_slot"], noted)

    def test_a_power_loss_takes_nothing_from_a_finished_backup(self):
        notes = self.folder.with_suffix(".notes")
        done = self.wrapped(power_loss.preload(notes), "backup", self.file)
        self.assertEqual(done.code, 0, done)
        self.assertEqual(power_loss.lose(self.folder, notes), {})
        self.assertEqual(verify(self.file).code, 0)

    def test_a_killed_backup_leaves_a_draft_that_the_next_one_replaces(self):
        backup(self.cluster, self.file)
        old = self.file.read_bytes()
        later, draft = self.folder / "later", self.folder / "later.new"
        for number in (signal.SIGTERM, signal.SIGKILL):
            # It has begun its draft when it takes more than a pipe holds, and waits for the rest.
            waiting = self.cluster.start_client("backup", later, "--after", "-",
                                                stdin=subprocess.PIPE)
            waiting.stdin.write(old * (1 + (2 << 20) // len(old)))
            waiting.stdin.flush()
            self.assertRefused(self.cluster.cairn("backup", later), 1, "another process is writing")
            waiting.send_signal(number)
            self.assertEqual(waiting.wait(PATIENCE), -number)
            self.assertEqual((later.exists(), draft.exists()), (False, number == signal.SIGKILL))
        self.assertEqual(verify(draft).code, 6)
        backup(self.cluster, later)
        for left in (old[:3], old[:100], bytes(100)):  # A power loss can leave zeros.
            draft.write_bytes(left)
            backup(self.cluster, later)
        self.assertEqual(sorted(os.listdir(self.folder)), ["full", "later"])


class BackupWithOneLeader(ProcessTest):
    def test_a_follower_serves_it(self):
        cluster = self.make_steady_cluster(3).form()
        cluster.settle()
        leader = steady_leader(cluster)
        self.assertNotEqual(backup(cluster, cluster.directory / "full")["node"], leader)


class BackupAndNodes(ProcessTest):
    def test_it_goes_on_at_another_node_and_all_nodes_remember_it(self):
        cluster = self.make_cluster(3, http=True).form()

        def metric(node_id, name):
            url = f"http://127.0.0.1:{cluster.http_port(node_id)}/metrics"
            with urllib.request.urlopen(url, timeout=PATIENCE) as reply:
                return float(re.search(f"(?m)^{name} (.*)", reply.read().decode())[1])

        self.assertIn("last backup: none", cluster.cairn("status").text)
        wait_until("a cluster without a backup has an age",
                   lambda: metric(1, "cairn_backup_age_seconds") > 0)
        fill(cluster, 24, 400_000)  # more than the client asks for in advance
        cluster.settle()
        victim = cluster.follower()
        running = cluster.start_client("backup", "-", "--node", str(victim), stdout=subprocess.PIPE)
        front = running.stdout.read(100)
        cluster[victim].kill()
        whole = front + running.stdout.read()
        self.assertEqual(running.wait(PATIENCE), 0)
        checked = verify("-", stdin=whole)
        self.assertEqual((checked.code, checked.json["revision"]), (0, 25), checked)

        last = checked.json["last"]
        cluster.kill()
        cluster.start()
        slots = {node_id: report_of(cluster, node_id)["backup_slot"] for node_id in cluster.nodes}
        self.assertIsNone(slots.pop(victim))
        self.assertIn(last, slots.values())
        witness = next(node_id for node_id, slot in slots.items() if slot == last)
        wait_until("the metric shows it", lambda: metric(witness, "cairn_backup_slot") == last)
        wait_until("status shows it",
                   lambda: f"ago, up to slot {last}\n" in cluster.cairn("status").text)

    def test_it_holds_the_heads_that_lead_to_new_keys(self):
        cluster = self.make_cluster(3).form()
        key = cluster.cairn("key").text.strip()
        full, later = cluster.directory / "full", cluster.directory / "later"
        backup(cluster, full)
        signers = cluster.cairn("key", "--vkeys").text
        lost = cluster[cluster.follower()]
        lost.kill()
        shutil.rmtree(lost.data)
        lost.start()
        wait_until("the node has a new key",
                   lambda: cluster.cairn("key", "--vkeys").text != signers)

        def has_a_kept_head():
            backup(cluster, later, "--after", full)
            self.assertEqual(verify(full, later, "--cluster-key", key).code, 0)
            return re.search(b"(?s)\x04....cairn/", later.read_bytes())

        wait_until("the backup has a kept head", has_a_kept_head)

    def test_a_reader_may_make_one_unless_it_has_prefixes(self):
        cluster = self.make_cluster(1)
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        for name, rest in (("cron", ""), ("billing", 'prefixes = ["billing/"]\n')):
            made = cluster.cairn("keys", "new", name, "--role", "reader", "--out",
                                 cluster.directory / f"{name}.key")
            self.assertEqual(made.code, 0, made)
            with cluster.config.open("a") as file:
                file.write(f"{made.text}\n{rest}")
        cluster.form()
        file = cluster.directory / "full"
        for words in (["backup", file], ["export"]):
            denied = cluster.cairn(*words, "--key", cluster.directory / "billing.key")
            self.assertEqual((denied.code, denied.out), (7, b""), denied)
        self.assertEqual(list(cluster.directory.glob("full*")), [])
        backup(cluster, file, "--key", cluster.directory / "cron.key")

        other = self.make_cluster(1).form()
        refused = other.cairn("backup", other.directory / "later", "--after", file)
        self.assertEqual((refused.code, "another cluster" in refused.err), (6, True), refused)
        refused = other.cairn("backup", file)
        self.assertEqual((refused.code, "another cluster" in refused.err), (2, True), refused)

        # To refresh a receipt, the node does not read the block, so it need not hide it.
        receipt = cluster.directory / "receipt"
        self.assertEqual(cluster.cairn("put", "secret", "1", "--receipt", receipt).code, 0)
        cluster.put("later", "1")
        # A node reuses its newest head for a moment. After this command, that one covers the write.
        self.assertEqual(cluster.cairn("head").code, 0)
        before = receipt.read_bytes()
        billing = ("--key", cluster.directory / "billing.key")
        done = cluster.cairn("receipt", "refresh", receipt, *billing)
        self.assertEqual((done.code, receipt.read_bytes() == before), (0, False), done)
        key = cluster.cairn("key").text.strip()
        shown = run_cairn("prove", "verify", receipt, "--cluster-key", key)
        self.assertIn('"secret" = "1"', shown.text)

    def test_a_file_from_before_a_restore_is_not_continued_or_replaced(self):
        cluster = self.make_cluster(1).form()
        full, lost, new = (cluster.directory / name for name in ("full", "lost", "new"))
        backup(cluster, full)
        for number in range(5):
            cluster.put("lost", str(number))
        backup(cluster, lost, "--after", full)
        cluster.kill()
        out = cluster.directory / "restored"
        made = cluster.cairn("restore", full, "--out", out, "--json").json
        shutil.rmtree(cluster[1].data)
        (out / "node1").rename(cluster[1].data)
        cluster.start()
        cluster.leader()
        accept = ("--accept-recovery", made["accept_recovery"])
        refused = cluster.cairn("backup", lost, *accept)
        self.assertEqual((refused.code, "reaches further" in refused.err), (2, True), refused)
        for _ in range(2):  # The chain is shorter than the lost one, and then longer.
            refused = cluster.cairn("backup", new, "--after", lost, *accept)
            self.assertEqual((refused.code, "before a restore" in refused.err), (6, True), refused)
            for number in range(6):
                newest = cluster.put("new", str(number))
        backup(cluster, new, "--after", full, *accept)
        self.assertEqual(verify(full, new).json["revision"], newest["revision"])
        key = ("--cluster-key", made["cluster_key"])
        self.assertIn(" ".join(accept), verify(full, new, *key).json["message"])
        self.assertEqual(verify(full, new, *key, *accept).code, 0)
        self.assertEqual(run_cairn("backup", *accept, "verify", full, new, *key).code, 0)
        self.assertEqual(verify(full, lost, new).code, 6)


class Export(ProcessTest):
    def test_it_prints_one_revision_with_its_leases(self):
        cluster = self.make_cluster(1).form()
        self.assertEqual(cluster.cairn("export").lines, [{"cairn": 1, "revision": 1}, {"end": 0}])
        lease = cluster.cairn("lease", "grant", "600", "--json").json["id"]
        cluster.put("a", "old")
        cluster.cairn("put", "a", "-", stdin=b"\xff")
        cluster.put("b", "leased", "--lease", lease)
        keys = [{"key": "a", "value": {"base64": "/w=="}, "create_revision": 2, "mod_revision": 3,
                 "version": 2, "lease": None},
                {"key": "b", "value": "leased", "create_revision": 4, "mod_revision": 4,
                 "version": 1, "lease": lease}]
        first, last = {"cairn": 1, "revision": 4}, {"end": 2}
        self.assertEqual(cluster.cairn("export").lines,
                         [first, {"lease": lease, "ttl": 600}, *keys, last])

        self.assertEqual(cluster.cairn("lease", "revoke", lease).code, 0)
        self.assertEqual(cluster.cairn("export", "--at", "4").lines,
                         [first, keys[0], {"lease": lease, "ttl": 600}, keys[1], last])
        self.assertEqual(cluster.cairn("compact", "5").code, 0)
        for revision, code in (("4", 3), ("99", 2), ("0", 2)):
            done = cluster.cairn("export", "--at", revision)
            self.assertEqual((done.code, done.out), (code, b""), done)

    def test_changes_during_an_export_do_not_show(self):
        cluster = self.make_cluster(1).form()
        fill(cluster, 6, 200_000)
        running = cluster.start_client("export", stdout=subprocess.PIPE)
        first = json.loads(running.stdout.readline())
        self.assertEqual(cluster.cairn("del", "large/5").code, 0)
        cluster.put("z", "too late")
        lines = [json.loads(line) for line in running.stdout]
        self.assertEqual(running.wait(PATIENCE), 0)
        self.assertEqual((first["revision"], lines.pop()), (7, {"end": 6}))
        self.assertEqual([line["key"] for line in lines], [f"large/{each}" for each in range(6)])
