"""The applications in tests/crashtest. Each takes one argument: setup, check, buggy or correct."""

import pathlib
import shlex
import typing

FOLDER = pathlib.Path(__file__).resolve().parents[1] / "crashtest"


class Application(typing.NamedTuple):
    file: str
    fault: str  # It exposes the bug.
    tool: str
    point: tuple = ()  # The options for one failing point, if CI runs the application.

    def words(self, mode, *options, command=None):
        """Returns the arguments of `cairn crashtest`."""
        command = command or [str(FOLDER / self.file)]
        return ["--setup", shlex.join([*command, "setup"]),
                "--check", shlex.join([*command, "check"]), *options, "--", *command, mode]


CORPUS = (
    Application("order.sh", "before", "etcdctl", ("--point", "1:before")),
    Application("counter.py", "after", "python3", ("--point", "1:after")),
    Application("transfer.sh", "kill", "sh", ("--point", "1:kill")),
    Application("roster.py", "lease", "python3",
                ("--point", "1:lease", "--call", 'txn with put "roster"')),
    Application("flags.mjs", "watch", "node", ("--point", "1:watch")),
    Application("registry.py", "compact", "python3", ("--point", "1:compact")),
    Application("rollout.sh", "late-watch", "etcdctl",
                ("--point", "1:late-watch", "--settle", "6")),
    Application("defaults.sh", "outage", "etcdctl", ("--point", "1:outage")),
    Application("seat.sh", "stale", "sh", ("--point", "1:stale")),
    Application("stock", "lease", "go"),
    Application("visits.cjs", "after", "npm"),
)
