"""Preloads a library of the build into a process."""

import os


def preloading(library):
    """Returns a command prefix, which more VARIABLE=VALUE arguments may follow. LD_PRELOAD is split
    at spaces, so it gets only the file's name, and the folder goes into the search path."""
    assert library.exists(), f"{library} is not built"
    prefix = ["env"]
    for variable, value in (("LD_PRELOAD", library.name), ("LD_LIBRARY_PATH", library.parent)):
        prefix.append(f"{variable}={value}:{os.environ.get(variable, '')}".removesuffix(":"))
    return prefix
