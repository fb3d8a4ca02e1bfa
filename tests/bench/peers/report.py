"""Tables (Markdown, readable as they are) and the plot, from the results of a bench."""

import pathlib
import statistics

import disk_report
import limits
import plot
from results import TITLES, Results

TAIL = (("p99_us", "ms", "p99"), ("p999_us", "ms", "p99.9"), ("longest_gap_us", "ms", "longest gap"))


def make(path, svg=None):
    """Prints the report, and leaves it and the plot beside the results. Returns the exit code,
    which is 1 if cairn has exceeded a limit."""
    path = pathlib.Path(path)
    results = Results(path)
    violations = [f"\nFAILED: {message}" for message in limits.violations(results)]
    text = "\n".join([*_lines(results), *violations])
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
    return 1 if violations else 0


def _lines(results):
    for machine in results.machines:
        yield _machine(machine)
    for failure in results.failures:
        yield f"left out, for it failed: {failure['what']}, {TITLES[failure['system']]}: " + (
            failure["error"].splitlines()[0]
        )
    if results.cases("load"):
        yield from ("", "", *_load_table(results))
    if over_time := list(disk_report.rows(results)):
        yield from ("", "", *_table(disk_report.HEAD, over_time, "<" + ">" * 8))
    if results.cases("loads"):
        yield from ("", "", *_loads_table(results))
    others = list(_other_rows(results))
    if others:
        head = ["other figures", "nodes", "system", "median", "least", "most", "memory of a node",
                "cairn / this system"]  # fmt: skip
        yield from ("", "", *_table(head, others, "<><>>>>>"))
    if ratios := [row for row in _ratio_rows(results) if row[-1]]:
        yield from ("", "", *_table(["other ratios", "nodes", "median (range)"], ratios, "<>>"))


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
            "p99.9 ms", "longest gap ms",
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
                *(_show(results.median(f, *case), "in ms") for f in ("p999_us", "longest_gap_us")),
                *(f"{results.median(f, *case):.2f}" for f in ("cpu", "nodes_cpu", "others_cpu")),
                _show(results.median("nodes_us_per_op", *case), "µs"),
                f"{results.median('memory_mb', *case):.0f}",
                _written(results.median("written_per_op_node", *case), op),
                str(sum(sum(each.values()) for each in errors)),
            ])  # fmt: skip
    return _table(head, rows, "<>><" + ">" * 14)


def _loads_table(results):
    head = ["load", "what", "clock", "cairn ms", "etcd ms", "cairn / etcd", "by the other clock",
            "cairn MB", "etcd MB"]  # fmt: skip
    rows, medians = [], []
    for case in results.cases("loads"):
        both = [("loads", system, *case) for system in ("cairn", "etcd")]
        first = next(record for each in both for record in results.records(*each).values())
        ratios = results.ratios("ms", *both)
        medians += [statistics.median(ratios)] if ratios else []
        other = results.ratios("wall_ms" if first["clock"] == "cpu" else "cpu_ms", *both)
        times = [results.median("ms", *each) for each in both]
        peaks = [zip(*results.values("peaks_mb", *each)) for each in both]
        rows.append([
            first["op"], first["what"], first["clock"],
            *("" if ms is None else f"{ms:,.{0 if ms >= 100 else 2}f}" for ms in times),
            _ratio(ratios), f"{statistics.median(other):.2f}" if other else "",
            *("/".join(str(max(node)) for node in nodes) for nodes in peaks),
        ])  # fmt: skip
    yield from _table(head, rows, "<<<>>>>>>")
    yield "\ncpu is the processor time of all nodes. MB is the peak memory of each node."
    if medians:
        yield f"The median of {len(medians)} ratios is {statistics.median(medians):.2f}."


def _written(figure, op):
    return "" if figure is None or op != "put" else f"{figure:.0f}"


def _ratio(ratios):
    if not ratios:
        return ""
    spread = _spread(ratios, "{:.2f}")
    return f"{statistics.median(ratios):.2f}" + (f" ({spread})" if spread else "")


def _ratio_to_peer(results, field, kind, peer, case):
    if peer == "cairn":
        return ""
    return _ratio(results.ratios(field, (kind, "cairn", *case), (kind, peer, *case)))


def _ratio_rows(results):
    for case in results.cases("load"):
        nodes, op, clients = case
        fields = {"throughput": "ops/s", "p50_us": "p50", "p99_us": "p99", "p999_us": "p99.9"}
        if op == "put":
            fields["written_per_op_node"] = "bytes written"
        for peer in results.systems("load"):
            for field, name in fields.items():
                yield [f"{op}, {clients} clients, cairn / {TITLES[peer]}: {name}", str(nodes),
                       _ratio_to_peer(results, field, "load", peer, case)]  # fmt: skip
    for nodes, clients in sorted({(nodes, clients) for nodes, _, clients in results.cases("flat")}):
        long, short = (("flat", "cairn", nodes, chain, clients) for chain in ("long", "short"))
        for field, name in (("throughput", "ops/s"), ("p99_us", "p99"), ("memory_mb", "memory")):
            yield [f"put, {clients} clients, long chain / short chain: {name}", str(nodes),
                   _ratio(results.ratios(field, long, short))]  # fmt: skip
    for case in results.cases("disk"):
        for record in results.records("disk", "cairn", *case).values():
            yield [f"disk usage / size of the blocks, {record['keys']:,} keys", str(case[0]),
                   _ratio([record["disk_bytes"] / record["blocks_bytes"]])]  # fmt: skip


