#!/usr/bin/env python3
"""Stores a daily report, and retries until that succeeds.
The bug: it is given three endpoints, but uses only the first."""

import sys

import gateway

if sys.argv[1] == "buggy":
    del gateway.endpoints[1:]
if sys.argv[1] == "check":
    sys.exit(0 if gateway.get("report")[0] == "done" else "the report is missing")
elif sys.argv[1] != "setup":
    gateway.retry(lambda: gateway.txn({}, gateway.put("report", "done")))
