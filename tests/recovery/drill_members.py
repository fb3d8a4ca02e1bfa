"""A drill about machines that come and go while clients write."""

from harness.case import report_of
from harness.cluster import wait_until

TIMEOUT = ("--timeout", 30)
NEW = 6


def replace(stage):
    """Two machines are replaced while clients write."""
    cluster = stage.cluster
    stage.step(
        "Five nodes form a cluster, and five clients write. They keep this cluster file to the end."
        " One more client keeps the cluster key."
    )
    stage.form()
    old_file = cluster.copy_of_file()
    key = stage.cairn("key", *TIMEOUT).text.strip()
    stage.write(timeout=30)

    dead = max(set(cluster.nodes) - {cluster.leader()})
    stage.step(f"The machine of node {dead} dies for good.")
    _kill(stage, dead)
    stage.cairn("member", "list", *TIMEOUT)
    _add_without_a_vote(stage)

    stage.step(f"Node {NEW} starts with an empty directory. It catches up, and then gets its vote.")
    stage.start(NEW)
    stage.cairn("member", "promote", NEW, *TIMEOUT)
    stage.step(f"Only now is node {dead} removed. That is a change of its own.")
    stage.cairn("member", "remove", dead, *TIMEOUT)
    cluster.delist(dead)
    stage.note(
        "The majority was 3 of 5, then 4 of 6, and is 3 of 5 again. Among six nodes, any three"
        " share a node with any four, so the majorities before and after a change always meet."
        f" With a swap of node {dead} for node {NEW} in one step, the three nodes of an old"
        " majority and the three of a new one need not share any."
    )

    moved = _keep_the_id(stage)
    stage.step("The first cluster file and the first cluster key still work.")
    stage.cairn("put", "--config", old_file, "contract", "signed", "--receipt", "contract.proof",
                *TIMEOUT)
    stage.cairn("prove", "verify", "contract.proof", "--cluster-key", key)
    stage.progress(100)
    stage.stop_writing()
    assert not stage.refused, f"writes failed: {stage.refused[:3]}"
    stage.note(f"None of the clients' {len(stage.acknowledged):,} writes has failed.")
    stage.end()
    return f"node {NEW} took the place of node {dead}, and node {moved} moved; no write failed"


def _kill(stage, node_id):
    cluster = stage.cluster
    stage.kill(node_id)
    wait_until(f"the others miss node {node_id}", lambda: all(
        report_of(cluster, other)["links"][str(node_id)] != "up" for other in cluster.running()))


def _await_links(cluster):
    """Clients write meanwhile, so the nodes never rest at one tip."""
    wait_until("all nodes hear each other", lambda: all(
        set(report_of(cluster, node)["links"].values()) == {"up"} for node in cluster.nodes))


def _add_without_a_vote(stage):
    cluster = stage.cluster
    stage.step(
        f"Node {NEW} is written into the cluster file, with the cluster key, and is added. Its"
        " machine is not ready yet, so it is only joining."
    )
    cluster.enlist(NEW)
    stage.cairn("member", "add", NEW, "--no-wait", *TIMEOUT)

    second = cluster.follower()
    stage.step(f"Just now node {second} crashes, too. Three nodes run, and writes go on.")
    _kill(stage, second)
    stage.progress(100)
    stage.cairn("member", "list", *TIMEOUT)
    stage.note(f"Had node {NEW} got its vote at once, four of six would be needed.")
    wrong = cluster.follower()
    stage.step(f"By mistake somebody removes node {wrong}, which runs. That is refused.")
    refused = stage.cairn("member", "remove", wrong, *TIMEOUT, code=4)
    assert "no quorum" in refused.err, refused
    stage.start(second)


def _keep_the_id(stage):
    """Returns the node."""
    cluster = stage.cluster
    _await_links(cluster)
    node_id = min(cluster.nodes)
    stage.step(
        f"There is a shorter way, which bears one failure less meanwhile. Node {node_id} is"
        " stopped, and an empty machine at another address takes its id."
    )
    stage.stop(node_id)
    cluster.enlist(node_id)
    stage.start(node_id)
    stage.cairn("member", "replace", node_id, *TIMEOUT)
    stage.note("That is one change, too: a block moves the vote from the lost disk to the new one.")
    _await_links(cluster)
    stage.cairn("member", "list", *TIMEOUT)
    return node_id
