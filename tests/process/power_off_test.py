"""`cairn dev power-off`, and the record of writes that shows what it has lost."""

import os
import pathlib
import signal
import subprocess
import tempfile

from harness.case import ProcessTest
from harness.cluster import (COMMAND_TIMEOUT, PATIENCE, PROGRAM, clean_environment,
                             die_with_the_tests, run_cairn, wait_until)
from process.readme_test import EXERCISES, steps_of, words_alone

ROUNDS = int(os.environ.get("CAIRN_POWER_CUTS", "5"))


class _DevTest(ProcessTest):
    def begin(self, nodes):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.record = self.folder / "writes"
        self.environment = clean_environment(CAIRN_CONFIG=self.folder / "cluster.toml",
                                             CAIRN_TIMEOUT=COMMAND_TIMEOUT,
                                             XDG_STATE_HOME=self.folder / "state")
        self.cairn("dev", self.folder, "--background", "--nodes", nodes, "--owner", os.getpid())
        self.addCleanup(run_cairn, "dev", "stop", environment=self.environment)

    def cairn(self, *words, code=0):
        done = run_cairn(*map(str, words), environment=self.environment)
        self.assertEqual(done.code, code, done)
        return done

    def start_load(self, *words):
        self.record.unlink(missing_ok=True)
        load = self.enterContext(subprocess.Popen(
            [PROGRAM, "bench", "--record", self.record, "--seconds", "1h", *words],
            env=self.environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
            preexec_fn=die_with_the_tests))
        self.addCleanup(load.kill)
        wait_until("the load has begun", self.record.exists)
        self.prefix = self.record.read_text().split()[1]
        return load

    def await_writes(self, count=100):
        def stored():
            return int(self.cairn("get", self.prefix, "--prefix", "--count").text)

        goal = stored() + count
        wait_until("the load writes", lambda: stored() >= goal)

    def stop_load(self, load, number=signal.SIGTERM):
        load.send_signal(number)
        self.assertEqual(load.wait(PATIENCE), 0)


class PowerOff(_DevTest):
    def test_power_cuts_of_all_nodes_under_one_load_lose_nothing(self):
        """CAIRN_POWER_CUTS sets their number."""
        self.begin(3)
        load = self.start_load("--value-size", "2000", "--rate", "2000")
        for _ in range(ROUNDS):
            self.await_writes()
            self.assertEqual(self.cairn("dev", "power-off", "all").err.count("is powered off"), 3)
            self.cairn("dev", "start")
        self.await_writes()
        self.stop_load(load)
        verdict = self.cairn("verify", self.record, "--json").json
        self.assertGreater(verdict["acknowledged"], 50 * ROUNDS)
        self.assertEqual([node["compared"] for node in verdict["nodes"]], [True] * 3)
        self.assertEqual(list(self.folder.glob("node?/quarantine/*")), [])
        self.cairn("verify", "--cluster", "--full")

    def test_a_majority_that_pretends_to_sync_loses_writes_and_verify_names_each(self):
        self.begin(3)
        for node in (1, 2):
            self.cairn("fault", "fakeSync", node, "on")
        load = self.start_load("--value-size", "300000")
        self.await_writes(300)  # The ledgers replace their logs by tables meanwhile.
        self.cairn("dev", "kill", 1)
        self.assertRegex(self.cairn("dev", "power-off", "1,2", 3).err,
                         r"node 1 .* unsynced bytes of its ledger")
        self.stop_load(load)
        self.cairn("dev", "start", 1, 2)
        verdict = self.cairn("verify", self.record, "--json", code=6).json
        lines = [line.split() for line in self.record.read_text().splitlines()]
        self.assertEqual(verdict["cluster"]["lost"],
                         sorted(words[1] for words in lines if words[0] == "acknowledged"))

    def test_what_a_disk_holds_when_its_fault_ends_is_durable(self):
        self.begin(1)
        for value, end in enumerate((("fault", "heal"), ("dev", "restart"))):
            self.cairn("fault", "fakeSync", 1, "on")
            self.assertIn("pretends to sync", self.cairn("status").text)
            self.cairn("put", "k", value)
            self.cairn(*end)
            self.cairn("dev", "power-off", 1)
            self.cairn("dev", "start", "all")
            self.assertEqual(self.cairn("get", "k").text.strip(), str(value))

    def test_it_discards_nothing_that_it_cannot_know_as_unsynced(self):
        self.begin(1)
        for words in ((), (2,), (1, 2), ("none",)):
            self.cairn("dev", "power-off", *words, code=2)
        self.assertIsNotNone(self.cairn("dev", "status", "--json").json["nodes"][0]["pid"])
        backup = self.folder / "node1/my.backup"
        self.cairn("backup", backup)
        self.cairn("dev", "power-off", 1)
        self.cairn("verify", backup)
        copied = self.folder / "node1/ledger/copied"
        copied.write_text("by the user")
        self.assertIn("another process", self.cairn("dev", "power-off", 1, code=1).err)
        self.assertEqual(copied.read_text(), "by the user")

        config = self.folder / "cluster.toml"
        text = config.read_text()
        config.write_text(text.replace("allow_faults = true", "allow_faults = false"))
        self.cairn("dev", "start")
        self.cairn("put", "color", "green")
        self.cairn("dev", "power-off", "all", code=7)
        self.assertEqual(list(self.folder.glob("dev.synced/*")), [])
        config.write_text(text)
        self.assertIn("not recorded", self.cairn("dev", "power-off", "all", code=1).err)

    def test_the_journal_keeps_no_pruned_value_and_ends_with_the_cluster(self):
        self.begin(1)
        secret = os.urandom(16).hex()
        self.cairn("put", "k", secret)
        self.cairn("dev", "restart")

        def holders():
            return subprocess.run(["grep", "-rl", secret, self.folder / "dev.synced"],
                                  stdout=subprocess.PIPE, check=False).stdout

        self.cairn("del", "k")
        self.assertTrue(holders())
        self.cairn("prune", "--yes")
        self.assertEqual(holders(), b"")
        self.cairn("dev", "stop")
        self.assertFalse((self.folder / "dev.synced").exists())

    def test_the_exercise_ends_as_its_text_says(self):
        self.begin(5)
        path = f"{pathlib.Path(PROGRAM).parent}:{self.environment['PATH']}"
        steps = steps_of(EXERCISES.read_text("utf-8"), "## A power cut")
        self.assertEqual([shown for _, shown in steps].count(["green"]), 2)
        for command, shown in steps:
            said = subprocess.run(["bash", "-ec", command], env={**self.environment, "PATH": path},
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                  check=True).stdout
            self.assertEqual(words_alone(said), words_alone("\n".join(shown)), command)


