#!/usr/bin/env python3
"""Lints the files that are not C++, committed or not, and type-checks the Python outside tests/.
The files in scripts/lint_exempt.txt are left out.

    scripts/lint.py [FILE...]    check the tree that this script is in, or these files of it
    scripts/lint.py --self-test  build tiny repositories and see each tool fire
"""

import os
import re
import subprocess
import sys
import tempfile
from collections import defaultdict
from collections.abc import Sequence
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
SUFFIXES = {".py": "python", ".sh": "shell", ".bash": "shell", ".js": "node", ".mjs": "node"}
SHEBANGS = {"python": rb"python[\d.]*", "shell": rb"(ba|da|k)?sh", "node": rb"node(js)?"}
LINTERS = {
    "python": ("flake8", f"--config={ROOT}/.flake8"),
    "shell": ("shellcheck", "--external-sources", "--source-path=SCRIPTDIR"),
    "node": ("eslint", "--no-eslintrc", f"--config={ROOT}/.eslintrc.json", "--no-ignore",
             "--max-warnings=0", "--format=unix"),
}
# Exempt modules have no annotations, and a new file may call them.
MYPY = ("mypy", "--strict", "--follow-imports=silent", "--allow-untyped-calls")
PAGE = "src/verifiers/verify.html.in"
GOFMT = ("gofmt", "-l")  # It lists the unformatted files, and exits with 0.
GOPATH = "/usr/share/gocode"
# Only Debian's own build of node finds the modules of Debian's eslint by itself.
ENVIRONMENT = {**os.environ, "NODE_PATH": "/usr/share/nodejs:/usr/lib/nodejs",
               "GO111MODULE": "off", "GOPATH": GOPATH, "GOFLAGS": ""}


def language_of(path: Path) -> str | None:
    if path.suffix in SUFFIXES:
        return SUFFIXES[path.suffix]
    with path.open("rb") as file:
        line = file.readline(200)
    for language, program in SHEBANGS.items():
        if re.match(rb"#!(.*[/ ])?" + program + rb"(\s|$)", line):
            return language
    return None


def script_of(page: Path) -> str:
    """Returns the page's script as the build assembles it, so line numbers count verify.mjs too."""
    (script,) = re.findall(r"(?s)<script[^>]*>\n(.*?)</script>", page.read_text("utf-8"))
    return str(script).replace("@verifier@", page.with_name("verify.mjs").read_text("utf-8"))


def check(root: Path, exempt: set[str], selected: Sequence[str] = ()) -> list[str]:
    """Returns the output of each tool that has complaints."""
    listed = subprocess.check_output(["git", "--literal-pathspecs", "ls-files", "-z", "--cached",
                                      "--others", "--exclude-standard", "--", *selected], cwd=root)
    names = sorted(set(os.fsdecode(listed).split("\0")) - exempt)
    arguments: defaultdict[tuple[str, ...], set[str]] = defaultdict(set)
    for name in (name for name in names if (root / name).is_file()):
        if name.endswith(".go"):
            arguments["go", "vet"].add(f"./{Path(name).parent}")
            arguments[GOFMT].add(f"./{name}")
        elif language := language_of(root / name):
            arguments[LINTERS[language]].add(f"./{name}")
            if language == "python" and not name.startswith("tests/"):
                arguments[MYPY].add(f"./{name}")
    if not Path(GOPATH, "src/go.etcd.io/etcd/clientv3").is_dir():
        unchecked = {f"./{Path(name).parent}" for name in names
                     if name.endswith(".go") and b'"go.etcd.io/' in (root / name).read_bytes()}
        print("lint: NOT CHECKED without Debian 12's golang-etcd-server-dev:", *sorted(unchecked))
        arguments["go", "vet"] -= unchecked
    runs = [((*tool, *sorted(paths)), "") for tool, paths in arguments.items() if paths]
    if PAGE in names:
        runs.append(((*LINTERS["node"], "--stdin", f"--stdin-filename={PAGE}"),
                     script_of(root / PAGE)))
    with tempfile.TemporaryDirectory() as cache:
        results = [subprocess.run(command, input=text, cwd=root, capture_output=True, text=True,
                                  env={**ENVIRONMENT, "MYPY_CACHE_DIR": cache}, check=False)
                   for command, text in runs]
    return [f"{run.args[0]}:\n{run.stdout}{run.stderr}" for run in results
            if run.returncode != 0 or (run.args[0] == GOFMT[0] and run.stdout)]


def main(arguments: list[str]) -> int:
    if arguments == ["--self-test"]:
        test = ROOT / "tests/lint/lint_test.py"
        return subprocess.run([sys.executable, "-B", test, "--buffer"], check=False).returncode
    if not all((ROOT / name).exists() for name in arguments):
        print(__doc__, file=sys.stderr)
        return 2
    if not (ROOT / ".git").exists():
        print("lint: NOTHING CHECKED: only git can list the project's files")
        return 0
    exempt = set((ROOT / "scripts/lint_exempt.txt").read_text("utf-8").splitlines())
    try:
        complaints = check(ROOT, exempt, arguments)
    except (FileNotFoundError, subprocess.CalledProcessError) as error:
        print(f"lint: a tool is missing or failed: {error}", file=sys.stderr)
        return 1
    print(*complaints, f"lint: {len(complaints)} tools have complaints", sep="\n")
    return 1 if complaints else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
