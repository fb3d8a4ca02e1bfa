"""Runs the commands of the previous release against today's nodes."""

import itertools
import json
import signal
import subprocess

from harness.cluster import PATIENCE, clean_environment, die_with_the_tests, wait_until

MIB = 1 << 20
# The effects of their delete are stored in pieces.
MANY_KEYS = 4200


class OldClient:
    """Requires: the blocks below the slot `base` are pruned, and no other client writes."""

    name = "visit"  # The prefix of its keys and files.

    def __init__(self, cluster, base):
        self.cluster, self.base = cluster, base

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
        self.delete_and_watch()
        self.lock()
        self.large_values()
        self.receipts()
        self.changes()
        self.backups()
        self.chain_and_status()
        assert self.old("export").out == self.new("export").out
        members = self.old("member", "list", "--json", kind="old").json["members"]
        assert {each["id"]: each["role"] for each in members} == self.cluster.members(), members
        assert len(traced()) > 10, traced()
        _interrupt(trace)

    def put_and_get(self):
        for node in map(str, self.cluster.nodes):
            self.old("put", self.name, node, "--node", node)
            assert self.old("get", self.name, "--node", node).text == f"{node}\n"
        return True

    def delete_and_watch(self):
        prefix = f"{self.name}/"
        keys = [f"{prefix}{number:04}" for number in range(MANY_KEYS)]
        for first in range(0, MANY_KEYS, 100):
            puts = [{"put": key, "value": "v"} for key in keys[first:first + 100]]
            done = self.old("txn", "--json", stdin=json.dumps({"then": puts}).encode())
        first = str(done.json["revision"] + 1)
        watch, seen = self.begin("watch", prefix, "--prefix", "--from", first)
        self.old("del", prefix, "--prefix")
        assert self.old("get", prefix, "--prefix", "--count").text == "0\n"
        wait_until("the old watch sees every delete", lambda: len(seen()) >= MANY_KEYS)
        assert [event["key"] for event in seen()] == keys
        assert len({event["revision"] for event in seen()}) == 1
        _interrupt(watch)

    def lock(self):
        words = ("lock", f"{self.name}.lock", "--timeout", "30",
                 "--", "printenv", "CAIRN_LOCK_REVISION")
        tokens = [int(self.cluster.ok(*words, kind=kind).text) for kind in ("old", "new", "old")]
        assert tokens[0] < tokens[1] < tokens[2], tokens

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
        first = str(self.old("put", key, "v", "--json").json["revision"])
        self.new("del", key)
        trust = ("--cluster-key", self.old("key").text.strip())
        for run, kind in itertools.product((self.old, self.new), self.cluster.programs):
            file.unlink(missing_ok=True)
            run("history", key, "--from", first, "--proof", file)
            proven = self.cluster.ok("prove", "verify", file, "--json", *trust, kind=kind).json
            assert [item["op"] for item in proven["changes"]["items"]] == ["put", "del"], proven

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

    def chain_and_status(self):
        status = self.old("status", "--json").json
        assert status["quorum"] and all(node["reachable"] for node in status["nodes"]), status
        words = ("chain", "--node", str(status["leader"]))
        blocks = self.old(*words, "--json").lines
        assert [block["slot"] - self.base for block in blocks] == list(range(len(blocks)))
        assert any(each.get("key") == self.name for block in blocks for each in block["requests"])
        last = str(blocks[-1]["slot"])
        newest = self.new(*words, "--from", last, "--to", last, "--json").json
        assert newest["hash"] == blocks[-1]["hash"]
        first = ("--from", str(self.base), "--to", str(self.base + 2))
        assert blocks[1]["hash"] in self.old(*words, *first).text
        self.old("verify", "--cluster")


def _make_interruptible():
    """Runs in the child. A script's background job inherits SIGINT as ignored."""
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    die_with_the_tests()


def _interrupt(process):
    process.send_signal(signal.SIGINT)
    process.wait(PATIENCE)
