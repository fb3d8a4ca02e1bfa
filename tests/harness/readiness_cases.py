"""Generates faults as products, and lets the oracle of readiness_oracle.py judge each of them.
A case's name is its family and its factors, joined by colons. Each case runs in a process of its
own, because it may enter namespaces. In the folder tests:

    python3 -m harness.readiness_cases NAME             runs one case
    python3 -m harness.readiness_cases --match REGEX    runs the cases whose names match
    python3 -m harness.readiness_cases --list           prints all names
"""

import concurrent.futures
import contextlib
import functools
import itertools
import os
import pathlib
import random
import re
import shlex
import shutil
import signal
import subprocess
import sys
import time
import unittest

from harness.bridge import Bridge
from harness.case import report_of, steady_leader
from harness.cluster import PROGRAM, Cluster, die_with_the_tests, wait_until
from harness.packet_faults import PacketFaults
from harness.pruned import TILE
from harness.readiness_oracle import WINDOW, Oracle
from harness.slow_disk import slow_down
from harness.small_disk import MIB, RESERVE, Forbidden, SmallDisk

SKIPPED = 77
# Seconds for which a link or disk fault lasts at least, so that the nodes react to it.
HOLD = 3


@contextlib.contextmanager
def _cluster():
    """Yields a cluster, and an ExitStack that ends after a failure has been described."""
    cluster, stack = Cluster(3, etcd=True), contextlib.ExitStack()
    try:
        yield cluster, stack
    except AssertionError as error:
        status = cluster.cairn("status", "--timeout", "5")
        raise AssertionError(f"{error}\n--- cairn status: exit code {status.code}\n{status.text}"
                             f"{status.err}{cluster.tails()}") from error
    finally:
        with contextlib.closing(cluster):
            stack.close()


def _step(text):
    print(f"{time.strftime('%T')} {text}", flush=True)


def _form(cluster, **options):
    oracle = Oracle(cluster.form(), **options)
    oracle.judge_sound()
    return oracle


def _ids(cluster, roles):
    """Translates roles such as "leader+follower" to ids. "other" is the second follower."""
    leader = steady_leader(cluster)
    follower, other = (node_id for node_id in cluster.nodes if node_id != leader)
    ids = {"leader": [leader], "follower": [follower], "other": [other], "all": list(cluster.nodes)}
    return [node_id for role in roles.split("+") for node_id in ids[role]]


def _snapshot(node):
    """Copies the node's directory at one instant, as a snapshot of its volume would."""
    copy = node.data.with_suffix(".old")
    node.await_rocksdb()
    node.signal(signal.SIGSTOP)
    os.waitid(os.P_PID, node.process.pid, os.WSTOPPED)
    shutil.copytree(node.data, copy)
    node.signal(signal.SIGCONT)
    return copy


def _judge_until_healed(oracle, heal):
    _step(f"with the fault, the ready nodes are {oracle.judge(HOLD)}")
    heal()
    oracle.cluster.start()  # A node may exit when its disk fails.
    oracle.judge_sound()


def no_fault():
    with _cluster() as (cluster, _):
        _form(cluster).judge_sound(hold=WINDOW)


# --- links

PACKET_RULES = {
    "loss": lambda _: None,
    "some-loss": lambda _: None if random.random() < 0.05 else 0,
    "large-loss": lambda size: None if size > 1400 else 0,
    "delay": lambda _: 0.2,
    "long-delay": lambda _: 2,
}


def link_cases():
    """A path names senders and receivers. "both" adds the opposite direction."""
    pairs = [("leader", "all"), ("follower", "all"), ("follower", "leader"), ("follower", "other")]
    paths = [f"{a}:{way}:{b}" for a, b in pairs for way in ("to", "from", "both")]
    paths.remove("follower:from:other")  # This mirrors follower:to:other.
    return [f"link:{kind}:{path}" for kind in PACKET_RULES for path in (*paths, "all:both:all")]


