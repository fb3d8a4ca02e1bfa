"""Finds programs that Debian lacks, or installs them from conda-forge."""

import pathlib
import shutil
import subprocess
import sys

BUILD = pathlib.Path(__file__).resolve().parents[3] / "build"


def find(folder, names, packages):
    """Returns name -> path. If a program is missing, installs the packages into build/FOLDER."""
    prefix, wanted = BUILD / folder, " and ".join(names)
    for path in (None, str(prefix / "bin")):
        found = {name: shutil.which(name, path=path) for name in names}
        if all(found.values()):
            return found
    if not shutil.which("micromamba"):
        sys.exit(f"Put {wanted} on the path, or install micromamba, which then fetches "
                 f"{' and '.join(packages)} from conda-forge.")
    print(f"Installing {' and '.join(packages)} from conda-forge into {prefix}", flush=True)
    done = subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix,
                           "--override-channels", "--channel", "conda-forge", *packages],
                          check=False)
    if done.returncode != 0:
        sys.exit(f"micromamba failed; its message is above. Put {wanted} on the path.")
    return {name: str(prefix / "bin" / name) for name in names}
