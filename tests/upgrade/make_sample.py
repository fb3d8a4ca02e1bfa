#!/usr/bin/env python3
"""Makes the sample of a release: a stopped cluster of three nodes, with its keys, a receipt, two
backups, and what the release answers about its data. process.Upgrade asks today's binary the same.

    CAIRN_PROGRAM=PROGRAM tests/upgrade/make_sample.py [--one-node] NAME
"""

import argparse
import io
import itertools
import json
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tarfile
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(HERE.parent))

from harness.case import steady_leader  # noqa: E402
from harness.cluster import Cluster, wait_until  # noqa: E402

# RocksDB writes the host's name into each table, under a checksum. So nodes get a name of their
# own, in a namespace.
HOST = "sample"
RENAMED = ("unshare", "--map-root-user", "--uts", "sh", "-c", f'hostname {HOST} && exec "$@"', "-")
# The chain keeps the nodes' addresses, and nodes dial them. No test listens at this one, so a run
# of the sample reaches no other cluster. It finds its nodes by the cluster file, as after a move.
ADDRESS = "127.4.4.4"
# Logs of RocksDB name paths, and locks a process. No start needs them.
LEFT_OUT = re.compile(r"LOG(\.old\..*)?|LOCK")
LARGE = b"".join(b"line %d of a large value\n" % (line % 100) for line in range(4000))
# More than cluster version 1 allows.
HUGE = b"a value above 1 MiB\n" * 60_000
# The effects of their delete are stored in pieces.
MANY = [f"many/{number}" for number in range(4200)]
# Blocks. The checkpoint has a whole tile of the history.
TILE = 256
# Bytes of a key. Such keys fill the memory of the index of versions, which then writes a table.
LONG_KEY = 4000
# A lease's time runs only while a node leads, so this only has to outlast one run of the test.
LEASE_SECONDS = "300"
PASSWORD = "correct horse"
QUESTIONS = (
    ("get", "", "--prefix"),
    ("retain",),
    ("user", "list"),
    ("history", "color"),
    ("history", "billing/1"),
    ("history", "account/a"),
    ("history", "revoked"),
    ("history", "pruned/large"),
    ("history", "replaced"),
    ("history", "batch/3"),
    ("history", MANY[0]),
    ("history", "many/999"),  # the last one in the order of keys
)


def ok(cluster, *words, **options):
    done = cluster.cairn(*words, **options)
    assert done.code == 0, done
    return done


def restore(cluster):
    """Returns the words that accept the restore."""
    file, out = cluster.directory / "first.cairn", cluster.directory / "restored"
    ok(cluster, "backup", file)
    cluster.put("color", "lost")
    cluster.kill()
    for node in cluster.nodes.values():
        shutil.rmtree(node.data)
    done = ok(cluster, "restore", file, "--out", out, wrap=RENAMED)
    cluster.take_directories(out)
    cluster.start()
    steady_leader(cluster)
    return re.search(r"--accept-recovery \d+:[0-9a-f]+", done.text + done.err)[0].split()


def come_and_go(cluster, learner):
    """Node 4 leaves nothing but its records."""
    node = cluster.add(4, learner)
    cluster.put("guest", "learner" if learner else "voter")
    cluster.remove(4)
    shutil.rmtree(node.data)
    (cluster.directory / "keys/node4.key").unlink()


def add_users(cluster):
    """The base will have these users. Returns their secrets that no file has."""
    keys = cluster.directory / "keys"
    ok(cluster, "user", "add", "team", "--prefix", "team/", "--prefix", "revoked/",
       "--append-prefix", "log/", "--out", keys / "team.key")
    ok(cluster, "user", "add", "removed", "--out", keys / "removed.key")
    ok(cluster, "user", "add", "person", "--with", "password", "--member-of", "user:team",
       stdin=PASSWORD.encode())
    token = ok(cluster, "user", "add", "root", "--role", "admin", "--with", "token").text.strip()
    ok(cluster, "user", "add", "cairn:any-certificate", "--read-prefix", "public/")
    ok(cluster, "user", "remove", "blocked")
    return {"person": PASSWORD, "root": token}


