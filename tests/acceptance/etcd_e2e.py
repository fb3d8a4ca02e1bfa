"""The end-to-end tests of etcd 3.4 pass with cairn in the place of etcd: those of its keys, leases, watches,
compaction and elections, through etcdctl and curl. They are part of Debian's golang-etcd-server-dev and run
as they are: this program calls itself etcd for them, and starts a node of cairn.

packages: etcd-client golang-go golang-etcd-server-dev curl
"""

import argparse
import os
import pathlib
import re
import ssl
import subprocess
import sys
import tempfile
import time
import urllib.request

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(TESTS))

from harness.cluster import PROGRAM, die_with_the_tests  # noqa: E402

GOPATH = pathlib.Path("/usr/share/gocode")
ETCD = GOPATH / "src/go.etcd.io/etcd"
TESTED = re.compile("^TestCtlV3|^TestV3Curl")
# Alarms can't be raised. Users and roles need a cluster with keys, which etcd_auth.py compares with
# etcd. Certificates, members and snapshots need more of etcd than be_etcd imitates.
# TestCtlV3Lock fails with etcd, too, and TestCtlV3GetFormat wants numbers that etcd makes of its own flags.
LEFT_OUT = re.compile(
    "(Client|Peer|Auto|All)TLS$|TLSFlag|Auth|User|Role|Member(Add|Remove|Update)|Migrate|CertCN|Cipher"
    "|MaxStreams|CRL|Snapshot|Alarm|Lock$|GetFormat"
)
PATIENCE = 60


def be_etcd(words):
    """Runs a node for the command line of etcd that the tests write."""
    parser = argparse.ArgumentParser(allow_abbrev=False)
    for name in ("name", "initial-cluster", "data-dir"):
        parser.add_argument(f"--{name}", required=True)
    parser.add_argument("--cert-file")
    parser.add_argument("--key-file")
    options, _ = parser.parse_known_args(words)
    directory = pathlib.Path(options.data_dir)
    directory.mkdir(parents=True, exist_ok=True)
    text = '[cluster]\nname = "e2e"\n'
    if options.cert_file:
        text += f'http_cert = "{options.cert_file}"\nhttp_key = "{options.key_file}"\n'
    members = [member.split("=", 1) for member in options.initial_cluster.split(",")]
    for number, (name, url) in enumerate(members, 1):
        peer_port = int(url.rpartition(":")[2])
        # Each member has five ports: for clients, for peers, and three that are free.
        text += (
            f'\n[[node]]\nid = {number}\nhost = "127.0.0.1"\netcd_port = {peer_port - 1}\n'
            f"peer_port = {peer_port}\nclient_port = {peer_port + 1}\n"
        )
        if name == options.name:
            own, port = number, peer_port - 1
    (directory / "cluster.toml").write_text(text, "utf-8")
    if os.fork() == 0:
        say_when_ready(f"http{'s' if options.cert_file else ''}://127.0.0.1:{port}/health")
        os._exit(0)
    os.dup2(os.open(directory / "log", os.O_WRONLY | os.O_CREAT | os.O_APPEND), 2)
    os.execve(PROGRAM, [PROGRAM, "server", str(own)], {**os.environ, "CAIRN_CONFIG": str(directory / "cluster.toml")})


def say_when_ready(url):
    """Prints what the tests wait for."""
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    until = time.monotonic() + PATIENCE
    while time.monotonic() < until:
        try:
            urllib.request.urlopen(url, timeout=5, context=context).close()
            print("published, enabled capabilities for version\npublished", flush=True)
            return
        except OSError:
            time.sleep(0.02)


def build(folder):
    """The tests as a program."""
    program = folder / "e2e.test"
    environment = {**os.environ, "GO111MODULE": "off", "GOPATH": str(GOPATH), "GOFLAGS": ""}
    environment.setdefault("GOCACHE", str(folder / "cache"))
    subprocess.run(["go", "test", "-c", "-o", program, "."], cwd=ETCD / "tests/e2e", env=environment, check=True)
    return program


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", type=pathlib.Path, help="the tests, if they are built already")
    parser.add_argument("--only", default="", help="a regular expression for the names of tests")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="cairn-etcd-e2e-") as name:
        folder = pathlib.Path(name)
        (folder / "bin").mkdir()
        (folder / "bin/etcdctl").symlink_to("/usr/bin/etcdctl")
        shim = folder / "bin/etcd"
        shim.write_text(f'#!/bin/sh\nexec {sys.executable} -B {pathlib.Path(__file__).resolve()} --as-etcd "$@"\n')
        shim.chmod(0o755)
        program = options.program or build(folder)
        listed = subprocess.run([program, "-test.list", "."], capture_output=True, text=True, check=True).stdout
        names = [one for one in listed.split() if TESTED.search(one) and not LEFT_OUT.search(one)]
        names = [one for one in names if re.search(options.only, one)]
        certificates = ETCD / "integration/fixtures"
        words = [program, "-test.v", "-test.timeout", "30m", "-bin-dir", folder / "bin", "-cert-dir", certificates]
        done = subprocess.run(
            [*words, "-test.run", f"^({'|'.join(names)})$"],
            cwd=folder,
            env={**os.environ, "CAIRN_PROGRAM": str(PROGRAM)},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            errors="replace",
            preexec_fn=die_with_the_tests,
            check=False,
        )
    passed = re.findall(r"^--- PASS: (\S+)", done.stdout, re.M)
    failed = sorted(set(names) - set(passed))
    if failed:
        print(done.stdout)
    print(f"{len(passed)} of {len(names)} tests have passed")
    print(*(f"failed: {one}" for one in failed), sep="\n")
    return 1 if failed else 0


if __name__ == "__main__":
    if sys.argv[1:2] == ["--as-etcd"]:
        be_etcd(sys.argv[2:])
    sys.exit(main())
