#!/usr/bin/env python3
"""A daemon follows a setting.
The bug: nothing tests the connection of its watch, so it waits for ever on one that is silent."""

import mirror

mirror.main(lambda: mirror.follow(timeout=None))
