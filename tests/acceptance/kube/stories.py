"""What kube-apiserver goes through on cairn. Each story gets a Stage, and says what it does."""

import base64
import contextlib
import json
import pathlib
import tempfile
import time

from api_server import DEFAULT, ApiServer, Watch, Writers, config_map, versions
from harness.cluster import wait_until
from harness.rot import flip, table_of
from stores import CLIENT, Etcd, SecuredCluster

COMPACT_OFTEN = "--etcd-compaction-interval=5s"
EVENT_SECONDS = 10


class Stage(contextlib.ExitStack):
    """A cluster that is not started yet, and a kube-apiserver. Both end with the `with`."""

    def __init__(self, programs, etcd):
        super().__init__()
        self.etcd = etcd
        self.folder = pathlib.Path(
            self.enter_context(tempfile.TemporaryDirectory(prefix="cairn-kubernetes-"))
        )
        self.cluster = self.closing(SecuredCluster())
        self.server = self.closing(ApiServer(programs, self.folder / "apiserver"))

    def closing(self, thing):
        return self.enter_context(contextlib.closing(thing))

    def begin(self, *flags):
        say(
            "Three nodes of cairn start, with keys and mutual TLS.",
            "$ cairn keys init",
            f"$ cairn keys certs {CLIENT}",
            "$ cairn retain compacted --drop-hashes",
        )
        self.cluster.form()
        self.cluster.ok("retain", "compacted", "--drop-hashes")
        say("kube-apiserver starts on them. Its only credential is its client certificate.")
        self.server.start(self.cluster, *flags)

    def kubectl(self, *words):
        show(f"kubectl {' '.join(words)}", self.server.kubectl(*words))

    def cairn(self, *words):
        done = self.cluster.ok(*words, cwd=self.folder)
        show(f"cairn {' '.join(words)}", done.text)
        return done


def say(sentence, *lines):
    print(f"{time.strftime('%H:%M:%S')}  {sentence}", *lines, sep="\n" + " " * 12, flush=True)


def show(command, output):
    print(f"{' ' * 12}$ {command}", flush=True)
    for line in output.splitlines():
        print(" " * 12 + (line if len(line) <= 163 else f"{line[:100]} … {line[-60:]}"), flush=True)


def _event(name):
    return {"metadata": {"name": name}, "involvedObject": {"name": "shop", "namespace": "default"}}


def _outcome(writers):
    count = len(writers.acknowledged)
    return f"All {count} acknowledged ConfigMaps are there, and the watch saw each once."


def demo(stage):
    """Objects outlast crashes and a rotten file, and a receipt proves who wrote a Secret."""
    cluster, server = stage.cluster, stage.server
    stage.begin()
    say("kubectl creates objects.")
    stage.kubectl("create", "deployment", "shop", "--image=shop:1", "--replicas=3")
    stage.kubectl("create", "secret", "generic", "password", "--from-literal=database=swordfish")
    refused = cluster.etcdctl(None, "get", "/registry/secrets/default/password")
    assert refused.returncode != 0 and "swordfish" not in refused.stdout, refused
    say(
        "A client without a certificate can't read that Secret.",
        refused.stderr.strip().splitlines()[-1],
    )
    with Writers(server) as writers:
        leader = cluster.leader()
        say(f"Clients create and watch ConfigMaps. The leader, node {leader}, gets kill -9.")
        cluster.kill(leader)
        writers.go_on()
        say(
            f"Node {cluster.leader(other_than=leader)} leads, and writes go on. "
            f"Node {leader} starts again."
        )
        cluster.start(leader)
        cluster.catch_up(leader)
        say("All three nodes get kill -9, and start again.")
        cluster.kill()
        cluster.start()
        writers.go_on()
        _rot(cluster)
        writers.go_on()
    say(_outcome(writers))
    stage.kubectl("get", "deployments,secrets")
    secret = server.must("GET", f"{DEFAULT}/secrets/password")
    assert base64.b64decode(secret["data"]["database"]) == b"swordfish", secret
    _prove(stage, "/registry/secrets/default/password")


