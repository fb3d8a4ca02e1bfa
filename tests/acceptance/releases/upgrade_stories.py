"""The steps by which upgrade.py upgrades and downgrades a cluster under load."""

import copy
import hashlib
import itertools
import re
import shutil
import time

from harness.case import report_of, steady_leader
from harness.cluster import PATIENCE, Node, NotServed, clean_environment, run_cairn, wait_until
from mixed_cluster import Client
from old_client import ClientSince04, OldClient
from process.readmission_test import incarnation

NEWEST = 5  # cluster version
# For each client: the bytes of its values, and the seconds that it rests after a put. Releases
# up to 0.3 store the largest values in block files.
LOADS = ((20, 0.01), (5_000, 0.02), (200_000, 0.1))


class Story:
    """The steps of one upgrade, its way back, and the upgrade for good."""

    loads = LOADS
    # The kinds of binary that sign and verify statements.
    with_statements = ("new",)

    def __init__(self, cluster):
        self.cluster = cluster
        self.clients = []
        self.forwarded = itertools.count()
        self.began = time.monotonic()

    def say(self, text):
        puts = sum(client.count() for client in self.clients)
        print(f"{time.monotonic() - self.began:6.1f} s {puts:6} puts  {text}", flush=True)

    def await_puts(self):
        """Three more of each client."""
        goals = {client: client.count() + 3 for client in self.clients}
        wait_until("puts go on", lambda: all(c.count() >= goal for c, goal in goals.items()))

    def await_caught_up(self, node_id):
        """Until all nodes hear each other, and this one has what is decided by then."""
        goal = report_of(self.cluster, steady_leader(self.cluster))["decided"]

        def caught_up():
            report = report_of(self.cluster, node_id)
            return report["role"] in ("leader", "follower") and report["applied"] >= goal

        wait_until(f"{self.cluster.named(node_id)} has applied slot {goal}", caught_up)

    def restart(self, node_id, kind=None):
        """The node misses some puts, and comes back: as it was, or as `kind`."""
        cluster = self.cluster
        before = incarnation(cluster[node_id])
        code = cluster[node_id].stop()
        assert code == 0, f"{cluster.named(node_id)} ended with {code}"
        self.await_puts()
        cluster.kinds[node_id] = kind or cluster.kinds[node_id]
        cluster.start(node_id)
        self.await_caught_up(node_id)
        assert incarnation(cluster[node_id]) == before, f"{cluster.named(node_id)} has forgotten"
        self.await_puts()

    def ask_each_node(self):
        """The load finds the leader; these requests stay with one node, which forwards them."""
        for kind, node_id in itertools.product(self.cluster.programs, self.cluster.nodes):
            value = f"value-{next(self.forwarded)}"
            done = self.cluster.ok("client", str(node_id), "--only", "--json", "--timeout", "30",
                                   stdin=f"put asked {value}\nget asked\n".encode(), kind=kind)
            assert done.lines[1]["value"] == value, done

    def cut_and_mend(self, at, other):
        """Both commands are typed at the node `at`, and both ends must follow."""
        cluster = self.cluster
        for command, state in (("failLink", "cut"), ("fixLink", "up")):
            cluster[at].type(f"{command}({at},{other})")
            wait_until(
                f"after {command} at {cluster.named(at)} the link is {state} at both ends",
                lambda: all(report_of(cluster, one)["links"][str(two)] == state
                            for one, two in ((at, other), (other, at))))
            self.await_puts()
        for node_id in (at, other):
            self.await_caught_up(node_id)
        self.say(f"{cluster.named(at)} has cut and mended its link to {cluster.named(other)}")

    def try_the_mixture(self):
        """Two nodes are of one kind and the odd one of the other. Each way has both mixtures, and
        one of the two alike is made to lead, so both kinds lead."""
        cluster = self.cluster
        kinds = list(cluster.kinds.values())
        odd = next(node for node, kind in cluster.kinds.items() if kinds.count(kind) == 1)

        def leader_after_absence():
            self.restart(odd)
            leader = steady_leader(cluster)
            return leader if leader != odd else None

        leader = wait_until(f"another node than {cluster.named(odd)} leads", leader_after_absence)
        self.say(f"{cluster.named(leader)} leads; {cluster.named(odd)} was down and has caught up")
        self.ask_each_node()
        self.ask_for_statements()
        (third,) = set(cluster.nodes) - {leader, odd}
        self.restart(third)
        self.say(f"{cluster.named(leader)} and {cluster.named(odd)} have decided by themselves")
        self.cut_and_mend(odd, leader)
        self.cut_and_mend(leader, odd)

    def ask_for_statements(self):
        """A receipt has an outcome only if a majority of the nodes supports statements."""
        cluster = self.cluster
        new = [node for node, kind in cluster.kinds.items() if kind == "new"]
        words = (cluster.directory / "mixed.proof", "--node", str(new[0]), "--timeout", "30")
        words[0].unlink(missing_ok=True)
        put = cluster.cairn("put", "proven/mixed", "signed", "--receipt", *words, kind="new")
        words[0].unlink()
        get = cluster.cairn("get", "proven/mixed", "--proof", *words, kind="new")
        if sum(kind in self.with_statements for kind in cluster.kinds.values()) == 1:
            assert put.code == 8 and "does not show the request's outcome" in put.err, put
            assert get.code == 2 and "older release" in get.err, get
        else:
            assert (put.code, get.code) == (0, 0), (put, get)
            trust = ("--cluster-key", cluster.ok("key").text.strip())
            for kind in self.with_statements:
                cluster.ok("prove", "verify", words[0], "--key", "proven/mixed", *trust, kind=kind)
            if cluster.release.proves_changes:
                ClientSince04(cluster, cluster.first_version).changes()
        self.say(f"{len(new)} new nodes: {get.err.strip()}")

    def change_all_to(self, kind):
        for node_id in self.cluster.nodes:
            self.restart(node_id, kind)
            self.say(f"node {node_id} runs the {kind} program and has caught up")
            self.ask_each_node()
            (self.cluster.directory / "checked.proof").unlink(missing_ok=True)
            self.cluster.ok("put", "proven/by-old", "signed", "--node", str(node_id), "--receipt",
                            self.cluster.directory / "checked.proof", "--timeout", "30", kind="old")
            if len(set(self.cluster.kinds.values())) > 1:
                self.try_the_mixture()

    def make_receipt(self, kind):
        path = self.cluster.directory / f"{kind}.proof"
        self.cluster.ok("put", f"proven/{kind}", "signed", "--receipt", path, "--timeout", "30",
                        kind=kind)
        return path

    def read_back(self):
        for client in self.clients:
            client.told_to_stop.set()
        for client in self.clients:
            client.join(PATIENCE)
            assert not client.is_alive(), "a client got no answer"
        self.cluster.settle()
        for client in self.clients:
            self.read_puts(client, client.acknowledged)
        self.say("no put has failed, and each one is read back")

    def read_puts(self, client, keys, *words):
        entries = self.cluster.ok("get", client.prefix, "--prefix", "--json", *words,
                                  "--timeout", "30").lines
        found = {entry["key"]: (entry["value"], entry["version"]) for entry in entries}
        wrong = [key for key in keys if found.get(key) != (client.value_of(key), 1)]
        assert not wrong, f"lost, changed or applied twice: {wrong[:10]}"

    def verify(self, receipts, cluster_key, readers):
        """`readers`: the kinds of program that can read the directories."""
        cluster = self.cluster
        cluster.ok("verify", "--cluster", "--timeout", "30", kind=readers[0])
        tips = {report["tip_hash"] for report in cluster.settle()}
        codes = cluster.stop()
        assert not any(codes), f"the nodes ended with {codes}"
        for kind, node in itertools.product(readers, cluster.nodes.values()):
            tips.add(cluster.ok("verify", node.data, "--json", kind=kind).json["tip_hash"])
        for kind in cluster.programs:
            # Releases up to 0.3 can't read the outcome in the receipt of a new client.
            known = [path for path in receipts
                     if kind in self.with_statements or path.stem == "old"]
            cluster.ok("prove", "verify", *known, "--cluster-key", cluster_key, kind=kind)
        assert len(tips) == 1, f"the chains end in {tips}"
        # A node that takes its data for damaged fetches them again, and no client notices.
        for node in cluster.nodes.values():
            aside = list(node.data.glob("quarantine/*"))
            assert not aside, f"node {node.id} has moved data aside: {aside}"
        self.say(f"the chains are equal, and verify ({', '.join(readers)}); so do the receipts")

    def begin_load(self, name):
        self.clients = [Client(self.cluster, name, node, *load)
                        for node, load in zip(self.cluster.nodes, self.loads)]
        self.await_puts()

    def new_status(self, field):
        """The values that the nodes report. Waits for an election to end."""
        def read_nodes():
            done = self.cluster.cairn("status", "--json", "--timeout", "30", kind="new")
            if done.code == 4:
                raise NotServed(done)
            assert done.code == 0, done
            return done.json["nodes"]

        return {node[field] for node in wait_until("the cluster serves", read_nodes)}

    def versions(self):
        return self.new_status("cluster_version")

    def try_too_early(self):
        """While a node is old, whether it leads or follows."""
        steady_leader(self.cluster)
        done = self.cluster.cairn("upgrade", "--timeout", "30", kind="new")
        assert done.code == 2 and self.versions() == {1}, done
        self.say(f"refused: {done.err.strip()}")
        for words in (("retain", "compacted"), ("prune", "--yes")):
            done = self.cluster.cairn(*words, "--timeout", "30", kind="new")
            assert done.code == 2, done

    def try_to_go_back(self, node_id, end):
        """The old release runs on the directory if it supports the cluster version, and otherwise
        refuses it. Then the new release takes over again."""
        cluster, node = self.cluster, self.cluster[node_id]
        end(node)
        before = files_of(node.data)
        cluster.kinds[node_id] = "old"
        cluster.start(node_id)
        if cluster.release.newest_version == NEWEST:
            self.await_caught_up(node_id)
            self.say(f"{cluster.named(node_id)} runs at cluster version {NEWEST}")
            self.restart(node_id, "new")
            return
        assert node.wait_exit() == 2, f"the old program ended with {node.process.returncode}"
        refusal = node.log().splitlines()[-1]
        assert "version" in refusal, refusal
        for words in (("verify",), ("recover", "--cluster-name", cluster.name)):
            done = cluster.cairn(*words, node.data)
            assert done.code == 2 and "version" in done.text + done.err, done
        assert files_of(node.data) == before, f"changed: {files_of(node.data) ^ before}"
        cluster.kinds[node_id] = "new"
        cluster.start(node_id)
        self.await_caught_up(node_id)
        self.await_puts()
        self.say(f"refused: {refusal}")

    def raise_version(self):
        self.say(self.cluster.ok("upgrade", "--timeout", "30", kind="new").text.splitlines()[-1])
        wait_until(f"all nodes are at version {NEWEST}", lambda: self.versions() == {NEWEST})
        self.await_puts()
        for node_id, end in zip(self.cluster.nodes, (Node.kill, Node.stop)):
            self.try_to_go_back(node_id, end)

    def pass_the_gate(self, backup):
        """Returns the puts that were acknowledged before the backup."""
        cluster = self.cluster
        for node_id in cluster.nodes:
            self.try_too_early()
            self.restart(node_id, "new")
        OldClient(cluster, version=1).try_all()
        saved = {client: list(client.acknowledged) for client in self.clients}
        cluster.ok("backup", backup, "--timeout", "30", kind="new")
        self.say("all nodes run the new program and serve the old client; a backup is made")
        self.raise_version()
        OldClient(cluster, version=NEWEST).try_all()
        self.say(f"the old client is served at cluster version {NEWEST}")
        return saved

    def prune(self, receipts):
        """Under load. Node 3 misses it, and installs the base."""
        cluster = self.cluster
        assert cluster[3].stop() == 0
        self.await_puts()
        done = cluster.cairn("prune", "--yes", "--json", "--timeout", "60", kind="new")
        assert done.code == 8 and 3 in done.json["pending_nodes"], done
        base = done.json["base"]
        cluster.start(3)
        wait_until(f"all nodes have the base {base}", lambda: self.new_status("base") == {base})
        self.await_caught_up(3)
        self.say(f"the blocks below slot {base} are pruned, and node 3 has installed the base")
        self.try_to_go_back(3, Node.stop)
        OldClient(cluster, version=NEWEST, base=base).try_all()
        cluster.ok("receipt", "refresh", receipts[0], "--timeout", "30", kind="new")
        self.say("the old client is served above the base, and its first receipt is refreshed")

    def old_head(self, *words, timeout="30"):
        """By an old client that remembers heads."""
        environment = clean_environment(CAIRN_CONFIG=self.cluster.config,
                                        XDG_STATE_HOME=self.cluster.directory / "home")
        return run_cairn("head", "--timeout", timeout, *words,
                         program=self.cluster.programs["old"], environment=environment)

    def restore(self, backup, saved):
        cluster = self.cluster
        out = cluster.directory / "restored"
        done = cluster.ok("restore", backup, "--out", out, kind="new")
        accepted = re.search(r"--accept-recovery \d+:[0-9a-f]+", done.text + done.err)[0].split()
        for node in cluster.nodes.values():
            shutil.rmtree(node.data)
        cluster.take_directories(out)
        cluster.start()
        steady_leader(cluster)
        for client, keys in saved.items():
            self.read_puts(client, keys)
        # It waits in vain for the slot of the lost head, or finds another block there.
        refused = self.old_head(*accepted, timeout="3")
        assert refused.code in (4, 6), f"the old client has forgotten the lost head: {refused}"
        shutil.rmtree(cluster.directory / "home/cairn/heads")
        assert (done := self.old_head(*accepted)).code == 0, done
        OldClient(cluster, version=NEWEST, accepted=accepted).try_all()
        self.say("the backup from before the upgrade is restored, and the old client is served")

    def play(self):
        cluster = self.cluster.form()
        receipts = [self.make_receipt("old")]
        cluster_key = cluster.ok("key").text.strip()
        self.begin_load("there-and-back")
        self.say("all nodes run the old program")
        self.change_all_to("new")
        receipts.append(self.make_receipt("new"))
        self.change_all_to("old")
        self.read_back()
        self.verify(receipts, cluster_key, readers=("old", "new"))

        cluster.start()
        steady_leader(cluster)
        self.begin_load("for-good")
        backup = cluster.directory / "before.cairn"
        saved = self.pass_the_gate(backup)
        assert (done := self.old_head()).code == 0, done
        self.prune(receipts)
        assert (done := self.old_head()).code == 0, done
        self.read_back()
        self.verify(receipts, cluster_key, readers=("new",))
        self.restore(backup, saved)
        self.verify(receipts, cluster_key, readers=("new",))


