"""`cairn crashtest --service` finds the known bugs of unmodified daemons, and no false ones.
tests/crashtest/daemons has the glue. Moleculer comes from npm. Traefik comes from the path, or is
installed with micromamba into build/traefik.

packages: curl etcd-client nodejs patroni postgresql python3-etcd
"""

import argparse
import compileall
import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
import typing

HERE = pathlib.Path(__file__).resolve().parent
sys.path[0] = str(HERE.parent)  # The files in this folder would hide packages of the same name.

from acceptance.patroni import NOBODY, copy_tools, postgres_binaries  # noqa: E402
from harness.cluster import PROGRAM  # noqa: E402

TRAEFIK = HERE.parents[1] / "build" / "traefik"
# PostgreSQL refuses to run as root.
USER = {} if os.getuid() else {"user": NOBODY.pw_uid, "group": NOBODY.pw_gid, "extra_groups": []}


class Trial(typing.NamedTuple):
    """The patterns are regular expressions to search for in "RESULT: FAULT at CALL"."""

    daemon: str
    options: tuple = ()
    version: str = ""
    must_fail: tuple = ()
    may_fail: tuple = ()


TRIALS = {
    # Traefik sends no keep-alives, so it never replaces a connection that has gone silent.
    "traefik": Trial("traefik", must_fail=("timed_out: freeze at put",), may_fail=("freeze",)),
    # The put exposes the quiet watch. After an outage at another call, each retry may also send one
    # of its three calls to the lost endpoint, and so never succeed. A frozen endpoint stays in
    # use for the same reason as a silent connection.
    "traefik-3-endpoints": Trial("traefik", ("--endpoints", "3"), must_fail=("outage at put",),
                                 may_fail=("outage", "freeze")),
    "moleculer-old": Trial("moleculer", ("--faults", "lease"), "0.14.13",
                           must_fail=("(failed|timed_out): lease",)),
    "moleculer-new": Trial("moleculer", ("--faults", "lease"), "0.14.35"),
    # The new version replaces a lost lease, but does not repeat a failed put of its services. Its
    # calls have no deadline, so they wait for ever on a silent connection.
    "moleculer-all": Trial("moleculer", version="0.14.35",
                           may_fail=("(before|outage) at put .*/info/", "freeze")),
    # Patroni 3.0.2 guards its watch only with TCP's keep-alives, which a frozen server still
    # answers. The replica then decides by a stale cache: see its issues 2180 and 2783.
    "patroni": Trial("patroni", ("--timeout", "180s"), may_fail=("timed_out: freeze",)),
}


def install_traefik(folder):
    found = shutil.which("traefik") or shutil.which("traefik", path=TRAEFIK / "bin")
    if not found:
        if not shutil.which("micromamba"):
            sys.exit("Put traefik on the path, or install micromamba to get it from conda-forge.")
        subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", TRAEFIK,
                        "--override-channels", "--channel", "conda-forge", "traefik=3.7"],
                       check=True)
    shutil.copy(found or TRAEFIK / "bin" / "traefik", folder / "bin")


def prepare(trial, folder):
    """Copies all that the trial needs into `folder`, because the user nobody may have no access to
    the checkout. Returns the trial's environment."""
    shutil.copytree(HERE.parent / "crashtest" / "daemons", folder, dirs_exist_ok=True)
    copy_tools(folder)
    (folder / "bin").mkdir(exist_ok=True)
    shutil.copy(PROGRAM, folder / "bin" / "cairn")
    if USER:
        os.chown(folder, NOBODY.pw_uid, NOBODY.pw_gid)
    environment = {"PATH": f"{folder}/bin:{os.environ['PATH']}", "HOME": folder, "TMPDIR": folder,
                   "CAIRN_CONFIG": folder / "none.toml"}
    if trial.daemon == "traefik":
        install_traefik(folder)
    elif trial.daemon == "moleculer":
        subprocess.run(["npm", "install", "--silent", "--ignore-scripts", "--prefix", folder,
                        f"moleculer@{trial.version}", "etcd3@1.1.2"], check=True)
    else:
        compileall.compile_dir(folder / "patroni", quiet=2)  # Patroni starts hundreds of times.
        environment["PATH"] = f"{postgres_binaries(folder)}:{environment['PATH']}"
        environment["PGTEMPLATE"] = folder / "template"
        subprocess.run(["initdb", "--username=postgres", "--auth=trust", "--locale=C", "--no-sync",
                        "--wal-segsize=1", folder / "template"], env=environment, cwd=folder,
                       stdout=subprocess.DEVNULL, check=True, **USER)
    return environment


def processes_under(folder):
    """Returns the ids of the processes that work in `folder` or below it, as PostgreSQL does."""
    found = []
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (process / "cwd").readlink().is_relative_to(folder.resolve()):
                found.append(process.name)
    return found


def is_judged_correctly(name, jobs):
    trial = TRIALS[name]
    folder = pathlib.Path(tempfile.mkdtemp(prefix=f"cairn-{name}-"))
    environment = prepare(trial, folder)
    start = time.monotonic()
    done = subprocess.run([folder / f"{trial.daemon}.sh", "--json", "--jobs", jobs, *trial.options],
                          env=environment, cwd=folder, stdout=subprocess.PIPE, check=False, **USER)
    report = json.loads(done.stdout or "{}")
    points = report.get("points", [])
    failed = [f"{point['result']}: {point['crash']} at {point['request']}" for point in points
              if point["result"] not in ("passed", "skipped")]
    print(f"{name}: {len(points)} points, {report.get('injected', 0)} injected,",
          f"{len(failed)} failed, {(time.monotonic() - start) / 60:.1f} minutes",
          f"at load {os.getloadavg()[1]:.1f}")
    for point in points:
        if point["result"] != "passed":
            print(f"  {point['result']}: {point['crash']} at {point['request']}",
                  point.get("reason", ""))
    problems = [f"'{point}' is no known bug" for point in failed
                if not any(re.search(known, point) for known in trial.must_fail + trial.may_fail)]
    problems += [f"no point matches '{known}'" for known in trial.must_fail
                 if not any(re.search(known, point) for point in failed)]
    if done.returncode != (3 if failed else 0):
        problems.append(f"the exit code is {done.returncode}, after {done.stdout[-1000:]}")
    if remaining := processes_under(folder):
        problems.append(f"the processes {remaining} still run")
    if problems:
        print(f"WRONG: {'; '.join(problems)}. The logs are in {folder}.")
    else:
        shutil.rmtree(folder)
    sys.stdout.flush()
    return not problems


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n", maxsplit=1)[0])
    parser.add_argument("--only", action="append", choices=TRIALS)
    parser.add_argument("--jobs", default="4", help="test this many points at once (default: 4)")
    arguments = parser.parse_args()
    outcomes = [is_judged_correctly(name, arguments.jobs) for name in arguments.only or TRIALS]
    return 0 if all(outcomes) else 1


if __name__ == "__main__":
    sys.exit(main())
