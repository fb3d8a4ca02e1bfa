#!/usr/bin/env python3
"""Runs clang-tidy over the sources, and over the C++ files that tests/ has gained since TESTS_BASE.

    scripts/clang_tidy.py BUILD_DIRECTORY [--since COMMIT] [--jobs N]

Headers take most of the time, so each job checks many sources as one file. No two sources may
therefore give different things one name in one namespace.
"""

import argparse
import json
import math
import os
import re
import subprocess
import sys
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
# Older versions also match all code in system headers, which takes six times as long.
PROGRAM = "clang-tidy-22"
TESTS_BASE = "875e0355"
FLAG = re.compile(r"-[DI]\S+|-isystem \S+|-W\S+")
# The build may use g++'s flags. Joined sources see each other's names. libstdc++ 12 calls a
# deprecated function in stable_sort, and Clang 21 and later reject the format check of fmt 10.
# The build itself reports these three kinds of mistake.
EXTRA_FLAGS = ["-std=c++20", f"-I{ROOT}/tests", "-Wno-unknown-warning-option", "-Wno-shadow",
               "-Wno-deprecated-declarations", "-DFMT_CONSTEVAL="]
# A joined source includes others by design. GoogleTest joins names with underscores.
CHECKS = "-bugprone-suspicious-include,google-readability-avoid-underscore-in-googletest-name"
MIN_SOURCES_PER_JOB = 20


def git(*words: str) -> set[str]:
    """Returns the existing C++ files among those that the command lists, and the untracked ones."""
    listed = "".join(subprocess.check_output(["git", *command], cwd=ROOT, text=True)
                     for command in (words, ("ls-files", "--others", "--exclude-standard")))
    names = listed.splitlines()
    return {name for name in names if name.endswith((".cc", ".h")) and (ROOT / name).is_file()}


def group(names: list[str], jobs: int) -> list[list[str]]:
    """Returns the lists of files that can be joined."""
    groups = defaultdict(list)
    sources = sum(not name.startswith("tests/") for name in names)
    size = max(MIN_SOURCES_PER_JOB, math.ceil(sources / jobs))
    for index, name in enumerate(names):
        if name.startswith("tests/"):
            groups[os.path.dirname(name)].append(name)
        else:
            # Asio includes <netinet/tcp.h>, which clashes with the <linux/tcp.h> of net/wire.
            has_boost = b"<boost/" in (ROOT / name).read_bytes()
            groups["boost" if has_boost else str(index // size)].append(name)
    return list(groups.values())


def product_flags(build: Path) -> list[str]:
    entries = json.loads((build / "compile_commands.json").read_text("utf-8"))
    ours = (f"{ROOT}/src/", f"{ROOT}/storage/", f"{build}/unity/")
    flags = dict.fromkeys(flag for entry in entries if entry["file"].startswith(ours)
                          for flag in FLAG.findall(entry["command"]))
    return [word for flag in flags for word in flag.split()]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build", type=Path, help="a build directory with generated headers")
    parser.add_argument("--since", metavar="COMMIT", help="check only the files changed since then")
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    args = parser.parse_args()
    try:
        added = git("diff", "--name-only", "--find-renames", "-l0", "--diff-filter=A", TESTS_BASE)
        files = git("diff", "--name-only", args.since) if args.since else git("ls-files")
    except subprocess.CalledProcessError:
        sys.exit(f"clang-tidy needs git's history since {TESTS_BASE}: git fetch --unshallow")
    tests = sorted(name for name in added if name.startswith("tests/"))
    names = sorted(name for name in files if name.startswith(("src/", "storage/")) or name in tests)
    # The older headers of tests report nothing.
    shown = "|".join(re.escape(f"{ROOT}/{name}") for name in ("src/", "storage/", *tests))
    flags = product_flags(args.build.resolve()) + EXTRA_FLAGS
    folder = args.build.resolve() / "clang-tidy"
    folder.mkdir(exist_ok=True)

    def check(number: int, sources: list[str]) -> bool:
        joined = folder / f"joined_{number}.cc"
        joined.write_text("".join(f'#include "{ROOT / name}"\n' for name in sources), "utf-8")
        options = ["--quiet", f"--config-file={ROOT}/.clang-tidy", f"--checks={CHECKS}",
                   f"--header-filter=^({shown})"]
        run = subprocess.run([PROGRAM, *options, joined, "--", *flags], capture_output=True,
                             text=True, check=False)
        if run.returncode != 0:
            print(run.stdout.strip() or run.stderr, flush=True)
        return run.returncode == 0

    groups = group(names, args.jobs)
    print(f"clang-tidy: checking {len(names)} files", flush=True)
    with ThreadPoolExecutor(args.jobs) as pool:
        passed = list(pool.map(check, range(len(groups)), groups))
    print(f"clang-tidy: {passed.count(False)} of {len(groups)} joined files with findings")
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main())