class Growth(Story):
    """Clients of the old program write with the first cluster file as long as it names a member."""

    def add(self, node_id):
        self.cluster.add(node_id)
        self.await_puts()
        self.say(f"node {node_id} votes")

    def remove(self, node_id):
        self.cluster.member("remove", node_id)
        self.await_puts()  # The removed node still runs, and sends its clients on.
        self.cluster.delist(node_id)
        self.await_puts()
        self.say(f"node {node_id} is removed and switched off")

    def upgrade(self):
        cluster = self.cluster
        for node_id in cluster.nodes:
            self.restart(node_id, "new")
        refused = cluster.cairn("member", "remove", "3", "--timeout", "30")
        assert refused.code == 2 and "cluster version 4" in refused.err, refused
        self.say(cluster.ok("upgrade", "--timeout", "30", kind="new").text.splitlines()[-1])

    def visit(self, first, cluster_key):
        """`first`: the cluster as its first file has it. All nodes of that file are members."""
        visitor = OldClient(first, version=NEWEST)
        visitor.put_and_get()
        visitor.delete_and_watch(visitor.old)
        visitor.lock()
        self.cluster.lead(1)
        visitor.chain_and_status()
        receipt = first.directory / "grown.proof"
        visitor.old("receipt", "--of", visitor.name, "-o", receipt)
        for kind in first.programs:
            first.ok("prove", "verify", receipt, "--cluster-key", cluster_key, kind=kind)
        self.say("the old client is served with its old file, and gets a receipt")

    def play(self):
        cluster = self.cluster.form()
        first = copy.copy(cluster)
        first.config, first.nodes = cluster.copy_of_file(), dict(cluster.nodes)
        old_receipt = self.make_receipt("old")
        cluster_key = cluster.ok("key").text.strip()
        self.begin_load("growth")
        self.upgrade()
        self.add(4)
        self.add(5)
        self.visit(first, cluster_key)

        cluster.lead(4)
        self.await_puts()
        self.remove(1)
        self.remove(2)
        first.ok("put", "asked", "the last of the file", "--timeout", "30")
        self.read_back()
        self.clients = []

        self.add(6)
        self.remove(3)
        cluster.config.write_text(cluster.member("list", "--toml").text, encoding="utf-8")
        assert cluster.ok("get", "asked", "--timeout", "30").text == "the last of the file\n"
        refused = cluster.cairn("receipt", "--of", "asked", "-o", cluster.directory / "none.proof",
                                "--timeout", "30")
        assert refused.code == 2 and "too old" in refused.err, refused
        receipt = self.make_receipt("new")
        cluster.ok("prove", "verify", receipt, "--cluster-key", cluster_key, kind="new")
        self.say("no first node is left: the old client works with a new file, and the key holds")
        self.verify([old_receipt], cluster_key, readers=("new",))