def change_users(cluster):
    """Only the blocks above the base have these changes. One of them fails."""
    ok(cluster, "user", "revoke", "team", "--prefix", "revoked/")
    ok(cluster, "user", "remove", "removed")
    assert cluster.cairn("user", "add", "team", "--with", "token").code == 3
    with tempfile.TemporaryDirectory() as folder:
        pem = f"{folder}/worker.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj",
                        "/CN=system:worker", "-keyout", f"{folder}/key", "-out", pem],
                       check=True, capture_output=True)
        ok(cluster, "user", "add", "system:worker", "--certificate", pem,
           "--member-of", "cairn:backup")


def write_across_restarts(cluster):
    """Each start puts the next large blocks into a new file."""
    for number in range(2):
        cluster.settle()
        assert cluster.stop() == [0, 0, 0]
        cluster.start()
        steady_leader(cluster)
        cluster.put("replaced", f"version {number}\n" * 4000)
        puts = [{"put": f"batch/{key}", "value": f"{number}.{key} " * 1500} for key in range(8)]
        ok(cluster, "txn", stdin=json.dumps({"then": puts}).encode())


def fill_index(cluster):
    """The index of versions is written to the disk only when its memory is full."""
    for first in itertools.count(step=50):
        if all(any(node.data.glob("versions/*.sst")) for node in cluster.nodes.values()):
            return
        puts = [{"put": f"long/{number}".ljust(LONG_KEY, "-"), "value": ""}
                for number in range(first, first + 50)]
        ok(cluster, "txn", stdin=json.dumps({"then": puts}).encode())
        ok(cluster, "del", "long/", "--prefix")
        for node_id in cluster.nodes:
            ok(cluster, "history", "color", "--node", str(node_id))


def fill(cluster):
    """Returns the words that accept the restore in the chain, and the users' secrets."""

    def lease_with(*keys):
        lease = ok(cluster, "lease", "grant", LEASE_SECONDS, "--json").json["id"]
        for key in keys:
            cluster.put(key, "up", "--lease", lease)
        return lease

    cluster.put("color", "green")
    cluster.put("color", "red")
    cluster.put("deleted", "soon")
    ok(cluster, "put", "pruned/large", "-", stdin=LARGE)
    cluster.put("account/a", "100")
    secrets = add_users(cluster)
    accepted = restore(cluster)
    lease_with("other")
    come_and_go(cluster, learner=False)
    for number in range(TILE):
        cluster.put("pruned/counter", str(number))
    ok(cluster, "prune", "--yes")
    ok(cluster, "retain", "compacted")
    change_users(cluster)
    cluster.put("billing/1", "paid", "--key", cluster.directory / "keys/billing.key")
    transfer = json.dumps({
        "compare": [{"key": "account/a", "value": "100"}],
        "then": [{"put": "account/a", "value": "60"}, {"put": "account/b", "value": "40"},
                 {"del": "deleted"}],
        "else": [{"put": "account/refused", "value": "once"}],
    }).encode()
    assert [cluster.cairn("txn", stdin=transfer).code for _ in range(2)] == [0, 3]
    lease_with("worker/1", "worker/2", "worker/freed")
    cluster.put("worker/freed", "stays")
    ok(cluster, "lease", "revoke", lease_with("revoked"))
    ok(cluster, "put", "large", "-", stdin=LARGE)
    ok(cluster, "put", "huge", "-", stdin=HUGE)
    for first in range(0, len(MANY), 100):
        puts = [{"put": key, "value": ""} for key in MANY[first:first + 100]]
        ok(cluster, "txn", stdin=json.dumps({"then": puts}).encode())
    ok(cluster, "del", "many/", "--prefix")

    come_and_go(cluster, learner=True)
    come_and_go(cluster, learner=False)

    cluster.kill(3)
    shutil.rmtree(cluster[3].data)
    cluster.start(3)
    wait_until("node 3 is readmitted, and its new key is in the chain", lambda: re.search(
        r"readmit: node 3.*keys that sign heads", cluster.cairn("chain").text, re.DOTALL))
    steady_leader(cluster)
    ok(cluster, "backup", cluster.directory / "backup.cairn", *accepted)
    write_across_restarts(cluster)
    fill_index(cluster)
    ok(cluster, "put", "contract", "signed", "--receipt", cluster.directory / "contract.proof",
       *accepted)
    return accepted, secrets


