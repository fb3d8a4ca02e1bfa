"""What the parts static and arm64 share: building a static binary, and running tests with it."""

import filecmp
import os
import pathlib
import subprocess
import sys
import tempfile

from lib.roots import REPOSITORY, Failure, run

BUILD = REPOSITORY / "build"


def run_visibly(*words, **options):
    if code := subprocess.call(words, stdin=subprocess.DEVNULL, **options):
        raise Failure(f"exit code {code}")


def binary_for(architecture):
    [binary] = BUILD.glob(f"cairn-*-linux-{architecture}")
    return binary


def package(architecture):
    """Builds the binary, and checks the files that accompany it."""
    run_visibly(REPOSITORY / "scripts/package.sh", "--static", architecture)
    binary = binary_for(architecture)
    print(f"{binary.name} has {binary.stat().st_size / 1e6:.1f} MB")
    run("sha256sum", "--check", f"{binary}.sha256", cwd=BUILD)
    with tempfile.TemporaryDirectory() as folder:
        run("tar", "-xf", f"{binary}-relink.tar.gz", "--strip-components=1", cwd=folder)
        run(f"{folder}/link.sh")
        if not filecmp.cmp(f"{folder}/cairn", binary, shallow=False):
            raise Failure("the tarball for relinking gives another binary")
        if not any(pathlib.Path(folder).glob("sources/glibc_*.orig.tar.*")):
            raise Failure("the tarball for relinking lacks the source of glibc")


def run_process_tests(tests, binary, folder, prefix=()):
    """Runs tests of tests/process, with all of their files in `folder`."""
    run_visibly(*prefix, sys.executable, "-B", "-m", "unittest",
                *(f"process.{name}" for name in tests), cwd=folder,
                env={**os.environ, "CAIRN_PROGRAM": binary, "TMPDIR": folder,
                     "PYTHONPATH": REPOSITORY / "tests"})
