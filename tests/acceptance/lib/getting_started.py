"""Types the session of docs/use/getting-started.md in a Debian root."""

import sys
import unittest

from lib.roots import REPOSITORY, Failure

sys.path.append(str(REPOSITORY / "tests"))

from process.readme_test import type_session  # noqa: E402


def type_getting_started(root, path="/usr/bin:/bin"):
    """Runs the session as a new ordinary user, who finds cairn on `path`. Raises Failure."""
    root.shell("userdel --remove you || true; useradd --create-home you")
    # The page has fixed ports, so it gets a network of its own.
    words = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh",
             "chroot", "--userspec=you:you", str(root.path),
             "env", "-i", "--chdir=/home/you", "HOME=/home/you", f"PATH={path}", "bash"]
    case = unittest.TestCase()
    case.maxDiff = None
    try:
        type_session(case, words)
    except AssertionError as error:
        raise Failure(error) from None
