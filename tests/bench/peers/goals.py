"""The goals for speed, as ratios of what was measured side by side in one run."""

import dataclasses
import statistics


@dataclasses.dataclass
class Goal:
    """One line of the table: cairn against the better one of `best_of`."""

    what: str
    kind: str
    case: tuple  # nodes, op, clients
    field: str
    unit: str
    best_of: tuple
    bound: float | None  # None: nothing is wanted
    at_least: bool

    def ratios(self, results):
        choose = max if self.at_least else min
        measured = [name for name in self.best_of if name in results.systems(self.kind)]
        return results.ratios(self.field, self.kind, self.case, measured, choose) if measured else []

    def met(self, ratio):
        if self.bound is None:
            return None
        return ratio >= self.bound if self.at_least else ratio <= self.bound

    def wanted(self):
        return "" if self.bound is None else f"{'≥' if self.at_least else '≤'} {self.bound:g}"


BOTH = ("etcd", "zookeeper")
ETCD = ("etcd",)
# Of throughput.
BOUNDS = {("put", 1): 1.6, ("put", 16): 5, ("put", 64): 5, ("put", 256): 5,
          ("get", 1): 2, ("get", 64): 10, ("get", 256): 10}  # fmt: skip


def load_goals(results):
    for case in results.cases("load"):
        nodes, op, clients = case
        title = "linearizable get" if op == "get" else op
        what = f"{title}, {nodes} nodes, {clients} client{'s' if clients > 1 else ''}"
        bound = BOUNDS.get((op, clients))
        better_of = BOTH if op == "put" and clients > 1 else ETCD
        yield Goal(f"{what}: throughput", "load", case, "throughput", "/s", better_of, bound, True)
        if op == "put" and clients == 1:
            yield Goal(f"{what}: p50", "load", case, "p50_us", "ms", ETCD, 0.6, False)
        if op == "put" and clients == 256:
            yield Goal(f"{what}: p99", "load", case, "p99_us", "ms", BOTH, 0.25, False)
            yield Goal(f"{what}: bytes written per put and node", "load", case,
                       "written_per_op_node", "B", ETCD, 0.8, False)  # fmt: skip


def recovery_goals(results):
    for kind, field, unit, bound, words in (
        ("restart", "seconds", "s", 0.1, "kill -9 and restart to the first linearizable read"),
        ("catch_up", "seconds", "s", 0.25, "catching up with missed writes"),
        ("filled", "memory_mb", "MB", 0.2, "memory of a node"),
    ):
        for case in results.cases(kind):
            any_record = next(iter(results.records(kind, "cairn", *case).values()), None)
            if any_record:
                what = f"{words}, {any_record['keys']:,} keys"
                if "missed" in any_record:
                    what = what.replace("missed", f"{any_record['missed']:,} missed")
                yield Goal(what, kind, case, field, unit, ETCD, bound, False)


def cost_goals(results):
    """`clients` of these cases is the rate."""
    for case in results.cases("cost"):
        what = f"{case[2]:,} puts a second, {case[0]} nodes" if case[2] else f"idle, {case[0]} nodes"
        yield Goal(f"{what}: processors of all nodes", "cost", case, "nodes_cpu", "", ETCD, 0.6, False)
        if case[2]:
            yield Goal(f"{what}: p50", "cost", case, "p50_us", "ms", ETCD, 0.6, False)


def model_goals(results):
    for case in results.cases("cas"):
        nodes, keys, clients = case
        what = f"compare-and-set, {nodes} nodes, {clients} clients, {keys}"
        bound = 5 if keys == "own keys" else None
        yield Goal(f"{what}: throughput", "cas", case, "throughput", "/s", ETCD, bound, True)
        yield Goal(f"{what}: p99", "cas", case, "p99_us", "ms", ETCD, None, False)
    for case in results.cases("scan"):
        what = f"scan beside 64 writers, {case[0]} nodes: keys"
        yield Goal(what, "scan", case, "throughput", "/s", ETCD, 5, True)