class RoundTrip(Story):
    """Upgrades a cluster, takes it back, upgrades it again, and raises its version if possible."""

    # All values are read back ten times, so a lighter load shortens the run on a slow machine.
    loads = ((20, 0.02), (5_000, 0.1), (70_000, 0.3))
    with_statements = ("old", "new")

    def prune_all(self):
        base = self.cluster.ok("prune", "--yes", "--json", "--timeout", "60").json["base"]
        wait_until(f"all nodes have the base {base}", lambda: self.new_status("base") == {base})
        self.await_puts()
        self.say(f"the blocks below slot {base} are pruned")

    def replace(self, node_id, successor, kind):
        """The successor installs the base."""
        cluster = self.cluster
        cluster.kinds[successor] = kind
        cluster.add(successor)
        self.await_puts()
        cluster.remove(node_id)
        self.say(f"{cluster.named(successor)} has replaced {cluster.named(node_id)}")
        del cluster.kinds[node_id]
        self.await_puts()

    def read_at_each_node(self):
        """Every node has the acknowledged values in its own state."""
        for node_id, client in itertools.product(self.cluster.nodes, self.clients):
            keys = list(client.acknowledged)
            self.await_caught_up(node_id)
            self.read_puts(client, keys, "--stale", "--node", str(node_id))
        self.say("each node has all values")

    def play(self):
        cluster = self.cluster.form()
        receipts = [self.make_receipt("old")]
        cluster_key = cluster.ok("key").text.strip()
        versions = self.versions()
        assert versions == {cluster.first_version or 4}, versions
        self.begin_load("round-trip")
        self.prune_all()
        self.replace(1, 4, "old")
        self.change_all_to("new")
        self.read_at_each_node()
        receipts.append(self.make_receipt("new"))
        self.prune_all()
        self.change_all_to("old")
        self.read_at_each_node()

        # Nodes 3 and 4 are upgraded a second time. Both releases write a checkpoint with the same
        # digest, and a new node joins while old ones run.
        self.restart(3, "new")
        self.prune_all()
        self.replace(2, 5, "new")
        self.restart(4, "new")
        self.read_at_each_node()
        self.read_back()
        self.verify(receipts, cluster_key, readers=("new", "old"))
        if versions == {NEWEST}:
            return

        cluster.start()
        steady_leader(cluster)
        earlier = self.clients
        self.begin_load("for-good")
        self.restart(3, "old")
        if cluster.release.newest_version < NEWEST:
            refused = cluster.cairn("upgrade", "--timeout", "30", kind="new")
            assert refused.code == 2 and self.versions() == versions, refused
            self.restart(3, "new")
        self.raise_version()
        self.prune_all()
        self.try_to_go_back(5, Node.kill)
        self.clients += earlier
        self.read_back()
        self.read_at_each_node()
        readers = ("new", "old") if cluster.release.newest_version == NEWEST else ("new",)
        self.verify(receipts, cluster_key, readers)


class Migration(RoundTrip):
    """The old release has block files, and a state without large values. Each start of the new
    release on one of its directories migrates both."""

    loads = LOADS
    with_statements = ("new",)

    def block_files(self, node_id):
        return list(self.cluster[node_id].data.glob("ledger/*.blocks"))

    def restart(self, node_id, kind=None):
        migrates = (self.cluster.kinds[node_id], kind) == ("old", "new")
        if migrates:
            self.await_puts()
            wait_until(f"node {node_id} has a block file", lambda: self.block_files(node_id))
        super().restart(node_id, kind)
        log = self.cluster[node_id].log()
        assert ("migrating the block files" in log) == migrates, log
        if self.cluster.kinds[node_id] == "new":
            assert not self.block_files(node_id), self.block_files(node_id)


def files_of(directory):
    """Paths and digests, without RocksDB's logs and the lock, which every start writes anew."""
    return {(str(path), hashlib.sha256(path.read_bytes()).hexdigest())
            for path in directory.rglob("*")
            if path.is_file() and not path.name.startswith(("LOG", "LOCK"))}
