#!/usr/bin/env python3
"""Makes a sample of each kind of proof that a release writes, and records what each file proves.
process.ReleasedProofs asks today's verifiers the same. A run takes ten minutes, because a renewal
of the keys needs 500 restarts.

    CAIRN_PROGRAM=PROGRAM tests/upgrade/make_proofs.py NAME
"""

import argparse
import contextlib
import json
import pathlib
import shutil
import sys
import tempfile
import urllib.request

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path[:0] = [str(HERE.parent), str(HERE.parent / "proofs")]

import ed25519  # noqa: E402
from harness.case import steady_leader  # noqa: E402
from chain import b64, public, seed, sha  # noqa: E402
from harness.cluster import Cluster, run_cairn, wait_until  # noqa: E402
from process.long_proofs_test import change_keys  # noqa: E402
from make_sample import TILE, files_of, ok, pack, restore  # noqa: E402
from harness.verifiers import judge  # noqa: E402

KEY_CHANGES_FOR_A_RENEWAL = 500
# Two such values do not fit into one part of a range.
PART_VALUE = b"x" * (800 << 10)
# These fields of the JSON output are sentences for people, which a later release may reword.
WORDING = ("lines", "message", "text")


def meaning(verdict):
    return {name: meaning(value) if isinstance(value, dict) else value
            for name, value in verdict.items() if name not in WORDING}


class Collector:
    """Saves the proofs of one running cluster in `folder`, and their meaning in `recorded`."""

    def __init__(self, cluster, folder, recorded):
        self.cluster, self.folder, self.recorded = cluster, folder, recorded
        self.key = ok(cluster, "key").text.strip()
        self.recoveries = []
        self.operations = set()

    def trust(self):
        return ["--cluster-key", self.key, *(f"--accept-recovery={r}" for r in self.recoveries)]

    def path(self, name):
        return self.folder / f"{name}.proof"

    def save(self, name, *words, code=0, **options):
        """Runs a command whose last argument is the proof file."""
        done = self.cluster.cairn(*words, self.path(name), *self.trust(), **options)
        assert done.code == code, done

    def save_receipt(self, name, *words, code=0, **options):
        """Runs a write, and saves its receipt with and without its values."""
        done = self.cluster.cairn(*words, "--json", **options)
        assert done.code == code, done
        self.save(name, "receipt", str(done.json["slot"]), "-o")
        self.save(f"{name}-hash-only", "receipt", str(done.json["slot"]), "--hash-only", "-o")

    def save_stage(self, name):
        """Saves a receipt, proofs of entries and of changes, and a head under the current keys."""
        self.save(f"{name}-receipt", "put", "stage", name, "--receipt")
        self.save(f"{name}-value", "get", "stage", "--proof")
        self.save(f"{name}-changes", "history", "stage", "--proof")
        self.save(f"{name}-head", "head", "-o")

    def save_new_operations(self):
        """Saves a receipt for each operation in the chain that has none yet."""
        for block in self.cluster.chain(self.cluster.leader()):
            for index, request in enumerate(block["requests"]):
                if request["op"] not in self.operations:
                    self.operations.add(request["op"])
                    self.save(f"op-{request['op']}", "receipt", f"{block['slot']}:{index}", "-o")

    def size_of(self, name):
        return self.path(name).read_text("utf-8").split("\n\n")[1].split("\n")[1]

    def record_answer(self, *words):
        """Records the output of a command that needs no cluster."""
        words = (*words, *self.trust())
        done = run_cairn(*words, "--json", cwd=self.folder)
        assert done.code == 0, done
        self.recorded["answers"].append({"words": words, "lines": list(map(meaning, done.lines))})

    def record_verdicts(self):
        """Records the meaning of all proofs that were saved since the last call."""
        known = {name for group in self.recorded["groups"] for name in group["verdicts"]}
        names = sorted({path.name for path in self.folder.glob("*.proof*")} - known)
        self.record_answer("prove", "verify", *names)
        files = [(self.folder / name).read_bytes() for name in names]
        verdicts = judge(files, self.key, self.recoveries)
        for verdict in verdicts:
            del verdict["file"]
        self.recorded["groups"].append({
            "cluster_key": self.key, "recoveries": list(self.recoveries),
            "verdicts": dict(zip(names, map(meaning, verdicts)))})


