"""The tests of python3-etcd3gw, a client of etcd, pass with cairn in the place of etcd. They are part of
its package and run as they are, but for the port.

packages: python3-etcd3gw python3-pytest python3-oslotest
"""

import pathlib
import re
import subprocess
import sys
import tempfile

# In the place of this folder, whose files have the names of packages.
sys.path[0] = str(pathlib.Path(__file__).resolve().parents[1])

from harness.cluster import Cluster  # noqa: E402

TESTS = pathlib.Path("/usr/lib/python3/dist-packages/etcd3gw/tests/test_etcd3gw.py")
COUNT = 22


def main():
    cluster = Cluster(3, etcd=True, prefix="cairn-etcd3gw-")
    try:
        cluster.form()
        port = str(cluster.etcd_port(1))
        with tempfile.TemporaryDirectory(prefix="cairn-etcd3gw-") as folder:
            text = TESTS.read_text("utf-8")
            text = text.replace("Etcd3Client()", f"Etcd3Client(port={port})").replace("2379", port)
            copy = pathlib.Path(folder) / "test_etcd3gw.py"
            copy.write_text(text, "utf-8")
            words = [sys.executable, "-B", "-m", "pytest", "-q", "-p", "no:cacheprovider", copy.name]
            done = subprocess.run(words, cwd=folder, capture_output=True, text=True, timeout=600)
        print(done.stdout)
        # Without a server they skip themselves.
        if not re.search(rf"^{COUNT} passed\b(?!.*skipped)", done.stdout, re.M):
            print(done.stderr, cluster.tails(), f"not all {COUNT} tests have passed", sep="\n")
            return 1
    finally:
        cluster.close()
    return 0


if __name__ == "__main__":
    sys.exit(main())
