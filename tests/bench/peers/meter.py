"""What processes took of the machine: processor time, memory, bytes written to disk."""

import contextlib
import os
import pathlib
import time

_TICKS = os.sysconf("SC_CLK_TCK")


class Sample:
    """The counters of the nodes, and when they were read."""

    def __init__(self, pids):
        self.at = time.monotonic()
        self.cpu = {i: _cpu_seconds(pid) for i, pid in pids.items()}
        self.written = {i: _bytes_written(pid) for i, pid in pids.items()}


def _cpu_seconds(pid):
    # The name of the program, in parentheses, may hold anything.
    fields = _read(pid, "stat").rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / _TICKS


def _bytes_written(pid):
    """To the page cache, for the disk: with what a sync has to write, without what was read."""
    return _field(_read(pid, "io"), "write_bytes:")


def _read(pid, name):
    return pathlib.Path(f"/proc/{pid}/{name}").read_text(encoding="utf-8")


def _field(text, name):
    line = next(line for line in text.splitlines() if line.startswith(name))
    return int(line.split()[1])


def memory(pids):
    """Resident megabytes of each node."""
    return {i: _field(_read(pid, "status"), "VmRSS:") * 1024 / 1e6 for i, pid in pids.items()}


def peak_memory(pid):
    """The most resident megabytes that a child has had so far; 0 once it has ended."""
    try:
        return _field(_read(pid, "status"), "VmHWM:") * 1024 / 1e6
    except (OSError, StopIteration):
        return 0


def reset_peak_memory(pid):
    pathlib.Path(f"/proc/{pid}/clear_refs").write_text("5", encoding="ascii")


def between(before, after, operations):
    """What the nodes took between two samples."""
    seconds = max(after.at - before.at, 1e-6)
    cores = [(after.cpu[i] - before.cpu[i]) / seconds for i in before.cpu]
    written = sum(after.written[i] - before.written[i] for i in before.written)
    return {
        "nodes_cpu": round(sum(cores), 3),
        "nodes_us_per_op": round(sum(cores) * seconds * 1e6 / operations, 1) if operations else None,
        "written_per_op_node": round(written / len(cores) / operations, 1) if operations else None,
    }


def disk_bytes(directory):
    """What a directory takes on disk: blocks, not lengths."""
    total = 0
    for folder, _, names in os.walk(directory):
        for name in names:
            try:
                total += os.lstat(os.path.join(folder, name)).st_blocks * 512
            except FileNotFoundError:
                pass  # removed by the running node
    return total


def listeners(port: int) -> set[str]:
    """The TCP sockets that listen on the port, as /proc names them."""
    tables = (pathlib.Path("/proc/net", name) for name in ("tcp", "tcp6"))
    rows = [line.split() for table in tables if table.exists()
            for line in table.read_text("ascii").splitlines()[1:]]
    listening = "0A"
    return {f"socket:[{row[9]}]" for row in rows
            if row[3] == listening and int(row[1].split(":")[1], 16) == port}


def open_files(pid: int) -> set[str]:
    """The files and sockets of a process, as /proc names them."""
    names = set()
    for descriptor in pathlib.Path(f"/proc/{pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            names.add(os.readlink(descriptor))
    return names


def machine_busy():
    """Processor seconds that all processes and the kernel have used, and when."""
    with open("/proc/stat", encoding="ascii") as file:
        user, nice, system, _, _, irq, softirq = map(int, file.readline().split()[1:8])
    return time.monotonic(), (user + nice + system + irq + softirq) / _TICKS
