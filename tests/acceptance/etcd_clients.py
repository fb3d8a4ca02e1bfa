"""Clients of etcd in Python and JavaScript find the same in cairn as in etcd: each program of the folder
etcd_clients runs against both, and prints what it has found. It needs npm for the client in JavaScript.

packages: etcd-server python3-etcd3
"""

import difflib
import pathlib
import shutil
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent), str(HERE.parent / "bench" / "peers")]

from harness.cluster import Cluster  # noqa: E402
from etcd_system import Etcd  # noqa: E402

NPM_PACKAGE = "etcd3@1.1.2"


def find(words, port):
    """What the program has found, line by line."""
    done = subprocess.run([*words, str(port)], capture_output=True, text=True, timeout=300, check=False)
    return (done.stdout + done.stderr).splitlines(keepends=True)


def compare(name, words, ports):
    cairn, etcd = (find(words, port) for port in ports)
    print(f"{name}: {len(etcd)} findings")
    different = list(difflib.unified_diff(etcd, cairn, "etcd", "cairn"))
    sys.stdout.writelines(different)
    return not different


def main():
    cairn, etcd = Cluster(3, etcd=True, prefix="cairn-etcd-clients-"), Etcd(3, "")
    folder = tempfile.mkdtemp(prefix="cairn-etcd-clients-")
    try:
        cairn.form()
        etcd.start()
        ports = cairn.etcd_port(1), etcd.port(1)
        # Debian's packages are there for Debian's Python.
        same = compare("python3-etcd3", ["/usr/bin/python3", "-B", HERE / "etcd_clients/ask.py"], ports)
        subprocess.run(["npm", "install", "--silent", "--prefix", folder, NPM_PACKAGE], check=True)
        shutil.copy(HERE / "etcd_clients/ask.mjs", folder)
        same &= compare(NPM_PACKAGE, ["node", f"{folder}/ask.mjs"], ports)
    finally:
        cairn.close()
        etcd.close()
        shutil.rmtree(folder, ignore_errors=True)
    return 0 if same else 1


if __name__ == "__main__":
    sys.exit(main())
