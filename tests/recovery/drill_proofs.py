"""A drill about a history that was rewritten, and what a client keeps against that."""

import shutil


def forgery(stage):
    """Somebody with all five disks rewrites the history, and a client can prove it."""
    kept = stage.cluster.directory / "kept"
    backup = stage.cluster.directory / "backup"
    kept.mkdir()
    stage.step("Five nodes form a cluster. Their disks are copied, as every night.")
    stage.form()
    stage.cairn("put", "contract", "draft")
    stage.cluster.stop()
    for node in stage.cluster.nodes.values():
        shutil.copytree(node.data, backup / node.data.name)
    stage.cluster.start()
    stage.settle()
    stage.step("A client signs a contract, and keeps a receipt and a head of the history.")
    stage.cairn("put", "contract", "signed", "--receipt", kept / "receipt")
    stage.cairn("head", "-o", kept / "head")
    key = stage.cairn("key").text.strip()
    size = stage.cluster.cairn("prove", "show", kept / "head", "--json").json["size"]
    stage.step("Who has all five disks puts the old copies back, and the cluster goes on from there.")
    stage.cluster.stop()
    for node in stage.cluster.nodes.values():
        shutil.rmtree(node.data)
        (backup / node.data.name).rename(node.data)
    stage.cluster.start()
    stage.settle()
    for value in ("torn up", "torn up and burnt"):
        stage.cairn("put", "contract", value)
    stage.cairn("verify", "--cluster", most=3)
    stage.note("All nodes agree, and all hashes fit: from within, nothing is wrong.")
    stage.step("The client compares the head that it kept with one of today.")
    stage.cairn("head", "--since", size, "-o", kept / "today")
    stage.cairn(
        *("head", "check", kept / "head", kept / "today", "-o", kept / "evidence"),
        *("--cluster-key", key),
        code=6,
    )
    stage.step("The cluster is gone. Anybody can still check the receipt and the evidence.")
    stage.cluster.stop()
    stage.cairn("prove", "verify", kept / "receipt", "--cluster-key", key)
    stage.cairn("head", "evidence", kept / "evidence", "--cluster-key", key)
    return "a receipt and a kept head prove what was rewritten"
