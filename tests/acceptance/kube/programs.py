"""Finds the programs of Kubernetes, or installs them from conda-forge."""

import pathlib
import shutil
import subprocess
import sys

NAMES = ("kube-apiserver", "kubectl")
PACKAGES = ("kubernetes-server=1.34", "kubernetes-client=1.34")
PREFIX = pathlib.Path(__file__).resolve().parents[3] / "build" / "kubernetes"


def find():
    """Returns name -> path."""
    for path in (None, str(PREFIX / "bin")):
        found = {name: shutil.which(name, path=path) for name in NAMES}
        if all(found.values()):
            return found
    if not shutil.which("micromamba"):
        sys.exit(
            "This needs kube-apiserver and kubectl 1.34. Put both on the path, or install "
            "micromamba, which then fetches them from conda-forge."
        )
    print(f"Installing {' and '.join(PACKAGES)} from conda-forge into {PREFIX}", flush=True)
    done = subprocess.run(
        [
            "micromamba",
            "create",
            "--yes",
            "--quiet",
            "--prefix",
            PREFIX,
            "--override-channels",
            "--channel",
            "conda-forge",
            *PACKAGES,
        ],
        check=False,
    )
    if done.returncode != 0:
        sys.exit(
            "micromamba failed; its message is above. Put kube-apiserver and kubectl on the path."
        )
    return {name: str(PREFIX / "bin" / name) for name in NAMES}