def record(cluster):
    """What the release says about the data."""
    cluster.settle()
    blocks = cluster.chain(1)
    chain = ("chain", "--from", str(blocks[0]["slot"]), "--to", str(blocks[-1]["slot"]))
    paid = ok(cluster, "history", "billing/1", "--json").json["revision"]
    past = ("get", "", "--prefix", "--at", str(paid))
    leases = ok(cluster, "lease", "list", "--json").lines
    return {
        "cluster_key": ok(cluster, "key").text.strip(),
        "cluster_version": cluster.status()["cluster_version"],
        "leases": {lease["id"]: lease["seconds"] for lease in leases},
        "answers": [{"words": words, "lines": ok(cluster, *words, "--json").lines}
                    for words in (*QUESTIONS, past, chain)],
    }


def files_of(root, paths):
    return {str(path.relative_to(root)): path.read_bytes() for path in sorted(paths)
            if path.is_file() and not LEFT_OUT.fullmatch(path.name)}


def sample_of_cluster(cluster):
    """Returns the content of each file by its name."""
    root = cluster.directory
    ok(cluster, "keys", "init")
    table = ok(cluster, "keys", "new", "billing", "--out", root / "keys/billing.key").text
    with cluster.config.open("a") as file:
        file.write(f'{table}prefixes = ["billing/"]\n')
    cluster.config.write_text(
        cluster.config.read_text().replace("id = 2\n", 'id = 2\nname = "db2"\n'))
    accepted, secrets = fill(cluster.form())
    recorded = {**record(cluster), "accepted": accepted, "secrets": secrets}
    ok(cluster, "backup", root / "incremental.cairn", "--after", root / "backup.cairn", *accepted)
    assert cluster.stop() == [0, 0, 0]
    return {
        "cluster.toml": re.sub(r"(?m)^(\w+_port) = \d+$", r"\1 = 0",
                               cluster.config.read_text().replace(ADDRESS, "127.0.0.1")).encode(),
        "recorded.json": json.dumps(recorded, indent=1).encode(),
        **files_of(root, [*root.glob("node?/**/*"), *root.glob("keys/*"), root / "contract.proof",
                          root / "backup.cairn", root / "incremental.cairn"]),
    }


def sample_of_node(cluster):
    """Returns the content of each file by its name. It uses only commands that every commit has."""
    cluster.start()
    wait_until("the node takes a put", lambda: cluster.cairn("put", "key1", "value 1").code == 0)
    for number in range(2, 8):
        ok(cluster, "put", f"key{number}", f"value {number}")
    ok(cluster, "put", "key8", "value 8" + " and so on" * 10_000)
    ok(cluster, "put", "key1", "new value")
    ok(cluster, "del", "key2")
    assert cluster.stop() == [0]
    return files_of(cluster[1].data, cluster[1].data.rglob("*"))


def pack(files, root, path):
    private = (str(root), f"host.identity{socket.gethostname()}")
    for name, content in files.items():
        assert not any(text.encode() in content for text in private), f"{name} has one of {private}"
    with tarfile.open(path, "w:xz", preset=9) as archive:
        for name, content in files.items():
            member = tarfile.TarInfo(name)
            member.size, member.mode = len(content), 0o600
            archive.addfile(member, io.BytesIO(content))


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("name", help="of the archive: the release, or the cluster version")
    parser.add_argument("--one-node", action="store_true",
                        help="only the directory of a single node, with a few keys")
    options = parser.parse_args()
    path = (HERE if options.one_node else HERE / "clusters") / f"{options.name}.tar.xz"
    if path.exists():
        sys.exit(f"{path} exists, and the sample of a release stays as it is.")
    cluster = Cluster(1 if options.one_node else 3, name="upgrade", host=ADDRESS)
    cluster.wrap_of = lambda node: RENAMED
    try:
        files = sample_of_node(cluster) if options.one_node else sample_of_cluster(cluster)
        pack(files, cluster.directory, path)
    finally:
        cluster.close()
    print(f"{path}: {path.stat().st_size:,} bytes")


if __name__ == "__main__":
    main()
