"""The guide of the tour: runs in a pane of its own, types into the consoles of the others, and says
what to look at and why it is safe. The stage is made by tour.py."""

import os
import pathlib
import subprocess
import sys
import termios
import textwrap
import tty

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from harness.cluster import Cluster, wait_until
from recovery import tour

PROMPT = "Press a key to go on (q ends the tour)."


class Watched(Cluster):
    """A cluster whose processes live in panes."""

    def __init__(self, directory):
        self.directory = directory
        self.config = directory / "cluster.toml"
        self.nodes = dict.fromkeys(range(1, 6))
        self.up = set()

    def running(self):
        return sorted(self.up)


def tmux(*words):
    done = subprocess.run(["tmux", *map(str, words)], capture_output=True, text=True, check=False)
    return done.stdout.strip()


class Guide:
    def __init__(self, directory):
        self.cluster = Watched(directory)
        self.chapter = 0
        self.cut = []  # links, until the next chapter

    # --- panes

    def title(self, pane, words):
        tmux("select-pane", "-t", tour.PANES[pane], "-T", words)

    def run(self, pane, command):
        """Another program in that pane."""
        words = f"exec {command}"
        tmux("respawn-pane", "-k", "-c", self.cluster.directory, "-t", tour.PANES[pane], words)

    def said(self, pane):
        """All that the pane has shown."""
        return tmux("capture-pane", "-p", "-J", "-S", "-", "-t", tour.PANES[pane])

    def type(self, pane, line):
        tmux("send-keys", "-t", tour.PANES[pane], "-l", line)
        tmux("send-keys", "-t", tour.PANES[pane], "Enter")

    def ask(self, pane, line, answer):
        """Types the line, and waits until the pane shows these words once more."""
        before = self.said(pane).count(answer)
        self.type(pane, line)
        self.waits(pane, answer, before)

    def waits(self, pane, words, before=0):
        """Waits until the pane has shown these words more often than `before`."""
        wait_until(
            f"the pane of {pane} shows '{words}'",
            lambda: self.said(pane).count(words) > before,
        )

    def dead(self, pane):
        wait_until(
            f"the program in the pane of {pane} ends",
            lambda: tmux("display", "-p", "-t", tour.PANES[pane], "#{pane_dead}") == "1",
        )

    # --- nodes

    def start(self, *ids):
        for node_id in ids:
            self.run(node_id, f"setpriv --pdeathsig KILL cairn server {node_id}")
        self.cluster.up.update(ids)

    def crash(self, node_id):
        self.type(node_id, "crash")
        self.cluster.up.discard(node_id)
        self.dead(node_id)

    def dead_ones(self):
        return set(self.cluster.nodes) - self.cluster.up

    def client(self, node_id, flags=""):
        self.run("client", f"cairn client {node_id} {flags}")
        wait_until(
            "the client is ready",
            lambda: f"client {node_id}>" in tmux("capture-pane", "-p", "-t", tour.PANES["client"]),
        )

    # --- words

    def say(self, text, before="", strong=False):
        width = os.get_terminal_size().columns - 1
        for line in textwrap.wrap(before + text, width):
            print(f"\x1b[1m{line}\x1b[0m" if strong else line, flush=True)

    def play(self, chapter):
        self.chapter += 1
        print("\x1b[2J\x1b[3J\x1b[H", end="")
        name = chapter.__name__.replace("_", " ")
        self.say(f"{self.chapter} of {len(CHAPTERS)}: {name}", strong=True)
        what, look, safe = [part.strip() for part in chapter.__doc__.split("\n\n")]
        self.say(" ".join(what.split()))
        facts = chapter(self) or {}
        self.say(" ".join(look.split()).format(**facts), "LOOK: ")
        self.say(" ".join(safe.split()), "SAFE: ")


def form(guide):
    """Five servers start in the panes at the left, and elect a leader.

    each log shows that node {leader} leads. Block 1 names all five nodes, and all of them accepted
    it.

    from now on, a decision needs three of the five nodes. Any two majorities share a node, so no
    decision is forgotten."""
    for node_id in guide.cluster.nodes:
        guide.title(node_id, f"node {node_id}")
    guide.title("client", "client")
    guide.start(*guide.cluster.nodes)
    guide.cluster.leader()
    guide.cluster.settle()
    return {"leader": guide.cluster.leader()}


def agree(guide):
    """A client writes green. Each server now logs its messages about blocks (trace on blocks).

    the leader, node {leader}, sent an Accept to the others. Each synced the block to its disk, and
    only then replied Accepted. The block was decided when the leader and two others had accepted
    it.

    the client got its answer only after three disks had the block."""
    guide.client(1)
    for node_id in guide.cluster.nodes:
        guide.ask(node_id, "trace on blocks", "until trace off")
    leader = guide.cluster.leader()
    before = guide.said(leader).count("slot 3 is decided (accepted by")
    guide.ask("client", "put color green", "ok, decided at slot")
    guide.cluster.settle()
    guide.waits(leader, "slot 3 is decided (accepted by", before)
    return {"leader": leader}


