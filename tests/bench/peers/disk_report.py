"""The table and the plot of the part `disk`."""

import io
import statistics

from results import TITLES

KIND = "overwrite"
HEAD = ["overwrites", "puts/s", "p99 ms", "longest ms", "disk, first half", "second half",
        "memory, first half", "second half", "errors"]
PANELS = (
    ("disk_bytes", 1e6, "disk of a node (MB)"),
    ("memory_mb", 1, "memory of a node (MB)"),
    ("p99_us", 1e3, "p99 of puts (ms)"),
    ("throughput", 1, "puts per second"),
)
COLORS = {"cairn": "#c2410c", "etcd": "#1d6fa5"}
# The variants that give no space back.
DASHED = ("retain all", "without defragmenting")


def _latest(samples):
    """Leaves out what is left of an earlier, longer run in the same file."""
    return samples[min(range(len(samples)), key=lambda at: samples[at]["run"]):]


def _series(results):
    """Each variant's system, name and samples."""
    return [(system, case[1], _latest(samples))
            for system in results.systems(KIND)
            for case in sorted(results.cases(KIND), key=lambda case: case[1] in DASHED)
            if (samples := list(results.records(KIND, system, *case).values()))]


def rows(results):
    """Rate and p99 are medians of the samples. Disk and memory are the most of each half."""
    for system, variant, samples in _series(results):
        halves = (samples[:(len(samples) + 1) // 2], samples[len(samples) // 2:])
        yield [
            f"{TITLES[system]}, {variant}",
            f"{statistics.median(each['throughput'] for each in samples):,.0f}",
            f"{statistics.median(each['p99_us'] for each in samples) / 1e3:.1f}",
            f"{max(each['max_us'] for each in samples) / 1e3:,.0f}",
            *(f"{max(each[field] for each in half) / divisor:,.0f} MB"
              for field, divisor, _ in PANELS[:2] for half in halves),
            str(sum(sum(each["errors"].values()) for each in samples)),
        ]


def draw(results):
    """The SVG text, or None if there is nothing to draw. ImportError without matplotlib."""
    series = _series(results)
    if not series:
        return None
    import matplotlib
    from matplotlib.figure import Figure

    figure = Figure(figsize=(10, 6.4), layout="constrained", facecolor="#fdfcfa")
    for axes, (field, divisor, title) in zip(figure.subplots(2, 2).flat, PANELS):
        for system, variant, samples in series:
            axes.plot([each["at"] / 60 for each in samples],
                      [each[field] / divisor for each in samples],
                      "--" if variant in DASHED else "-", color=COLORS[system], linewidth=1.3,
                      label=f"{TITLES[system]}, {variant}")
        axes.set(xlabel="time (minutes)", ylabel=title, xlim=(0, None))
        # On a linear scale, one line that grows would press the others to the axis.
        tops = [max(each[field] for each in samples) for _, _, samples in series]
        if max(tops) > 10 * min(tops):
            axes.set_yscale("log")
            axes.yaxis.set_major_formatter("{x:,g}")
        else:
            axes.set_ylim(0, 1.1 * max(tops) / divisor)
        axes.grid(color="#e7e3db")
        axes.spines[["top", "right"]].set_visible(False)
    first = series[0][2][0]
    pace = f"{first['rate']:,} puts a second" if first["rate"] else "closed loop"
    figure.suptitle(f"Overwrites of {first['keys']:,} keys with values of {first['value_size']:,} "
                    f"bytes, {first['nodes']} nodes, {pace}", fontsize=11)
    figure.supxlabel(" ", fontsize=18)  # makes room for the legend
    figure.legend(*axes.get_legend_handles_labels(), loc="lower center", ncol=4, frameon=False)
    text = io.StringIO()
    with matplotlib.rc_context({"svg.fonttype": "none", "svg.hashsalt": KIND}):
        figure.savefig(text, format="svg", metadata={"Date": None})
    return text.getvalue()
