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
from harness.tools import require

ROOT = pathlib.Path(__file__).resolve().parents[2]
AUTHOR = ("-c", "user.name=test", "-c", "user.email=test@example.invalid")
PARTS = """
part unit-1 "source one/command; echo unit-1 >>ran" one
part unit-2 "source two/command; echo unit-2 >>ran" two
part last "echo last >>ran" one two
"""


class _InAFolder(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(" with space")))

    def write(self, name, text):
        (self.folder / name).parent.mkdir(exist_ok=True)
        (self.folder / name).write_text(text)

    def execute(self, *args, code=0):
        done = subprocess.run(args, cwd=self.folder, text=True, timeout=PATIENCE, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout


class ReleaseScript(_InAFolder):
    def setUp(self):
        super().setUp()
        shutil.copytree(ROOT / "scripts", self.folder / "scripts")
        self.write("scripts/release_parts.sh", PARTS)
        self.write("one/command", "true")
        self.write("two/command", "true")
        self.write("tests/README.md", "")
        self.write(".gitignore", "/build\n/ran\n")
        self.execute(require("git"), "init")
        self.commit()

    def commit(self):
        self.execute("git", "add", ".")
        self.execute("git", *AUTHOR, "commit", "--no-gpg-sign", "--no-verify", "-m", "test")

    def parts_run_by(self, *args, code=0):
        self.write("ran", "")
        self.output = self.execute("scripts/release.sh", *args, code=code)
        return (self.folder / "ran").read_text().split()

    def test_a_part_runs_again_only_after_a_change_of_its_inputs(self):
        self.assertEqual(self.parts_run_by("--status", code=1), [])
        self.assertEqual(self.parts_run_by("unit"), ["unit-1", "unit-2"])
        self.assertIn("Still open: 1 of 3", self.output)
        self.assertEqual(self.parts_run_by(), ["last"])
        self.assertEqual(self.parts_run_by("--status"), [])
        self.write("two/untracked", "")
        self.assertEqual(self.parts_run_by(), ["unit-2", "last"])
        self.commit()
        self.assertEqual(self.parts_run_by(), [])
        (self.folder / "two/untracked").unlink()
        self.assertEqual(self.parts_run_by(), ["unit-2", "last"])

    def test_a_new_clone_continues_from_the_committed_records(self):
        self.parts_run_by("unit")
        self.commit()
        self.execute("git", "clone", ".", "build/clone")
        self.folder /= "build/clone"
        self.assertEqual(self.parts_run_by(), ["last"])

    def test_the_records_of_two_branches_merge(self):
        shutil.copy(ROOT / ".gitattributes", self.folder)
        self.parts_run_by()
        self.write("one/new", "")
        self.write("two/new", "")
        self.commit()
        self.execute("git", "branch", "other")
        self.parts_run_by("unit-1")
        self.commit()
        self.execute("git", "checkout", "other")
        self.parts_run_by("unit-2")
        self.commit()
        self.execute("git", *AUTHOR, "merge", "--no-gpg-sign", "--no-edit", "-")
        self.assertEqual(self.parts_run_by(), ["last"])

    def test_a_record_is_not_an_input_and_not_an_uncommitted_change(self):
        self.write("scripts/release_parts.sh", 'part a "echo a >>ran" .\npart b "echo b >>ran" .')
        self.commit()
        self.assertEqual(self.parts_run_by(), ["a", "b"])
        self.assertIn("Still open: 0 of 2", self.output)
        self.assertNotIn("dirty", self.output)
        self.write("one/command", "changed")
        self.assertEqual(self.parts_run_by(), ["a", "b"])
        self.assertRegex(self.output, r"b +passed at \w+-dirty")

    def test_a_failed_part_stays_open_and_the_later_parts_run(self):
        self.write("one/command", "false")
        self.assertEqual(self.parts_run_by(code=1), ["unit-2", "last"])
        self.assertRegex(self.output, "unit-1 +open: failed")

    def test_a_part_stays_open_if_its_inputs_change_while_it_runs(self):
        self.write("one/command", "touch one/new")
        self.parts_run_by("unit-1", code=1)
        self.assertIn("Still open: 3 of 3", self.output)

    def test_an_interrupted_run_resumes_at_its_unfinished_part(self):
        self.write("two/command", "[[ -e started ]] || { touch started; cat; }")
        with subprocess.Popen(["scripts/release.sh"], cwd=self.folder, start_new_session=True,
                              stdin=subprocess.PIPE, stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL) as first:
            wait_until("the second part starts", (self.folder / "started").exists)
            self.parts_run_by(code=1)
            self.assertIn("another run", self.output)
            os.killpg(first.pid, signal.SIGTERM)
        self.assertEqual(first.returncode, 130)
        self.assertEqual(self.parts_run_by(), ["unit-2", "last"])

    def test_an_unknown_part_runs_nothing(self):
        self.assertEqual(self.parts_run_by("last", "uni", code=1), [])
        self.assertIn("no part 'uni'", self.output)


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
