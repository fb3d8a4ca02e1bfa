"""Takes a cluster of release 0.7.0 to today's binary and back, node by node and under load.
tests/upgrade/README.md lists the steps.

Without --old, 0.7.0 is built from the git history, once, into ~/.cache/cairn/releases. That build
needs these packages.

packages: git librocksdb-dev libmimalloc-dev libxxhash-dev libspdlog-dev libfmt-dev
"""

import argparse
import os
import pathlib
import sys
import traceback

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent), str(HERE / "releases")]

from harness.cluster import PROGRAM  # noqa: E402
from history import binary_of  # noqa: E402
from mixed_cluster import MixedCluster  # noqa: E402
from round_trip import RoundTrip  # noqa: E402

PREVIOUS_RELEASE = "9ad62ecd"


def passes(programs):
    cluster = MixedCluster(programs)
    try:
        RoundTrip(cluster).play()
        return True
    except AssertionError as error:
        cluster.keep = True
        traceback.print_exc()
        print(f"{cluster.tails()}FAILED with the nodes {cluster.kinds}: {error}\n"
              f"Their data and logs are in {cluster.directory}", file=sys.stderr)
        return False
    finally:
        cluster.close()


def executable(path):
    if not (os.path.isfile(path) and os.access(path, os.X_OK)):
        raise argparse.ArgumentTypeError(f"{path} is not an executable file")
    return os.path.abspath(path)


def main():
    parser = argparse.ArgumentParser(description=__doc__.partition("\npackages:")[0])
    parser.add_argument("--old", type=executable, metavar="BINARY",
                        help="a binary of 0.7.0 (else it is built)")
    parser.add_argument("--new", type=executable, metavar="BINARY", default=PROGRAM,
                        help="today's binary (else $CAIRN_PROGRAM, else build/cairn)")
    options = parser.parse_args()
    programs = {"old": options.old or binary_of(PREVIOUS_RELEASE), "new": options.new}
    return 0 if passes(programs) else 1


if __name__ == "__main__":
    sys.exit(main())
