"""Runs a command with a delay before each fsync and fdatasync, under this process id.

    slow_sync.py SECONDS COMMAND [ARGUMENT...]

A seccomp filter reports these two system calls to a child process, which lets each continue after
the delay; see seccomp_unotify(2). LD_PRELOAD does not reach Go's system calls, and
`strace --seccomp-bpf` stops a new thread at every system call until the thread's first sync.
"""

import collections
import contextlib
import ctypes
import fcntl
import os
import platform
import select
import signal
import struct
import sys
import time

# The numbers of seccomp, fsync and fdatasync.
SYSTEM_CALLS = {"x86_64": (317, 74, 75), "aarch64": (277, 82, 83)}
# From linux/prctl.h, linux/filter.h and linux/seccomp.h.
PR_SET_NO_NEW_PRIVS = 38
BPF_LOAD, BPF_JUMP_IF_EQUAL, BPF_RETURN = 0x20, 0x15, 0x06
RET_ALLOW, RET_USER_NOTIF = 0x7FFF0000, 0x7FC00000
SET_MODE_FILTER = 1
FLAG_SPEC_ALLOW, FLAG_NEW_LISTENER, FLAG_WAIT_KILLABLE_RECV = 4, 8, 32
NOTIF_RECV, NOTIF_SEND = 0xC0502100, 0xC0182101
NOTIF_BYTES = 80
NOTIF_FLAG_CONTINUE = 1


def install_filter() -> int:
    """Returns the file descriptor on which the kernel reports syncs."""
    seccomp, fsync, fdatasync = SYSTEM_CALLS[platform.machine()]
    steps = [
        (BPF_LOAD, 0, 0, 0),
        (BPF_JUMP_IF_EQUAL, 2, 0, fsync),
        (BPF_JUMP_IF_EQUAL, 1, 0, fdatasync),
        (BPF_RETURN, 0, 0, RET_ALLOW),
        (BPF_RETURN, 0, 0, RET_USER_NOTIF),
    ]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
    program = struct.pack("HP", len(steps), ctypes.addressof(code))
    libc = ctypes.CDLL(None, use_errno=True)
    libc.prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
    # Without WAIT_KILLABLE_RECV, each of Go's preemption signals would restart the delay.
    flags = FLAG_SPEC_ALLOW | FLAG_NEW_LISTENER | FLAG_WAIT_KILLABLE_RECV
    listener: int = libc.syscall(seccomp, SET_MODE_FILTER, flags, program)
    if listener < 0:
        reason = os.strerror(ctypes.get_errno())
        sys.exit(f"slow_sync.py: can't install the seccomp filter (it needs Linux 5.19): {reason}")
    return listener


def delay_syncs(listener: int, command_pidfd: int, delay: float) -> None:
    """Returns when the command has exited. The delays of concurrent syncs overlap."""
    waiting: collections.deque[tuple[float, int]] = collections.deque()
    while True:
        timeout = max(0.0, waiting[0][0] - time.monotonic()) if waiting else None
        ready = select.select([listener, command_pidfd], [], [], timeout)[0]
        if command_pidfd in ready:
            return
        # ENOENT means that a signal has interrupted the sync.
        with contextlib.suppress(FileNotFoundError):
            if ready:
                notification = fcntl.ioctl(listener, NOTIF_RECV, bytes(NOTIF_BYTES))
                waiting.append((time.monotonic() + delay, struct.unpack_from("Q", notification)[0]))
            while waiting and waiting[0][0] <= time.monotonic():
                response = struct.pack("QqiI", waiting.popleft()[1], 0, 0, NOTIF_FLAG_CONTINUE)
                fcntl.ioctl(listener, NOTIF_SEND, response)


def main(delay: float, command: list[str]) -> None:
    command_pidfd = os.pidfd_open(os.getpid())
    listener = install_filter()
    if os.fork() == 0:
        delay_syncs(listener, command_pidfd, delay)
        return
    # Python ignores these signals, and the command would inherit that.
    for number in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(number, signal.SIG_DFL)
    os.execvp(command[0], command)


if __name__ == "__main__":
    main(float(sys.argv[1]), sys.argv[2:])
