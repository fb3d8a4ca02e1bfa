"""Tables (Markdown, readable as they are) and the plot, from the results of a bench."""

import pathlib

import disk_report
import goals
import plot
from results import TITLES, Results


def make(path, svg=None):
    """Prints the report, and leaves it and the plot beside the results. An exit code."""
    path = pathlib.Path(path)
    results = Results(path)
    text = "\n".join(_lines(results))
    path.with_suffix(".md").write_text(text + "\n", encoding="utf-8")
    made = [path, path.with_suffix(".md")]
    picture = plot.draw(results)
    if picture:
        svg = pathlib.Path(svg) if svg else path.with_suffix(".svg")
        svg.parent.mkdir(parents=True, exist_ok=True)
        svg.write_text(picture, encoding="utf-8")
        made.append(svg)
    print(text)
    try:
        if picture := disk_report.draw(results):
            made.append(pathlib.Path(svg or path).with_suffix(".disk.svg"))
            made[-1].write_text(picture, encoding="utf-8")
    except ImportError:
        print("\nThe plot of the part disk needs matplotlib: install python3-matplotlib, and use --report.")
    print("\nIn files: " + " ".join(map(str, made)))
    return 0


def _lines(results):
    for machine in results.machines:
        yield _machine(machine)
    for failure in results.failures:
        yield f"left out, for it failed: {failure['what']}, {TITLES[failure['system']]}: " + (
            failure["error"].splitlines()[0]
        )
    table = list(goals.rows(results, _show))
    if table:
        head = ["medians", "cairn", "etcd", "ZooKeeper", "ratio", "wanted", "met"]
        yield from ("", "", *_table(head, table, "<>>>>><"))
    if results.cases("load"):
        yield from ("", "", *_load_table(results))
    if over_time := list(disk_report.rows(results)):
        yield from ("", "", *_table(disk_report.HEAD, over_time, "<" + ">" * 8))
    others = list(_other_rows(results))
    if others:
        head = ["other figures", "nodes", "system", "median", "least", "most", "memory of a node"]
        yield from ("", "", *_table(head, others, "<><>>>>"))


def _machine(facts):
    systems = [f"{TITLES[name]} {version}" for name, version in facts["versions"].items()]
    return (
        f"{facts['date']}, commit {facts['commit']} ({', '.join(systems)}); {facts['cores']} cores "
        f"{facts['cpu']}, {facts['memory_mb'] / 1024:.0f} GB, Linux {facts['kernel']}, "
        f"{facts['file_system']} on {facts['device']}, load average at the beginning "
        f"{facts['load_average']:.1f}; runs of {facts['seconds']:g} s"
    )


def _load_table(results):
    head = ["op", "nodes", "clients", "system", "ops/s", "spread", "p50 ms", "p99 ms", "spread",
            "generator CPU", "nodes' CPU", "others' CPU", "nodes' CPU/op", "MB a node",
            "B written/op, node", "errors"]  # fmt: skip
    rows = []
    for nodes, op, clients in results.cases("load"):
        for system in results.systems("load"):
            case = ("load", system, nodes, op, clients)
            if not results.values("throughput", *case):
                continue
            errors = results.values("errors", *case)
            rows.append([
                op,
                str(nodes),
                str(clients),
                TITLES[system],
                f"{results.median('throughput', *case):,.0f}",
                _spread(results.values("throughput", *case), "{:,.0f}"),
                f"{results.median('p50_us', *case) / 1000:.2f}",
                f"{results.median('p99_us', *case) / 1000:.1f}",
                _spread([us / 1000 for us in results.values("p99_us", *case)], "{:.1f}"),
                *(f"{results.median(f, *case):.2f}" for f in ("cpu", "nodes_cpu", "others_cpu")),
                _show(results.median("nodes_us_per_op", *case), "µs"),
                f"{results.median('memory_mb', *case):.0f}",
                _written(results.median("written_per_op_node", *case), op),
                str(sum(sum(each.values()) for each in errors)),
            ])  # fmt: skip
    return _table(head, rows, "<>><" + ">" * 12)


def _written(figure, op):
    return "" if figure is None or op != "put" else f"{figure:.0f}"


