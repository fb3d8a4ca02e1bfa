"""Rounds of the crash loop in which members change, and nodes die in the middle of it. They are
functions of the scene, as in crash_faults.py. After each of them the cluster has its old size."""

from harness.cluster import wait_until

MOST_NODES = 9


def _crash(scene, subject, leader):
    """Kills nodes that the change depends on, or cuts their power, and starts them again."""
    everybody = list(scene.cluster.nodes)
    ids = scene.random.choice(
        ([leader], [subject], sorted({leader, subject}), scene.pick(scene.majority()), everybody))
    scene.kill(*ids)
    cuts = scene.random.random() < 0.5
    if cuts:
        scene.lose_power(ids)
    scene.sleep(0.1, 0.5)
    scene.start(*ids)
    return ("power " if cuts else "") + ("all" if ids == everybody else ",".join(map(str, ids)))


def _await_moment(scene, command, opens):
    """Returns soon after the command's start, or once the change is open. `opens`: it will be."""
    if not opens or scene.random.random() < 0.5:
        return f"{scene.sleep(0.0, scene.random.choice((0.08, 0.5))) * 1000:.0f} ms"

    def moment():
        over = command.poll() is not None
        roll = scene.cluster.cairn("member", "list", "--json").json
        return "open" if roll["open_change"] else over and "done"

    return wait_until("the change is open or done", moment)


def _interrupted(scene, verb, node_id, finish):
    """The command meets a crash. It may go on or give up; `finish` repeats it meanwhile."""
    cluster = scene.cluster
    leader = cluster.leader()
    for node in cluster.nodes:
        if node != node_id:  # Each step of the change takes longer, so that a kill can hit it.
            cluster.cairn("fault", "delay", str(node), str(scene.random.choice((0, 5, 15))))
    command = cluster.start_client("member", verb, str(node_id))
    moment = _await_moment(scene, command, opens=verb != "replace")
    victims = _crash(scene, node_id, leader)
    finish(node_id)
    command.kill()
    command.wait()
    for node in cluster.nodes:
        cluster.cairn("fault", "delay", str(node), "0")
    return f"{verb} {node_id}: {victims} ({moment})"


def _add(scene):
    node = scene.cluster.enlist()
    scene.start(node.id)
    return _interrupted(scene, "add", node.id, scene.cluster.admit)


def _remove(scene):
    node_id = scene.random.choice((scene.cluster.leader(), *scene.pick(1)))
    return _interrupted(scene, "remove", node_id, scene.cluster.remove)


def _assert_all_vote(cluster):
    members = cluster.members()
    assert members == dict.fromkeys(cluster.nodes, "voter"), f"the members are {members}"


def grow_and_shrink(scene):
    """One node comes and one goes, in either order. A removed node's id is used again."""
    steps = [_add, _remove]
    if scene.random.random() < 0.5 or scene.cluster.size == MOST_NODES:
        steps.reverse()
    words = []
    for step in steps:
        words.append(step(scene))
        _assert_all_vote(scene.cluster)
    return "; ".join(words)


def replace(scene):
    """A machine is lost, and a new one at another address takes its id."""
    cluster = scene.cluster
    (node_id,) = scene.pick(1)
    cluster.pin_key()
    scene.kill(node_id)
    cluster.enlist(node_id)
    scene.rotten.append(node_id)  # A readmission is no surprise.
    scene.start(node_id)

    def others_are_connected():
        members = cluster.member("list", "--json").json["members"]
        return all(each["connected"] for each in members if each["id"] != node_id)

    def finish(_):
        wait_until("the other nodes are connected", others_are_connected)
        cluster.member("replace", node_id)

    wait_until("the other nodes are connected", others_are_connected)
    words = _interrupted(scene, "replace", node_id, finish)
    _assert_all_vote(cluster)
    return words


FAULTS = {"members": grow_and_shrink, "replace": replace}