def batch(cluster, prefix, count):
    ok(cluster, "batch", stdin="".join(f"put {prefix}{n:02} {n}\n" for n in range(count)).encode())


def receipts(proofs):
    cluster = proofs.cluster
    proofs.save_receipt("put", "put", "color", "green")
    proofs.save_receipt("put-binary", "put", b"binary\xff", "-", stdin=bytes(range(256)))
    proofs.save_receipt("put-empty", "put", "empty", "")
    proofs.save_receipt("put-refused", "put", "color", "black", "--if-absent", code=3)
    proofs.save_receipt("del", "del", "empty")
    for name, count in (("del-range", 3), ("del-large-range", 70)):
        batch(cluster, "many/", count)
        proofs.save(f"put-in-batch-of-{count}", "receipt", "--of", f"many/{count - 2:02}", "-o")
        proofs.save_receipt(name, "del", "many/", "--prefix")
    transaction = json.dumps({
        "compare": [{"key": "color", "value": "green"}],
        "then": [{"put": "color", "value": "red"}, {"del": "stage"}],
        "else": [{"put": "refused", "value": "once"}]}).encode()
    proofs.save_receipt("txn-then", "txn", stdin=transaction)
    proofs.save_receipt("txn-else", "txn", stdin=transaction, code=3)
    lease = ok(cluster, "lease", "grant", "600", "--json").json["id"]
    proofs.save_receipt("put-with-lease", "put", "worker", "up", "--lease", lease)
    proofs.save("value-with-lease", "get", "worker", "--proof")
    ok(cluster, "lease", "revoke", lease)
    shutil.copy(proofs.path("put"), proofs.path("refreshed"))
    proofs.save("refreshed", "receipt", "refresh")


def entries(proofs):
    cluster = proofs.cluster
    past = str(cluster.put("admins/alice", "yes")["revision"])
    cluster.put("admins/bob", "yes")
    cluster.put("admins/alice", "no")
    for name, code, *words in (
        ("value", 0, "admins/alice"),
        ("value-hash-only", 0, "admins/alice", "--hash-only"),
        ("value-past", 0, "admins/alice", "--at", past),
        ("absent", 3, "admins/carol"),
        ("absent-past", 3, "admins/bob", "--at", past),
        ("prefix", 0, "admins/", "--prefix"),
        ("prefix-hash-only", 0, "admins/", "--prefix", "--hash-only"),
        ("prefix-past", 0, "admins/", "--prefix", "--at", past),
        ("prefix-empty", 0, "nobody/", "--prefix"),
        ("range", 0, "admins/b", "--to", "d"),
        ("range-without-end", 0, "c", "--from-key"),
        ("all-keys", 0, "", "--prefix"),
    ):
        proofs.save(name, "get", *words, "--proof", code=code)
    proofs.save("put-past", "receipt", "--of", "admins/alice", "--at", past, "-o")
    for key in ("parts/1", "parts/2"):
        ok(cluster, "put", key, "-", stdin=PART_VALUE)
    proofs.save("parts", "get", "parts/", "--prefix", "--proof")
    assert (proofs.folder / "parts.proof.part2").exists()
    ok(cluster, "del", "parts/", "--prefix")
    ok(cluster, "compact", past)