def _other_rows(results):
    for kind, field, unit, words in (
        ("failover", "gap_ms", "gap", "longest gap in writes after kill -9 of the leader"),
        ("stop", "gap_ms", "short gap", "longest gap in writes at SIGTERM of the leader"),
        ("members", "gap_ms", "short gap", "longest gap in writes while all nodes are replaced"),
        ("members", "failed", "requests", "failed while all nodes are replaced"),
        ("members", "throughput", "/s", "puts while all nodes are replaced, and afterwards"),
        ("members", "seconds", "s", "one node grows to three and all are replaced, {keys:,} keys"),
        ("backup", "seconds", "s", "backup, {clients:,} keys"),
        ("backup", "file_bytes", "disk", "backup, {clients:,} keys: the file"),
        ("backup", "peak_mb", "MB", "backup, {clients:,} keys: peak memory of the command"),
        ("backup", "grown_mb", "MB", "backup, {clients:,} keys: growth of a node"),
        ("beside_backup", "throughput", "/s", "puts beside backups, {clients:,} keys"),
        ("restore", "seconds", "s", "restore, {clients:,} keys"),
        ("restore", "peak_mb", "MB", "restore, {clients:,} keys: peak memory of the command"),
        ("delete", "seconds", "s", "delete of {clients:,} keys"),
        ("delete", "grown_mb", "MB", "delete of {clients:,} keys: growth of a node"),
        ("checkpoint", "seconds", "s", "cairn prune, {clients:,} keys"),
        ("checkpoint", "grown_mb", "MB", "cairn prune, {clients:,} keys: growth of a node"),
        ("wiped", "seconds", "s", "a wiped node has all data again, {clients:,} keys"),
        ("wiped", "peak_mb", "MB", "a wiped node, {clients:,} keys: its peak memory"),
        ("kubernetes", "throughput", "/s", "Kubernetes: conditional updates"),
        ("kubernetes", "p99_us", "ms", "Kubernetes: their p99"),
        ("kubernetes", "failed", "requests", "Kubernetes: failed updates"),
        ("kubernetes", "nodes_us_per_op", "µs", "Kubernetes: processor time of the nodes for an update"),
        ("kubernetes", "list_us", "ms", "Kubernetes: a list of {keys:,} objects"),
        ("kubernetes", "watch_behind_us", "ms", "Kubernetes: the watch has the last update after"),
        ("kubernetes", "disk_before", "disk", "Kubernetes: most disk of a node, first four fifths"),
        ("kubernetes", "disk_last", "disk", "Kubernetes: most disk of a node, last fifth"),
        *((kind, field, unit, f"{kind}: {words}")
          for kind in ("slow-sync", "one-connection", "one-connection-slow-sync", "watch-delay", "paged-list")
          for field, unit, words in (
              ("throughput", "/s", "updates"),
              ("p99_us", "ms", "p99 of updates"),
              ("failed", "requests", "failed updates"),
              ("watch_p50_us", "ms", "from a reply to its event, p50"),
              ("watch_p99_us", "ms", "from a reply to its event, p99"),
              ("missing_events", "events", "missing at the timeout"),
              ("list_us", "ms", "time per {keys:,} objects"),
              ("listed", "objects", "listed in a run"),
          )),
        ("idle-watches", "alone_us_per_op", "µs", "idle-watches: processor time of a put, no watches"),
        ("idle-watches", "nodes_us_per_op", "µs", "idle-watches: the same beside {watches:,} watches"),
        ("idle-watches", "failed", "requests", "idle-watches: failed puts"),
        *((kind, field, unit, f"{kind}: {words}")
          for kind in ("one-client-leader", "one-client-follower", "drained-queue")
          for field, unit, words in (
              ("p50_us", "ms", "a put, p50"),
              ("get_p50_us", "ms", "a get, p50"),
              ("new_us", "ms", "first key of a new prefix"),
              ("drained_us", "ms", "first key after {keys:,} puts and deletes"),
              ("compacted_us", "ms", "the same after a compaction"),
              ("failed", "requests", "failed"),
          )),
        ("large_fill", "seconds", "s", "filling one node with {gigabytes:g} GB"),
        ("large_fill", "disk_bytes", "disk", "its files then"),
        ("large_restart", "seconds", "s", "its restart after kill -9, to the first read"),
        ("large_list", "seconds", "s", "a list of all its keys"),
        ("filled", "seconds", "s", "filling {keys:,} keys"),
        ("restart", "seconds", "s", "restart to the first linearizable read, {keys:,} keys"),
        ("restart_all", "seconds", "s", "the same, all nodes killed at once, {keys:,} keys"),
        ("catch_up", "seconds", "s", "caught up with {missed:,} writes, {keys:,} keys"),
        ("disk", "disk_bytes", "disk", "files of a node, {keys:,} keys"),
    ):
        for case in results.cases(kind):
            for system in results.systems(kind):
                records = list(results.records(kind, system, *case).values())
                values = results.values(field, kind, system, *case)
                if not values:
                    continue
                yield [
                    words.format(**records[0]),
                    str(case[0]),
                    TITLES[system],
                    _show(results.median(field, kind, system, *case), unit),
                    _show(min(values), unit),
                    _show(max(values), unit),
                    _show(results.median("memory_mb", kind, system, *case), "MB"),
                ]


def _show(figure, unit):
    """A figure as it stands in the results, in words."""
    if figure is None:
        return ""
    if unit == "gap":
        return f"{figure / 1000:.2f} s"
    if unit == "short gap":
        return f"{figure:,.0f} ms"
    if unit == "ms":
        return f"{figure / 1000:.2f} ms"
    if unit == "disk":
        return f"{figure / 1e6:,.0f} MB"
    if unit == "s":
        return f"{figure:.2f} s"
    if unit == "":
        return f"{figure:.3f}"
    return f"{figure:,.0f}{'' if unit == '/s' else ' '}{unit}"


def _spread(values, form):
    low, high = form.format(min(values)), form.format(max(values))
    return "" if len(values) < 2 else f"{low}–{high}"


def _table(head, rows, sides):
    """`sides`: < or > a column."""
    widths = [max(len(row[i]) for row in [head, *rows]) for i in range(len(head))]

    def line(cells):
        padded = [
            cell.ljust(width) if side == "<" else cell.rjust(width)
            for cell, width, side in zip(cells, widths, sides, strict=True)
        ]
        return "| " + " | ".join(padded) + " |"

    rule = ["-" * w if side == "<" else "-" * (w - 1) + ":" for w, side in zip(widths, sides)]
    return [line(head), line(rule), *map(line, rows)]
