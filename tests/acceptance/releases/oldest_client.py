"""Runs the client of release 0.1 against today's nodes."""

from harness.case import steady_leader
from mixed_cluster import MixedCluster


def serves_the_oldest_client(programs, oldest):
    """Clients of 605a1b4 speak version 2 of the protocol, and know no keys."""
    cluster = MixedCluster({**programs, "oldest": oldest})
    cluster.kinds = dict.fromkeys(cluster.nodes, "new")
    try:
        leader = steady_leader(cluster.form())
        for node in map(str, cluster.nodes):
            cluster.ok("put", "k", node, "--node", node, kind="oldest")
            assert cluster.ok("get", "k", "--node", node, kind="oldest").text == f"{node}\n"
        cluster.settle()
        stale = cluster.ok("get", "k", "--stale", "--node", "1", "--json", kind="oldest").json
        assert (stale["value"], stale["leader"]) == ("3", leader), stale
        assert cluster.ok("status", "--json", kind="oldest").json["leader"] == leader
        chain = cluster.cairn("chain", kind="oldest")
        assert chain.code == 2 and "newer than this client" in chain.err, chain
        cluster.kill(leader)
        cluster.ok("del", "k", "--timeout", "30", kind="oldest")
        assert cluster.cairn("get", "k", kind="oldest").code == 3
        print("A client of 605a1b4 is served", flush=True)
    finally:
        cluster.close()