def link_fault(kind, role, way, peers):
    with _cluster() as (cluster, stack):
        bridge = Bridge(cluster)
        faults = stack.enter_context(contextlib.closing(PacketFaults(bridge, cluster.nodes)))
        oracle = _form(cluster, host_of=bridge.host)
        ids = _ids(cluster, f"{role}+{peers}")
        split = cluster.size if role == "all" else 1
        pairs = [(a, b) for a in ids[:split] for b in ids[split:] if a != b]
        links = pairs * (way != "from") + [(b, a) for a, b in pairs] * (way != "to")
        _step(f"{kind} on the links {sorted(set(links))}")
        faults.apply(links, PACKET_RULES[kind])
        _judge_until_healed(oracle, faults.heal)


# --- disks

SYNC_SECONDS = {"slow": 2, "stalled": 600}
FREE_BYTES = {"full": RESERVE - 32 * MIB, "exhausted": 0}
GROUPS = ("leader", "follower", "leader+follower", "follower+other", "all")


def disk_cases():
    return [f"disk:{kind}:{roles}" for kind in (*SYNC_SECONDS, *FREE_BYTES) for roles in GROUPS]


def disk_fault(kind, roles):
    with _cluster() as (cluster, stack):
        disks = {}
        for node in cluster.nodes.values() if kind in FREE_BYTES else ():
            disks[node.id] = SmallDisk(node.data)
            stack.callback(disks[node.id].unmount)
        oracle = _form(cluster)
        repairs = []
        for node_id in _ids(cluster, roles):
            _step(f"the disk of node {node_id} is {kind}")
            if kind in FREE_BYTES:
                disks[node_id].resize(FREE_BYTES[kind])
                repairs.append(functools.partial(disks[node_id].resize, 2 * RESERVE))
            else:
                repairs.append(slow_down(cluster[node_id], SYNC_SECONDS[kind]))
        _judge_until_healed(oracle, lambda: [repair() for repair in repairs])


# --- files

LAYOUTS = ("plain", "pruned")
ACTIONS = ("deleted", "moved", "replaced")


def _fill_directories(cluster, layout):
    """Gives the nodes each kind of file, with some writes in tables and some only in logs."""
    oracle = _form(cluster)
    # Without the key, nodes that have all lost their directories rightly form a new cluster.
    cluster.pin_key()
    if layout == "pruned":
        oracle.write(TILE)
        done = cluster.cairn("prune", "--yes", "--no-wait", "--json")
        assert done.code == 0, done
        for node_id in cluster.nodes:
            wait_until(f"node {node_id} has pruned",
                       lambda: report_of(cluster, node_id).get("base") == done.json["base"])
    cluster.stop()
    cluster.start()
    oracle.judge_sound()
    key = max(oracle.required).decode()

    def has_index(node):
        """A read of a key's history creates the index. A late step of pruning may delete it."""
        done = cluster.cairn("history", key, "--node", str(node.id))
        assert done.code == 0, done
        return (node.data / "versions").exists()

    for node in cluster.nodes.values():
        wait_until(f"node {node.id} has a version index", lambda each=node: has_index(each))
    cluster.settle()
    return oracle


def _names_of(path, directory):
    """Returns the names that select a path. Numbers differ between runs, so N replaces them.
    "any.log" selects that suffix in all folders, as a clean-up job does."""
    name = re.sub(r"\d+", "N", str(path.relative_to(directory)))
    return [name, f"any{path.suffix}"] if path.suffix in (".log", ".sst") else [name]


def _list_directory(node):
    node.await_rocksdb()
    paths = {}
    for path in (node.data, *sorted(node.data.rglob("*"))):
        for name in _names_of(path, node.data):
            paths.setdefault(name, []).append(path)
    return paths


@functools.cache
def file_cases(layout):
    with _cluster() as (cluster, _):
        _fill_directories(cluster, layout)
        names = set.intersection(*(set(_list_directory(node)) for node in cluster.nodes.values()))
    return [f"file:{layout}:{name}:{action}:{rest}" for name in sorted(names) for action in ACTIONS
            for rest in ("leader:kill", "follower:stop", "all:kill", "all:stop")]


