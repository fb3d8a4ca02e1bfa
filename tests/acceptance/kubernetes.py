"""A real kube-apiserver runs on three nodes of cairn, with mutual TLS and `retain compacted`.

It takes kube-apiserver and kubectl from the path, or installs 1.34 with micromamba into
build/kubernetes.

packages: etcd-client etcd-server openssl
"""

import argparse
import pathlib
import shutil
import signal
import sys
import traceback

HERE = pathlib.Path(__file__).resolve().parent
# In the place of this folder, whose files have the names of packages.
sys.path[:1] = [str(HERE / "kube"), str(HERE.parent)]

from acceptance.lib import conda  # noqa: E402
from stories import STORIES, Stage  # noqa: E402


def play(story, found, etcd):
    print(f"\n{story.__doc__}\n", flush=True)
    with Stage(found, etcd) as stage:
        try:
            story(stage)
            return True
        except Exception:  # The other stories still run.
            traceback.print_exc()
            print(stage.cluster.tails(), file=sys.stderr)
            if stage.server.log.exists():
                print(
                    "--- kube-apiserver",
                    stage.server.log.read_text(errors="replace")[-3000:],
                    sep="\n",
                    file=sys.stderr,
                )
            return False


def main():
    parser = argparse.ArgumentParser(
        prog="scripts/acceptance.sh kubernetes",
        description=__doc__.split("\n\npackages:")[0],
        epilog=" ".join(f"{name}: {story.__doc__}" for name, story in STORIES.items()),
    )
    parser.add_argument("stories", nargs="*", metavar="STORY", help=f"{', '.join(STORIES)} (all)")
    parser.add_argument("--etcd", default="etcd", metavar="PATH", help="the etcd of the migration")
    options = parser.parse_args()
    names = options.stories or list(STORIES)
    for name in set(names) - set(STORIES):
        parser.error(f"there is no story {name}; there are {', '.join(STORIES)}")
    etcd = shutil.which(options.etcd)
    if not etcd and "migration" in names:
        parser.error(f"{options.etcd} is not an executable file")
    # So that processes end and files go also when this is told to stop.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    found = conda.find("kubernetes", ("kube-apiserver", "kubectl"),
                       ("kubernetes-server=1.34", "kubernetes-client=1.34"))
    failed = [
        name
        for name in names
        if not play(STORIES[name], found, etcd and pathlib.Path(etcd).absolute())
    ]
    return f"These stories failed: {', '.join(failed)}" if failed else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
