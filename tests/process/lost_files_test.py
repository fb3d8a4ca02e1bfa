"""Somebody deletes, moves or replaces files under running nodes. A node restores them, or else
stops voting and still serves a backup."""

import fcntl
import itertools
import shutil
import signal
import time
import urllib.request

from harness.case import ProcessTest
from harness.cluster import wait_until

SAVED = "has saved its data"
HARMLESS = ("*/LOG*", "*/OPTIONS-*", "*/IDENTITY", "*/LOCK", "state/*.log", "versions/*.log",
            "state/erased*", "last-backup", "notes")


def delete(path, _aside):
    if path.is_dir():
        shutil.rmtree(path)
    else:
        path.unlink()


def move(path, aside):
    path.rename(aside)


def replace(path, aside):
    copy = aside.with_suffix(".copy")
    (shutil.copytree if path.is_dir() else shutil.copy)(path, copy)
    path.rename(aside)
    copy.rename(path)


def wipe(path, aside):
    for child in list(path.iterdir()):
        delete(child, aside)


def delete_logs(cluster):
    for log in list(cluster.directory.glob("node?/*/*.log")):
        log.unlink(missing_ok=True)


class LostFiles(ProcessTest):
    def form(self, size, **options):
        cluster = self.make_cluster(size, **options).form()
        cluster.put("color", "green")
        cluster.settle()
        return cluster

    def test_deleted_logs_lose_no_write_even_if_a_crash_follows_the_next_one(self):
        cluster = self.form(3)
        delete_logs(cluster)
        cluster.put("shape", "round")
        cluster.kill()
        cluster.start()
        self.assertEqual((cluster.get("color"), cluster.get("shape")), (b"green", b"round"))

    def test_a_clean_stop_leaves_no_block_only_in_a_log(self):
        cluster = self.form(3)
        delete_logs(cluster)
        for _ in range(2):
            self.assertEqual(cluster.stop(), [0, 0, 0])
            delete_logs(cluster)
            cluster.start()
            self.assertEqual(cluster.get("color"), b"green")
            cluster.put("shape", "round")
            cluster.settle()
        self.assertEqual(list(cluster.directory.glob("node?/quarantine")), [])

    def test_an_idle_node_saves_each_kind_of_file(self):
        cluster = self.form(1)
        node = cluster[1]
        self.assertEqual(cluster.cairn("prune", "--yes").code, 0)
        identity = (node.data / "identity").read_text("utf-8")
        patterns = ("ledger/*.log", "ledger/*.sst", "ledger/MANIFEST-*", "ledger/CURRENT", "ledger",
                    "guard", "identity", "key", "LOCK", "checkpoints/*", "checkpoints", "history",
                    "state/MANIFEST-*", "history/0", "state")
        faults = itertools.cycle((replace, delete, move))
        for number, (pattern, fault) in enumerate(zip(patterns, faults)):
            cluster.put(f"k{number}", pattern)
            node.await_rocksdb()
            fault(max(node.data.glob(pattern)), cluster.directory / f"aside{number}")
            wait_until(f"{pattern} is saved", lambda n=number: node.log().count(SAVED) > n)
            self.assertEqual(cluster.get(f"k{number}"), pattern.encode())
        cluster.kill()
        cluster.verify_all()
        cluster.start()
        self.assertEqual(cluster.get("color"), b"green")
        self.assertEqual((node.data / "identity").read_text("utf-8"), identity)

    def test_nodes_without_a_directory_refuse_writes_and_serve_a_backup(self):
        cluster = self.form(3, http=True)
        backup, restored = cluster.directory / "backup.cairn", cluster.directory / "restored"
        self.assertEqual(cluster.cairn("backup", backup).code, 0)  # The later backup replaces it.
        cluster.put("after", "the first backup")
        for node, fault in zip(cluster.nodes.values(), (delete, wipe, replace)):
            fault(node.data, cluster.directory / "aside")
        copy = {path: path.read_bytes() for path in cluster[3].data.rglob("*") if path.is_file()}
        self.assertIn(cluster.cairn("put", "shape", "round", "--timeout", "2s").code, (4, 5))
        for node in cluster.nodes.values():
            node.says("can't restore it")
        for words in (["status"], ["verify", "--cluster"]):
            done = cluster.cairn(*words)
            self.assertEqual(done.code, 6, done)
            self.assertIn("FILES LOST", done.text + done.err)
            self.assertNotIn("stop all nodes", done.text + done.err)

        def alerts():
            url = f"http://127.0.0.1:{cluster.http_port(1)}/metrics"
            with urllib.request.urlopen(url) as reply:
                return {b"cairn_files_lost 1", b"cairn_ready 0"} <= set(reply.read().splitlines())

        wait_until("the metrics show the loss", alerts)
        done = cluster.cairn("backup", backup)
        self.assertEqual(done.code, 0, done)
        self.assertEqual(cluster.stop(), [6, 6, 6])
        self.assertFalse(cluster[1].data.exists())
        self.assertEqual(list(cluster[2].data.iterdir()), [])
        self.assertEqual({path: path.read_bytes() for path in copy}, copy)

        for node_id in (2, 3):
            shutil.rmtree(cluster[node_id].data)
        done = cluster.cairn("restore", backup, "--out", restored)
        self.assertEqual(done.code, 0, done)
        cluster.take_directories(restored)
        cluster.start()
        self.assertEqual(cluster.get("color"), b"green")

    def test_a_backup_that_may_lack_an_acknowledged_write_fails(self):
        cluster = self.make_steady_cluster(3).form()
        leader = cluster.leader()
        cluster.settle()
        self.assertEqual(cluster.cairn("fault", "hold", str(leader), "decided").code, 0)
        cluster.put("color", "green")
        followers = [node for node in cluster.nodes.values() if node.id != leader]
        wait_until("all have the block",
                   lambda: len({node["tip"] for node in cluster.status()["nodes"]}) == 1)
        for node in followers:
            node.data.rename(cluster.directory / f"aside{node.id}")
        for node in followers:
            node.says("can't restore it")
        cluster.kill(leader)
        done = cluster.cairn("backup", cluster.directory / "backup.cairn")
        self.assertEqual(done.code, 8, done)
        self.assertIn("may lack the last acknowledged writes", done.err)

    def test_a_stop_in_the_turn_of_the_restore_is_not_forgotten(self):
        cluster = self.form(1)
        node = cluster[1]
        (node.data / "guard").unlink()
        node.says("FILES LOST")
        node.signal(signal.SIGSTOP)
        node.signal(signal.SIGTERM)
        time.sleep(1)  # The restore becomes due.
        node.signal(signal.SIGCONT)
        self.assertEqual(node.wait_exit(), 0)
        cluster.start()
        self.assertEqual(cluster.get("color"), b"green")

    def test_the_others_replace_a_leader_until_its_directory_is_back(self):
        cluster = self.form(3)
        node, aside = cluster[cluster.leader()], cluster.directory / "aside"
        node.data.rename(aside)
        node.says("can't restore it")
        cluster.put("color", "red")
        self.assertEqual(cluster.get("color", "--node", str(node.id)), b"red")
        aside.rename(node.data)
        node.says(SAVED)
        cluster.kill(next(other for other in cluster.running() if other != node.id))
        cluster.put("color", "blue")

    def test_a_directory_that_another_process_has_locked_is_left_alone(self):
        cluster = self.form(1)
        node = cluster[1]
        with open(cluster.directory / "lock", "w", encoding="utf-8") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            (cluster.directory / "lock").rename(node.data / "LOCK")
            (node.data / "guard").unlink()
            node.says("another process")
            self.assertFalse((node.data / "guard").exists())
        node.says(SAVED)
        self.assertEqual(cluster.get("color"), b"green")

    def test_harmless_files_and_the_own_deletions_of_a_node_are_no_loss(self):
        cluster = self.form(1)
        node = cluster[1]
        (node.data / "notes").write_text("mine", "utf-8")
        cluster.kill()
        cluster.start()
        for number in range(3):
            cluster.put("large", str(number) * 50_000)
            self.assertEqual(cluster.cairn("prune", "--yes").code, 0)
            node.await_rocksdb()
            for path in [path for pattern in HARMLESS for path in node.data.glob(pattern)]:
                path.unlink(missing_ok=True)
        self.assertEqual(cluster.stop(), [0])
        self.assertRegex(node.log(), "stops cleanly")
        self.assertNotIn("FILES LOST", node.log())
