"""The README's commands work on a bare Debian 12 and 13, and data moves between the two.

Makes a minimal root of each system with debootstrap and clones HEAD into it; what is not committed
is not tested. The scripts install all else themselves. The steps:

  demo   scripts/demo.sh
  keys   scripts/demo.sh --keys
  data   a cluster is written on one system, then verified, read and written on the other, and then
         on the first again; with merged tables, large values, and a log that a kill has left
  test   .ci/run, which calls scripts/test.sh and then the other tests and checks
  package
         scripts/package.sh. A second bare root gets the package by apt, and an ordinary user types
         the session of docs/use/getting-started.md there. Then its systemd passes service.py

It needs root and a network, and takes two hours on two cores. Mounts and processes are in
namespaces of their own and end with the run. The network is the host's.

packages: debootstrap git iproute2
"""

import argparse
import contextlib
import json
import os
import pathlib
import platform
import random
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(REPOSITORY / "tests" / "process"))

from ports import Ports  # noqa: E402
from readme_test import type_session  # noqa: E402

SYSTEMS = ("bookworm", "trixie")
SECURITY = "http://deb.debian.org/debian-security"
STEPS = ("demo", "keys", "data", "test", "package")
SCRIPTS = {"demo": ["scripts/demo.sh"], "keys": ["scripts/demo.sh", "--keys"],
           "test": [".ci/run"]}
ENVIRONMENT = {
    "PATH": "/usr/sbin:/usr/bin:/sbin:/bin",
    "HOME": "/root",
    **{name: value for name, value in os.environ.items() if name.lower().endswith("_proxy")},
}
# Each start and stop leaves a table, and RocksDB merges three or four.
MOST_LIVES = 12


class Failure(Exception):
    pass


def run(*words, **options):
    """The command's standard output."""
    done = subprocess.run([str(word) for word in words], capture_output=True, **options)
    if done.returncode != 0:
        said = (done.stdout[-2000:] + done.stderr[-2000:]).decode(errors="replace")
        raise Failure(f"{' '.join(map(str, words))}: exit code {done.returncode}\n{said}")
    return done.stdout


def attempt(title, work, *arguments):
    """Whether the work succeeds; says when it begins and how it ends."""
    print(f"{title} ...", flush=True)
    start = time.monotonic()
    try:
        work(*arguments)
    except Failure as failure:
        print(f"{title}: FAILED: {failure}", flush=True)
        return False
    print(f"{title}: ok, {time.monotonic() - start:.0f} s", flush=True)
    return True


def bootstrap(system, path, mirror):
    # debootstrap removes its own folder when it has finished.
    if not (path / "etc/debian_version").exists() or (path / "debootstrap").exists():
        run("unshare", "--mount", "debootstrap", "--variant=minbase", system, path,
            *([mirror] if mirror else []))
    # Debian's installer writes both files, and debootstrap writes neither.
    for name, text in (
            ("hosts", "127.0.0.1 localhost\n::1 localhost\n"),
            ("apt/sources.list.d/security.list", f"deb {SECURITY} {system}-security main\n")):
        if not (path / "etc" / name).exists():
            (path / "etc" / name).write_text(text)


class Root:
    """One system. The clone is its /cairn, and /shared is the same folder in all of them."""

    def __init__(self, folder, name):
        self.name = name
        self.path = folder / name
        self.clone = self.path / "cairn"
        self.shared = folder / "shared"

    def prepare(self, mirror, commit):
        bootstrap(self.name, self.path, mirror)
        run("git", "init", self.clone)
        run("git", "-C", self.clone, "fetch", "--update-shallow", REPOSITORY, "HEAD")
        run("git", "-C", self.clone, "checkout", "--force", "--detach", commit)
        run("git", "-C", self.clone, "clean", "-fdx", "--exclude=/build")

    def mount(self):
        """Requires: a mount namespace of our own."""
        # Tests that mount a small disk need a / that is a mount point.
        run("mount", "--bind", self.path, self.path)
        run("mount", "-t", "proc", "proc", self.path / "proc")
        for name in ("dev", "sys"):
            run("mount", "--rbind", f"/{name}", self.path / name)
        for folder in (self.shared, self.path / "shared"):
            folder.mkdir(exist_ok=True)
        run("mount", "--bind", self.shared, self.path / "shared")

    def command(self, *words):
        return ["chroot", str(self.path), "env", "--chdir=/cairn", *map(str, words)]

    def script(self, *words):
        """Runs a script of the clone, and shows what it says but for the compiler's progress."""
        with subprocess.Popen(self.command(*words), env=ENVIRONMENT, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              errors="replace") as process:
            for line in process.stdout:
                if "] Building " not in line and "] Linking " not in line:
                    print(f"  {self.name}| {line}", end="", flush=True)
        if process.returncode != 0:
            raise Failure(f"exit code {process.returncode}")

    def build(self):
        self.script("scripts/build.sh")
        program = (self.clone / "build/cairn").read_bytes()
        if platform.machine() == "x86_64" and b"__wrap__ZN7rocksdb6crc32c" not in program:
            raise Failure("the build has gone on without the fast CRC-32C")


