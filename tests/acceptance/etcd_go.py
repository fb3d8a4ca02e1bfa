"""etcd's own Go client works with three nodes where watches and connections are at their limits:
progress across reconnects, a revision of 70 MB, unread watches beside a keep-alive, 10,000
connections, GOAWAY at SIGTERM, and 10,000 leases at a follower that is 2 ms from the other nodes.
The node stays below 512 MiB. The scenarios are in etcd_go/.

packages: golang-go golang-etcd-server-dev
"""

import argparse
import os
import pathlib
import re
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))

from harness.cluster import Cluster  # noqa: E402

SCENARIOS = ("progress", "large", "unread", "connections", "goaway", "leases")
MOST_MEBIBYTES = 512
GO_SETTINGS = {"GO111MODULE": "off", "GOPATH": "/usr/share/gocode", "GOFLAGS": ""}


def passes(program, scenario):
    """Runs the scenario against a new cluster, and prints the outcome."""
    cluster = Cluster(3, etcd=True, prefix="cairn-etcd-go-")
    try:
        cluster.form()
        if scenario == "leases":
            cluster.lead(2)
            for node in cluster.nodes:
                assert cluster.cairn("fault", "delay", str(node), "2").code == 0
        pid = cluster[1].process.pid
        endpoints = [f"127.0.0.1:{cluster.etcd_port(node)}" for node in (1, 2, 3)]
        code = subprocess.run([program, scenario, str(pid), *endpoints], check=False).returncode
        # A node that has exited has no such line.
        peak = re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text("utf-8"))
    finally:
        cluster.close()
    mebibytes = int(peak[1]) // 1024 if peak else 0
    passed = code == 0 and mebibytes < MOST_MEBIBYTES
    memory = f"; the node's peak was {mebibytes} MiB" if peak else ""
    print(f"{scenario}: {'passed' if passed else 'FAILED'}{memory}", flush=True)
    return passed


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n", maxsplit=1)[0])
    parser.add_argument("--only", action="append", choices=SCENARIOS, help="run this scenario")
    scenarios = parser.parse_args().only or SCENARIOS
    with tempfile.TemporaryDirectory(prefix="cairn-etcd-go-") as folder:
        program = f"{folder}/etcd-go"
        subprocess.run(["go", "build", "-o", program, "."], cwd=HERE / "etcd_go",
                       env={**os.environ, **GO_SETTINGS}, check=True)
        outcomes = [passes(program, scenario) for scenario in scenarios]
    return 0 if all(outcomes) else 1


if __name__ == "__main__":
    sys.exit(main())
