"""Both README commands work for an ordinary user on a bare Debian 11 that has only micromamba.

The user's clone of HEAD is in a path with a space. What is not committed is not tested. The steps:

  demo     scripts/demo.sh in a new clone, which installs the private toolchain
  test     scripts/test.sh, which may skip only tests that need root
  install  cmake --install. With the clone hidden, the user types the session of Getting started
  data     a cluster moves between the private build and the host's, in both directions

The two scripts must change nothing outside the clone and ~/.cache. This part needs root, micromamba
and a network, and takes about 25 minutes on two cores.

packages: ca-certificates debootstrap git iproute2
"""

import argparse
import shutil
import sys

from lib.data_move import move_data
from lib.getting_started import type_getting_started
from lib.roots import REPOSITORY, Failure, Root, attempt, parse_with_root_options, run, run_isolated

sys.path.append(str(REPOSITORY / "tests"))

from harness.cluster import PROGRAM  # noqa: E402

STEPS = ("demo", "test", "install", "data")
CLONE = "/home/student/my projects/cairn"
CACHE = "/home/student/.cache"
PREFIX = "/home/student/my programs"


class StudentRoot(Root):
    def outside(self, path):
        """Returns the host's path of a file in the root."""
        return self.path / path.lstrip("/")

    def set_up(self):
        self.prepare()
        self.shell("id student || useradd --create-home student")
        if found := self.shell("for name in c++ cmake python3 sudo; do which $name || true; done"):
            raise Failure(f"the root is not bare: {found}")
        shutil.copy(shutil.which("micromamba"), self.outside("/usr/bin"))
        run("cp", "--parents", "/etc/ssl/certs/ca-certificates.crt", self.path)

    def as_student(self, *words):
        self.script("setpriv", "--reuid=student", "--regid=student", "--clear-groups",
                    "env", f"--chdir={CLONE}", "HOME=/home/student", "PATH=/usr/bin:/bin", *words)

    def other_files(self):
        """Lists everything outside the clone and the cache, with each file's time of change."""
        return set(self.shell(
            f"find / -xdev -path '{CLONE}' -prune -o -path {CACHE} -prune -o -path /shared -prune "
            r"-o -type d -print -o -printf '%p %C@\n'").splitlines())

    def run_without_side_effects(self, *words):
        before = self.other_files()
        self.as_student(*words)
        if changed := before ^ self.other_files():
            raise Failure(f"changed outside the clone and the cache: {sorted(changed)[:20]}")

    def demo(self):
        self.shell("find /home/student -mindepth 1 -maxdepth 1 ! -name .cache -exec rm -rf {} +")
        run("git", "clone", "--depth=1", REPOSITORY.as_uri(), self.outside(CLONE))
        self.shell("chown -R student: /home/student/*")
        self.run_without_side_effects("scripts/demo.sh")

    def test(self):
        self.run_without_side_effects("scripts/test.sh")
        report = run(sys.executable, REPOSITORY / "scripts/test_report.py",
                     self.outside(CLONE) / "build/results-quick.xml", env={})
        for line in report.decode().splitlines():
            if line.startswith("Skipped") and "root" not in line:
                raise Failure(line)

    def install(self):
        self.as_student("build/toolchain/bin/cmake", "--install", "build", "--prefix", PREFIX)
        run("mount", "-t", "tmpfs", "hidden", self.outside(CLONE))
        try:
            type_getting_started(self, f"{PREFIX}/bin:/usr/bin:/bin")
        finally:
            run("umount", self.outside(CLONE))

    def data(self):
        move_data(self.command(f"{CLONE}/build/cairn"), [PROGRAM], self.shared, ("/shared", None))


def main(options):
    if not shutil.which("micromamba"):
        return "This part needs micromamba on PATH; see docs/use/install.md."
    root = StudentRoot(options, "bullseye", "private")
    passed = attempt("a bare Debian 11", root.set_up) and all(
        attempt(step, getattr(root, step)) for step in options.steps)
    return 0 if passed else 1


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--steps", nargs="+", choices=STEPS, default=STEPS,
                        help="only these; without `demo`, --roots must have an earlier run")
    sys.exit(run_isolated(main, parse_with_root_options(parser)))
