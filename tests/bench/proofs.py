"""What proofs cost: their sizes in a long history, the receipts that one node makes in a second, and
the time of the verbs that a person uses, each a whole process.

    proofs.py WORKHORSE
"""

import os
import pathlib
import statistics
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from harness.cluster import PROGRAM, Cluster, clean_environment  # noqa: E402

SIZE = 5
BLOCKS = 1_000_000
RUNS = 50
CHANGES = 100_000


def values(*words):
    out = subprocess.run(words, check=True, capture_output=True, text=True).stdout
    return {name: int(value) for name, value in (line.split() for line in out.splitlines())}


def row(what, figure):
    print(f"| {what} | {figure} |", flush=True)


def run(environment, *words):
    """Milliseconds until the process has ended, and those of processor time."""
    began = time.monotonic()
    process = subprocess.Popen([PROGRAM, *words], env=environment, stdout=subprocess.DEVNULL,
                               stderr=subprocess.DEVNULL)
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    assert process.returncode == 0, words
    took = time.monotonic() - began
    return 1000 * took, 1000 * (usage.ru_utime + usage.ru_stime)


def medians(environment, *words, pause=0, output=None):
    runs = []
    for _ in range(RUNS):
        time.sleep(pause)
        if output:
            output.unlink(missing_ok=True)
        runs.append(run(environment, *words))
    return [statistics.median(column) for column in zip(*runs)]


def measure_sizes(workhorse):
    sizes = values(workhorse, "sizes", str(BLOCKS))
    row(f"history of {BLOCKS:,} blocks on disk", f"{sizes['history_bytes'] / 1e6:.1f} MB")
    row("path of a block, between heads",
        f"{sizes['inclusion_hashes']}, {sizes['consistency_hashes']} hashes")
    row("head signed by 3 of 5", f"{sizes['head_bytes']} B")
    row("receipt, 7 requests in its block", f"{sizes['receipt_bytes']} B")


def measure_changes(environment, cluster, key):
    """Proves and verifies a span of changes, and then one that is ten times as long."""
    first = cluster.put("k", "v")["revision"] + 1
    lines = "".join(f"put log/{n} {'v' * 100}\n" for n in range(CHANGES))
    assert cluster.cairn("batch", stdin=lines.encode()).code == 0
    for count in (CHANGES // 10, CHANGES):
        file = cluster.directory / f"{count}.proof"
        prove, _ = run(environment, "history", "log/", "--prefix", "--proof", file,
                       "--from", str(first), "--at", str(first + count - 1))
        verify, _ = run(environment, "prove", "verify", *file.parent.glob(file.name + "*"),
                        "--prefix", "log/", "--cluster-key", key)
        row(f"{count:,} changes: prove, verify", f"{prove:.0f} ms, {verify:.0f} ms")


def measure_cluster(workhorse, cluster):
    environment = clean_environment(CAIRN_CONFIG=cluster.config,
                                    XDG_STATE_HOME=cluster.directory / "state")
    receipt = cluster.directory / "receipt"
    took, _ = medians(environment, "put", "k", "v", "--receipt", str(receipt), output=receipt)
    row("`put --receipt`, one client", f"{took:.0f} ms")
    took, _ = medians(environment, "put", "k", "v", "--receipt", str(receipt), pause=0.2,
                      output=receipt)
    row("the same after a pause of 0.2 s", f"{took:.0f} ms")
    last = cluster.put("k", "v")["slot"]
    node = next(node for node in cluster.nodes if node != cluster.leader())
    for kind, what in (("receipts", "receipts without outcome"),
                       ("outcomes", "receipts with outcome"), ("entries", "proofs of a key")):
        made = values(workhorse, kind, str(cluster.config), str(node), str(last), "32", "5")
        assert made["failed"] == 0, made
        row(f"{what} a second, one node", f"{made['per_second']:,}")
    key = cluster.cairn("key").text.strip()
    measure_changes(environment, cluster, key)
    cluster.stop()
    took, cpu = medians(clean_environment(), "prove", "verify", str(receipt), "--cluster-key", key)
    row("`prove verify`, the whole process", f"{took:.1f} ms, {cpu:.1f} ms of a processor")


def main():
    print("| | measured |\n|---|---:|")
    measure_sizes(sys.argv[1])
    cluster = Cluster(SIZE, prefix="cairn-proofs-")
    try:
        measure_cluster(sys.argv[1], cluster.form())
    finally:
        cluster.close()


if __name__ == "__main__":
    main()
