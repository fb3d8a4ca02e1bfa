"""The drill about pruning: a disk that has grown gives its space back."""

import secrets
import shutil

from harness.case import report_of
from harness.cluster import wait_until

MIB = 1 << 20
OVERWRITES = 200
VALUE_BYTES = 100_000


def prune(stage):
    """The disks fill with old values, and a node is lost after they were pruned."""
    cluster = stage.cluster
    stage.step("Five nodes form a cluster. A client writes a key, and keeps the receipt.")
    stage.form()
    stage.cairn("put", "contract", "signed", "--receipt", "receipt", "--timeout", 30)
    stage.acknowledged.append("put contract signed")
    key = cluster.cairn("key").text.strip()

    stage.step(f"Another client overwrites one key {OVERWRITES} times with 100 KB, and deletes it.")
    lines = [f"put report {secrets.token_hex(VALUE_BYTES // 2)}\n"
             for _ in range(OVERWRITES)]
    (cluster.directory / "overwrites").write_text("".join(lines) + "del report\n", "utf-8")
    stage.cairn("batch", "--timeout", 30, stdin="overwrites")
    stage.settle()
    watched = cluster.follower()
    before = wait_until("the node has measured its disk",
                        lambda: _ledger_if(stage, watched, lambda size: size > 10 * MIB))
    stage.cairn("status", most=20)
    stage.note(
        "One small key is left, but the chain has every value. That is the default, `retain all`:"
        " no writer can destroy the record of who wrote what."
    )

    stage.step("An admin prunes the chain, while five clients write.")
    stage.write(timeout=30)
    stage.cairn("prune", "--yes")
    stage.note(
        "Each node wrote its keys into a checkpoint. A majority named the same digest, a block"
        " recorded it, and only then did the nodes delete the blocks below it."
    )
    after = wait_until("the space is back",
                       lambda: _ledger_if(stage, watched, lambda size: size < before / 2))
    stage.says(watched, "checkpoint of slot|its base|freed the space")
    stage.stop_writing()
    assert not stage.refused, f"writes failed: {stage.refused[:3]}"
    stage.note(
        f"The ledger of node {watched} went from {before / MIB:.1f} MiB to {after / MIB:.1f} MiB."
        " No write has failed, and nobody defragmented anything."
    )

    stage.step("The past below the checkpoint is gone. The present stays, and so does the receipt.")
    stage.cairn("get", "report", "--at", 3, code=3)
    stage.cairn("get", "contract")
    stage.cairn("prove", "verify", "receipt", "--cluster-key", key)

    stage.step(f"Node {watched} loses its disk. No node has the old blocks that it would replay.")
    stage.kill(watched)
    stage.command("rm", "-r", cluster[watched].data)
    shutil.rmtree(cluster[watched].data)
    stage.start(watched)
    wait_until("it votes again", lambda: _is_back(stage, watched))
    stage.says(watched, "checkpoint|readmit")
    stage.note("It fetched the checkpoint from the others, checked its digest, and went on.")

    stage.step("With a policy the cluster does the same by itself, so the disk keeps its size.")
    stage.cairn("retain", "compacted", "--timeout", 30)
    stage.settle()
    stage.cairn("status", most=20)
    stage.end()
    return f"a ledger of {before / MIB:.0f} MiB became {after / MIB:.1f} MiB; no write failed"


def _ledger_if(stage, node_id, holds):
    """The bytes of the node's ledger, if they are as expected."""
    size = (report_of(stage.cluster, node_id)["disk"] or {}).get("ledger")
    return size if size and holds(size) else None


def _is_back(stage, node_id):
    report = report_of(stage.cluster, node_id)
    return report["base"] and report["role"] in ("follower", "leader")
