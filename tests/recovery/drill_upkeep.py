"""Drills about an operator's work: an upgrade, and a restore after the loss of all disks."""

import re
import shutil
import time

from harness.case import report_of
from harness.cluster import hand_over, wait_until


def upgrade(stage):
    """All nodes are restarted one by one, as for an upgrade, while clients write."""
    cluster = stage.cluster
    stage.step("Five nodes form a cluster. Five clients write, and go on to the end.")
    leader = stage.form()
    stage.write(timeout=30)

    stage.step(
        "One node after the other is stopped and started. This is where you replace its binary."
    )
    for node_id in cluster.nodes:
        if node_id != leader:
            _restart(stage, node_id)
    stage.step("The leader comes last. At SIGTERM it hands over, so nobody waits for an election.")
    leader = cluster.leader()
    seconds = _restart(stage, leader)
    stage.note(f"{seconds * 1000:.0f} ms after the signal node {leader} had ended.")
    stage.note("The leadership can also be moved by a command:")
    done = hand_over(lambda: stage.cairn("member", "lead", leader, "--timeout", 30, code=(0, 1)))
    assert done.code == 0, done
    stage.cairn("status")
    stage.note("The previous release supports this cluster version, so any node can go back to it.")
    stage.progress(100)
    stage.stop_writing()
    assert not stage.refused, f"writes failed: {stage.refused[:3]}"
    stage.note(f"None of the clients' {len(stage.acknowledged):,} writes has failed.")
    stage.end()
    return "five nodes restarted; no write failed"


def _restart(stage, node_id):
    """Returns the seconds that the stop took."""
    began = time.monotonic()
    stage.stop(node_id)
    seconds = time.monotonic() - began
    stage.progress(20)
    stage.start(node_id)
    _await_return(stage, node_id)
    return seconds


def _await_return(stage, node_id):
    goal = report_of(stage.cluster, stage.cluster.leader())["decided"]

    def back():
        reports = stage.cluster.status()["nodes"]
        linked = all(each["links"] and set(each["links"].values()) == {"up"} for each in reports)
        return linked and all(each["applied"] >= goal for each in reports)

    wait_until(f"node {node_id} has caught up", back)


def restore(stage):
    """All disks are lost, and the cluster comes back from a backup."""
    cluster = stage.cluster
    here = cluster.directory
    full, later, cut, out = "full.cairn", "later.cairn", "cut.cairn", "restored"
    stage.step("Five nodes form a cluster, and five clients write. A backup is made meanwhile.")
    stage.form()
    key = cluster.cairn("key", "--timeout", "30").text.strip()
    stage.write()
    stage.progress(200)
    stage.cairn("backup", full, "--timeout", 30)
    stage.step("Later a second backup takes only the new blocks. Both verify without a cluster.")
    stage.progress(100)
    stage.stop_writing()
    stage.cairn("put", "owner", "anna")
    stage.cairn("backup", later, "--after", full, "--timeout", 30)
    stage.cairn("backup", "verify", full, later, "--cluster-key", key)

    stage.step("One more write is acknowledged, and no backup has it. Its client keeps a receipt.")
    stage.cairn("put", "owner", "bert", "--receipt", "bert.proof", "--timeout", 30)
    token = _revision_of(cluster, "owner")
    stage.note(f"Bert uses its revision, {token:,}, as a fencing token.")
    stage.step("All five machines are lost, with their disks.")
    stage.kill(*cluster.nodes)
    for node in cluster.nodes.values():
        stage.command("rm", "-r", node.data)
        shutil.rmtree(node.data)

    stage.step("A copy of the backup was cut short on its way. It is refused, and nothing is made.")
    (here / cut).write_bytes((here / later).read_bytes()[:-100])
    stage.cairn("restore", full, cut, "--out", out, code=6)
    assert not (here / out).exists(), "a refused restore has left a directory"
    stage.step("The whole files become a directory for each node, and the nodes are started.")
    said = stage.cairn("restore", full, later, "--out", out, most=40)
    accepted = re.search(r"--accept-recovery (\d+:[0-9a-f]+)", said.text + said.err)[1]
    cluster.take_directories(here / out)
    stage.start(*cluster.nodes)
    stage.settle()
    assert stage.cairn("get", "owner", "--timeout", 30).text == "anna\n", "the backup has anna"
    stage.note("Bert's write is lost, as is everything after the last backup.")

    stage.step("No revision is given out twice, so Bert's token is below that of every new owner.")
    stage.cairn("put", "owner", "carl")
    revision = _revision_of(cluster, "owner")
    assert revision > token, f"revision {revision} follows {token}"
    stage.note(f"Carl's revision is {revision:,}. A watch that knew the lost history is told:")
    stage.cairn("watch", "owner", "--from", token + 1, code=3)
    stage.step("Bert's receipt still proves what was lost. New ones name the restore.")
    stage.cairn("prove", "verify", "bert.proof", "--cluster-key", key)
    stage.cairn("receipt", "--of", "owner", "-o", "carl.proof", "--accept-recovery", accepted,
                "--timeout", 30)
    stage.cairn("prove", "verify", "carl.proof", "--cluster-key", key, code=6)
    stage.cairn("prove", "verify", "carl.proof", "--cluster-key", key,
                "--accept-recovery", accepted)
    stage.write()
    stage.progress(100)
    stage.end("Every write from before the last backup, and from after the restore,")
    return f"all that the backup had is back; revision {token:,} is followed by {revision:,}"


def _revision_of(cluster, key):
    return cluster.cairn("get", key, "--json", "--timeout", "30").json["entry"]["revision"]
