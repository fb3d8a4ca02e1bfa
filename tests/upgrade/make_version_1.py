#!/usr/bin/env python3
"""Makes version-1.tar.xz, whose chain meets each rule that only cluster version 1 has. It needs a
binary of release 0.6.0, the last release that serves at this version.

    CAIRN_PROGRAM=PROGRAM tests/upgrade/make_version_1.py
"""

import contextlib
import json
import pathlib
import shutil
import struct
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(HERE.parent))

from harness import raw_client  # noqa: E402
from harness.cluster import Cluster, wait_until  # noqa: E402
from harness.samples import outcome_of  # noqa: E402
from make_sample import RENAMED, files_of, ok, pack  # noqa: E402

# The most keys that a transaction can delete at version 1, and that a lease can have.
LIMIT = 4096
QUESTIONS = (
    ("get", "", "--prefix", "--count"),
    ("get", "cut/", "--prefix"),
    ("get", "few/", "--prefix"),
    ("history", "many/0000"),
    ("history", "many/4199"),
    ("history", "held/0000"),
    ("history", "held/extra"),
)


def transact(cluster, *operations):
    return cluster.cairn("txn", "--json", stdin=json.dumps({"then": operations}).encode())


def fill(cluster, prefix, count, **fields):
    for first in range(0, count, 128):
        done = transact(cluster, *({"put": f"{prefix}{number:04}", "value": "", **fields}
                                   for number in range(first, min(first + 128, count))))
        assert done.code == 0, done


def tip(cluster):
    return cluster.settle()[0]["tip"]


def cut_delete(cluster, header):
    """Puts a key into a full range and deletes the range, in format 1 of transactions. Only
    builds before 0.2 wrote that format for such a transaction."""
    def text(value):
        return struct.pack("<I", len(value)) + value

    put = b"\2" + text(b"cut/extra") + struct.pack("<QB", 0, 0) + text(b"stays")
    delete = b"\3\1" + text(b"cut/") + text(b"cut0") + b"\0"
    transaction = struct.pack("<BII", 1, 0, 2) + put + delete + struct.pack("<I", 0)
    with contextlib.closing(raw_client.RawClient(cluster.client_port(1), header)) as client:
        client.say(raw_client.request(op=3, key=b"", value=transaction, session_base=tip(cluster)))
        client.hear()
    assert cluster.get("cut/extra") == b"stays"


def meet_the_rules(cluster, header):
    """Returns the slots of the requests whose outcome depends on the version."""
    slots = {}
    fill(cluster, "many/", 4200)
    assert transact(cluster, {"del": "many/", "prefix": True}).code == 2
    slots["refused delete"] = tip(cluster)
    assert ok(cluster, "del", "many/", "--prefix", "--json").json["steps"] > 1
    slots["last step of a delete"] = tip(cluster)
    fill(cluster, "cut/", LIMIT)
    cut_delete(cluster, header)
    slots["cut delete"] = tip(cluster)

    full, small = (ok(cluster, "lease", "grant", "1h", "--json").json["id"] for _ in range(2))
    fill(cluster, "held/", LIMIT, lease=full)
    assert cluster.cairn("put", "held/extra", "refused", "--lease", full).code == 2
    slots["refused key of a lease"] = tip(cluster)
    fill(cluster, "held/", 100)
    slots["key of a swept lease"] = cluster.put("held/extra", "taken", "--lease", full)["slot"]
    # This lease is never swept, so its rows still name the overwritten keys.
    fill(cluster, "few/", 4, lease=small)
    fill(cluster, "few/", 2)
    cluster.put("few/extra", "taken", "--lease", small)
    return slots


def save_directory(cluster, name):
    assert not any(cluster.stop())
    shutil.copytree(cluster[1].data, cluster.directory / "sample" / name)


def prune(cluster):
    """Returns the record that names the checkpoint's digest."""
    def values(op):
        return [request["value"] for block in cluster.chain(1) for request in block["requests"]
                if request["op"] == op]

    cluster.server_words = ("--archive", cluster.directory / "sample/archive")
    cluster.start()
    ok(cluster, "upgrade")
    # The node can't write the checkpoint, and is killed before it records the order as decided.
    obstacle = cluster[1].data / "checkpoints"
    obstacle.touch()
    client = cluster.start_client("prune", "--yes")
    wait_until("the checkpoint is ordered", lambda: values("checkpoint"))
    cluster.kill()
    client.kill()
    obstacle.unlink()
    (report,) = cluster.verify_all()
    assert report["decided"] < report["tip"], report
    shutil.rmtree(cluster[1].data / "state")  # A start on this state would order a new checkpoint.
    save_directory(cluster, "ordered")
    cluster.start()
    wait_until("the node has pruned", lambda: cluster.status()["nodes"][0]["base"])
    (record,) = values("prune")
    ok(cluster, "backup", cluster.directory / "sample/pruned.cairn")
    save_directory(cluster, "pruned")
    return record


def main():
    path = HERE / "rules/version-1.tar.xz"
    if path.exists():
        sys.exit(f"{path} exists, and the sample of a release stays as it is.")
    with contextlib.closing(Cluster(1, name="upgrade")) as cluster:
        sample = cluster.directory / "sample"
        sample.mkdir()
        cluster.wrap_of = lambda node: RENAMED
        cluster.server_words = ("--cluster-version", "1")
        header = raw_client.header_of(cluster)
        slots = meet_the_rules(cluster.form(), header)
        recorded = {
            "outcomes": {name: {"slot": slot, "outcome": outcome_of(cluster, slot)}
                         for name, slot in slots.items()},
            "answers": [{"words": words, "lines": ok(cluster, *words, "--json").lines}
                        for words in QUESTIONS],
        }
        ok(cluster, "backup", sample / "version-1.cairn")
        save_directory(cluster, "version-1")
        recorded["prune"] = prune(cluster)
        (sample / "recorded.json").write_text(json.dumps(recorded, indent=1))
        pack(files_of(sample, sample.rglob("*")), cluster.directory, path)
    print(f"{path}: {path.stat().st_size:,} bytes")


if __name__ == "__main__":
    main()
