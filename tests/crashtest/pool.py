#!/usr/bin/env python3
"""Copies a setting, and tries the next endpoint after an error.
The bug: it never returns to an endpoint that has failed, so it can run out of endpoints."""

import sys

import gateway

gateway.timeout = 3


def call(action):
    try:
        return action()
    except gateway.ERRORS:
        if sys.argv[1] == "buggy":
            gateway.endpoints.pop()  # The gateway has moved the failed endpoint to the end.
            if not gateway.endpoints:
                sys.exit("no endpoint is left")
        raise


if sys.argv[1] == "setup":
    gateway.txn({}, gateway.put("mode", "day"))
elif sys.argv[1] == "check":
    sys.exit(0 if gateway.get("copy")[0] == "day" else "the copy is missing")
else:
    mode = gateway.retry(lambda: call(lambda: gateway.get("mode")))[0]
    gateway.retry(lambda: call(lambda: gateway.txn({}, gateway.put("copy", mode))))
