#!/usr/bin/env python3
"""Copies a setting into a local file, and tries another endpoint after an error.
The bug: its calls have no deadline, so a node that answers nothing causes no error."""

import os
import pathlib
import sys

import gateway

COPY = pathlib.Path(os.environ["CAIRN_RUN_DIR"], "color")

if sys.argv[1] == "setup":
    gateway.txn({}, gateway.put("color", "green"))
elif sys.argv[1] == "check":
    sys.exit(0 if COPY.read_text() == "green" else "the copy is wrong")
else:
    gateway.timeout = 2 if sys.argv[1] == "correct" else None
    COPY.write_text(gateway.retry(lambda: gateway.get("color"))[0])
