"""Runs the commands of a client of release 0.2 or later against nodes of any release."""

import itertools
import json
import signal
import subprocess

from harness.cluster import PATIENCE, clean_environment, die_with_the_tests, wait_until

MIB = 1 << 20
# More than one request deletes at cluster version 1.
MANY_KEYS = 4200
_VISITS = itertools.count(1)


class OldClient:
    """One visit, with keys of its own. `accepted`: the words that accept the cluster's restore.
    `base`: the blocks below this slot are pruned."""

    def __init__(self, cluster, version, accepted=(), base=0):
        self.base = base
        self.cluster = cluster
        self.version = version
        self.accepted = accepted
        self.name = f"visit-{next(_VISITS)}"

    def old(self, *words, **options):
        return self.cluster.ok(*words, "--timeout", "30", **options)

    def new(self, *words, **options):
        return self.old(*words, kind="new", **options)

    def begin(self, *words):
        """A verb that runs until Ctrl-C; returns its process and a function for its lines."""
        path = self.cluster.directory / f"{self.name}.{words[0]}"
        with open(path, "wb") as out:
            process = self.cluster.adopt(subprocess.Popen(
                [self.cluster.programs["old"], *words, "--json", "--timeout", "30"], stdout=out,
                env=clean_environment(CAIRN_CONFIG=self.cluster.config),
                preexec_fn=_make_interruptible))

        def lines():
            assert process.poll() is None, f"the old {words[0]} ended with {process.returncode}"
            return [json.loads(line) for line in path.read_text("utf-8").split("\n")[:-1]]

        return process, lines

    def try_all(self):
        trace, traced = self.begin("trace")
        wait_until("the old trace shows something", lambda: self.put_and_get() and traced())
        self.delete_and_watch(self.old)  # It divides a large range by itself.
        revisions = self.delete_and_watch(self.new)
        assert (len(revisions) == 1) == (self.version >= 2), f"deleted at {revisions}"
        self.lock()
        self.large_values()
        self.receipts()
        self.chain_and_status()
        assert len(traced()) > 10, traced()
        _interrupt(trace)

    def put_and_get(self):
        for node in map(str, self.cluster.nodes):
            self.old("put", self.name, node, "--node", node)
            assert self.old("get", self.name, "--node", node).text == f"{node}\n"
        return True

    def delete_and_watch(self, deleter):
        """Returns the revisions of the deletes."""
        prefix = f"{self.name}/"
        keys = [f"{prefix}{number:04}" for number in range(MANY_KEYS)]
        for first in range(0, MANY_KEYS, 100):
            puts = [{"put": key, "value": "v"} for key in keys[first:first + 100]]
            done = self.old("txn", "--json", stdin=json.dumps({"then": puts}).encode())
        first = str(done.json["revision"] + 1)
        watch, seen = self.begin("watch", prefix, "--prefix", "--from", first)
        deleter("del", prefix, "--prefix")
        assert self.old("get", prefix, "--prefix", "--count").text == "0\n"
        wait_until("the old watch sees every delete", lambda: len(seen()) >= MANY_KEYS)
        assert [event["key"] for event in seen()] == keys
        revisions = {event["revision"] for event in seen()}
        _interrupt(watch)
        return revisions

    def lock(self):
        words = ("lock", f"{self.name}.lock", "--timeout", "30",
                 "--", "printenv", "CAIRN_LOCK_REVISION")
        tokens = [int(self.cluster.ok(*words, kind=kind).text) for kind in ("old", "new", "old")]
        assert tokens[0] < tokens[1] < tokens[2], tokens

    def large_values(self):
        """It reads values up to its own limit. For a larger one it gets an error."""
        key = f"{self.name}.large"
        self.old("put", key, "-", stdin=b"x" * MIB)
        assert self.old("get", key, "--raw").out == b"x" * MIB
        put = self.cluster.cairn("put", key, "-", "--timeout", "30",
                                 stdin=b"y" * (MIB + 1), kind="new")
        if self.version == 1:
            assert put.code == 2, put
            return
        assert put.code == 0, put
        for words in (("get", key), ("get", key, "--prefix"), ("history", key)):
            done = self.cluster.cairn(*words, "--timeout", "30")
            assert done.code == 2 and "more than 1 MiB" in done.err, done
        assert self.old("get", key, "--prefix", "--keys-only", "--json").json["key"] == key
        assert self.new("get", key, "--raw").out == b"y" * (MIB + 1)
        self.old("del", key)

    def receipts(self):
        """Each release makes one. The old release refuses a receipt that has an outcome."""
        key = self.old("key").text.strip()
        files = [self.cluster.directory / f"{self.name}.{kind}" for kind in ("old", "new")]
        for verb, file in zip((self.old, self.new), files):
            verb("receipt", "--of", self.name, "-o", file, *self.accepted)
        checks = ("--cluster-key", key, "--key", self.name, *self.accepted)
        newer = self.cluster.ok("prove", "verify", *files, *checks, "--json", kind="new").lines[1]
        self.cluster.ok("prove", "verify", files[0], *checks, kind="old")
        done = self.cluster.cairn("prove", "verify", files[1], *checks, kind="old")
        if newer["outcome"] is None:
            assert done.code == 0, done
        else:
            assert done.code == 6 and "use a newer one" in done.err, done

    def chain_and_status(self):
        """It sees every block that is kept; requests that it can't read are hidden in theirs."""
        status = self.old("status", "--json").json
        assert status["quorum"] and all(node["reachable"] for node in status["nodes"]), status
        words = ("chain", "--node", str(status["leader"]))
        blocks = self.old(*words, "--from", str(self.base), "--json").lines
        assert [block["slot"] - self.base for block in blocks] == list(range(len(blocks)))
        assert any(each.get("key") == self.name for block in blocks for each in block["requests"])
        last = str(blocks[-1]["slot"])
        newest = self.new(*words, "--from", last, "--to", last, "--json").json
        assert newest["hash"] == blocks[-1]["hash"]
        first = ("--from", str(self.base), "--to", str(self.base + 2))
        assert blocks[1]["hash"] in self.old(*words, *first).text
        if self.base:
            refused = self.cluster.cairn(*words, "--timeout", "30")
            assert refused.code == 3 and "pruned" in refused.err, refused
        else:
            self.old("verify", "--cluster")