def _damage(node, path, action, old_copy):
    aside = node.data.with_suffix(".aside") / "-".join(path.relative_to(node.data.parent).parts)
    aside.parent.mkdir(exist_ok=True)
    if action == "replaced":
        old = old_copy / path.relative_to(node.data)
        draft = aside.with_name("draft")
        (shutil.copytree if path.is_dir() else shutil.copy)(old if old.exists() else path, draft)
        if path.is_dir():
            path.rename(aside)
        try:
            draft.rename(path)
        except OSError:  # The node has recreated the folder already.
            return
    else:
        path.rename(aside)
    if action != "moved" and aside.exists():
        (shutil.rmtree if aside.is_dir() else os.unlink)(aside)


def _watch_for_writes(paths, stack):
    """Returns a function that reports whether a file at or below these paths has been written
    since, whatever has become of its name."""
    files = [stack.enter_context(open(each, "rb"))
             for path in paths for each in (path, *path.rglob("*")) if each.is_file()]

    def times():
        return [os.fstat(file.fileno()).st_mtime_ns for file in files]

    before = times()
    return lambda: times() != before


def file_fault(layout, name, action, roles, ending, hold=0):
    """Rule (d). After the restart the cluster must serve all writes if a majority was spared, or
    if the nodes have vouched for their files: they acknowledged a write that went into a lost
    file, stopped without an error, or still looked sound after 30 s. Otherwise it may refuse to
    serve, and only an old copy on all nodes may lose the writes that it lacks."""
    with _cluster() as (cluster, stack):
        oracle = _fill_directories(cluster, layout)
        nodes = [cluster[node_id] for node_id in _ids(cluster, roles)]
        in_copies = set(oracle.required)
        copies = {node: _snapshot(node) for node in nodes if action == "replaced"}
        oracle.write(3)
        cluster.settle()
        victims = [(node, path) for node in nodes for path in _list_directory(node).get(name, ())]
        assert victims, f"no node has {name}"
        was_written = _watch_for_writes([path for _, path in victims], stack)
        _step(f"{action}: {' '.join(str(p.relative_to(cluster.directory)) for _, p in victims)}")
        for node, path in victims:
            with contextlib.suppress(FileNotFoundError):  # The node has deleted it meanwhile.
                _damage(node, path, action, copies.get(node))

        before = oracle.acknowledged
        ready = oracle.judge(hold)
        took_writes = oracle.acknowledged > before and was_written()
        looks_sound = len(ready) > cluster.size // 2 and not oracle.status_fails()
        codes = cluster.stop() if ending == "stop" else cluster.kill()
        looks_sound = looks_sound and not any(codes or ())
        has_vouched = took_writes or (looks_sound and (ending == "stop" or hold > 0))
        must_serve = len(nodes) == 1 or has_vouched
        _step(f"{ending}: ready nodes {ready}, exit codes {codes}, "
              f"acknowledged writes while lost files were written: {took_writes}")
        written = set(oracle.required)
        if not must_serve and action == "replaced":
            oracle.excuse_all_but(in_copies)

        cluster.start()
        ready = oracle.judge(needed=int(must_serve))
        _step(f"after the restart, the ready nodes are {ready}")
        is_complete = ready and written <= oracle.read_all(ready)
    if looks_sound and not must_serve and not is_complete:
        _step(f"the kill may have come too early for the nodes: trying again with {WINDOW} s")
        file_fault(layout, name, action, roles, ending, hold=WINDOW)


# --- old copies

# Blocks between two copies.
GAP = 30


def copy_cases():
    """The nodes are copied in the order of their ids, at once or with writes between them. The
    nodes that are not reverted keep running, or are down too. A late node starts after the others
    have written fewer or more blocks than its copy is ahead of theirs."""
    starts = ["together", *(f"{late}-after-{writes}" for late in "123" for writes in (1, 3 * GAP))]
    return [f"copy:{ids}:{timing}:{others}:{start}"
            for ids in ("1", "3", "12", "23", "123") for timing in ("at-once", "in-turn")
            for others in ("running", "down") for start in starts
            if (len(ids) > 1 or timing == "at-once") and (len(ids) < 3 or others == "down")
            and (others == "down" or start == "together" or start[0] in ids)]