def changes(proofs):
    """Proves the writes of `receipts` and `entries`. Pruning would remove their blocks."""
    revision = str(proofs.cluster.put("log/1", "first")["revision"])
    proofs.cluster.put("log/2", "second")
    for name, *words in (
        ("changes", "admins/", "--prefix"),
        ("changes-of-key", "color"),
        ("changes-with-lease", "worker"),
        ("changes-large-delete", "many/", "--prefix", "--hash-only"),
        ("changes-empty", "nobody/", "--prefix"),
        ("changes-span", "log/", "--prefix", "--from", revision, "--at", revision),
        ("changes-append-only", "log/", "--prefix"),
        ("changes-parts", "parts/", "--prefix"),
    ):
        proofs.save(name, "history", *words, "--proof")
    assert (proofs.folder / "changes-parts.proof.part2").exists()
    proofs.record_answer("prove", "verify", "changes-append-only.proof", "--prefix", "log/",
                         "--append-only")


def heads(proofs):
    proofs.save("head", "head", "-o")
    proofs.cluster.put("later", "yes")
    proofs.save("head-since", "head", "--since", proofs.size_of("head"), "-o")
    proofs.record_answer("head", "check", "head.proof", "head-since.proof")

    witnessed = shutil.copy(proofs.path("head"), proofs.path("head-witnessed"))
    name, seconds = "example.org/witness", 1_790_000_000
    typed = b"\4" + public(name)
    key_id, body = sha(name.encode(), b"\n", typed)[:4], witnessed.read_bytes().split(b"\n\n")[1]
    signature = ed25519.sign(seed(name), b"cosignature/v1\ntime %d\n%s\n" % (seconds, body))
    lines = proofs.cluster.directory / "lines"
    lines.write_text(f"— {name} {b64(key_id + seconds.to_bytes(8, 'big') + signature)}\n", "utf-8")
    ok(proofs.cluster, "head", "join", witnessed, lines)
    proofs.record_answer("prove", "verify", witnessed.name,
                         "--witness", f"{name}+{key_id.hex()}+{b64(typed)}")


def audit(proofs):
    """A proof that is made with --after has format 2. These continue across a change of members."""
    cluster = proofs.cluster

    def save_month(number, after):
        cluster.put(f"audit/{number}", f"month {number}")
        proofs.save(f"audit-{number}", "history", "audit/", "--prefix",
                    "--after", proofs.path(after), "--proof")

    proofs.save("audit-start", "head", "-o")
    save_month(1, "audit-start")
    cluster.add(7)
    cluster.remove(7)
    save_month(2, "audit-1")
    after = ("--after", proofs.path("audit-2"))
    proofs.save("audit-receipt", "put", "audited", "yes", *after, "--receipt")
    proofs.save("audit-value", "get", "audited", *after, "--proof")
    proofs.save("audit-head", "head", *after, "-o")
    proofs.record_answer("prove", "verify", "audit-1.proof", "audit-2.proof", "--after",
                         "audit-start.proof", "--prefix", "audit/", "--append-only")
    proofs.record_answer("prove", "verify", "audit-receipt.proof", "audit-value.proof",
                         "audit-head.proof", "--after", "audit-2.proof")


def users(proofs):
    """Only an admin's receipt shows a change of users. A user's key is the author of its writes."""
    key = ("--key", proofs.cluster.directory / "billing.key")
    added = ok(proofs.cluster, "user", "add", "billing", "--prefix", "billing/", "--out", key[1],
               "--json").json
    proofs.save("user-added", "receipt", str(added["slot"]), "-o")
    proofs.save("user-added-hash-only", "receipt", str(added["slot"]), "--hash-only", "-o")
    proofs.save("user-put", "put", "billing/1", "paid", *key, "--receipt")
    proofs.save("user-prefix", "get", "billing/", "--prefix", *key, "--proof")


def prune(cluster):
    base = ok(cluster, "prune", "--yes", "--json").json["base"]
    wait_until("all nodes have pruned",
               lambda: {report["base"] for report in cluster.settle()} == {base})


