"""The scripts that run the checks never report a check as passed that did not pass."""

import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

from harness.cluster import PATIENCE, wait_until

ROOT = pathlib.Path(__file__).resolve().parents[2]
# Logs its command line, and fails or blocks if that matches the file `failing` or `blocking`.
STUB = """#!/bin/bash
line="$(basename "$0" .sh) $*"
echo "$line" >>ran
[[ $1 != --list ]] || seq 4
if grep -qf blocking <<<"$line"; then touch blocked; cat; fi
! grep -qf failing <<<"$line"
"""
SIMULATOR = """#!/bin/bash
echo "$5 $(nice) $$" >>batches
[[ ! -e slow-seeds ]] || exec sleep 600
if grep -qxf bad-seeds <<<"$5"; then echo "FAILED seed $5"; exit 1; fi
sleep 0.1
echo "$3 runs: ok"
"""


class _InAFolder(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(" with space")))

    def write(self, name, text):
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(text)

    def execute(self, *args, code=0):
        done = subprocess.run(args, cwd=self.folder, text=True, timeout=PATIENCE, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout


class ReleaseScript(_InAFolder):
    """Runs the real script and its real list of parts, with stubs for the commands of the parts."""

    def setUp(self):
        super().setUp()
        shutil.copytree(ROOT / "scripts/lib", self.folder / "scripts/lib")
        self.write("scripts/lib/test_lib.sh", "source scripts/lib/lib.sh\n"
                   "ensure_packages() { :; }\nbuild_quietly() { :; }\n"
                   'run_tests() { scripts/test.sh "$@"; }\nETCD=etcd\n')
        self.write("docs/benchmarks.md", (ROOT / "docs/benchmarks.md").read_text())
        for file in (*ROOT.glob("tests/acceptance/*.py"), *ROOT.glob("tests/sim/mutants/*.patch")):
            self.write(file.relative_to(ROOT), "")
        for name in ("failing", "blocking", "bad-seeds"):
            self.write(name, "")
        script = (ROOT / "scripts/release.sh").read_text()
        script = script.replace("alone_seconds=600", "alone_seconds=1").replace(' 10000"', ' 100"')
        script = script.replace("nice -n 19", "nice -n 1")  # A busy machine starves the lowest.
        stubs = {file.relative_to(ROOT): STUB for file in ROOT.glob("scripts/*.sh")}
        for name, text in {**stubs, "scripts/release.sh": script,
                           "build/cairn-sim": SIMULATOR}.items():
            self.write(name, text)
            (self.folder / name).chmod(0o755)

    def lines(self, name):
        return (self.folder / name).read_text().splitlines()

    def commands_run_by(self, *args, code=0):
        self.write("ran", "")
        self.write("batches", "")
        self.output = self.execute("scripts/release.sh", *args, code=code)
        self.seeds = [line.split()[0] for line in self.lines("batches")]
        return self.lines("ran")

    def test_the_default_parts_run_in_order_and_all_adds_the_others(self):
        self.assertEqual(self.commands_run_by("--status", code=1), [])
        default = "\n".join(self.commands_run_by())
        self.assertRegex(default, "^build \n.*put,get.*\n.*door.*\n.*kubernetes.*\n.*failover.*\n"
                         ".*value-size 100000.*\ntest heavy\n(acceptance \\w+\n)+"
                         "crash_loop 50\ndrill all\ntest asan clang-tidy\ntest tsan$")
        self.assertIn("\nacceptance upgrade\n", default)
        self.assertIn(f"\n{100 * len(self.seeds)} seeds passed", self.output)
        self.assertLess(len(self.seeds), 500, "the time limit must end the seeds")
        self.assertEqual({int(line.split()[1]) for line in self.lines("batches")},
                         {min(os.nice(0) + 1, 19)})
        self.assertEqual(self.commands_run_by("--status"), [])
        others = self.commands_run_by("--all")
        self.assertLessEqual({"acceptance arm64", "crash_loop 200",
                              "soak 10", "fuzz 10 4"}, set(others))
        self.assertNotIn("test heavy", others)
        self.assertNotRegex(self.output, "open:|optional:")

    def test_a_failed_part_stays_open_and_a_fix_reopens_no_other_part(self):
        self.write("failing", "heavy")
        self.assertIn("test tsan", self.commands_run_by(code=1))
        self.assertRegex(self.output, "heavy +open: failed")
        self.write("failing", "")
        self.assertEqual(self.commands_run_by(), ["test heavy"])
        self.assertEqual(self.commands_run_by(), [])
        self.assertIn("NOTHING RAN", self.output)
        self.assertEqual(self.commands_run_by("--reset"), [])
        self.assertIn("test tsan", self.commands_run_by())

    def test_a_named_part_runs_again_and_can_lose_its_pass(self):
        self.commands_run_by()
        self.assertEqual(self.commands_run_by("drills", "soak"), ["drill all", "soak 10"])
        self.write("failing", "soak")
        self.assertEqual(self.commands_run_by("soak", code=1), ["soak 10"])
        self.commands_run_by("--status", code=1)

    def test_a_prefix_selects_its_parts_with_new_seeds_each_time(self):
        self.commands_run_by("seeds")
        earlier = self.seeds
        self.commands_run_by("seeds-1")
        self.assertEqual(len({*earlier, *self.seeds}), 11)

    def test_a_failing_seed_fails_every_run_until_it_is_fixed(self):
        self.write("bad-seeds", ".*")
        self.assertIn("test tsan", self.commands_run_by(code=1))
        self.assertIn("FAILED seed", self.output)
        self.write("bad-seeds", bad := self.seeds[0])
        self.assertEqual(self.commands_run_by(code=1), [])
        self.write("bad-seeds", "")
        self.commands_run_by("timed-seeds")
        self.assertIn(bad, self.seeds)

    def test_an_interrupt_ends_the_seeds_and_the_next_run_resumes(self):
        for name, text in (("blocking", "drill"), ("slow-seeds", ""), ("batches", "")):
            self.write(name, text)
        with subprocess.Popen(["env", "--default-signal=INT", "scripts/release.sh"],
                              cwd=self.folder, start_new_session=True, stdin=subprocess.PIPE,
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as first:
            wait_until("the drills start", (self.folder / "blocked").exists)
            wait_until("the seeds start", lambda: self.lines("batches"))
            self.assertIn("another run", self.execute("scripts/release.sh", "--reset", code=1))
            os.killpg(first.pid, signal.SIGINT)
        self.assertEqual(first.returncode, 130)
        for line in self.lines("batches"):
            # A process that has ended has no working directory, even as a zombie.
            wait_until("the seeds end", lambda: not os.path.exists(f"/proc/{line.split()[2]}/cwd"))
        self.write("blocking", "")
        (self.folder / "slow-seeds").unlink()
        self.assertEqual(self.commands_run_by(),
                         ["drill all", "test asan clang-tidy", "test tsan"])
        self.assertTrue(self.seeds)

    def test_an_unknown_part_runs_nothing(self):
        self.assertEqual(self.commands_run_by("heavy", "fuz", code=1), [])
        self.assertIn("no part 'fuz'", self.output)


class TestReports(_InAFolder):
    def test_the_report_counts_cases_and_names_every_failed_job(self):
        self.write("cases.py", "import unittest\nclass Cases(unittest.TestCase):\n"
                   "  def test_a(self): pass\n  def test_b(self): self.fail()\n"
                   "  def test_c(self): self.skipTest('no disk')\n")
        self.write("leak.sh", "echo '[==========] 7 tests from 2 test suites ran.'\n"
                   "echo '[  PASSED  ] 7 tests.'; exit 1")
        self.write("CTestTestfile.cmake",
                   f'add_test(process.Cases "{sys.executable}" -m unittest -v cases)\n'
                   "add_test(unit.leak sh leak.sh)\nadd_test(check.missing ./missing)\n")
        self.execute("ctest", "--output-junit", "results.xml", code=8)
        report = self.execute(ROOT / "scripts/test_report.py", "results.xml", code=1)
        for text in ("Total: 7 passed, 3 failed, 1 skipped", "process.Cases: no disk",
                     "^process.Cases$", "^unit.leak$", "^check.missing$"):
            self.assertIn(text, report)

    def test_skips_are_listed_and_fail_only_a_run_that_forbids_them(self):
        self.write("cases.py", "import tools, unittest\nclass Cases(unittest.TestCase):\n"
                   "  def test_a(self): tools.require('no-such-tool')\n"
                   "  def test_b(self): tools.require_permitted('false')\n"
                   "  def test_c(self): tools.require_permitted('env')\n")
        shutil.copy(ROOT / "tests/harness/tools.py", self.folder)
        self.write("gtest", "a.cc:7: Skipped\nneeds root\n[======] 1 test from 1 test suite ran.\n"
                   "[  PASSED  ] 0 tests.\n[  SKIPPED ] 1 test.\n")
        self.write("lint.sh", "echo \"skipped 'no linter'\"; exit 77")
        self.write("CTestTestfile.cmake",
                   f'add_test(process.a "{sys.executable}" -m unittest -v cases)\n'
                   "add_test(unit.a cat gtest)\nadd_test(asan.a cat gtest)\n"
                   "add_test(check.a sh lint.sh)\n"
                   "set_tests_properties(check.a PROPERTIES SKIP_RETURN_CODE 77)\n")
        report = (ROOT / "scripts/test_report.py", "results.xml")
        for job, listed, code in (
                ("process.a", "no-such-tool is not installed; the system forbids false: ", 1),
                ("unit.a", "needs root", 1), ("check.a", "no linter", 1),
                ("asan.a", "needs root", 0)):
            self.execute("ctest", "-R", job, "--output-junit", "results.xml")
            self.assertIn(f"Skipped in {job}: {listed}\n",
                          self.execute("env", "CAIRN_FAIL_ON_SKIP=", *report))
            self.execute("env", "CAIRN_FAIL_ON_SKIP=1", *report, code=code)

    def test_the_report_quotes_each_failure_without_the_output_around_it(self):
        self.write("cases.py", "import unittest\nclass Cases(unittest.TestCase):\n"
                   "  def test_a(self): self.assertEqual(1, 2)\n  def test_b(self): {}['key']\n")
        noise = "noise\n" * 50
        self.write("gtest",
                   f"{noise}a.cc:7: Failure\nActual: 5\n[  FAILED  ] A.First (1 ms)\n{noise}"
                   f"unknown file: Failure\nbad_alloc\n[  FAILED  ] A.Second (1 ms)\n{noise}")
        self.write("CTestTestfile.cmake",
                   f'add_test(process.Cases "{sys.executable}" -m unittest -v cases)\n'
                   'add_test(unit.a sh -c "cat gtest && false")\n'
                   'add_test(unit.crash sh -c "echo last words && false")\n')
        self.execute("ctest", "--output-junit", "results.xml", code=8)
        report = self.execute(ROOT / "scripts/test_report.py", "results.xml", code=1)
        self.assertRegex(report, "(?s)test_b.*KeyError.*test_a.*1 != 2.*A.First.*a.cc:7.*Actual: 5"
                                 ".*A.Second.*bad_alloc.*last words")
        self.assertNotIn("noise", report)

    def test_the_shards_of_seeds_must_together_reach_every_situation(self):
        self.write("1", "  2 crash (in 1 of the runs)\n  0 wipe (in 0 of the runs)\n")
        self.write("2", "  0 crash (in 0 of the runs)\n  1 wipe (in 1 of the runs)\n")
        check = (sys.executable, ROOT / "tests/sim/check_situations.py")
        self.execute(*check, "1", "2")
        self.assertIn("wipe", self.execute(*check, "1", code=1))
