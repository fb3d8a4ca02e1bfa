"""`cairn crashtest` finds the bug of each application in tests/crashtest at one point, and passes
the correct twin there. tests/acceptance/crashtest.py runs all points, and the applications that
need Go or npm."""

import concurrent.futures
import shlex

from harness.cluster import PATIENCE, run_cairn
from harness.crash_corpus import CORPUS
from harness.crashtest_case import CrashtestCase
from harness.tools import require

# The points mostly wait, so several can share a processor.
CONCURRENT_POINTS = 8


class CrashtestCorpus(CrashtestCase):
    def run_point(self, application, mode):
        waits = mode == "buggy" and (application.hangs or application.is_service)
        timeout = ["--timeout", "20s"] if waits else []
        words = application.words(mode, "--json", *timeout, *shlex.split(application.point))
        return run_cairn("crashtest", *words, environment=self.environment, cwd=self.folder,
                         patience=5 * PATIENCE)

    def test_each_fault_finds_its_bug_and_passes_the_correct_twin(self):
        # The applications that hang take longest, so they start first.
        applications = sorted((each for each in CORPUS if each.point),
                              key=lambda each: not (each.hangs or each.is_service))
        for application in applications:
            require(application.tool)
        self.environment["ETCDCTL_COMMAND_TIMEOUT"] = "5s"  # An outage must outlast it.
        with concurrent.futures.ThreadPoolExecutor(CONCURRENT_POINTS) as pool:
            runs = {(application, mode): pool.submit(self.run_point, application, mode)
                    for application in applications for mode in ("buggy", "correct")}
        for (application, mode), run in runs.items():
            with self.subTest(application.file, mode=mode):
                done = run.result()
                self.assertEqual(done.code, 3 if mode == "buggy" else 0, done)
                point = done.json["points"][-1]
                if mode == "buggy":
                    self.assertTrue(application.is_exposed_by(point), done)
                else:
                    self.assertEqual(point["result"], "passed", done)
        self.assertEqual(self.processes(), [])