def copy_fault(ids, timing, others, start):
    """Rule (d). A write may be lost only if a majority of the nodes that start first lacks it."""
    with _cluster() as (cluster, _):
        oracle = _form(cluster)
        wait_until("node 1 leads", lambda: cluster.cairn("member", "lead", "1").code == 0)
        copies, stored = {}, {}
        for node_id in map(int, ids):
            cluster.settle()
            stored[node_id] = set(oracle.required)
            copies[node_id] = _snapshot(cluster[node_id])
            oracle.write(GAP if timing == "in-turn" or node_id == int(ids[-1]) else 0)
        cluster.settle()
        cluster.kill(*(copies if others == "running" else ()))
        for node_id, copy in copies.items():
            shutil.rmtree(cluster[node_id].data)
            copy.rename(cluster[node_id].data)

        late, _, writes = start.partition("-after-")
        first = [node_id for node_id in cluster.nodes if str(node_id) != late]
        for majority in itertools.combinations(first, cluster.size // 2 + 1):
            oracle.excuse_all_but(set().union(*(stored.get(n, oracle.required) for n in majority)))
        for node_id in set(first) - set(cluster.running()):
            cluster.start(node_id)
        if writes:
            ready = oracle.judge()
            _step(f"without node {late}, the ready nodes are {ready}")
            oracle.write(int(writes) if len(ready) == len(first) else 0)
            cluster.start()
        _step(f"the ready nodes are {oracle.judge(HOLD, needed=int(len(ids) == 1))}")


# --- running cases

FAMILIES = {"none": no_fault, "link": link_fault, "disk": disk_fault, "file": file_fault,
            "copy": copy_fault}


def run_cases(names, at_once=6):
    """Returns the reports of the failed cases. Cases mostly wait, so several run at once."""
    skipped = []

    def run(name):
        command = ["-B", "-m", "harness.readiness_cases", name]
        began = time.monotonic()
        done = subprocess.run([sys.executable, *command], cwd=pathlib.Path(__file__).parents[1],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        output = done.stdout.decode(errors="replace")
        verdict = {0: "ok", SKIPPED: "skipped"}.get(done.returncode, "FAILED")
        reason = re.search(r"(?m)^failed: (.*)|\Z", output)[1] or ""
        print(f"{verdict} {name} ({time.monotonic() - began:.0f} s) {reason}", file=sys.stderr)
        if verdict == "skipped":
            skipped.append(output.strip())
        return verdict == "FAILED" and (
            f"=== {name} failed. To replay it:\n    cd tests && CAIRN_PROGRAM="
            f"{shlex.quote(PROGRAM)} python3 {shlex.join(command)}\n{output}")

    with concurrent.futures.ThreadPoolExecutor(at_once) as pool:
        reports = list(filter(None, pool.map(run, names)))
    if skipped and not reports:
        raise unittest.SkipTest(f"{len(skipped)} cases: {skipped[0]}")
    return reports


def _matching(pattern):
    names = ["none", *link_cases(), *disk_cases(), *copy_cases()]
    if not re.match(r"\^?(none|link|disk|copy)", pattern):
        names += [name for layout in LAYOUTS for name in file_cases(layout)]
    return [name for name in names if re.search(pattern, name)]


def main(arguments):
    die_with_the_tests()
    match arguments:
        case ["--list"]:
            print(*_matching(""), sep="\n")
        case ["--match", pattern]:
            names = _matching(pattern)
            reports = run_cases(names)
            print(*reports, f"{len(reports)} of {len(names)} cases failed", sep="\n")
            return int(bool(reports) or not names)
        case [name] if name.split(":")[0] in FAMILIES:
            family, *factors = name.split(":")
            try:
                FAMILIES[family](*factors)
            except (unittest.SkipTest, Forbidden) as reason:
                print(reason)
                return SKIPPED
            except AssertionError as error:
                print(f"failed: {error}")
                return 1
        case _:
            print(__doc__, file=sys.stderr)
            return 2
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