def _rot(cluster):
    node = cluster[cluster.follower()]
    node.stop()
    table = table_of(node.data / "ledger")
    say(f"A bit flips in ledger/{table.name} of node {node.id}, which holds its chain.")
    flip(table, 0.4)
    assert cluster.cairn("verify", node.data).code == 6
    node.start()
    node.says("quarantine/ledger")
    wait_until(
        f"node {node.id} has every block again", lambda: cluster.report(node.id).get("lost") == 0
    )
    cluster.catch_up(node.id)
    cluster.ok("verify", "--cluster", "--full")
    say(
        f"Node {node.id} has found the damage and fetched the blocks from its peers. "
        "All three chains verify."
    )


def _prove(stage, key):
    say("Who wrote the Secret? A majority of the nodes signs a receipt.")
    stage.cairn("receipt", "--of", key, "-o", "password.proof")
    cluster_key = stage.cluster.ok("key").text.strip()
    stage.server.kill()
    stage.cluster.kill()
    say("Kubernetes and all nodes are off. The receipt needs only the cluster key.")
    words = ("prove", "verify", "password.proof", "--cluster-key", cluster_key)
    assert f'put "{key}"' in stage.cairn(*words, "--author", CLIENT).text
    assert stage.cluster.cairn(*words, "--author", "somebody-else", cwd=stage.folder).code == 6
    say(f"The receipt proves that {CLIENT} wrote the Secret.")


def features(stage):
    """What kube-apiserver turns on only for a new etcd works, and so do its largest requests."""
    server = stage.server
    flags = (COMPACT_OFTEN, f"--event-ttl={EVENT_SECONDS}s")
    stage.begin(*flags)
    events = stage.closing(Watch(server, f"{DEFAULT}/events"))
    server.must("POST", f"{DEFAULT}/events", _event("short"))
    for number in range(30):
        server.must("POST", f"{DEFAULT}/configmaps", config_map(f"page-{number:02}"))
    say("A list in pages shows one revision.")
    page = server.must("GET", f"{DEFAULT}/configmaps?limit=10")
    server.must("POST", f"{DEFAULT}/configmaps", config_map("page-later"))
    rest = f"{DEFAULT}/configmaps?limit=100&continue={page['metadata']['continue']}"
    assert list(versions(page["items"] + server.must("GET", rest)["items"])) == [
        f"page-{n:02}" for n in range(30)
    ]
    say("A watch begins with the present objects, and a bookmark ends them.")
    with contextlib.closing(
        server.send(
            "GET",
            f"{DEFAULT}/configmaps?watch=1&sendInitialEvents=true&allowWatchBookmarks=true"
            "&resourceVersionMatch=NotOlderThan",
        )
    ) as connection:
        reply = connection.getresponse()
        kinds = [json.loads(reply.readline())["type"] for _ in range(32)]
    assert kinds == ["ADDED"] * 31 + ["BOOKMARK"], kinds
    say("A consistent list comes from the watch cache, which asks cairn for progress.")
    stage.cluster.put("elsewhere", "moves the revision")
    assert len(server.must("GET", f"{DEFAULT}/configmaps")["items"]) == 31
    assert server.metric(
        r'apiserver_watch_cache_consistent_read_total\{fallback="false".*'
        r'resource="configmaps",success="true"\}'
    )
    say("An Event expires with its lease, and a compaction ends an old list.")
    server.until("the Event expires", lambda: "short" in events.names("DELETED"))
    server.until("the old list is gone", lambda: server.ask("GET", rest)[0] == 410)
    say("kube-apiserver starts again with 40 MB of ConfigMaps of the greatest size.")
    for number in range(40):
        server.must("POST", f"{DEFAULT}/configmaps", config_map(f"full-{number}", "x" * 2**20))
    before = versions(server.must("GET", f"{DEFAULT}/configmaps")["items"])
    server.kill()
    server.start(stage.cluster, *flags)
    assert (
        versions(server.must("GET", f"{DEFAULT}/configmaps")["items"]) == before
        and len(before) == 71
    )


