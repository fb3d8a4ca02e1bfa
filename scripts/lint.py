#!/usr/bin/env python3
"""Lints the new files that are not C++, committed or not, and type-checks new Python outside
tests/.

    scripts/lint.py              check the tree that this script is in
    scripts/lint.py --self-test  build tiny repositories and see each tool fire

Files that exist at BASE are exempt, also after a move that git recognizes. A clone without that
commit exempts the files of its oldest commit. A tree without history has nothing to compare with:
the script says so and checks nothing.
"""

import os
import re
import subprocess
import sys
import tempfile
from collections import defaultdict
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
BASE = "3b89c5c"
SUFFIXES = {".py": "python", ".sh": "shell", ".bash": "shell", ".js": "node", ".mjs": "node"}
SHEBANGS = {"python": rb"python[\d.]*", "shell": rb"(ba|da|k)?sh", "node": rb"node(js)?"}
LINTERS = {
    "python": ["flake8", f"--config={ROOT}/.flake8"],
    "shell": ["shellcheck", "--external-sources", "--source-path=SCRIPTDIR"],
    "node": ["eslint", "--no-eslintrc", f"--config={ROOT}/.eslintrc.json", "--no-ignore",
             "--max-warnings=0", "--format=unix"],
}
# Only Debian's own build of node finds the modules of Debian's eslint by itself.
ENVIRONMENT = {**os.environ, "NODE_PATH": "/usr/share/nodejs:/usr/lib/nodejs"}
# Exempt modules have no annotations, and a new file may call them.
MYPY = ["mypy", "--strict", "--follow-imports=silent", "--allow-untyped-calls"]


def git(root: Path, *words: str, index: str | None = None) -> list[str]:
    """The fields of git's output, which ends each with a zero byte."""
    environment = {**os.environ, "GIT_INDEX_FILE": index} if index else None
    output = subprocess.check_output(["git", *words], cwd=root, env=environment)
    return [field for field in os.fsdecode(output).split("\0") if field]


def oldest_known(root: Path, base: str) -> str:
    """`base`, or the oldest commit of a clone that lacks it."""
    asked = ["git", "cat-file", "-e", f"{base}^{{commit}}"]
    if subprocess.run(asked, cwd=root, capture_output=True, check=False).returncode == 0:
        return base
    oldest = git(root, "rev-list", "--first-parent", "--max-parents=0", "HEAD")[0].strip()
    print(f"lint: this clone lacks {base}, so the files of {oldest[:7]} are exempt;"
          " `git fetch --unshallow` gets the history")
    return oldest


def new_files(root: Path, base: str) -> list[str]:
    old = set(git(root, "ls-tree", "-rz", "--name-only", base))
    renames = ("-z", "--find-renames", "-l0", "--name-status", "--diff-filter=R")
    with tempfile.TemporaryDirectory() as folder:
        # An index of our own makes git see untracked files, and leaves the user's as it is.
        index = f"{folder}/index"
        git(root, "read-tree", "HEAD", index=index)
        git(root, "add", "--all", "--intent-to-add", index=index)
        present = git(root, "ls-files", "-z", index=index)
        # Commit by commit, a file is followed however much it changes after its move.
        moves = git(root, "log", "--reverse", "--topo-order", "--format=", *renames, f"{base}..")
        moves += git(root, "diff", *renames, "HEAD", "--", index=index)
        direct = git(root, "diff", *renames, base, "--", index=index)
    for source, target in zip(moves[1::3], moves[2::3]):
        if source in old:
            old.remove(source)
            old.add(target)
    old.update(direct[2::3])
    return [name for name in present if name not in old and (root / name).is_file()]


def language_of(path: Path) -> str | None:
    if path.suffix in SUFFIXES:
        return SUFFIXES[path.suffix]
    with path.open("rb") as file:
        line = file.readline(200)
    for language, program in SHEBANGS.items():
        if re.match(rb"#!(.*[/ ])?" + program + rb"(\s|$)", line):
            return language
    return None


def run_tool(root: Path, command: tuple[str, ...],
             names: list[str]) -> subprocess.CompletedProcess[str]:
    return subprocess.run([*command, *(f"./{name}" for name in names)], cwd=root,
                          capture_output=True, text=True, env=ENVIRONMENT, check=False)


def check(root: Path, base: str) -> dict[tuple[str, str], str]:
    """The complaints, by tool and file."""
    if not (root / ".git").exists():
        print("lint: NOTHING CHECKED: without git's history, new files can't be told from old ones")
        return {}
    complaints = {}
    files: defaultdict[tuple[str, ...], list[str]] = defaultdict(list)
    count = 0
    with tempfile.TemporaryDirectory() as cache:
        for name in new_files(root, oldest_known(root, base)):
            if not (language := language_of(root / name)):
                continue
            count += 1
            files[tuple(LINTERS[language])].append(name)
            if language == "python" and not name.startswith("tests/"):
                files[(*MYPY, f"--cache-dir={cache}")].append(name)
        for command, names in files.items():
            # The tools start slowly, so single files are checked only to attribute a complaint.
            if run_tool(root, command, names).returncode == 0:
                continue
            for name in names:
                if (run := run_tool(root, command, [name])).returncode != 0:
                    complaints[command[0], name] = run.stdout + run.stderr
    print(f"lint: {count} new files, {len(complaints)} complaints")
    return complaints


def main(arguments: list[str]) -> int:
    if arguments == ["--self-test"]:
        test = ROOT / "tests/lint/lint_test.py"
        return subprocess.run([sys.executable, "-B", test, "--buffer"], check=False).returncode
    if arguments:
        print(__doc__, file=sys.stderr)
        return 2
    try:
        complaints = check(ROOT, BASE)
    except (FileNotFoundError, subprocess.CalledProcessError) as error:
        print(f"lint: a tool is missing or failed: {error}", file=sys.stderr)
        return 1
    for (tool, name), words in complaints.items():
        print(f"\n{tool} on {name}:\n{words.rstrip()}")
    return 1 if complaints else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