def door_goals(results):
    for case in results.cases("door"):
        nodes, op, clients = case
        what = f"{op} by etcd's own client, {nodes} nodes, {clients} clients"
        yield Goal(f"{what}: throughput", "door", case, "throughput", "/s", ETCD,
                   3 if op == "put" else 2, True)  # fmt: skip
        yield Goal(f"{what}: processor time of all nodes per request", "door", case,
                   "nodes_us_per_op", "µs", ETCD, 0.5, False)  # fmt: skip
    for case in results.cases("fan-out"):
        what = f"changes to 1,000 watchers by etcd's own client, {case[0]} nodes"
        yield Goal(what, "fan-out", case, "throughput", "/s", ETCD, 2, True)
        yield Goal(f"{what}: memory of a node", "fan-out", case, "memory_mb", "MB", ETCD, 1, False)


def etcd_case_goals(results):
    for kind, field, unit, bound, words in (
        ("slow-sync", "throughput", "/s", 1.8, "updates of 64 clients, slow syncs"),
        ("one-connection", "throughput", "/s", 2, "updates of 512 clients on one connection"),
        ("one-connection-slow-sync", "throughput", "/s", 2, "updates of 512 clients on one connection, slow syncs"),
        ("watch-delay", "watch_p99_us", "ms", 0.5, "delay of a watch beside 256 updaters, p99"),
        ("paged-list", "list_us", "ms", 0.8, "a paged list through all endpoints, beside updaters"),
        ("idle-watches", "nodes_us_per_op", "µs", 0.7, "processor time of a put beside idle watches"),
    ):
        for case in results.cases(kind):
            yield Goal(words, kind, case, field, unit, ETCD, bound, field == "throughput")


def value_goals(results):
    """`clients` of these cases is the size of a value."""
    bounds = {("put", 10_000): 3, ("put", 100_000): 2, ("put", 1_000_000): 2,
              ("get", 10_000): 5, ("get", 100_000): 3, ("get", 1_000_000): 2}  # fmt: skip
    for case in results.cases("values"):
        nodes, op, size = case
        what = f"{'linearizable get' if op == 'get' else op}, {nodes} nodes, 16 clients, {size:,} bytes"
        yield Goal(f"{what}: throughput", "values", case, "throughput", "/s", ETCD,
                   bounds[op, size], True)  # fmt: skip
        if op == "put":
            yield Goal(f"{what}: bytes written per byte and node", "values", case,
                       "written_per_byte", "", ETCD, None, False)  # fmt: skip


def bulk_goals(results):
    """`clients` of these cases is the number of keys."""
    for kind, field, unit, bound, words in (
        ("backup", "seconds", "s", 1, "backup"),
        ("restore", "seconds", "s", 1, "restore"),
        ("restore", "until_served", "s", None, "restore and start, to the first read"),
        ("delete", "seconds", "s", 1, "delete of all keys"),
        ("wiped", "seconds", "s", 0.5, "a wiped node has all data again"),
    ):
        for case in results.cases(kind)[-1:]:
            yield Goal(f"{words}, {case[2]:,} keys", kind, case, field, unit, ETCD, bound, False)


def rows(results, show):
    """The table of goals: what, the three figures, ratio with its spread, wanted, met. `show` turns a
    figure and its unit into words."""
    for goal in [*load_goals(results), *recovery_goals(results), *cost_goals(results),
                 *model_goals(results), *door_goals(results), *value_goals(results),
                 *bulk_goals(results), *etcd_case_goals(results)]:  # fmt: skip
        ratios = goal.ratios(results)
        if not ratios:
            continue
        ratio = statistics.median(ratios)
        spread = f" ({min(ratios):.2f}–{max(ratios):.2f})" if len(ratios) > 1 else ""
        figures = [
            show(results.median(goal.field, goal.kind, name, *goal.case), goal.unit)
            for name in ("cairn", "etcd", "zookeeper")
        ]
        yield [goal.what, *figures, f"{ratio:.2f}{spread}", goal.wanted(), _yes(goal.met(ratio))]
    yield from _model_rows(results, show)
    yield from _absolute_rows(results, show)
    yield from _flat_rows(results, show)