def pruning(proofs):
    """The receipts of pruned blocks have no outcome."""
    cluster = proofs.cluster
    proofs.save_new_operations()
    prune(cluster)
    for name in ("put", "put-hash-only", "del", "txn-then"):
        shutil.copy(proofs.path(name), proofs.path(f"pruned-{name}"))
        proofs.save(f"pruned-{name}", "receipt", "refresh")
    archive = shutil.copytree(cluster.directory / "archive", proofs.folder / "archive")
    proofs.save("from-archive", "receipt", "--of", "later", "--archive", archive, "-o")
    ok(cluster, "backup", proofs.folder / "after-archive.cairn")
    proofs.record_answer("backup", "verify", "archive", "after-archive.cairn")
    ok(cluster, "retain", "compacted", "--drop-hashes")
    proofs.save_new_operations()
    ok(cluster, "client", "1", stdin=b"put counter 1\n" * (2 * TILE))
    prune(cluster)
    proofs.save_stage("dropped-hashes")


def members(proofs):
    cluster = proofs.cluster
    cluster.kill(3)
    proofs.save_stage("bare-majority")
    shutil.rmtree(cluster[3].data)
    cluster.start(3)
    ok(cluster, "wait", "--readmitted", "3")
    proofs.save_stage("new-disk")
    cluster.add(4, learner=True)
    proofs.save("head-from-learner", "head", "--node", "4", "-o")
    cluster.member("promote", 4)
    proofs.save_stage("voter-added")
    cluster.remove(1)
    proofs.save_stage("voter-removed")
    for old, new in ((2, 5), (3, 6)):
        cluster.add(new)
        cluster.remove(old)
    proofs.save_stage("all-replaced")


def recover_keys(proofs, name):
    values = ok(proofs.cluster, "key", "recover", "--json").json["recoveries"]
    (new,) = set(values) - set(proofs.recoveries)
    proofs.recoveries.append(new)
    proofs.save_stage(name)


def lose_keys(proofs, name):
    """Deletes the signing keys of a majority, and recovers from that."""
    cluster = proofs.cluster
    cluster.stop()
    for node in list(cluster.nodes.values())[:2]:
        for path in node.data.glob("key*"):
            path.unlink()
    cluster.start()
    cluster[steady_leader(cluster)].says("NO PROOFS")
    recover_keys(proofs, name)


def rebuild(proofs):
    """Runs `cairn recover` on the directory of one survivor."""
    cluster, out = proofs.cluster, proofs.cluster.directory / "recovered"
    cluster.settle()
    cluster.stop()
    ok(cluster, "recover", cluster[1].data, "--out", out, "--cluster-name", cluster.name)
    for node in cluster.nodes.values():
        shutil.rmtree(node.data)
    cluster.take_directories(out)
    cluster.start()
    steady_leader(cluster)
    recover_keys(proofs, "rebuilt")


def over_http(proofs):
    """Only etcd's API writes nested transactions, and puts that keep their value."""
    def ask(path, body=None):
        url = f"http://127.0.0.1:{proofs.cluster.etcd_port(1)}{path}"
        with urllib.request.urlopen(url, body and json.dumps(body).encode(), timeout=60) as reply:
            return reply.read()

    key, admins = {"key": b64(b"color")}, {"key": b64(b"admins/"), "range_end": b64(b"admins0")}
    revision = proofs.cluster.put("color", "blue")["revision"]
    ask("/v3/kv/txn", {
        "compare": [{**admins, "target": "VERSION", "result": "GREATER", "version": 0},
                    {**key, "target": "CREATE", "result": "NOT_EQUAL", "create_revision": 0},
                    {**key, "target": "MOD", "result": "LESS", "mod_revision": revision + 1},
                    {**key, "target": "LEASE", "result": "EQUAL", "lease": 0}],
        "success": [{"request_range": {**key, "revision": revision}},
                    {"request_put": {**key, "ignore_value": True}},
                    {"request_txn": {"success": [{"request_delete_range": admins}]}}]})
    for name, path in (
        ("nested-txn", f"/receipt?key=color&revision={revision + 1}"),
        ("prefix", "/proof?prefix=c"),
        ("changes", f"/proof?prefix=admins/&changes=1&from_revision={revision + 1}&offset=1"),
        ("head-since", f"/head?since={proofs.size_of('imported-head')}"),
    ):
        proofs.path(f"http-{name}").write_bytes(ask(path))


