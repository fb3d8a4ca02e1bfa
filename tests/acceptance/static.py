"""The static binary for x86-64 needs nothing of its host.

  empty root   the demo, the consoles, the page and TLS, with only /proc and /dev/null
  terminal     line editing, with this system's description of the terminal
  host names   three nodes with TLS on Debian 11 and 13. A local DNS server has their names, and
               the system's configuration names NSS and OpenSSL modules
  data         data and proofs move to build/cairn and back

It needs Debian 12 on x86-64, root and a network.

packages: curl debootstrap dnsmasq-base etcd-client iproute2 openssl
"""

import argparse
import contextlib
import ctypes
import os
import shlex
import shutil
import subprocess
import sys

from lib.data_move import move_data
from lib.roots import (ENVIRONMENT, Failure, Root, attempt, parse_with_root_options, run,
                       run_isolated)
from lib.static_binary import BUILD, binary_for, package, run_process_tests

EMPTY_ROOT_TESTS = ("demo_test.Demo", "console_test", "dev_test.Dev", "page_test.RecoveryOverHttp",
                    "certificates_test")
HOSTS = {f"db{node}.cairn.test": f"127.0.0.{10 + node}" for node in (1, 2, 3)}
CONFIGURATION = {
    "nsswitch.conf": "hosts: files myhostname dns\npasswd: compat\ngroup: compat\n",
    "resolv.conf": "nameserver 127.0.0.1\n",
    "ssl/openssl.cnf": "openssl_conf = init\n[init]\nproviders = providers\n"
                       "[providers]\nlegacy = legacy\n[legacy]\nactivate = 1\n",
}
CLONE_NEWNET = 0x40000000


def check_empty_root(binary, roots, shared):
    """The tests run outside of the root, and start each cairn process inside."""
    root = roots / "empty"
    root.mkdir(exist_ok=True)
    run("mount", "-t", "tmpfs", "empty", root)
    shutil.copy(binary, root / "cairn")
    (root / "dev").mkdir()
    (root / "dev/null").touch()
    for path in ("/proc", "/dev/null", shared):
        run("mount", "--bind", "--mkdir", path, f"{root}{path}")
    launcher = roots / "cairn-in-empty-root"
    launcher.write_text(
        f'#!/bin/sh\nexec unshare --root={shlex.quote(str(root))} --wd="$PWD" /cairn "$@"\n')
    launcher.chmod(0o755)
    run_process_tests(EMPTY_ROOT_TESTS, launcher, shared)


def prepare(root, binary):
    root.prepare_fresh()
    root.shell("apt-get update && "
               "apt-get install -y --no-install-recommends libnss-myhostname openssl")
    for name, text in CONFIGURATION.items():
        (root.path / "etc" / name).write_text(text)
    shutil.copy(binary, root.path / "usr/bin/cairn")


def enter_private_network():
    """A DNS server needs port 53, and the nodes use the default ports."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        raise Failure(f"can't create a network namespace: {os.strerror(ctypes.get_errno())}")
    run("ip", "link", "set", "lo", "up")
    # This returns when the server listens. The server ends with the process namespace.
    run("dnsmasq", "--conf-file=/dev/null", "--pid-file=", "--no-resolv", "--no-hosts",
        "--local=/#/", *(f"--host-record={name},{address}" for name, address in HOSTS.items()))


def check_host_names(root):
    def expect(line, wanted):
        output = root.shell(f"export CAIRN_CONFIG=cluster.toml CAIRN_TIMEOUT=60; exec 2>&1; {line}")
        if wanted not in output:
            raise Failure(f"the output of `{line}` lacks {wanted!r}: {output}")

    # Only myhostname knows this name, so the system's own binaries do load that module.
    expect("getent hosts only.localhost", "localhost")
    expect(f"cairn init --keys --hosts {','.join(HOSTS)} && cairn keys certs tester", "tester")
    root.shell("sed -i 's/^# http_port/http_port/' cluster.toml")
    with contextlib.ExitStack() as stack:
        for node in (1, 2, 3):
            process = stack.enter_context(subprocess.Popen(
                root.command("cairn", "server", node, "--config=cluster.toml", "--log-level=error"),
                env=ENVIRONMENT, stdin=subprocess.DEVNULL))
            stack.callback(process.kill)
        expect("cairn put color green >/dev/null && cairn get color --node 3", "green")
        for name, address in HOSTS.items():
            run("curl", "--fail", "--noproxy", "*", "--cacert", "ca.pem", "--cert", "tester.pem",
                "--key", "tester.key", "--resolve", f"{name}:8001:{address}",
                f"https://{name}:8001/", cwd=root.clone / "certs")
    expect("cairn init unknown --hosts only.localhost; "
           "cairn get color --config unknown/cluster.toml --timeout 1 || test $? = 4",
           "only.localhost")


def main(options):
    if not attempt("scripts/package.sh --static", package, "x86_64"):
        return 1
    binary = binary_for("x86_64")
    roots = [Root(options, system, f"{system}-static") for system in ("bullseye", "trixie")]
    shared = roots[0].shared
    if not (all(attempt(f"a root of {root.system}", prepare, root, binary) for root in roots)
            and attempt("a private network with a DNS server", enter_private_network)):
        return 1
    passed = [
        attempt("empty root", check_empty_root, binary, options.roots, shared),
        attempt("terminal", run_process_tests, ["server_log_test.ServerTerminal"], binary, shared),
        *(attempt(f"host names on {root.system}", check_host_names, root) for root in roots),
        attempt("data", move_data, [binary], [BUILD / "cairn"]),
    ]
    return 0 if all(passed) else 1


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    sys.exit(run_isolated(main, parse_with_root_options(parser)))
