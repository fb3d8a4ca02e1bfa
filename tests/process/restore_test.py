"""`cairn restore`: a cluster comes back from a backup. No revision repeats, no watch misses a
change in silence, old nodes stay out, and clients learn what was lost."""

import http.client
import json
import shutil
import subprocess
import time

from harness import small_disk
from harness.case import ProcessTest
from harness.cluster import clean_environment, run_cairn, wait_until
from harness.etcd_port import EtcdPort, b64


class _RestoreCase(ProcessTest):
    """Three nodes, and a backup that has the key `kept`."""

    def setUp(self):
        self.cluster = self.make_cluster(3, etcd=True).form()
        self.kept = self.cluster.put("kept", "1")
        self.backup = self.cluster.directory / "full"
        self.ok("backup", self.backup)
        self.out = self.cluster.directory / "restored"

    def ok(self, *words, **options):
        done = self.cluster.cairn(*words, **options)
        self.assertEqual(done.code, 0, done)
        return done

    def restore(self, *words, ids=(1, 2, 3)):
        """Kills all nodes, and gives these the restored directories."""
        self.cluster.kill()
        made = self.ok("restore", *(words or [self.backup]), "--out", self.out, "--json").json
        for node_id in ids:
            shutil.rmtree(self.cluster[node_id].data)
            shutil.move(self.out / f"node{node_id}", self.cluster[node_id].data)
        shutil.rmtree(self.out)
        self.cluster.start(*ids)
        self.cluster.leader()
        return made

    def watch(self, key):
        """A running watch from the beginning: its process, and a function for its changes."""
        path = self.cluster.directory / f"{key}.watched"
        with path.open("wb") as file:
            words = ("watch", key, "--from", "1", "--json", "--timeout", "60")
            process = self.cluster.start_client(*words, stdout=file)
        return process, lambda: [json.loads(line) for line in path.read_text().split("\n")[:-1]]


