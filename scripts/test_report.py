#!/usr/bin/env python3
"""Counts the test cases in ctest's JUnit files, and lists what was skipped and what failed.

    scripts/test_report.py RESULTS.xml...

ctest itself counts only jobs, and one job may run hundreds of test cases or seeds.
With CAIRN_FAIL_ON_SKIP=1, as in CI, a skipped test fails the run.
"""

import os
import re
import sys
from collections import Counter, defaultdict
from xml.etree import ElementTree

GROUPS = {"unit": "unit tests", "sim": "simulator seeds", "process": "process tests",
          "check": "other checks", "asan": "under ASan", "tsan": "under TSan"}
# These groups repeat the unit tests, and skip only what can't work under a sanitizer.
SANITIZERS = ("asan", "tsan")
EXCERPT_LINES = 12


def last_number(pattern: str, output: str) -> int:
    found = re.findall(pattern, output, re.MULTILINE)
    return int(found[-1]) if found else 0


def count_cases(output: str, job_passed: bool) -> Counter[str]:
    """Reads the closing lines of GoogleTest, unittest or cairn-sim. Any other job is one case."""
    if total := last_number(r"^\[=+\] (\d+) tests? from", output):
        skipped = last_number(r"^\[ +SKIPPED +\] (\d+) test", output)
        failed = total - skipped - last_number(r"^\[ +PASSED +\] (\d+) test", output)
    elif re.search(r"(?m)^Ran \d+ tests? in", output):
        total = last_number(r"^Ran (\d+) tests? in", output)
        skipped = last_number(r"^(?:OK|FAILED) \(.*skipped=(\d+)", output)
        failed = len(set(re.findall(r"(?m)^(?:FAIL|ERROR): (\w+) \(", output)))
    else:
        total, skipped, failed = last_number(r"^(\d+) runs?: ", output) or 1, 0, 0
    # A job can fail outside its test cases, for example with a leak or a timeout.
    failed = 0 if job_passed else max(failed, 1)
    return Counter(passed=max(total - skipped - failed, 0), failed=failed, skipped=skipped)


def failure_lines(output: str) -> list[str]:
    """Names each failed test with the first lines of its failure. If no test is named, as after a
    crash, returns the end of the output."""
    gtest = r"(?ms)^((?:\S+|unknown file): Failure$.*?)^\[  FAILED  \] ([^\s,]+)"
    unittest = r"(?ms)^(?:FAIL|ERROR): ([^\n]+).*?^-{70}\n(.*?)^[-=]{70}$"
    tests = [(name, text.splitlines()[:EXCERPT_LINES]) for text, name in re.findall(gtest, output)]
    for name, text in re.findall(unittest, output):
        # A traceback has the failed line and the message at its end.
        tests.append((name, text[max(text.rfind('  File "'), 0):].splitlines()[:EXCERPT_LINES]))
    lines = []
    for name, excerpt in tests or [("The output ends with", output.splitlines()[-EXCERPT_LINES:])]:
        lines += [f"    {name}:", *(f"      {line[:300]}" for line in excerpt if line)]
    return lines


def skip_reasons(output: str) -> list[str]:
    unittest = re.findall(r"(?m)skipped ['\"](.{0,150}).*['\"]$", output)
    gtest = re.findall(r"(?m)^\S.*: Skipped\n(.{1,150})", output)
    return sorted({*unittest, *gtest})


def describe(counts: Counter[str]) -> str:
    return ", ".join(f"{counts[outcome]} {outcome}" for outcome in ("passed", "failed", "skipped"))


def main(paths: list[str]) -> int:
    groups: defaultdict[str, Counter[str]] = defaultdict(Counter)
    failures = []
    print()
    for job in (job for path in paths for job in ElementTree.parse(path).iter("testcase")):
        name, output = job.attrib["name"], job.findtext("system-out", "")
        counts = count_cases(output, job.get("status") == "run")
        if job.find("skipped[@message='SKIP_RETURN_CODE=77']") is not None:
            counts = Counter(skipped=1)
        groups[name.split(".")[0]] += counts
        if counts["skipped"]:
            print(f"Skipped in {name}: {'; '.join(skip_reasons(output)) or counts['skipped']}")
        if counts["failed"]:
            failures.append((name, output))
    if failures:
        print("These jobs failed; their output is above. To run one by itself:")
    for name, output in failures:
        print(f"  ctest --test-dir build -C all --output-on-failure -R '^{name}$'")
        print(*failure_lines(output), sep="\n")
    for group, title in GROUPS.items():
        if group in groups:
            print(f"{title:16} {describe(groups[group])}")
    print(f"Total: {describe(sum(groups.values(), Counter()))}")
    if os.environ.get("CAIRN_FAIL_ON_SKIP") == "1" and any(
            counts["skipped"] for group, counts in groups.items() if group not in SANITIZERS):
        print("FAILED: this run must skip no test (CAIRN_FAIL_ON_SKIP=1). "
              "Provide what the skipped tests above need, and run it again.")
        return 1
    return 1 if failures or not groups else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