def _model_rows(results, show):
    """What cairn must do by itself, whatever the others do."""
    for kind, field, unit, bound, at_least, words in (
        ("scan", "writes_kept", "", 0.8, True, "writes of 64 clients beside a scan, by those alone"),
        ("count", "us", "ms", 300_000, False, "counting a prefix of all keys"),
        ("replay", "throughput", "/s", 200_000, True, "changes of the past, to one watcher"),
        ("watch", "writes_kept", "", 0.9, True, "10,000 puts a second beside 1,100 watches, by those alone"),
        ("watch", "p99_us", "ms", 5000, False, "from a put's answer to the watcher's event, p99"),
        ("leases", "leader_cpu", "", 0.15, False, "10,000 leases kept alive: processors of the leader"),
        ("leases", "written_bytes", "B", 0, False, "10,000 leases kept alive: bytes written by the leader"),
        ("stop", "gap_ms", "short gap", 30, False, "longest gap in writes at SIGTERM of the leader"),
        ("beside_backup", "writes_kept", "", 0.9, True, "puts of 16 clients beside backups, by those alone"),
        ("delete", "longest_turn_us", "ms", 20_000, False, "longest turn in a delete of all keys"),
    ):
        for case in results.cases(kind):
            figure = results.median(field, kind, "cairn", *case)
            if figure is None:
                continue
            figures = [
                show(results.median(field, kind, name, *case), unit) for name in ("cairn", *BOTH)
            ]
            wanted = f"{'≥' if at_least else '≤'} {show(bound, unit)}"
            met = figure >= bound if at_least else figure <= bound
            yield [f"{words}, {case[0]} nodes", *figures, "", wanted, _yes(met)]


def _absolute_rows(results, show):
    """Goals that are no ratio to a peer."""
    for case in results.cases("failover"):
        figures = [results.median("gap_ms", "failover", n, *case) for n in ("cairn", *BOTH)]
        if figures[0] is not None:
            yield [
                f"longest gap in writes after kill -9 of the leader, {case[0]} nodes",
                *[show(figure, "gap") for figure in figures],
                "",
                "≤ 0.3 s",
                _yes(figures[0] <= 300),
            ]
    for case in results.cases("members"):
        for field, unit, bound, words in (("gap_ms", "short gap", 300, "longest gap in writes"),
                                          ("failed", "requests", 0, "failed requests")):
            worst = max(results.values(field, "members", "cairn", *case))
            yield [f"one node grows to three, and all are replaced: {words} in the worst trial",
                   show(worst, unit), "", "", "", f"≤ {show(bound, unit)}", _yes(worst <= bound)]
    for case in results.cases("disk"):
        for record in results.records("disk", "cairn", *case).values():
            ratio = record["disk_bytes"] / record["blocks_bytes"]
            disks = [results.median("disk_bytes", "disk", n, *case) for n in ("cairn", *BOTH)]
            yield [
                f"disk usage relative to the size of the blocks, {record['keys']:,} keys",
                *[show(figure, "disk") for figure in disks],
                f"{ratio:.2f}",
                "≤ 1.5",
                _yes(ratio <= 1.5),
            ]


def _flat_rows(results, show):
    """A long chain by a short one, for each run."""
    for case in sorted({(nodes, clients) for nodes, _, clients in results.cases("flat")}):
        nodes, clients = case
        short = results.records("flat", "cairn", nodes, "short", clients)
        long = results.records("flat", "cairn", nodes, "long", clients)
        for field, unit, bound, words in (
            ("throughput", "/s", 0.9, "throughput"),
            ("p99_us", "ms", 1.1, "p99"),
            ("memory_mb", "MB", 1.1, "memory of a node"),
        ):
            # On a busy machine, a very short run may finish no operation.
            runs = [run for run in short if run in long and short[run][field]]
            ratios = [long[run][field] / short[run][field] for run in runs]
            if not ratios:
                continue
            ratio = statistics.median(ratios)
            at_least = field == "throughput"
            yield [
                f"put, {nodes} nodes, {clients} clients, long chain by a short one: {words}",
                show(results.median(field, "flat", "cairn", nodes, "long", clients), unit),
                "",
                "",
                f"{ratio:.2f} ({min(ratios):.2f}–{max(ratios):.2f})",
                f"{'≥' if at_least else '≤'} {bound:g}",
                _yes(ratio >= bound if at_least else ratio <= bound),
            ]


def _yes(met):
    return "" if met is None else "yes" if met else "no"