class ClientSince04(OldClient):
    """Since 0.4.0, a client also supports values above 1 MiB, statements, backups and members."""

    def try_all(self):
        super().try_all()
        if self.version <= self.cluster.release.newest_version:
            self.backups()
        else:
            self.refused_backups()
            self.version_record()
        if self.cluster.release.proves_changes:
            self.changes()
        assert self.old("export").out == self.new("export").out
        members = self.old("member", "list", "--json", kind="old").json["members"]
        assert {each["id"]: each["role"] for each in members} == self.cluster.members(), members

    def large_values(self):
        key = f"{self.name}.large"
        for writer, reader, byte in ((self.old, self.new, b"x"), (self.new, self.old, b"y")):
            value = byte * (3 * MIB // 2)
            writer("put", key, "-", stdin=value)
            assert reader("get", key, "--raw").out == value
        assert len(self.old("history", key, "--json").lines) == 2

    def receipts(self):
        """Each release verifies the receipts, proofs of entries and heads of both releases."""
        key = self.old("key").text.strip()
        files = [self.cluster.directory / f"{self.name}.{number}" for number in range(3)]
        for run in (self.old, self.new):
            for file in files:
                file.unlink(missing_ok=True)
            run("receipt", "--of", self.name, "-o", files[0])
            run("get", self.name, "--proof", files[1])
            run("head", "-o", files[2])
            for kind in self.cluster.programs:
                receipt, value, _ = self.cluster.ok("prove", "verify", *files, "--json",
                                                    "--cluster-key", key, kind=kind).lines
                assert receipt["outcome"]["changes"][0]["key"] == self.name, receipt
                assert value["entries"]["items"][0]["key"] == self.name, value

    def changes(self):
        """Both releases verify the proofs of changes of both releases."""
        key, file = f"{self.name}.log", self.cluster.directory / f"{self.name}.changes"
        self.old("put", key, "v")
        self.new("del", key)
        trust = ("--cluster-key", self.old("key").text.strip())
        for run, kind in itertools.product((self.old, self.new), self.cluster.programs):
            file.unlink(missing_ok=True)
            run("history", key, "--proof", file)
            proven = self.cluster.ok("prove", "verify", file, "--json", *trust, kind=kind).json
            assert [item["op"] for item in proven["changes"]["items"]] == ["put", "del"], proven

    def version_record(self):
        """It reads and proves the request that sets a version which it does not support."""
        blocks = self.old("chain", "--json").lines
        assert all(each["op"] != "hidden" for block in blocks for each in block["requests"])
        for block in blocks:
            if [each["op"] for each in block["requests"]] == ["version"]:
                self.old("receipt", str(block["slot"]))

    def refused_backups(self):
        """It names the cluster version, and never reports damage."""
        file = self.cluster.directory / f"{self.name}.cairn"
        refusals = [self.cluster.cairn("backup", file, "--timeout", "30")]
        assert not file.exists(), refusals
        self.new("backup", file)
        refusals += [self.cluster.cairn(*words, file)
                     for words in (("verify",), ("restore", "--out", file.with_suffix(".out")))]
        for done in refusals:
            assert done.code == 2 and f"version {self.version}" in done.text + done.err, done

    def backups(self):
        """Both releases verify a series of backups that one client begins and the other ends."""
        key = self.old("key").text.strip()
        for first, last in itertools.permutations(self.cluster.programs):
            series = []
            for number, kind in enumerate((first, first, last)):
                after = ("--after", series[-1]) if series else ()
                series.append(self.cluster.directory / f"{self.name}.{first}.{number}.cairn")
                self.cluster.put(self.name, str(number))
                self.old("backup", series[-1], *after, kind=kind)
            for kind in self.cluster.programs:
                self.cluster.ok("backup", "verify", *series, "--cluster-key", key, kind=kind)


def _make_interruptible():
    """Runs in the child. A script's background job inherits SIGINT as ignored."""
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    die_with_the_tests()


def _interrupt(process):
    process.send_signal(signal.SIGINT)
    process.wait(PATIENCE)
