"""A cluster of the release 62662c85, and one of bab981bf, with keys and large values, is upgraded
node by node under load, taken back, and upgraded again. In between it prunes and replaces members.
Then `cairn upgrade` runs under load, after which the old release must refuse the directories.
The client of 62662c85 also runs its commands against today's nodes, at cluster versions 4 and 5.

A cluster of the release 3b89c5c is upgraded node by node and taken back again, with and without
keys, while clients of that release write and read. Then it is upgraded for good by `cairn upgrade`.
It prunes the blocks that the release wrote. No put fails, and none is lost. At the end a backup
from before the upgrade is restored. Another cluster of that release grows, and all its nodes are
replaced, while its clients keep their cluster file.

Each release is built from the git history, once, into build/releases. 3b89c5c compiles on Debian 12
and not on Debian 13: there, name a binary of it with --old. The builds need these packages.

packages: git librocksdb-dev libmimalloc-dev libxxhash-dev libspdlog-dev libfmt-dev
"""

import argparse
import os
import pathlib
import shutil
import sys
import traceback

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent), str(HERE / "releases")]

from harness.case import steady_leader  # noqa: E402
from harness.cluster import PROGRAM  # noqa: E402
from history import program_of  # noqa: E402
from mixed_cluster import MixedCluster  # noqa: E402
from old_client import ClientOfRelease04, OldClient  # noqa: E402
from oldest_client import serves_the_oldest_client  # noqa: E402
from upgrade_stories import NEWEST, Growth, Migration, RoundTrip, Story  # noqa: E402


def a_new_cluster(cluster):
    cluster.kinds = dict.fromkeys(cluster.nodes, "new")
    steady_leader(cluster.form())
    OldClient(cluster, version=4).try_all()
    print("the old client is served", flush=True)


def without_keys(cluster):
    Story(cluster).play()


def with_keys(cluster):
    cluster.ok("keys", "init")
    Story(cluster).play()


def growth_without_keys(cluster):
    Growth(cluster).play()


def growth_with_keys(cluster):
    cluster.ok("keys", "init")
    Growth(cluster).play()


def migration_with_keys(cluster):
    cluster.ok("keys", "init")
    Migration(cluster).play()


def round_trip_with_keys(cluster):
    cluster.ok("keys", "init")
    RoundTrip(cluster).play()


def its_client_across_the_upgrade(cluster):
    cluster.kinds = dict.fromkeys(cluster.nodes, "new")
    steady_leader(cluster.form())
    ClientOfRelease04(cluster, version=4).try_all()
    cluster.ok("upgrade", "--timeout", "30", kind="new")
    ClientOfRelease04(cluster, version=NEWEST).try_all()
    print("the old client is served", flush=True)


def its_nodes_on_new_directories(cluster):
    """The old release runs on what today's restore, recover and import make of its data."""
    value = b"large" * 20_000
    cluster.form().ok("put", "k", "-", stdin=value)
    backup, export = cluster.ok("backup", "-").out, cluster.ok("export").out
    out = cluster.directory / "out"
    for words, stdin in ((("restore", "-", "--bump-revision", "1000"), backup),
                         (("recover", cluster[1].data, "--cluster-name", cluster.name), b""),
                         (("import", "-"), export)):
        cluster.kill()
        cluster.ok(*words, "--out", out, stdin=stdin, kind="new")
        for node in cluster.nodes.values():
            cluster.ok("verify", out / node.data.name)
            shutil.rmtree(node.data)
        cluster.take_directories(out)
        cluster.start()
        steady_leader(cluster)
        assert cluster.get("k") == value
        print(f"the old nodes run after today's {words[0]}", flush=True)


def its_client_with_new_nodes(cluster):
    cluster.server_words = ("--cluster-version", str(NEWEST))
    cluster.kinds = dict.fromkeys(cluster.nodes, "new")
    steady_leader(cluster.form())
    ClientOfRelease04(cluster, version=NEWEST).try_all()
    print("the old client is served", flush=True)


PARTS = {
    "62662c85": (its_client_with_new_nodes, its_client_across_the_upgrade,
                 its_nodes_on_new_directories, round_trip_with_keys),
    "bab981bf": (migration_with_keys,),
    "3b89c5c": (a_new_cluster, without_keys, with_keys, growth_without_keys, growth_with_keys),
}


def passes(programs, part):
    print(part.__name__.replace("_", " ").capitalize(), flush=True)
    cluster = MixedCluster(programs)
    try:
        part(cluster)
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
        raise argparse.ArgumentTypeError(f"{path} is no program")
    return os.path.abspath(path)


def main():
    parser = argparse.ArgumentParser(description=__doc__.partition("\npackages:")[0])
    parser.add_argument("--only", choices=PARTS, help="test only the upgrade from this release")
    parser.add_argument("--release-0.4", dest="release_04", type=executable, metavar="BINARY",
                        help="a binary of 62662c85 (else it is built)")
    parser.add_argument("--previous", type=executable, metavar="PROGRAM",
                        help="a binary of bab981bf (else it is built)")
    parser.add_argument("--old", type=executable, metavar="PROGRAM",
                        help="a binary of 3b89c5c (else it is built)")
    parser.add_argument("--new", type=executable, metavar="PROGRAM", default=PROGRAM,
                        help="today's program (else $CAIRN_PROGRAM, else build/cairn)")
    parser.add_argument("--oldest", type=executable, metavar="PROGRAM",
                        help="a program of 605a1b4, whose client is tried before 3b89c5c")
    options = parser.parse_args()
    given = {"62662c85": options.release_04, "bab981bf": options.previous, "3b89c5c": options.old}
    for release in [options.only] if options.only else PARTS:
        print(f"From {release}", flush=True)
        programs = {"old": given[release] or str(program_of(release)), "new": options.new}
        if options.oldest and release == "3b89c5c":
            serves_the_oldest_client(programs, options.oldest)
        if not all(passes(programs, part) for part in PARTS[release]):
            return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