def upkeep(stage):
    """The cluster prunes, and its nodes are restarted and replaced, while kube-apiserver writes."""
    cluster = stage.cluster
    cluster.server_words = ("--checkpoint-bytes", "100000")
    stage.begin(COMPACT_OFTEN)
    with Writers(stage.server) as writers:
        for node in cluster.nodes.values():
            say(f"Node {node.id} gets SIGTERM and starts again, as for a new program.")
            assert node.stop() == 0
            node.start()
            cluster.catch_up(node.id)
            writers.go_on()
        say("Kubernetes' compactions make the nodes prune.")
        wait_until(
            "all nodes have pruned",
            lambda: all(each["base"] for each in cluster.status()["nodes"]),
            180,
        )
        for node_id in cluster.nodes:
            say(f"Node {node_id} dies. A machine with an empty disk and a new key takes its place.")
            cluster.replace(node_id)
            writers.go_on()
    cluster.ok("verify", "--cluster")
    say(_outcome(writers), f"Failed requests: {writers.failed}")


def _objects(server):
    """Whole objects, with their resource versions."""
    paths = (
        "/api/v1/configmaps",
        "/api/v1/secrets",
        "/api/v1/namespaces",
        "/apis/apps/v1/deployments",
        "/apis/rbac.authorization.k8s.io/v1/clusterroles",
        f"{DEFAULT}/events",
    )
    return {path: server.must("GET", path)["items"] for path in paths}


def _goes_on(server, before, name):
    """The objects are those of `before`, an old one can be updated, and versions go on rising."""
    after = _objects(server)
    for path, objects in before.items():
        assert (
            objects and after[path] == objects
        ), f"{path}: {versions(objects)} became {versions(after[path])}"
    newest = max(
        int(version) for objects in before.values() for version in versions(objects).values()
    )
    old = server.must("GET", f"{DEFAULT}/configmaps/color")
    new = server.must("PUT", f"{DEFAULT}/configmaps/color", {**old, "data": {"key": name}})
    assert int(new["metadata"]["resourceVersion"]) > newest, new
    assert server.ask("PUT", f"{DEFAULT}/configmaps/color", old)[0] == 409
    say(
        f"All {sum(map(len, before.values()))} objects have their resource versions. Updates go on."
    )


def migration(stage):
    """Kubernetes moves from etcd to cairn, and back."""
    cluster, server = stage.cluster, stage.server
    say("kube-apiserver starts on etcd, and gets objects.")
    etcd = stage.closing(Etcd(stage.etcd, stage.folder / "first"))
    etcd.start()
    server.start(etcd)
    server.kubectl("create", "deployment", "shop", "--image=shop:1")
    server.kubectl("create", "secret", "generic", "password", "--from-literal=database=swordfish")
    for name in ("color", "gone"):
        server.must("POST", f"{DEFAULT}/configmaps", config_map(name))
    server.must("DELETE", f"{DEFAULT}/configmaps/gone")
    server.must("POST", f"{DEFAULT}/events", _event("leased"))
    before = _objects(server)
    say("It stops. cairn imports a snapshot of etcd.")
    server.kill()
    etcd.save(stage.folder / "etcd.db")
    etcd.close()
    stage.cairn("import", "etcd.db", "--out", "imported")
    cluster.take_directories(stage.folder / "imported")
    cluster.start()
    cluster.leader()
    server.start(cluster)
    _goes_on(server, before, "cairn")
    event = json.loads(
        cluster.etcdctl(CLIENT, "get", "/registry/events/default/leased", "-w", "json").stdout
    )
    assert event["kvs"][0].get("lease"), event

    before = _objects(server)
    say("It stops again. etcdctl saves a snapshot of cairn, and etcd restores it.")
    server.kill()
    cluster.ok("keys", "certs", "backup", "--role", "reader")
    cluster.ok("keys", "reload")
    saved = cluster.etcdctl("backup", "snapshot", "save", stage.folder / "cairn.db")
    assert saved.returncode == 0, saved
    cluster.kill()
    etcd = stage.closing(Etcd(stage.etcd, stage.folder / "second", replaces=cluster))
    etcd.restore(stage.folder / "cairn.db")
    etcd.start()
    server.start(etcd)
    _goes_on(server, before, "etcd")


STORIES = {story.__name__: story for story in (demo, features, upkeep, migration)}