class Restore(_RestoreCase):
    def test_a_fencing_token_never_falls_and_a_running_watch_is_told(self):
        cluster = self.cluster
        watcher, changes = self.watch("w")
        for number in range(20):
            token = cluster.put("w", str(number))["revision"]
        wait_until("the watcher has seen all", lambda: len(changes()) == 20)

        for _ in range(2):  # The same backup twice: the first restored history is lost too.
            made = self.restore()
            self.assertEqual(made["revision"], self.kept["revision"])
            self.assertEqual((cluster.get("kept"), cluster.get("w")), (b"1", None))
            lost, token = token, cluster.put("w", "new")["revision"]
            self.assertEqual(token, made["new_revision"] + 1)
            self.assertTrue(lost < token < 10**14, (lost, token))
            read = cluster.cairn("get", "w", "--at", str(lost), "--json")
            self.assertEqual(read.json["error"], "compacted", read)
            self.assertIn("the cluster was restored", read.json["message"])
            self.assertEqual(watcher.wait(60), read.code)
        self.assertNotIn("new", [change.get("value") for change in changes()])

        self.assertIn("1", self.ok("get", "kept", "--at", str(made["revision"])).text)
        cluster.put("kept", "2")
        _, kept = self.watch("kept")
        wait_until("a new watch crosses the gap", lambda: len(kept()) == 2)
        self.assertEqual([each["revision"] for each in kept()], [made["revision"], token + 1])
        self.assertIn(str(token + 1), self.ok("history", "kept").text)
        self.assertIn(f"skip to revision {token - 1}", self.ok("chain").text)
        self.ok("compact", str(token))
        self.ok("verify", "--cluster")
        cluster.settle()
        cluster.stop()
        cluster.verify_all()

    def test_a_watch_in_the_middle_of_the_first_lost_revision_is_told(self):
        cluster = self.cluster
        puts = "".join(f"put k/{number:0900} v\n" for number in range(3000))
        self.ok("batch", stdin=puts.encode())
        self.ok("backup", self.backup)
        delete = ("del", "k/", "--prefix", "--json")
        lost = self.ok(*delete).json["revision"]
        # The keys fill more than a reply and the pipe, so the watch stops within the revision.
        words = ("watch", "k/", "--prefix", "--from", str(lost), "--timeout", "60")
        watcher = cluster.start_client(*words, stdout=subprocess.PIPE)
        self.assertEqual(json.loads(watcher.stdout.readline())["revision"], lost)
        self.assertEqual(self.restore()["revision"], lost - 1)
        self.ok(*delete)
        for line in watcher.stdout:
            self.assertEqual(json.loads(line)["revision"], lost)
        self.assertEqual(watcher.wait(60), 3)

    def test_a_watch_of_etcd_that_resumes_at_a_lost_revision_is_cancelled(self):
        cluster = self.cluster
        lost = cluster.put("w", "lost")["revision"]
        made = self.restore()
        cluster.put("w", "new")
        cluster.settle()
        connection = http.client.HTTPConnection("127.0.0.1", cluster.etcd_port(1), timeout=60)
        self.addCleanup(connection.close)
        watch = {"create_request": {"key": "dw==", "start_revision": lost + 1}}
        connection.request("POST", "/v3/watch", json.dumps(watch))
        results = (json.loads(line)["result"] for line in connection.getresponse())
        ended = next(each for each in results if "canceled" in each or "events" in each)
        self.assertEqual(ended.get("compact_revision"), str(made["new_revision"] + 1), ended)

    def test_a_client_whose_session_is_ahead_of_the_restored_chain_goes_on(self):
        cluster = self.cluster
        for number in range(20):
            cluster.put("lost", str(number))
        words = ("batch", "--timeout", "60")
        client = cluster.start_client(*words, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        # It reads the key only when it has the answer to its write, so the kill finds none open.
        client.stdin.write(b"put before 1\nget before\n")
        client.stdin.flush()
        self.assertIn(b"1", client.stdout.readline())
        self.restore()
        client.communicate(b"put after 1\n", timeout=60)
        self.assertEqual(cluster.get("after"), b"1")

    def test_receipts_and_a_remembered_head_tell_what_was_lost(self):
        cluster = self.cluster
        key = ("--cluster-key", self.ok("key").text.strip())
        state = cluster.directory / "state"
        user = clean_environment(CAIRN_CONFIG=cluster.config, XDG_STATE_HOME=state)
        receipts = {name: cluster.directory / f"{name}.receipt" for name in ("kept", "lost", "new")}
        for number in range(5):
            cluster.put("lost", str(number))
        for name in ("kept", "lost"):
            self.ok("receipt", "--of", name, "-o", receipts[name])
        self.assertEqual(run_cairn("head", environment=user).code, 0)

        made = self.restore(self.backup, *key)
        restored = f"the cluster was restored to slot {made['tip']}"
        accept = ("--accept-recovery", made["accept_recovery"])
        cluster.put("new", "1")
        later = cluster.directory / "later"
        for words in (("head",), ("receipt", "--of", "new"), ("backup", later)):
            refused = run_cairn(*words, environment=user)
            self.assertEqual(refused.code, 6, refused)
            self.assertIn(restored, refused.err)
            self.assertIn(" ".join(accept), refused.err)
        self.assertIn(f"add {' '.join(accept)} to `cairn backup` and `cairn verify`",
                      refused.err)
        self.assertIn("without --after", refused.err)
        taken = run_cairn("head", *accept, environment=user)
        self.assertEqual(taken.code, 0, taken)
        self.assertIn(restored, taken.err)
        (evidence,) = state.rglob("lost-*")
        self.ok("prove", "verify", evidence, *key)

        for words in (("receipt", "--of", "new", "-o", receipts["new"]), ("backup", later)):
            done = run_cairn(*words, environment=user)  # The user is not asked again.
            self.assertEqual(done.code, 0, done)
        for name, verdict in (("kept", "was kept"), ("lost", "is lost")):
            done = run_cairn("prove", "verify", receipts[name], *key, environment=user)
            self.assertEqual(done.code, 0, done)
            self.assertIn(f"{restored} since: this block {verdict}", done.text)
        receipts["new"].unlink()
        self.ok("put", "new", "1", "--receipt", receipts["new"], *accept)
        self.ok("receipt", "refresh", receipts["kept"], *accept)
        self.ok("prove", "verify", receipts["kept"], receipts["new"], *key, *accept)
        self.ok("backup", "verify", later, *key, *accept)

        again = self.restore(later, *key, *accept)
        self.assertEqual(again["recoveries"], [made["accept_recovery"], again["accept_recovery"]])
        self.assertEqual(cluster.get("new"), b"1")
        done = run_cairn("head", "--accept-recovery", again["accept_recovery"], environment=user)
        self.assertEqual(done.code, 0, done)


class RestoreOptions(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(1, etcd=True).form()
        self.good, self.bad = (self.cluster.put("k", value) for value in ("good", "bad"))
        self.backup, self.out = self.cluster.directory / "backup", self.cluster.directory / "out"
        self.ok("backup", self.backup)
        self.recover = ("recover", self.cluster[1].data, "--cluster-name", self.cluster.name)

    ok = _RestoreCase.ok

    def rebuild(self, *words, **options):
        self.cluster.kill()
        done = self.ok(*words, "--out", self.out, **options)
        shutil.rmtree(self.cluster[1].data)
        self.cluster.take_directories(self.out)
        self.cluster.start()
        self.cluster.leader()
        return done

    def term(self):
        reply = EtcdPort(self.cluster, 1).call("kv/range", {"key": b64("k")})
        return int(reply["header"]["raft_term"])

    def test_the_report_names_the_last_kept_and_the_first_dropped_write(self):
        good, bad = self.good["slot"], self.bad["slot"]
        text = self.rebuild("restore", self.backup, "--at", str(bad)).text
        self.assertIn(f'last write kept, in slot {bad}: put "k" = "bad"\n', text)
        self.assertNotIn("first write dropped", text)
        earlier = ("restore", self.backup, "--at-revision", str(self.good["revision"]))
        self.assertIn(f'last write kept, in slot {good}: put "k" = "good"\n'
                      f'first write dropped, in slot {bad}: put "k" = "bad"\n',
                      self.rebuild(*earlier).text)
        made = self.rebuild(*earlier, "--json").json
        self.assertEqual((made["last_kept_write"], made["first_dropped_write"]), (good, bad))

    def test_bumped_revisions_stay_short_and_the_term_never_falls(self):
        cluster, bump = self.cluster, ("--bump-revision", "1000")
        self.rebuild("restore", self.backup)
        terms, revision = [self.term()], self.bad["revision"]
        for words in (("restore", self.backup, "--at", str(self.good["slot"])), self.recover):
            self.rebuild(*words, *bump)
            terms.append(self.term())
            lost = cluster.cairn("get", "k", "--at", str(revision + 999), "--json")
            self.assertEqual(lost.json["error"], "compacted", lost)
            revision += 1001
            self.assertEqual(cluster.put("k", "new")["revision"], revision)
        self.ok("prune", "--yes")
        cluster.kill()
        cluster.start()
        cluster.leader()
        terms.append(self.term())
        self.assertEqual(terms, sorted(set(terms)))

    def test_revisions_of_16_digits_stay_that_long_and_never_fall(self):
        revisions, terms = [1_700_000_000_000_000], []
        made = self.rebuild("restore", self.backup, "--bump-revision", str(revisions[0]), "--json")
        backup = (self.backup.with_name("long"), "--accept-recovery", made.json["accept_recovery"])
        self.ok("backup", *backup)
        export = self.ok("export").out
        for words in (("restore", *backup), self.recover, ("import", "-"), self.recover):
            self.rebuild(*words, stdin=export)
            revisions.append(self.cluster.put("k", "new")["revision"])
            terms.append(self.term())
        self.assertEqual((revisions, terms), (sorted(set(revisions)), sorted(set(terms))))

    def test_restores_recoveries_and_imports_in_any_order_give_rising_revisions_of_14_digits(self):
        export = self.ok("export").out
        revisions = [self.cluster.put("k", "lost")["revision"]]
        for words in (("import", "-"), ("restore", self.backup), self.recover, ("import", "-")):
            self.rebuild(*words, stdin=export)
            revisions.append(self.cluster.put("k", "lost")["revision"])
        self.assertEqual(revisions, sorted(set(revisions)))
        self.assertLess(revisions[-1], 10**14)

    def test_an_import_has_version_6_although_version_4_is_requested(self):
        value = b"x" * 100_000
        self.ok("put", "large", "-", stdin=value)
        export = self.ok("export").out
        refused = self.cluster.cairn("import", "-", "--cluster-version", "3", "--out", self.out,
                                     stdin=export)
        self.assertEqual((refused.code, self.out.exists()), (2, False), refused)
        self.rebuild("import", "-", "--cluster-version", "4", stdin=export)
        self.assertEqual(self.cluster.status()["cluster_version"], 6)
        self.assertEqual(self.cluster.get("large"), value)
        self.cluster.stop()
        self.ok("verify", self.cluster[1].data)

    def test_restored_blocks_bypass_the_log_of_rocksdb(self):
        value = b"x" * 100_000
        self.ok("put", "large", "-", stdin=value)
        self.ok("restore", "-", "--out", self.out, stdin=self.ok("backup", "-").out)
        logs = b"".join(log.read_bytes() for log in self.out.glob("node1/ledger/*.log"))
        self.assertTrue(logs and value[:1000] not in logs)
        self.ok("verify", self.out / "node1")


class RestoreEras(_RestoreCase):
    def test_an_old_node_stays_out_and_an_empty_one_joins(self):
        cluster = self.cluster
        for number in range(10):
            cluster.put("lost", str(number))
        cluster.settle()
        made = self.restore(ids=(1, 2))
        cluster.start(3)
        for node_id in (1, 2):
            cluster[node_id].says("node 3 at .* is of the first era.*they refuse each other")
        cluster[3].says(f"is of era {made['hash']}, and this node of the first era")
        cluster.put("new", "1")
        self.assertIsNone(cluster.get("lost"))
        wait_until("status warns", lambda: "DIFFERENT ERAS" in cluster.cairn("status").text)
        self.assertEqual(cluster.cairn("status").code, 6)

        cluster.kill(3)
        shutil.rmtree(cluster[3].data)
        cluster.start(3)
        wait_until("a block readmits node 3", lambda: "readmit: node 3" in self.ok("chain").text)
        cluster.settle()
        # The era outlasts a salvage, and the loss of the whole ledger.
        cluster.kill(2, 3)
        (cluster[2].data / "salvage").write_text("a test asks for it\n")
        shutil.rmtree(cluster[3].data / "ledger")
        cluster.start(2, 3)
        self.assertEqual([node["era"] for node in cluster.settle()], [made["hash"]] * 3)
        cluster.stop()
        cluster.verify_all()


class RestoreInput(_RestoreCase):
    def assert_nothing_is_made(self, done, code, words):
        self.assertEqual(done.code, code, done)
        self.assertIn(words, done.err)
        self.assertEqual(list(self.out.parent.glob("restored*")), [])

    def test_a_series_is_restored_to_a_point_and_a_bad_one_not_at_all(self):
        cluster = self.cluster
        good = cluster.put("k", "good")
        cluster.put("k", "bad")
        later = cluster.directory / "later"
        self.ok("backup", later, "--after", self.backup)
        whole = later.read_bytes()
        broken = cluster.directory / "broken"
        for content in (whole[:-1], whole[:300] + bytes([whole[300] ^ 1]) + whole[301:]):
            broken.write_bytes(content)
            done = cluster.cairn("restore", self.backup, broken, "--out", self.out)
            self.assert_nothing_is_made(done, 6, str(broken))
        done = cluster.cairn("restore", later, self.backup, "--out", self.out)
        self.assert_nothing_is_made(done, 6, str(later))
        done = cluster.cairn("restore", self.backup, "--out", cluster[1].data)
        self.assert_nothing_is_made(done, 2, "already exists")

        text = self.ok("restore", "-", "--out", self.out, stdin=self.backup.read_bytes()).text
        self.assertRegex(text, rf"^restored to slot \d+, revision {self.kept['revision']}, ")
        self.assertRegex(text, r"\n  --accept-recovery \d+:[0-9a-f]{64}\n")
        self.assertRegex(text, r"Backups from cron fail until .*\n.* without --after")
        shutil.rmtree(self.out)
        self.restore(self.backup, later, "--at-revision", str(good["revision"]))
        self.assertEqual(cluster.get("k"), b"good")

    def test_the_backup_of_an_idle_cluster_covers_the_time_until_it_was_made(self):
        self.cluster.put("k", "last")
        idle = int(time.time()) + 1
        wait_until("that second begins", lambda: time.time() > idle)
        later = self.cluster.directory / "later"
        self.ok("backup", later)
        self.restore(later, "--at-time", time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(idle)))
        self.assertEqual(self.cluster.get("k"), b"last")

    def test_a_point_that_the_backup_lacks_and_a_directory_in_the_way_are_named(self):
        cluster = self.cluster
        words = ("restore", self.backup, "--out", self.out)
        for option in ("--at", "--at-revision"):
            self.assert_nothing_is_made(cluster.cairn(*words, option, "0"), 2,
                                        f"{option}: ")
            self.assert_nothing_is_made(cluster.cairn(*words, option, "99"), 2, "before that point")
        self.assert_nothing_is_made(cluster.cairn(*words[:3], ""), 2, "the value is empty")
        self.assert_nothing_is_made(cluster.cairn(*words, "--at-time", "2100-01-01T00:00:00Z"), 2,
                                    "omit --at-time")
        self.assertIs(self.ok(*words, "--json").json["ends_early"], False)

        partial = self.out.rename(cluster.directory / "restored.partial")
        done = cluster.cairn(*words)
        self.assertEqual((done.code, "node1 is in the way" in done.err), (2, True), done)
        self.ok("verify", partial / "node1")

    def test_a_kill_leaves_nothing_that_opens_and_the_next_try_succeeds(self):
        cluster = self.cluster
        words = ("restore", "-", "--out", self.out)
        waiting = cluster.start_client(*words, stdin=subprocess.PIPE)
        waiting.stdin.write(self.backup.read_bytes())
        waiting.stdin.flush()  # It waits for the end of its input.
        partial = cluster.directory / "restored.partial"
        wait_until("it makes the directories", (partial / "node1" / "state").exists)
        second = cluster.cairn("restore", self.backup, "--out", self.out)
        self.assertEqual((second.code, "another command" in second.err), (2, True), second)
        waiting.kill()
        waiting.communicate()
        self.assertFalse(self.out.exists())
        for words in (("verify",), ("server", "1", "--data")):
            done = cluster.cairn(*words, partial / "node1")
            self.assertEqual((done.code, "is incomplete" in done.err), (2, True), done)
        self.ok("restore", self.backup, "--out", self.out)
        self.assertFalse(partial.exists())

    def test_a_disk_without_room_gets_nothing(self):
        try:
            disk = small_disk.SmallDisk(self.cluster.directory / "disk", 56)
        except small_disk.Forbidden as why:
            self.skipTest(str(why))
        self.addCleanup(disk.unmount)
        for number in range(4):
            self.ok("put", f"large{number}", "-", stdin=b"x" * 1_000_000)
        backup = self.ok("backup", "-").out
        self.out = disk.path / "restored"
        done = self.cluster.cairn("restore", "-", "--out", self.out, stdin=backup)
        self.assert_nothing_is_made(done, 1, "Name another directory with --out")
