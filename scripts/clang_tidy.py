#!/usr/bin/env python3
"""Runs clang-tidy over cairn's sources and the new C++ files in tests/, several at a time, and only
over what has changed. The test files of TESTS_BASE are exempt, also after a move.

The sources are joined into one file for each job, because most of the time would go into headers that
many sources share. So no two sources may give different things one name in one namespace; a file's own
names are no exception.

    scripts/clang_tidy.py BUILD_DIRECTORY [JOBS]

The directory holds compile_commands.json, where a source is a batch of files of one folder. A source
that passed is remembered for all clones in ~/.cache/cairn/clang-tidy-passed, by the hash of
the source, the headers of the project that it includes, the compile flags, .clang-tidy and the version
of clang-tidy. Only the other sources are joined and checked.
"""

import concurrent.futures
import hashlib
import json
import os
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent
# Older versions also match all code in system headers, which takes six times as long.
PROGRAM = "clang-tidy-22"
TESTS_BASE = "875e0355"
FLAG = re.compile(r"-[DI]\S+|-isystem \S+|-W\S+")
QUOTED = re.compile(rb'^\s*#\s*include\s*"([^"]+)"', re.MULTILINE)


def closure_of(source, folders):
    """The source and all files of the project that it includes, directly or not."""
    seen = {}
    waiting = [source]
    while waiting:
        path = waiting.pop()
        if path in seen:
            continue
        seen[path] = path.read_bytes()
        for include in QUOTED.findall(seen[path]):
            for folder in folders:
                found = folder / include.decode()
                if found.is_file():
                    waiting.append(found)
                    break
    return seen


def key_of(entry, folders, common):
    digest = hashlib.sha256(common.replace(bytes(ROOT), b""))
    digest.update(entry["command"].replace(str(ROOT), "").encode())
    for path, content in sorted(closure_of(pathlib.Path(entry["file"]), folders).items()):
        digest.update(f"{os.path.relpath(path, ROOT)} {len(content)}\n".encode())
        digest.update(content)
    return digest.hexdigest()


def sources_in(build):
    """The entries of the compile commands that are sources of the program, joined or single."""
    entries = json.loads((build / "compile_commands.json").read_text(encoding="utf-8"))
    ours = (f"{ROOT}/src/", f"{ROOT}/storage/", f"{build}/unity/")
    return [entry for entry in entries if entry["file"].startswith(ours)]


def new_tests() -> list[dict[str, str]]:
    """Returns an entry for each C++ file that was added to tests/ after TESTS_BASE."""
    names = []
    for words in (["diff", "--name-only", "--find-renames", "-l0", "--diff-filter=A", TESTS_BASE],
                  ["ls-files", "--others", "--exclude-standard"]):
        run = subprocess.run(["git", *words, "--", "tests/*.cc", "tests/*.h"], cwd=ROOT,
                             capture_output=True, text=True, check=False)
        if run.returncode != 0:
            print(f"clang-tidy: NO TEST CHECKED: that needs git's history back to {TESTS_BASE}")
            return []
        names += run.stdout.splitlines()
    return [{"file": str(ROOT / name), "command": ""} for name in names]


def join(folder, entries, flags, count):
    """Joins the sources of the entries, which are given by key, into at most `count` files in the
    folder, one for those that use Boost, and one for each folder of tests; returns new entries,
    each with the keys of its sources."""
    folder.mkdir(exist_ok=True)
    joined = []
    # Asio includes <netinet/tcp.h>, which clashes with the <linux/tcp.h> of net/wire/tcp.cc.
    apart = [key for key, entry in entries.items()
             if b"<boost/" in pathlib.Path(entry["file"]).read_bytes()]
    rest = []
    tests: dict[pathlib.Path, list[str]] = {}
    for key, entry in entries.items():
        source = pathlib.Path(entry["file"])
        if source.is_relative_to(ROOT / "tests"):
            tests.setdefault(source.parent, []).append(key)
        elif key not in apart:
            rest.append(key)
    share = max(1, -(-len(rest) // count))
    groups = [rest[first : first + share] for first in range(0, len(rest), share)] + [apart]
    for number, keys in enumerate(filter(None, [*groups, *tests.values()])):
        path = folder / f"joined_{number}.cc"
        sources = [entries[key]["file"] for key in keys]
        path.write_text("".join(f'#include "{source}"\n' for source in sources), encoding="utf-8")
        # The flags are those of g++. A joined file's sources see each other's names.
        # libstdc++ 12 calls a deprecated function in stable_sort. The builds report our own calls.
        # Clang 21 and later reject the consteval format check of fmt 10 (Debian 13). The builds
        # check format strings.
        words = [*flags, f"-I{ROOT}/tests", "-Wno-unknown-warning-option", "-Wno-shadow",
                 "-Wno-deprecated-declarations", "-DFMT_CONSTEVAL="]
        command = f"c++ -std=c++20 {' '.join(words)} -c {path}"
        joined.append(({"directory": str(folder), "command": command, "file": str(path)}, keys))
    commands = json.dumps([entry for entry, _ in joined])
    (folder / "compile_commands.json").write_text(commands, encoding="utf-8")
    return joined


def check(folder, entry, tests):
    # A joined source includes others by design. GoogleTest joins names with underscores.
    checks = "--checks=-bugprone-suspicious-include,google-readability-avoid-underscore-in-googletest-name"
    # The exempt headers of tests report nothing.
    shown = "|".join([re.escape(str(ROOT)) + "/(src|storage)/", *map(re.escape, tests)])
    command = [PROGRAM, "--quiet", checks, f"--header-filter=^({shown})", "-p", str(folder),
               entry["file"]]
    run = subprocess.run(command, capture_output=True, text=True, cwd=ROOT, check=False)
    return run.returncode == 0, run.stdout if run.stdout.strip() else run.stderr


def main(arguments):
    if len(arguments) not in (1, 2):
        print(__doc__, file=sys.stderr)
        return 2
    build = pathlib.Path(arguments[0]).resolve()
    jobs = int(arguments[1]) if len(arguments) == 2 else os.cpu_count()
    version = subprocess.run([PROGRAM, "--version"], capture_output=True, check=True).stdout
    sources = sources_in(build)
    flags = dict.fromkeys(word for entry in sources for word in FLAG.findall(entry["command"]))
    common = version + (ROOT / ".clang-tidy").read_bytes() + " ".join(flags).encode()
    folders = [ROOT / "src", ROOT, ROOT / "tests", build / "proto", build]
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache")
    passed = cache / "cairn" / "clang-tidy-passed"
    passed.mkdir(parents=True, exist_ok=True)

    tests = new_tests()
    entries = {key_of(entry, folders, common): entry for entry in sources + tests}
    waiting = {key: entry for key, entry in entries.items() if not (passed / key).exists()}
    print(f"clang-tidy: checking {len(waiting)} of {len(entries)} sources", flush=True)
    joined = join(build / "clang-tidy", waiting, flags, jobs)
    bad = 0
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        names = [test["file"] for test in tests]
        runs = {pool.submit(check, build / "clang-tidy", entry, names): keys
                for entry, keys in joined}
        for run in concurrent.futures.as_completed(runs):
            good, output = run.result()
            if good:
                for key in runs[run]:
                    (passed / key).touch()
            else:
                bad += 1
                print(output.rstrip(), flush=True)
    for old in passed.iterdir():
        if old.name not in entries:
            old.unlink(missing_ok=True)
    print(f"clang-tidy: {bad} of {len(joined)} joined files with findings")
    return 1 if bad or not sources else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
