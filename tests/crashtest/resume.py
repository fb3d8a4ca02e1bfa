#!/usr/bin/env python3
"""A daemon follows a setting, and resumes its watch after an error.
The bug: it does not notice that the store has returned with a lower revision."""

import mirror

revisions = []


def follow():
    for _ in mirror.changes(revisions[-1], timeout=2) if revisions else [None]:
        revisions.append(mirror.copy_setting())


mirror.main(follow)
