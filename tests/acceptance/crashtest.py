"""`cairn crashtest` finds the planted bug of each application in tests/crashtest, and each correct
twin passes all faults. It needs npm for the client in JavaScript.

packages: etcd-client nodejs golang-go golang-etcd-server-dev
"""

import argparse
import pathlib
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))

from harness.cluster import PROGRAM, clean_environment  # noqa: E402
from harness.crash_corpus import CORPUS, FOLDER  # noqa: E402

NPM_PACKAGE = "etcd3@1.1.2"
GO_SETTINGS = {"GO111MODULE": "off", "GOPATH": "/usr/share/gocode", "GOFLAGS": ""}


def prepare(application, folder):
    """Builds the application or installs its library, and returns its command."""
    source = FOLDER / application.file
    if application.tool == "go":
        subprocess.run(["go", "build", "-o", f"{folder}/{source.name}", "."], cwd=source,
                       env=clean_environment(**GO_SETTINGS), check=True)
        return [f"{folder}/{source.name}"]
    if application.tool == "npm":
        subprocess.run(["npm", "install", "--silent", "--prefix", folder, NPM_PACKAGE], check=True)
        return ["node", str(source)]
    return [str(source)]


def is_judged_rightly(application, mode, command, folder):
    environment = clean_environment(TMPDIR=folder, NODE_PATH=f"{folder}/node_modules",
                                    CAIRN_CONFIG=f"{folder}/none.toml", PYTHONDONTWRITEBYTECODE=1)
    environment["PATH"] = f"{pathlib.Path(PROGRAM).parent}:{environment['PATH']}"
    faults = application.fault if mode == "buggy" else "all"
    words = application.words(mode, "--faults", faults, "--jobs", "4", command=command)
    done = subprocess.run([PROGRAM, "crashtest", *words], env=environment, text=True, check=False,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    is_right = done.returncode == 0 if mode == "correct" else "FAILED (check" in done.stdout
    summary = [line for line in done.stdout.splitlines() if " crash points " in line][-1:]
    print(f"{application.file} {mode}: {'as expected' if is_right else 'WRONG'}:",
          *(summary if is_right else [done.stdout]), flush=True)
    return is_right


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n", maxsplit=1)[0])
    parser.add_argument("--only", action="append", choices=[each.file for each in CORPUS])
    parser.add_argument("--runs", type=int, default=1, help="test each correct twin this often")
    arguments = parser.parse_args()
    outcomes = []
    with tempfile.TemporaryDirectory(prefix="cairn-corpus-") as folder:
        for application in CORPUS:
            if application.file in (arguments.only or [application.file]):
                command = prepare(application, folder)
                outcomes += [is_judged_rightly(application, mode, command, folder)
                             for mode in ["buggy"] + arguments.runs * ["correct"]]
    return 0 if all(outcomes) else 1


if __name__ == "__main__":
    sys.exit(main())
