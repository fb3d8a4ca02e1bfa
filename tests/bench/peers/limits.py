"""The limits that fail a benchmark. They apply only to cairn, and to each run on its own."""

from collections.abc import Iterator

from results import Results

# The records of the parts put, get, door, failover, stop, kubernetes and disk.
KINDS = ("load", "door", "fan-out", "failover", "stop", "kubernetes", "kubernetes-100k",
         "overwrite")
MAX_NODE_MB = 512
MAX_PUT_SECONDS = 2


def violations(results: Results) -> Iterator[str]:
    """Yields a message for each limit that a run has exceeded."""
    for kind in KINDS:
        for nodes, op, clients in results.cases(kind):
            for run, record in results.records(kind, "cairn", nodes, op, clients).items():
                labels = (kind, op, f"{nodes} nodes", clients and f"{clients} clients")
                where = ", ".join([*filter(None, labels), f"run {run}"])
                if (peak := record.get("node_peak_mb", 0)) > MAX_NODE_MB:
                    yield f"{where}: a node used {peak:g} MB; the limit is {MAX_NODE_MB} MB"
                if op == "get":
                    continue
                if failed := sum(record.get("errors", {}).values()):
                    yield f"{where}: {failed} puts failed: {record['errors']}"
                if (seconds := record.get("max_us", 0) / 1e6) > MAX_PUT_SECONDS:
                    yield f"{where}: a put took {seconds:g} s; the limit is {MAX_PUT_SECONDS} s"
