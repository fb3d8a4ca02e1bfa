"""Builds the binary of an earlier release from the git history, into the user's cache."""

import fcntl
import os
import pathlib
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or "~/.cache").expanduser().resolve()
WAY_OUT = "name a binary of that release (see --help)"


def git(*words):
    return subprocess.run(["git", "-C", ROOT, *words], capture_output=True, check=False)


def sources_of(commit):
    """The files of the commit, as a tar archive."""
    archive = git("archive", commit)
    if archive.returncode == 0:
        return archive.stdout
    if git("rev-parse", "--is-shallow-repository").stdout.strip() == b"true":
        sys.exit(f"This clone is shallow and lacks {commit}. "
                 f"Run `git fetch --unshallow`, or {WAY_OUT}.")
    sys.exit(f"git can't read {commit} in {ROOT}: {archive.stderr.decode().strip()}\n"
             f"Run this in a clone with the whole history, or {WAY_OUT}.")


def build(commit, binary):
    source, log = binary.with_name("source"), binary.with_name("build.log")
    sources = sources_of(commit)
    print(f"Building {commit}, once; that takes some minutes. The log is {log}", flush=True)
    shutil.rmtree(source, ignore_errors=True)
    source.mkdir()
    subprocess.run(["tar", "-x", "-C", source], input=sources, check=True)
    # As in scripts/lib/lib.sh: compiled files are shared with checkouts in other folders.
    environment = {**os.environ, "CCACHE_BASEDIR": str(source), "CCACHE_NOHASHDIR": "1"}
    with log.open("wb") as output:
        for words in (["--preset", "release"],
                      ["--build", "--preset", "release", "--target", "cairn"]):
            done = subprocess.run(["cmake", *words], cwd=source, env=environment, stdout=output,
                                  stderr=subprocess.STDOUT, check=False)
            if done.returncode != 0:
                tail = "\n".join(log.read_text("utf-8", "replace").splitlines()[-20:])
                sys.exit(f"{tail}\n{commit} can't be built; the whole log is {log}. "
                         f"Build it by hand, and {WAY_OUT}.")
    # The rename is atomic, so an interrupted build leaves no partial binary.
    (source / "build" / "cairn").rename(binary)
    shutil.rmtree(source)


def starts(binary):
    try:
        return subprocess.run([binary, "--help"], capture_output=True, check=False).returncode == 0
    except OSError:
        return False


def binary_of(commit):
    """Returns the path of the commit's binary. Builds the binary if the cache lacks it, or if it
    no longer starts, as after an upgrade of the system's libraries."""
    binary = CACHE / "cairn" / "releases" / commit / "cairn"
    binary.parent.mkdir(parents=True, exist_ok=True)
    with binary.with_name("lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # Another clone may be building the same commit.
        if not starts(binary):
            build(commit, binary)
    return str(binary)
