#!/usr/bin/env python3
"""A daemon follows a setting.
The bug: it catches only timeouts, so it dies when the node restarts."""

import mirror

mirror.main(mirror.follow, errors=(TimeoutError,))