def _other_rows(results):
    for kind, field, unit, words in (
        ("failover", "gap_ms", "gap", "longest gap in writes after kill -9 of the leader"),
        ("stop", "gap_ms", "short gap", "longest gap in writes at SIGTERM of the leader"),
        ("members", "gap_ms", "short gap", "longest gap in writes while all nodes are replaced"),
        ("members", "failed", "requests", "failed while all nodes are replaced"),
        ("members", "throughput", "/s", "puts while all nodes are replaced, and afterwards"),
        ("members", "seconds", "s", "one node grows to three and all are replaced, {keys:,} keys"),
        ("door", "throughput", "/s", "{op} by etcd's client, {clients} clients"),
        ("door", "nodes_us_per_op", "µs", "{op} by etcd's client, {clients} clients: CPU time"),
        *(("door", field, unit, "{op} by etcd's client, {clients} clients: " + words)
          for field, unit, words in TAIL),
        ("fan-out", "throughput", "/s", "events to 1,000 watchers by etcd's client"),
        ("fan-out", "memory_mb", "MB", "events to 1,000 watchers by etcd's client: memory"),
        ("values", "throughput", "/s", "{op} of {clients:,} bytes, 16 clients"),
        *(("values", field, unit, "{op} of {clients:,} bytes: " + words) for field, unit, words in TAIL),
        ("values", "written_per_byte", "", "{op} of {clients:,} bytes: written per byte and node"),
        ("flat", "throughput", "/s", "put, {clients} clients, {op} chain"),
        ("flat", "p99_us", "ms", "put, {clients} clients, {op} chain: p99"),
        ("backup", "seconds", "s", "backup, {clients:,} keys"),
        ("backup", "file_bytes", "disk", "backup, {clients:,} keys: the file"),
        ("backup", "peak_mb", "MB", "backup, {clients:,} keys: peak memory of the command"),
        ("backup", "grown_mb", "MB", "backup, {clients:,} keys: growth of a node"),
        ("beside_backup", "throughput", "/s", "puts beside backups, {clients:,} keys"),
        ("beside_backup", "writes_kept", "", "puts beside backups: share of the full rate"),
        ("restore", "seconds", "s", "restore, {clients:,} keys"),
        ("restore", "until_served", "s", "restore, start and first read, {clients:,} keys"),
        ("restore", "peak_mb", "MB", "restore, {clients:,} keys: peak memory of the command"),
        ("delete", "seconds", "s", "delete of {clients:,} keys"),
        ("delete", "longest_turn_us", "ms", "delete of {clients:,} keys: longest turn"),
        ("delete", "grown_mb", "MB", "delete of {clients:,} keys: growth of a node"),
        ("checkpoint", "seconds", "s", "cairn prune, {clients:,} keys"),
        ("checkpoint", "grown_mb", "MB", "cairn prune, {clients:,} keys: growth of a node"),
        ("wiped", "seconds", "s", "a wiped node has all data again, {clients:,} keys"),
        ("wiped", "peak_mb", "MB", "a wiped node, {clients:,} keys: its peak memory"),
        *((kind, field, unit, f"{kind}: {words}")
          for kind in ("kubernetes", "kubernetes-100k")
          for field, unit, words in (
              ("throughput", "/s", "conditional updates"),
              *TAIL,
              ("failed", "requests", "failed updates"),
              ("nodes_us_per_op", "µs", "processor time of the nodes for an update"),
              ("list_us", "ms", "a list of {keys:,} objects"),
              ("watch_behind_us", "ms", "the watch has the last update after"),
              ("node_peak_mb", "MB", "peak memory of a node"),
              ("disk_before", "disk", "most disk of a node, first four fifths"),
              ("disk_last", "disk", "most disk of a node, last fifth"),
          )),
        ("large_fill", "seconds", "s", "filling one node with {gigabytes:g} GB"),
        ("large_fill", "disk_bytes", "disk", "its files then"),
        ("large_restart", "seconds", "s", "its restart after kill -9, to the first read"),
        ("large_list", "seconds", "s", "a list of all its keys"),
        ("filled", "seconds", "s", "filling {keys:,} keys"),
        ("filled", "memory_mb", "MB", "memory of a node, {keys:,} keys"),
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
                    _ratio_to_peer(results, field, kind, system, case),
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
    if unit == "in ms":
        return f"{figure / 1000:.1f}"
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
