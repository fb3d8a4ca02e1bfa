"""Drills that needed luck before: a node stops at the very instant at which it matters. Each plays
on a stage and returns what was seen."""

import json

from harness.cluster import wait_until
from harness.load import Shell


def _cut(stage, here, there, verb="failLink"):
    for node_id in there:
        stage.command("cairn", "fault", verb, here, node_id)
        done = stage.cluster.cairn("fault", verb, str(here), str(node_id))
        assert done.code == 0, done


def undecided(stage):
    """The leader dies between accept and decide."""
    stage.step("Five nodes form a cluster.")
    leader = stage.form()
    others = [n for n in stage.cluster.nodes if n != leader]
    stage.cairn("put", "color", "green")
    stage.step(
        "The four others are told to keep each Accepted to themselves: they write what the leader"
        " sends to their disks, as ever, and don't say that they have."
    )
    for node_id in others:
        stage.cairn("fault", "hold", node_id, "accepted")
    stage.step("A client writes red. The block is on five disks, and nobody may call it decided.")
    stage.cairn("put", "--timeout", 2, "color", "red", code=5)
    stage.cairn("chain", "--node", others[0], "--from", _report(stage, others[0])["tip"])
    stage.note("The client is told the truth: nobody knows yet what becomes of its write.")
    stage.step(f"At this instant the leader, node {leader}, is killed. It never called it decided.")
    stage.kill(leader)
    for node_id in others:
        stage.cairn("fault", "release", node_id)
    new = stage.cluster.leader(other_than=leader)
    stage.says(new, "leads")
    done = stage.cairn("get", "color")
    assert done.text == "red\n", f"the value is {done.text}"
    stage.note(
        f"Red it is. Node {new} asked a majority for what they had accepted before it led, and had to"
        " adopt the newest of that. It could not know whether red had been decided and answered to"
        " somebody: so it treats it as if it had been (R3 in src/core/paxos/rules.h)."
    )
    stage.acknowledged.append("put color red")
    stage.start(leader)
    stage.settle()
    stage.end()
    return f"accepted, never called decided, and it survived: node {new} adopted it"


def deposed(stage):
    """A leader is deposed and does not know it."""
    stage.step("Five nodes form a cluster.")
    old = stage.form()
    stage.cairn("put", "color", "green")
    stage.step(
        f"The leader, node {old}, falls asleep in the middle of its work, as a machine does that is"
        " suspended. The others wait for a moment, and elect another one."
    )
    stage.cairn("fault", "pause", old)
    new = stage.cluster.leader(other_than=old)
    stage.cairn("status")
    ballot = _report(stage, old)["ballot"]
    assert ballot.endswith(f".{old}"), f"node {old} follows ballot {ballot}"
    stage.note(
        f"Two nodes lead now, by what each of them knows: node {old} in ballot {ballot}, and node {new}"
        f" in a higher one, of which nobody could tell node {old}."
    )
    stage.cairn("put", "--node", new, "color", "red")
    stage.acknowledged.append("put color red")
    stage.step(
        f"A client that reaches nobody but node {old} asks it for the color, and the question waits."
        f" Node {old} wakes up. As far as it knows, it leads, and the color is green."
    )
    reader = Shell(stage.cluster, old, only=True)
    reader.say("get color")
    stage.cairn("fault", "resume", old)
    answer = reader.hear()
    stage.show(json.dumps(answer))
    assert (answer["value"], answer["node"]) == ("red", old), answer
    stage.note(
        f"Node {old} answers red. No leader answers a read from what it remembers: it asks a majority"
        " each time whether it still leads (R9). A write would have needed three disks, and those have"
        " promised themselves to the higher ballot (R4). So a leader that is deposed can't do harm,"
        " and needs no clock to know when it is."
    )
    stage.settle()
    stage.end()
    return f"node {old} woke up as a leader that was none, and told nothing old"


def forgotten(stage):
    """A node forgets what it promised."""
    stage.step("Five nodes form a cluster.")
    leader = stage.form()
    keeper, amnesiac, *late = [n for n in stage.cluster.nodes if n != leader]
    stage.cairn("put", "color", "green")
    stage.step(
        f"Nodes {late[0]} and {late[1]} are cut off. A client writes red, which is decided by the"
        f" other three: nodes {leader}, {keeper} and {amnesiac}."
    )
    for here in (leader, keeper, amnesiac):
        _cut(stage, here, late)
    stage.cairn("put", "color", "red")
    stage.acknowledged.append("put color red")
    stage.step(
        f"Then everything goes wrong at once. Node {leader} dies; node {keeper} is cut off from all;"
        f" and node {amnesiac} loses its disk, and with it the promise to remember red."
    )
    stage.kill(leader)
    _cut(stage, keeper, [amnesiac])
    stage.cairn("fault", "wipe", amnesiac)
    stage.cluster[amnesiac].says("starts empty after the wipe")
    _cut(stage, amnesiac, late, "fixLink")
    stage.step(
        f"Nodes {amnesiac}, {late[0]} and {late[1]} hear each other: three of five, a majority. None"
        " of them knows of red. If they voted now, green would be the truth again, and an answer that"
        " a client has would be a lie."
    )
    wait_until("the dead leader is missed", lambda: not stage.cluster.status()["quorum"])
    stage.cairn("status", code=4)
    stage.cairn("put", "--timeout", 2, "--node", amnesiac, "color", "blue", code=4)
    stage.cairn("get", "--timeout", 2, "--node", amnesiac, "color", code=4)
    stage.note(
        f"They refuse. Node {amnesiac} came back as somebody new, whom the chain does not know, and"
        " has no vote (R7): so they are two that may vote, and three are needed."
    )
    stage.step(f"Node {keeper} is reached again. It is the one that remembers.")
    _cut(stage, keeper, [amnesiac, *late], "fixLink")
    new = stage.cluster.leader(other_than=leader)
    done = stage.cairn("get", "color")
    assert done.text == "red\n", f"the value is {done.text}"
    stage.note(f"Red. Node {new} leads, with the log of node {keeper}.")
    stage.start(leader)
    _cut(stage, leader, late, "fixLink")
    stage.settle()
    stage.end()
    return f"three of five refused, for one of them had forgotten; node {keeper} remembered"


def _report(stage, node_id):
    return next(n for n in stage.cluster.status()["nodes"] if n["id"] == node_id)
