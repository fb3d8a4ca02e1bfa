"""Fails unless the given reports of cairn-sim together reach every situation that they count."""

import collections
import pathlib
import re
import sys

counts = collections.Counter()
for path in sys.argv[1:]:
    rows = re.findall(r"(?m)^  (\d+) (.*) \(in \d+ of the runs\)$", pathlib.Path(path).read_text())
    if not rows:
        sys.exit(f"{path} is not a report of cairn-sim")
    for index, (count, situation) in enumerate(rows):
        counts[index, situation] += int(count)
if missing := [situation for (_, situation), count in counts.items() if count == 0]:
    sys.exit("No seed reached these situations:\n  " + "\n  ".join(missing))
print(f"The seeds reached all {len(counts)} situations.")
