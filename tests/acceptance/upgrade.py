"""Tests today's binary with each release: the old client against today's nodes, and a rolling
upgrade and downgrade under load. tests/upgrade/README.md lists the steps for each release.

Each release is built from the git history, once, into ~/.cache/cairn/releases. 3b89c5c compiles on
Debian 12 and not on Debian 13: there, name a binary of it with --old. The builds need these
packages.

packages: git librocksdb-dev libmimalloc-dev libxxhash-dev libspdlog-dev libfmt-dev
"""

import argparse
import os
import pathlib
import shutil
import sys
import traceback
import typing

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent), str(HERE / "releases")]

from harness.case import steady_leader  # noqa: E402
from harness.cluster import PROGRAM  # noqa: E402
from history import binary_of  # noqa: E402
from mixed_cluster import MixedCluster  # noqa: E402
from old_client import ClientSince04, OldClient  # noqa: E402
from oldest_client import its_client_without_keys  # noqa: E402
from upgrade_stories import NEWEST, Growth, Migration, RoundTrip, Story  # noqa: E402


def story(steps, keys=True):
    """Returns a part that plays the steps, in a cluster with or without keys."""
    def part(cluster):
        if keys:
            cluster.ok("keys", "init")
        steps(cluster).play()

    part.__name__ = f"{steps.__name__} {'with' if keys else 'without'} keys"
    return part


def a_new_cluster(cluster):
    cluster.form_with_new_nodes()
    OldClient(cluster, version=NEWEST).try_all()


def its_client_with_new_nodes(cluster):
    cluster.form_with_new_nodes()
    ClientSince04(cluster, cluster.first_version).try_all()


def its_client_across_the_upgrade(cluster):
    its_client_with_new_nodes(cluster)
    cluster.ok("upgrade", "--timeout", "30", kind="new")
    ClientSince04(cluster, NEWEST).try_all()


def its_nodes_on_new_directories(cluster):
    """The old release runs on what today's restore, recover and import make of its data."""
    value = b"large" * 20_000
    cluster.form().ok("put", "k", "-", stdin=value)
    backup, export = cluster.ok("backup", "-").out, cluster.ok("export").out
    out = cluster.directory / "out"
    for words, stdin in ((("restore", "-", "--bump-revision", "1000"), backup),
                         (("recover", cluster[1].data, "--cluster-name", cluster.name), b""),
                         (("import", "-", *cluster.server_words), export)):
        cluster.kill()
        cluster.ok(*words, "--out", out, stdin=stdin, kind="new")
        for node in cluster.nodes.values():
            cluster.ok("verify", out / node.data.name)
            shutil.rmtree(node.data)
        cluster.take_directories(out)
        cluster.start()
        steady_leader(cluster)
        assert cluster.get("k") == value
        versions = Story(cluster).versions()
        assert versions == {cluster.first_version}, versions
        print(f"the old nodes run after today's {words[0]}", flush=True)


def new_clusters_by_default(cluster):
    """One old node makes a cluster form at version 4. Today's nodes alone choose version 5, and the
    old release runs on their directories if it supports that version."""
    value = b"large" * 20_000
    for kinds, version in ((("new", "old", "new"), 4), (("old", "new", "old"), 4),
                           (("new",) * 3, NEWEST)):
        cluster.kinds = dict(zip(cluster.nodes, kinds))
        cluster.form().ok("put", "k", "-", stdin=value)
        cluster.settle()
        assert (versions := Story(cluster).versions()) == {version}, versions
        cluster.kill()
        if version <= cluster.release.newest_version:
            cluster.kinds = dict.fromkeys(cluster.nodes, "old")
            cluster.start()
            steady_leader(cluster)
            assert cluster.get("k") == value
            cluster.kill()
        for node in cluster.nodes.values():
            shutil.rmtree(node.data)
        print(f"the nodes {kinds} form at version {version}", flush=True)


class Release(typing.NamedTuple):
    option: str  # names a binary that is already built
    newest_version: int  # the highest cluster version that the release supports
    parts: dict  # by the version at which the cluster begins; None is the nodes' default
    proves_changes: bool = False


WITH_OLD_NODES = (its_nodes_on_new_directories, story(RoundTrip))
RELEASES = {  # The newest release comes first.
    "875e0355": Release("--release-0.5", 5, {
        None: (new_clusters_by_default,),
        4: (its_client_across_the_upgrade, *WITH_OLD_NODES),
        5: (its_client_with_new_nodes, *WITH_OLD_NODES)}, proves_changes=True),
    "62662c85": Release("--release-0.4", 4, {
        None: (new_clusters_by_default,),
        4: (its_client_across_the_upgrade, *WITH_OLD_NODES), 5: (its_client_with_new_nodes,)}),
    "bab981bf": Release("--previous", 4, {None: (story(Migration),)}),
    "3b89c5c": Release("--old", 1, {None: (a_new_cluster, story(Story, keys=False), story(Story),
                                           story(Growth, keys=False), story(Growth))}),
    "605a1b4": Release("--oldest", 1, {None: (its_client_without_keys,)}),
}
LAST = next(iter(RELEASES))


def passes(programs, release, version, part):
    print(f"Part: {part.__name__.replace('_', ' ')}, at cluster version {version or 'default'}",
          flush=True)
    cluster = MixedCluster(programs, release, version)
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
        raise argparse.ArgumentTypeError(f"{path} is not an executable file")
    return os.path.abspath(path)


def main():
    parser = argparse.ArgumentParser(description=__doc__.partition("\npackages:")[0])
    parser.add_argument("--only", choices=RELEASES,
                        type=lambda name: LAST if name == "last" else name,
                        help="test only this release; `last` means the newest")
    parser.add_argument("--new", type=executable, metavar="BINARY", default=PROGRAM,
                        help="today's binary (else $CAIRN_PROGRAM, else build/cairn)")
    for commit, release in RELEASES.items():
        parser.add_argument(release.option, dest=commit, type=executable, metavar="BINARY",
                            help=f"a binary of {commit} (else it is built)")
    options = parser.parse_args()
    given = vars(options)
    commits = [options.only] if options.only else list(RELEASES)
    if options.only == "3b89c5c" and given["605a1b4"]:
        commits.insert(0, "605a1b4")
    for commit in commits:
        print(f"From {commit}", flush=True)
        release = RELEASES[commit]
        programs = {"old": given[commit] or binary_of(commit), "new": options.new}
        if not all(passes(programs, release, version, part)
                   for version, parts in release.parts.items() for part in parts):
            return 1
        print(f"{commit} passed", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