class PackageRoot(Root):
    """A fresh copy of a bare system. Its /cairn has the packages, and no clone."""

    def __init__(self, folder, name):
        super().__init__(folder, f"{name}-package")
        self.system = name

    def renew(self, mirror):
        """Requires: none of the mounts."""
        bare = self.path.with_name(f"{self.system}-bare")
        bootstrap(self.system, bare, mirror)
        run("rm", "-rf", "--one-file-system", self.path)
        run("cp", "-a", bare, self.path)
        self.clone.mkdir()

    def shell(self, line):
        return run(*self.command("sh", "-ec", line), stdin=subprocess.DEVNULL,
                   env={**ENVIRONMENT, "DEBIAN_FRONTEND": "noninteractive"}).decode()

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

    def get_started(self):
        self.shell("useradd --create-home you")
        # The page has fixed ports, so it gets a network of its own.
        words = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh",
                 "chroot", "--userspec=you:you", str(self.path),
                 "env", "-i", "--chdir=/home/you", "HOME=/home/you", "PATH=/usr/bin:/bin", "bash"]
        case = unittest.TestCase()
        case.maxDiff = None
        try:
            type_session(case, words)
        except AssertionError as error:
            raise Failure(error) from None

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
    bare = PackageRoot(root.path.parent, root.name)
    bare.mount()
    if step(f"{bare.name}: apt install ./cairn_*.deb", bare.install, packages):
        step(f"{bare.name}: Getting started", bare.get_started)
        step(f"{bare.name}: the service", bare.serve)
        if len(packages) > 1:
            step(f"{bare.name}: apt install ./cairn-dev_*.deb", bare.find_library)
        step(f"{bare.name}: apt purge cairn", bare.purge)


class Travel:
    """A cluster whose directories stay in /shared while the system around them changes."""

    def __init__(self, shared, nodes):
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=shared))
        self.inside = f"/shared/{self.folder.name}"
        self.ids = range(1, nodes + 1)
        self.environment = {**ENVIRONMENT, "CAIRN_CONFIG": f"{self.inside}/cluster.toml",
                            "CAIRN_TIMEOUT": "30", "XDG_STATE_HOME": self.inside}
        self.random = random.Random(nodes)
        self.small = {}
        self.large = {}
        text = '[cluster]\nname = "travel"\n'
        self.ports = Ports(2 * nodes)
        for node, client, peer in zip(self.ids, self.ports[::2], self.ports[1::2]):
            text += (f'[[node]]\nid = {node}\nhost = "127.0.0.1"\n'
                     f"client_port = {client}\npeer_port = {peer}\n")
        (self.folder / "cluster.toml").write_text(text)

    def cairn(self, root, *words, given=b""):
        return run(*root.command("build/cairn", *words), env=self.environment, input=given)

    @contextlib.contextmanager
    def running(self, root, end):
        with open(self.folder / "log", "ab") as log:
            nodes = [subprocess.Popen(root.command("build/cairn", "server", node),
                                      env=self.environment, stdin=subprocess.DEVNULL, stdout=log,
                                      stderr=log) for node in self.ids]
        try:
            yield
            if any(node.poll() is not None for node in nodes):
                raise Failure("a node has ended")
        except Failure as failure:
            log = (self.folder / "log").read_text(errors="replace")[-3000:]
            raise Failure(f"on {root.name}: {failure}\n{log}") from None
        finally:
            for node in nodes:
                end(node)
            for node in nodes:
                node.wait()

    def write(self, root):
        small = {f"small/{self.random.randrange(5000)}": self.random.randbytes(50).hex()
                 for _ in range(2000)}
        lines = "".join(f"put {key} {value}\n" for key, value in small.items())
        self.cairn(root, "batch", given=lines.encode())
        self.small.update(small)
        for size in (5000, 1 << 20):
            key = f"large/{len(self.large)}"
            self.large[key] = self.random.randbytes(size)
            self.cairn(root, "put", key, "-", given=self.large[key])
        self.cairn(root, "history", next(iter(small)))  # makes versions/

    def read(self, root):
        lines = self.cairn(root, "get", "small/", "--prefix", "--json").splitlines()
        found = map(json.loads, lines)
        if {entry["key"]: entry["value"] for entry in found} != self.small:
            raise Failure("the small values are not those that were written")
        for key, value in self.large.items():
            if self.cairn(root, "get", key, "--raw") != value:
                raise Failure(f"{key} is not what was written")

    def tables(self):
        return {table for name in ("ledger", "state")
                for table in self.folder.glob(f"node*/{name}/*.sst")}

    def stay(self, root):
        """Reads and writes until every database has merged tables that this system has made."""
        before = self.tables()
        made = set()
        for _ in range(MOST_LIVES):
            with self.running(root, subprocess.Popen.terminate):
                self.read(root)
                self.write(root)
            made |= self.tables() - before
            if len({table.parent for table in made - self.tables()}) == 2 * len(self.ids):
                break
        else:
            raise Failure(f"on {root.name}: not every database has merged tables")
        with self.running(root, subprocess.Popen.kill):
            self.write(root)

    def verify(self, root):
        for node in self.ids:
            self.cairn(root, "verify", f"{self.inside}/node{node}")
        # A node mends what it can't open, which would hide the failure.
        if aside := list(self.folder.glob("node*/quarantine/*")):
            raise Failure(f"a node has taken files for damaged: {aside}")


