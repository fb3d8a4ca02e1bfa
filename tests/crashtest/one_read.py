#!/usr/bin/env python3
"""A daemon reads a setting after each event, and after each end of its watch.
The bug: it never repeats a read that fails while the watch stays healthy."""

import contextlib

import gateway
import mirror


def follow():
    for _ in mirror.changes(mirror.copy_setting(), timeout=None):
        with contextlib.suppress(*gateway.ERRORS):
            mirror.copy_setting()


mirror.main(follow)
