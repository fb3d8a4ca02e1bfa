"""The README's commands work on a bare Debian 12 and 13, and data moves between the two.

Makes a minimal root of each system with debootstrap and clones HEAD into it; what is not committed
is not tested. The scripts install all else themselves. The steps:

  demo   scripts/demo.sh
  keys   scripts/demo.sh --keys
  data   a cluster is written on one system, then verified, read and written on the other, and then
         on the first again; with large values, a prune, proofs and the log of a killed node
  test   .ci/run, which calls scripts/test.sh and then the other tests and checks
  package
         scripts/package.sh. A second bare root gets the package by apt, and an ordinary user types
         the session of docs/use/getting-started.md there. Then its systemd passes service.py

It needs root and a network, and takes two hours on two cores. Mounts and processes are in
namespaces of their own and end with the run. The network is the host's.

packages: debootstrap git iproute2
"""

import argparse
import pathlib
import platform
import shutil
import sys

from lib.data_move import move_data
from lib.getting_started import type_getting_started
from lib.roots import REPOSITORY, Failure, Root, attempt, parse_with_root_options, run, run_isolated

SYSTEMS = ("bookworm", "trixie")
STEPS = ("demo", "keys", "data", "test", "package")
SCRIPTS = {"demo": ["scripts/demo.sh"], "keys": ["scripts/demo.sh", "--keys"],
           "test": [".ci/run"]}


def build(root):
    root.script("scripts/build.sh")
    program = (root.clone / "build/cairn").read_bytes()
    if platform.machine() == "x86_64" and b"__wrap__ZN7rocksdb6crc32c" not in program:
        raise Failure("the build has gone on without the fast CRC-32C")


class PackageRoot(Root):
    """A fresh copy of a bare system. Its /cairn has the packages, and no clone."""

    def install(self, packages):
        for package in packages:
            shutil.copy(package, self.clone)
        self.shell("apt update && apt install -y ./cairn_*.deb")
        version = self.shell("dpkg-query -W -f '${Version}' cairn")
        said = self.shell("cairn --version")
        commit = said.split("commit ")[-1].strip()
        if commit != "unknown" and not version.endswith(commit.replace("-", "+")):
            raise Failure(f"the package {version} has another program: {said}")
        self.shell("cd /usr/share; ls man/man1/cairn-put.1.gz bash-completion/completions/cairn "
                   "zsh/vendor-completions/_cairn doc/cairn/notices/rocksdb")

    def serve(self):
        self.shell("apt install -y --no-install-recommends systemd curl")
        run(sys.executable, "-B", REPOSITORY / "tests/acceptance/service.py", "--root", self.path)

    def find_library(self):
        self.shell("apt install -y --no-install-recommends ./cairn-dev_*.deb; "
                   "pkg-config --cflags --libs cairn; ls /usr/include/cairn/client.h")

    def purge(self):
        self.shell("apt purge -y cairn; test ! -e /usr/bin/cairn; test ! -e /usr/share/cairn")


def package_steps(root, packages, step):
    if not packages:
        if not step(f"{root.name}: scripts/package.sh", root.script, "scripts/package.sh"):
            return
        packages = list(root.clone.glob("build/*.deb"))
    bare = PackageRoot(root.options, root.system, f"{root.name}-package")
    if not step(f"{bare.name}: a bare root for the package", bare.prepare_fresh):
        return
    if step(f"{bare.name}: apt install ./cairn_*.deb", bare.install, packages):
        step(f"{bare.name}: Getting started", type_getting_started, bare)
        step(f"{bare.name}: the service", bare.serve)
        if len(packages) > 1:
            step(f"{bare.name}: apt install ./cairn-dev_*.deb", bare.find_library)
        step(f"{bare.name}: apt purge cairn", bare.purge)


def run_steps(roots, steps, packages):
    """The titles of what has failed."""
    failed = []

    def step(title, work, *arguments):
        if not attempt(title, work, *arguments):
            failed.append(title)
        return title not in failed

    for root in [] if packages else roots:
        if not (step(f"{root.name}: a root in {root.path}", root.prepare)
                and step(f"{root.name}: a clone of HEAD", root.check_out)):
            return failed
    for name in steps:
        if name == "package":
            for root in roots:
                package_steps(root, packages, step)
        elif name in SCRIPTS:
            for root in roots:
                step(f"{root.name}: {' '.join(SCRIPTS[name])}", root.script, *SCRIPTS[name])
        elif all(step(f"{root.name}: scripts/build.sh", build, root) for root in roots):
            for nodes in (1, 3):
                for home, abroad in (roots, roots[::-1]):
                    step(f"data of {nodes} node(s) from {home.name} to {abroad.name} and back",
                         move_data, home.command("build/cairn"), abroad.command("build/cairn"),
                         home.shared, "/shared", nodes)
    return failed


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--system", choices=SYSTEMS, help="only this one, and without `data`")
    parser.add_argument("--steps", nargs="+", choices=STEPS, help="only these")
    parser.add_argument("--deb", nargs="+", type=pathlib.Path, metavar="FILE",
                        help="only the step `package`, with this cairn_*.deb (and cairn-dev_*.deb) "
                             "in the place of a build; needs --system")
    options = parse_with_root_options(parser)
    if options.system and "data" in (options.steps or ()):
        parser.error("the step `data` needs both systems")
    if options.deb:
        if not options.system or options.steps not in (None, ["package"]):
            parser.error("--deb needs --system, and allows no step but `package`")
        if missing := [str(file) for file in options.deb if not file.is_file()]:
            parser.error(f"there is no {missing[0]}")
        options.steps = ["package"]
    options.steps = options.steps or [s for s in STEPS if s != "data" or not options.system]
    return options


def main(options):
    roots = [Root(options, system) for system in SYSTEMS if options.system in (None, system)]
    failed = run_steps(roots, options.steps, options.deb)
    print(f"Failed: {'; '.join(failed)}" if failed else "All steps are green.")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(run_isolated(main, parse_options()))