def travel(home, abroad, nodes):
    cluster = Travel(home.shared, nodes)
    cluster.stay(home)
    for root in (abroad, home):
        cluster.verify(root)
        cluster.stay(root)
    cluster.verify(abroad)
    cluster.ports.release()
    shutil.rmtree(cluster.folder)


def run_steps(roots, steps, packages):
    """The titles of what has failed."""
    failed = []

    def step(title, work, *arguments):
        if not attempt(title, work, *arguments):
            failed.append(title)
        return title not in failed

    for root in [] if packages else roots:
        root.mount()
    for name in steps:
        if name == "package":
            for root in roots:
                package_steps(root, packages, step)
        elif name in SCRIPTS:
            for root in roots:
                step(f"{root.name}: {' '.join(SCRIPTS[name])}", root.script, *SCRIPTS[name])
        elif all(step(f"{root.name}: scripts/build.sh", root.build) for root in roots):
            for nodes in (1, 3):
                for home, abroad in (roots, roots[::-1]):
                    step(f"data of {nodes} node(s) from {home.name} to {abroad.name} and back",
                         travel, home, abroad, nodes)
    return failed


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--system", choices=SYSTEMS, help="only this one, and without `data`")
    parser.add_argument("--steps", nargs="+", choices=STEPS, help="only these")
    parser.add_argument("--roots", type=pathlib.Path, metavar="DIR",
                        help="keep the roots in DIR/bookworm and DIR/trixie, and use those that "
                             "are there, with their packages and builds")
    parser.add_argument("--deb", nargs="+", type=pathlib.Path, metavar="FILE",
                        help="only the step `package`, with this cairn_*.deb (and cairn-dev_*.deb) "
                             "in the place of a build; needs --system")
    parser.add_argument("--mirror", metavar="URL", help="instead of the default of debootstrap")
    parser.add_argument("--inside", type=pathlib.Path, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.system and "data" in (options.steps or ()):
        parser.error("the step `data` needs both systems")
    if options.deb:
        if not options.system or options.steps not in (None, ["package"]):
            parser.error("--deb needs --system, and allows no step but `package`")
        if missing := [str(file) for file in options.deb if not file.is_file()]:
            parser.error(f"there is no {missing[0]}")
        options.steps = ["package"]
    options.steps = options.steps or [s for s in STEPS if s != "data" or not options.system]
    if os.geteuid() != 0:
        parser.error("only root can make and enter a root")
    return options


def main():
    options = parse_options()
    names = [options.system] if options.system else SYSTEMS
    if options.inside:
        roots = [Root(options.inside, name) for name in names]
        failed = run_steps(roots, options.steps, options.deb)
        print(f"Failed: {'; '.join(failed)}" if failed else "All steps are green.")
        return 1 if failed else 0
    commit = run("git", "-C", REPOSITORY, "rev-parse", "HEAD").decode().strip()
    # This process sees none of the mounts, so that deleting the roots can't reach beyond them.
    with tempfile.TemporaryDirectory(prefix="cairn-debian-", dir="/var/tmp") as temporary:
        folder = (options.roots or pathlib.Path(temporary)).resolve()
        folder.mkdir(parents=True, exist_ok=True)
        for name in names:
            if not options.deb and not attempt(
                    f"{name}: a root with {commit[:7]} in {folder / name}",
                    Root(folder, name).prepare, options.mirror, commit):
                return 1
            if "package" in options.steps and not attempt(
                    f"{name}: a bare root for the package",
                    PackageRoot(folder, name).renew, options.mirror):
                return 1
        # The shell is process 1 there, and reaps orphans.
        return subprocess.call(["unshare", "--mount", "--pid", "--kill-child", "--mount-proc",
                                "sh", "-c", '"$@"; exit $?', "sh", sys.executable, "-B", __file__,
                                *sys.argv[1:], "--inside", str(folder)])


if __name__ == "__main__":
    sys.exit(main())
