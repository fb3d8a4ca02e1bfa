"""Observes the threads of a process through /proc."""

import pathlib
import re


def all_threads_sleep(pid):
    """Whether all threads of the process slept at the same instant. Two scans with equal counts of
    context switches prove that."""

    def scan():
        return {task.name: re.findall(r"(?:State|ctxt_switches):\s+(\w+)",
                                      (task / "status").read_text("utf-8"))
                for task in pathlib.Path(f"/proc/{pid}/task").iterdir()}

    try:
        threads = scan()
        return all(state == "S" for state, *_ in threads.values()) and scan() == threads
    except (FileNotFoundError, ProcessLookupError):  # A thread has exited.
        return False