def crash_a_follower(guide):
    """A follower crashes, as by kill -9. The client writes red.

    the pane of node {victim} shows that it is dead. The client did not even notice.

    four nodes are left, and three are a majority."""
    victim = next(n for n in (5, 4) if n != guide.cluster.leader())
    guide.crash(victim)
    guide.ask("client", "put color red", "ok, decided at slot")
    return {"victim": victim}


def crash_the_leader(guide):
    """The crashed node restarts, replays its chain, and fetches red from its peers. Then the leader
    crashes, and the client writes blue.

    node {old} led and is dead. Node {new} sent a Prepare, got Promises, and now leads. The client
    waited only briefly.

    the new leader first asked a majority what they had accepted. At least one of those nodes has
    every acknowledged write."""
    guide.start(*guide.dead_ones())
    guide.cluster.settle()
    for node_id in guide.cluster.nodes:
        guide.ask(node_id, "trace on peers", "until trace off")
    old = guide.cluster.leader()
    guide.crash(old)
    guide.ask("client", "put color blue", "ok, decided at slot")
    return {"old": old, "new": guide.cluster.leader(other_than=old)}


def cut_a_minority(guide):
    """The crashed node restarts. Then the leader and one follower are cut off from the other three.
    The client sends gold to the minority, and white to the majority.

    gold was refused, with the reason. White was written: node {new} leads the majority.

    a minority can't know what the majority decides, so it refuses requests."""
    guide.start(*guide.dead_ones())
    guide.cluster.settle()
    old = guide.cluster.leader()
    friend, *others = [n for n in guide.cluster.nodes if n != old]
    guide.cut = [(here, there) for here in (old, friend) for there in others]
    for here, there in guide.cut:
        guide.type(here, f"failLink {there}")
    new = guide.cluster.leader(other_than=old)
    guide.client(old, "--only --timeout 3")
    guide.ask("client", "put color gold", "no majority")
    guide.type("client", f"reconnect {new}")
    guide.ask("client", "put color white", "ok, decided at slot")
    return {"new": new}


def lose_a_disk(guide):
    """The links are restored, and all five nodes have white. Then a server loses all its data, and
    restarts with an empty disk.

    node {victim} fetched the chain from its peers. A readmit block restored its vote, and the next
    block records its new signing key.

    the node has forgotten its promises, so its vote could undo a decision. It can't vote until the
    others decide the readmit block."""
    for here, there in guide.cut:
        guide.type(here, f"fixLink {there}")
    before = guide.cluster.settle()[0]["tip"]
    victim = guide.cluster.follower()
    guide.type(victim, "wipe")
    wait_until("a block readmits it", lambda: _readmits(guide.cluster, before))
    guide.cluster.settle()
    guide.ask(victim, "printBlockchain 2", f"readmit: node {victim} is")
    return {"victim": victim}


def _readmits(cluster, after):
    blocks = cluster.cairn("chain", "--json", "--from", str(after)).lines
    return any(request["op"] == "readmit" for b in blocks for request in b.get("requests", []))


def verify(guide):
    """All servers stop, and each chain is checked from its files alone.

    all five chains verify, and end in the same hash.

    each block contains the hash of the block before it, so equal final hashes mean equal
    histories."""
    for node_id in guide.cluster.nodes:
        guide.type(node_id, "e")
    for node_id in guide.cluster.nodes:
        guide.dead(node_id)
        # The shell stays, because tmux can lose the last words of a program that ends.
        guide.run(node_id, f"sh -c 'cairn verify node{node_id}; read key'")
    for node_id in guide.cluster.nodes:
        guide.waits(node_id, "requests verified")


CHAPTERS = [
    form,
    agree,
    crash_a_follower,
    crash_the_leader,
    cut_a_minority,
    lose_a_disk,
    verify,
]


def key():
    """Of the next key press; nothing if there is no terminal any more."""
    return os.read(sys.stdin.fileno(), 16)


def main(directory):
    guide = Guide(pathlib.Path(directory))
    tty.setcbreak(sys.stdin.fileno())
    guide.title("guide", "guide")
    guide.say("Five servers replicate one key-value store, and keep it correct through failures.")
    guide.say("Seven chapters. You can also click into a console and type: help lists its commands.")
    try:
        for chapter in CHAPTERS:
            guide.say(PROMPT, strong=True)
            if key() in (b"q", b""):
                return
            guide.play(chapter)
            termios.tcflush(sys.stdin.fileno(), termios.TCIFLUSH)  # pressed too early
        guide.say("The end. Press a key to delete the cluster.", strong=True)
        key()
    except (AssertionError, OSError) as error:
        guide.say(f"The tour failed: {error}. Press a key to end.", strong=True)
        key()
    except KeyboardInterrupt:
        pass
    finally:
        tmux("kill-server")


if __name__ == "__main__":
    main(sys.argv[1])
