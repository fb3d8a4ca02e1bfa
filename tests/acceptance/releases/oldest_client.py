"""Runs the client of release 0.1 against today's nodes."""


def its_client_without_keys(cluster):
    """Clients of 605a1b4 use version 2 of the protocol, and support no keys."""
    cluster.client_kind = "new"  # The harness needs fields of `status` that 605a1b4 lacks.
    leader = cluster.form_with_new_nodes()
    for node in map(str, cluster.nodes):
        cluster.ok("put", "k", node, "--node", node, kind="old")
        assert cluster.ok("get", "k", "--node", node, kind="old").text == f"{node}\n"
    cluster.settle()
    stale = cluster.ok("get", "k", "--stale", "--node", "1", "--json", kind="old").json
    assert (stale["value"], stale["leader"]) == ("3", leader), stale
    assert cluster.ok("status", "--json", kind="old").json["leader"] == leader
    chain = cluster.cairn("chain", kind="old")
    assert chain.code == 2 and "newer than this client" in chain.err, chain
    cluster.kill(leader)
    cluster.ok("del", "k", "--timeout", "30", kind="old")
    assert cluster.cairn("get", "k", kind="old").code == 3
