"""Power cuts for any process, by the code of `cairn dev power-off` (tests/harness/power_loss.cc).

A process that was started with `wrap` or `preload` records its syncs in a journal. After its
death, `lose` takes a directory back to what was synced.
"""

import ctypes
import os
import pathlib

from harness.cluster import PROGRAM
from harness.preload import preloading

LIBRARY = pathlib.Path(PROGRAM).parent / "libcairn-power-loss.so"
_SURVIVORS = ctypes.CFUNCTYPE(ctypes.c_uint64, ctypes.c_uint64)
_ON_LOSS = ctypes.CFUNCTYPE(None, ctypes.c_char_p, ctypes.c_uint64)


def journal_of(node):
    return node.data.with_name(node.data.name + ".journal")


def wrap(node):
    """Returns the command prefix that records a node's syncs; for Cluster.wrap_of."""
    return preload(journal_of(node))


def preload(journal):
    """Returns the command prefix that records the syncs below the journal's parent."""
    _create(journal)
    return [*preloading(LIBRARY), f"POWER_LOSS_JOURNAL={journal}"]


def assume_synced(data, journal):
    """Records all that the directory holds as durable."""
    _create(journal)
    _call("RecordAll", data, journal)


def lose(data, journal, keeps=lambda unsynced: 0):
    """Discards what was not synced, except for `keeps(unsynced)` bytes of each file. Returns the
    lost bytes of each changed path. Requires: the process is dead."""
    lost = {}

    def note(path, count):
        lost[os.fsdecode(path)] = count

    if data.exists():
        _call("DiscardUnsynced", data, journal, _SURVIVORS(keeps), _ON_LOSS(note))
    return lost


def copy_synced(data, journal, image):
    """Creates the folder `image` with what a power cut would leave. The process may be stopped."""
    _call("CopySynced", data, journal, os.fsencode(image))
    return image


def durable_names(directory, journal):
    """Returns the names that the directory had at its own last sync."""
    listings = journal.glob(f"d{directory.stat().st_ino}-*[0-9]")
    entries = max(listings, key=os.path.getmtime).read_text().split("\0")
    return {entry.partition("/")[2] for entry in entries}


def _create(journal):
    """A process that fails to record a sync deletes its journal, which must then stay missing."""
    marker = journal.with_name(journal.name + ".created")
    if not marker.exists():
        journal.mkdir()
        marker.touch()


def _call(name, data, journal, *more):
    assert journal.exists(), f"a sync could not be recorded in {journal}"
    function = getattr(ctypes.CDLL(LIBRARY), name)
    function.restype = ctypes.c_bool
    assert function(os.fsencode(data), os.fsencode(journal), *more), f"{name} failed for {data}"
