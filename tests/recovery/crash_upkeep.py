"""Rounds of the crash loop in which an operator works: hands over, restarts nodes, makes backups,
and restores one. They are functions of the scene, as in crash_faults.py."""

import shutil


def hand_over(scene):
    """Two handovers succeed. In a third one, the old or the new leader dies."""
    leaders = [scene.cluster.leader()]
    for _ in range(2):
        leaders += scene.pick(1, without=leaders[-1:])
        scene.cluster.lead(leaders[-1])
        scene.sleep(0.0, 0.2)
    leaders += scene.pick(1, without=leaders[-1:])
    command = scene.cluster.start_client("member", "lead", str(leaders[-1]))
    victim = scene.random.choice(leaders[-2:])
    milliseconds = scene.kill_again([victim], 0.0, 0.04)
    scene.sleep(0.1, 0.5)
    scene.start(victim)
    command.wait()
    return f"{' > '.join(map(str, leaders))}; node {victim} {milliseconds} ms into the last"


def sigterm(scene):
    """Three times the leader is stopped and started at once."""
    stopped = []
    for _ in range(3):
        stopped.append(scene.cluster.leader())
        node = scene.cluster[stopped[-1]]
        node.says("listens on")
        code = node.stop()
        assert code == 0, f"node {node.id} ended with exit code {code} at SIGTERM"
        scene.start(node.id)
        scene.load.wait_for(50)
    return f"nothing; SIGTERM to leaders {', '.join(map(str, stopped))}"


def _killed_within(scene, seconds):
    def kill(process):
        scene.sleep(0.0, seconds)
        process.kill()

    return kill


def backup(scene):
    """One backup is killed, one loses a node, and an incremental one follows."""
    late = scene.backups.make(scene.random.random() < 0.5, _killed_within(scene, 0.15)) == 0
    ids = scene.pick(1)

    def lose_a_node(_):
        scene.sleep(0.0, 0.15)
        scene.down(ids, 0.1, 0.4)

    scene.backups.make(scene.random.random() < 0.5, lose_a_node)
    scene.backups.make(incremental=True)
    files = len(scene.backups.series)
    return f"a backup{' (was over)' if late else ''}, node {ids[0]} in one; {files} files"


def restore(scene):
    """All disks are lost, and with them the writes since the last backup. What the clients saw
    until then is checked against the old chain, and new clients work with the restored one."""
    with scene.compactor.paused():
        return _restore(scene)


def _restore(scene):
    cluster = scene.cluster
    first = _read(cluster)["slot"]
    scene.backups.make(incremental=True)
    last = scene.backups.series[-1].slot
    slot = scene.random.choice((last, scene.random.randint(min(first, last), last)))
    assert scene.load.wait_for(200), "the clients get no answers after a backup"
    block = _block(cluster, slot)
    highest = scene.end_era()
    scene.compactor.forget_above(slot)
    for node in cluster.nodes.values():
        shutil.rmtree(node.data)

    out = cluster.directory / "restored"
    if not scene.backups.restore(out, slot, _killed_within(scene, 0.3)):
        scene.backups.restore(out, slot)
    cluster.take_directories(out)
    scene.start(*cluster.nodes)
    scene.load.begin_anew()

    revision = _read(cluster)["revision"]
    assert revision > highest, f"the store was at revision {highest}, and is now at {revision}"
    assert _block(cluster, slot) == block, f"block {slot} has changed"
    scene.backups.accepted += ["--accept-recovery", f"{slot + 1}:{_block(cluster, slot + 1)}"]
    lost = cluster.cairn("get", "turn", "--at", str(highest), "--json", "--timeout", "30")
    assert lost.json["error"] == "compacted", f"a lost revision is read: {lost}"
    return f"all disks; restored to slot {slot:,}"


def _read(cluster):
    """A linearizable read, for its slot and the store's revision."""
    done = cluster.cairn("get", "turn", "--json", "--timeout", "30")
    assert done.code in (0, 3), done
    return done.json


def _block(cluster, slot):
    words = ("--node", str(cluster.leader()), "--from", str(slot), "--to", str(slot))
    done = cluster.cairn("chain", *words, "--json", "--timeout", "30")
    assert done.code == 0, done
    return done.json["hash"]