def fork(proofs):
    """Puts old copies of all directories back, so that the nodes sign two histories."""
    cluster = proofs.cluster
    cluster.stop()
    for node in cluster.nodes.values():
        shutil.copytree(node.data, f"{node.data}.copy")
    cluster.start()
    cluster.put("branch", "first")
    proofs.save("fork-first", "head", "-o")
    cluster.stop()
    for node in cluster.nodes.values():
        shutil.rmtree(node.data)
        shutil.move(f"{node.data}.copy", node.data)
    cluster.start()
    for _ in range(5):
        cluster.put("branch", "second")
    proofs.save("fork-second", "head", "--since", proofs.size_of("fork-first"), "-o")
    done = run_cairn("head", "check", "fork-first.proof", "fork-second.proof",
                     "-o", "fork.evidence", *proofs.trust(), cwd=proofs.folder)
    assert done.code == 6, done
    proofs.record_answer("head", "evidence", "fork.evidence")


def from_a_cluster_with_keys(cluster, folder, recorded):
    """Returns an export of the cluster."""
    cluster.server_words = ("--archive", cluster.directory / "archive")
    ok(cluster, "keys", "init")
    proofs = Collector(cluster.form(), folder, recorded)
    cluster.server_words = ()
    proofs.save_stage("formed")
    steady_leader(cluster)
    for step in (receipts, entries, changes, heads, audit, users, pruning, members):
        step(proofs)
    proofs.save_new_operations()
    proofs.record_verdicts()
    proofs.recoveries.append(restore(cluster)[1])
    proofs.save_stage("restored")
    proofs.save_new_operations()
    lose_keys(proofs, "keys-recovered")
    proofs.record_verdicts()
    return ok(cluster, "export").out


def from_an_imported_cluster(cluster, folder, recorded, export):
    """This cluster has no client keys and keeps its members, so its requests have no author, and
    its lists of signers have the other format."""
    ok(cluster, "import", "-", "--out", cluster.directory / "imported", stdin=export)
    cluster.take_directories(cluster.directory / "imported")
    cluster.start()
    steady_leader(cluster)
    proofs = Collector(cluster, folder, recorded)
    proofs.save_stage("imported")
    proofs.save("imported-prefix", "get", "admins/", "--prefix", "--proof")
    over_http(proofs)
    fork(proofs)
    proofs.record_verdicts()
    lose_keys(proofs, "imported-keys-recovered")
    rebuild(proofs)
    change_keys(cluster, KEY_CHANGES_FOR_A_RENEWAL)
    recover_keys(proofs, "renewed")
    proofs.record_verdicts()


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("name", help="the release, which names the archive")
    options = parser.parse_args()
    path = HERE / "proofs" / f"{options.name}.tar.xz"
    if path.exists():
        sys.exit(f"{path} exists, and the sample of a release stays as it is.")
    recorded = {"groups": [], "answers": []}
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        with contextlib.closing(Cluster(3, name="proofs")) as cluster:
            export = from_a_cluster_with_keys(cluster, folder, recorded)
        with contextlib.closing(Cluster(3, name="imported", etcd=True)) as cluster:
            from_an_imported_cluster(cluster, folder, recorded, export)
        (folder / "recorded.json").write_text(json.dumps(recorded, indent=1))
        pack(files_of(folder, folder.rglob("*")), f"{folder.parent}/", path)
    print(f"{path}: {path.stat().st_size:,} bytes")


if __name__ == "__main__":
    main()