class RecordedWrites(_DevTest):
    def test_each_difference_between_the_record_and_the_store_fails(self):
        self.begin(1)
        self.cairn("bench", "--record", self.record, "--seconds", "0.5")
        self.cairn("verify", self.record)
        lines = self.record.read_text().splitlines()
        gone, changed, twice = sorted(line.split()[1] for line in lines[1:4])
        extra = lines[0].split()[1] + "9999999990"
        value = self.cairn("get", twice, "--raw").out
        self.cairn("del", gone)
        self.cairn("put", changed, "other")
        self.cairn("put", extra, "refused")
        done = run_cairn("put", twice, "-", stdin=value, environment=self.environment)
        self.assertEqual(done.code, 0, done)
        verdict = self.cairn("verify", self.record, "--json", code=6).json
        for state in (verdict["cluster"], *verdict["nodes"]):
            self.assertEqual((state["lost"], state["wrong"]), ([gone], [changed, twice, extra]))

    def test_a_record_that_proves_nothing_fails_and_a_resaved_one_passes(self):
        self.begin(1)
        load = self.start_load()
        self.await_writes()
        self.stop_load(load, signal.SIGHUP)
        whole = self.record.read_text()
        lines = whole.splitlines(keepends=True)
        for text, code in (("\ufeff" + whole.replace("\n", " \r\n") + "\r\n", 0), ("", 6),
                           ("".join(lines[:-1]), 6), ("".join(lines[:1] + lines[2:]), 6),
                           (whole + whole, 6), (lines[0] + "end 0\n", 3)):
            self.record.write_bytes(text.encode())
            self.cairn("verify", self.record, code=code)

        self.record.write_text(whole)
        killed = subprocess.Popen([PROGRAM, "bench", "--record", self.record, "--seconds", "1h"],
                                  env=self.environment, preexec_fn=die_with_the_tests)
        wait_until("the older record is gone", lambda: self.record.read_text() != whole)
        killed.kill()
        killed.wait()
        self.assertIn("unfinished", self.cairn("verify", self.record, code=6).err)

    def test_the_load_waits_for_a_cluster_that_is_down_and_verify_misses_no_node(self):
        self.begin(3)
        self.cairn("dev", "kill", 1, 2, 3)
        self.cairn("bench", "--record", self.record, "--seconds", "0.3", code=4)
        self.cairn("verify", self.record, code=3)
        load = self.start_load("--rate", "500")
        self.cairn("dev", "start", 1, 2)
        self.await_writes()
        self.stop_load(load)
        self.assertIn("node 3 could not be compared",
                      self.cairn("verify", self.record, "--timeout", 3, code=8).err)
        self.cairn("dev", "kill", 2)
        self.cairn("verify", self.record, "--timeout", 1, code=4)
