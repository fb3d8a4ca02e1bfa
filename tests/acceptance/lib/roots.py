"""Creates and enters minimal Debian roots.

Each Debian release is bootstrapped once, into ~/.cache/cairn/debian. A root is a copy of that.
A part that uses roots needs the package debootstrap, and starts through run_isolated.
"""

import argparse
import fcntl
import os
import pathlib
import subprocess
import sys
import tempfile
import time

REPOSITORY = pathlib.Path(__file__).resolve().parents[3]
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or "~/.cache").expanduser() / "cairn/debian"
SECURITY = "http://deb.debian.org/debian-security"
ENVIRONMENT = {
    "PATH": "/usr/sbin:/usr/bin:/sbin:/bin",
    "HOME": "/root",
    **{name: value for name, value in os.environ.items() if name.lower().endswith("_proxy")},
}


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


def bootstrap(system, mirror=None):
    """Returns the cached root of a Debian release, which the caller must not change."""
    path, partial = CACHE / system, CACHE / f"{system}.partial"
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / f"{system}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not path.exists():
            run("rm", "-rf", "--one-file-system", partial)
            run("unshare", "--mount", "debootstrap", "--variant=minbase", system, partial,
                *([mirror] if mirror else []))
            partial.rename(path)
    return path


class Root:
    """One system. Commands run in its /cairn, and /shared is the same folder in all roots."""

    def __init__(self, options, system, name=None):
        self.options = options
        self.system = system
        self.name = name or system
        self.path = options.roots / self.name
        self.clone = self.path / "cairn"
        self.shared = options.roots / "shared"

    def prepare(self):
        """Mounts the root, and first creates it unless an earlier run has left it."""
        if self.clone.exists():
            self.mount()
        else:
            self.prepare_fresh()

    def prepare_fresh(self):
        """Creates the root anew, and mounts it."""
        if os.path.ismount(self.path / "proc"):
            raise Failure(f"{self.path} is in use")
        run("rm", "-rf", "--one-file-system", self.path)
        run("cp", "-a", bootstrap(self.system, self.options.mirror), self.path)
        # Debian's installer writes both files, and debootstrap writes neither.
        (self.path / "etc/hosts").write_text("127.0.0.1 localhost\n::1 localhost\n")
        (self.path / "etc/apt/sources.list.d/security.list").write_text(
            f"deb {SECURITY} {self.system}-security main\n")
        # The network may have changed since the bootstrap.
        run("cp", "/etc/resolv.conf", self.path / "etc")
        self.clone.mkdir()
        self.mount()

    def check_out(self):
        """Makes /cairn a clone of HEAD, and keeps its build directory."""
        run("git", "init", self.clone)
        run("git", "-C", self.clone, "fetch", "--update-shallow", REPOSITORY, "HEAD")
        run("git", "-C", self.clone, "checkout", "--force", "--detach", "FETCH_HEAD")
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
        # Linux denies user namespaces to a process in a chroot, and some tests need them.
        enter = ["unshare", "--mount", "sh", "-ec",
                 'cd "$0"; mount --move . /; exec chroot . env --chdir=/cairn "$@"', self.path]
        with subprocess.Popen([*enter, *words], env=ENVIRONMENT, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              errors="replace") as process:
            for line in process.stdout:
                if "] Building " not in line and "] Linking " not in line:
                    print(f"  {self.name}| {line}", end="", flush=True)
        if process.returncode != 0:
            raise Failure(f"exit code {process.returncode}")

    def shell(self, line):
        return run(*self.command("sh", "-ec", line), stdin=subprocess.DEVNULL,
                   env={**ENVIRONMENT, "DEBIAN_FRONTEND": "noninteractive"}).decode()


def parse_with_root_options(parser):
    parser.add_argument("--roots", type=pathlib.Path, metavar="DIR",
                        help="keep the roots in DIR, and reuse those that are there, with their "
                             "packages and builds")
    parser.add_argument("--mirror", metavar="URL", help="instead of the default of debootstrap")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if os.geteuid() != 0:
        parser.error("only root can make and enter a root")
    return options


def run_isolated(main, options):
    """Restarts the script in new mount and process namespaces, and calls main(options) there.

    Mounts and processes end with the run. Returns the exit code.
    """
    if options.inside:
        return main(options)
    # This process sees none of the mounts, so that deleting the roots can't reach beyond them.
    with tempfile.TemporaryDirectory(prefix="cairn-debian-", dir="/var/tmp") as temporary:
        folder = (options.roots or pathlib.Path(temporary)).resolve()
        folder.mkdir(parents=True, exist_ok=True)
        # The shell is process 1 there, and reaps orphans.
        return subprocess.call(["unshare", "--mount", "--pid", "--kill-child", "--mount-proc",
                                "sh", "-c", '"$@"; exit $?', "sh", sys.executable, "-B", *sys.argv,
                                "--inside", "--roots", str(folder)])
