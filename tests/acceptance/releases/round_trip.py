"""The steps by which upgrade.py upgrades and downgrades a cluster under load."""

import itertools
import time

from harness.case import report_of, steady_leader
from harness.cluster import PATIENCE, NotServed, wait_until
from mixed_cluster import Client
from old_client import OldClient
from process.readmission_test import incarnation

NEWEST = 5  # cluster version
# For each client: the bytes of its values, and the seconds that it rests after a put. All values
# are read back ten times, so a light load shortens the run on a slow machine.
LOADS = ((20, 0.02), (5_000, 0.1), (70_000, 0.3))


class RoundTrip:
    """Upgrades a cluster node by node, takes it back, and upgrades it again."""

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
        """A new node collects the signatures of both kinds of node."""
        cluster, path = self.cluster, self.cluster.directory / "mixed.proof"
        new = next(node for node, kind in cluster.kinds.items() if kind == "new")
        trust = ("--cluster-key", cluster.ok("key").text.strip())
        revision = str(cluster.put("proven/mixed", "first")["revision"])
        for words in (("put", "proven/mixed", "signed", "--receipt"),
                      ("get", "proven/mixed", "--proof"),
                      ("history", "proven/mixed", "--from", revision, "--at", revision, "--proof")):
            cluster.ok(*words, path, "--node", str(new), "--timeout", "30", kind="new")
            for kind in cluster.programs:
                cluster.ok("prove", "verify", path, *trust, kind=kind)
            path.unlink()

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

    def verify(self, receipts, cluster_key):
        cluster = self.cluster
        cluster.ok("verify", "--cluster", "--timeout", "30", kind="new")
        tips = {report["tip_hash"] for report in cluster.settle()}
        codes = cluster.stop()
        assert not any(codes), f"the nodes ended with {codes}"
        for kind, node in itertools.product(cluster.programs, cluster.nodes.values()):
            tips.add(cluster.ok("verify", node.data, "--json", kind=kind).json["tip_hash"])
        for kind in cluster.programs:
            cluster.ok("prove", "verify", *receipts, "--cluster-key", cluster_key, kind=kind)
        assert len(tips) == 1, f"the chains end in {tips}"
        # A node that takes its data for damaged fetches them again, and no client notices.
        for node in cluster.nodes.values():
            aside = list(node.data.glob("quarantine/*"))
            assert not aside, f"node {node.id} has moved data aside: {aside}"
        self.say("the chains are equal, and both releases verify them and the receipts")

    def begin_load(self, name):
        self.clients = [Client(self.cluster, name, node, *load)
                        for node, load in zip(self.cluster.nodes, LOADS)]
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

    def prune_all(self):
        base = self.cluster.ok("prune", "--yes", "--json", "--timeout", "60").json["base"]
        wait_until(f"all nodes have the base {base}", lambda: self.new_status("base") == {base})
        self.await_puts()
        self.say(f"the blocks below slot {base} are pruned")
        return base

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
        cluster = self.cluster
        cluster.ok("keys", "init")
        cluster.form()
        receipts = [self.make_receipt("old")]
        cluster_key = cluster.ok("key").text.strip()
        assert (versions := self.versions()) == {NEWEST}, versions
        self.begin_load("round-trip")
        self.prune_all()
        self.replace(1, 4, "old")
        follower = cluster.follower()
        self.restart(follower, "new")
        self.restart(follower, "old")
        self.change_all_to("new")
        self.read_at_each_node()
        receipts.append(self.make_receipt("new"))
        self.prune_all()
        self.change_all_to("old")
        self.read_at_each_node()

        # Nodes 3 and 4 are upgraded a second time. Both releases write a checkpoint with the same
        # digest, and a new node joins while old ones run.
        self.restart(3, "new")
        base = self.prune_all()
        self.replace(2, 5, "new")
        self.restart(4, "new")
        self.read_at_each_node()
        self.read_back()
        OldClient(cluster, base).try_all()
        self.say("the commands of the old release work with the new nodes")
        self.verify(receipts, cluster_key)
