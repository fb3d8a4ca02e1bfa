"""Finds the external tools of the tests. A test whose tool is missing or forbidden is skipped."""

import contextlib
import functools
import os
import pathlib
import shutil
import subprocess
import sys
import unittest


def require(name):
    """Returns `name`, for use in a command, if that tool is on PATH."""
    if shutil.which(name) is None:
        raise unittest.SkipTest(f"{name} is not installed")
    return name


@functools.cache
def require_permitted(*prefix):
    """Returns the command prefix, such as strace or unshare, if the system lets it run."""
    require(prefix[0])
    done = subprocess.run([*prefix, "true"], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise unittest.SkipTest(f"the system forbids {prefix[0]}: {done.stderr.strip()}")
    return prefix


@functools.cache
def python_with(module):
    """Returns a Python that has the module. A distribution installs modules only for its own."""
    on_path = (shutil.which("python3", path=folder) for folder in os.get_exec_path())
    for python in filter(None, (sys.executable, *on_path)):
        if subprocess.run([python, "-c", f"import {module}"], capture_output=True).returncode == 0:
            return python
    raise unittest.SkipTest(f"no Python on PATH has the module {module}")


def processes_in(folder):
    """Returns the ids of the processes whose working directory is `folder`."""
    found = []
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (process / "cwd").readlink() == folder.resolve():
                found.append(process.name)
    return found
