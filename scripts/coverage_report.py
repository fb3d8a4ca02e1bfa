#!/usr/bin/env python3
"""Reads an lcov trace, and prints the share of the lines that ran in each folder. Writes the
functions that never ran to FILE. scripts/coverage.sh runs this.

    scripts/coverage_report.py FILE <TRACE
"""

import sys
from collections import Counter
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent


def main(output: str) -> None:
    lines: Counter[str] = Counter()
    reached: Counter[str] = Counter()
    unreached = []
    for record in sys.stdin.read().split("end_of_record")[:-1]:
        fields = [line.split(":", 1) for line in record.strip().splitlines()]
        path = Path(fields[0][1]).resolve().relative_to(ROOT)
        if path.parts[0] == "build":
            continue
        pairs = [value.split(",") for kind, value in fields if kind == "DA"]
        counts = {int(line): int(count) for line, count in pairs}
        for folder in ("storage" if path.parts[0] == "storage" else f"src/{path.parts[1]}", "all"):
            lines[folder] += len(counts)
            reached[folder] += sum(count > 0 for count in counts.values())
        # The instances of a template share their first line.
        starts = {int(value.split(",")[0]) for kind, value in fields if kind == "FN"}
        source = (ROOT / path).read_text("utf-8").splitlines()
        unreached += [f"{path}:{start}: {source[start - 1].strip()}\n" for start in sorted(starts)
                      if counts.get(start) == 0]
    Path(output).write_text("".join(unreached), "utf-8")
    for folder in sorted(lines, key=lambda name: (name == "all", name)):
        print(f"{folder:16}{reached[folder] / lines[folder]:7.1%} of {lines[folder]:6,} lines")


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(sys.argv[1])
