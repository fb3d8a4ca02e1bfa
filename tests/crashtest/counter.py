#!/usr/bin/env python3
"""Counts one visit by compare-and-set. Like many libraries, it first retries without a pause.
The bug: a retry can't tell that the first attempt was applied."""

import os
import pathlib
import sys

import gateway

# After a reported error, the visit may or may not be counted.
GAVE_UP = pathlib.Path(os.environ["CAIRN_RUN_DIR"], "gave-up")


def count_visit(is_correct):
    while not (is_correct and gateway.get("visit/17")[1]):
        count, revision = gateway.get("visits")
        receipt = [gateway.put("visit/17", "counted")] if is_correct else []
        if gateway.txn({"visits": revision}, gateway.put("visits", str(int(count or 0) + 1)),
                       *receipt):
            return


if sys.argv[1] == "correct":
    gateway.retry(lambda: count_visit(True))
elif sys.argv[1] == "buggy":
    for _ in range(3):
        try:
            count_visit(False)
            break
        except gateway.ERRORS as error:
            print("retrying:", error)
    else:
        GAVE_UP.touch()
elif sys.argv[1] == "check":
    visits = int(gateway.get("visits")[0] or 0)
    is_right = visits == 1 or (visits == 0 and GAVE_UP.exists())
    sys.exit(0 if is_right else f"visits is {visits}, expected 1")
