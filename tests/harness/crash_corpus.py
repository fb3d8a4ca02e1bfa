"""The applications in tests/crashtest. Each takes one argument: setup, check, buggy or correct.
A service also takes scenario, which is the command beside it."""

import pathlib
import shlex
import typing

FOLDER = pathlib.Path(__file__).resolve().parents[1] / "crashtest"


class Application(typing.NamedTuple):
    file: str
    fault: str  # It exposes the bug.
    tool: str
    point: str = ""  # The options that select a failing point, if CI runs the application.
    endpoints: int = 1
    hangs: bool = False  # The bug makes the application wait for ever.
    is_service: bool = False
    check_exit_code: int = 1  # At a point that the bug fails.

    def is_exposed_by(self, point):
        """Returns whether this point of a JSON report has failed because of the bug."""
        expected = (self.fault, "timed_out" if self.hangs else "failed", self.check_exit_code)
        return (point["crash"], point["result"], point.get("check_exit_code")) == expected

    def words(self, mode, *options, command=None):
        """Returns the arguments of `cairn crashtest`."""
        command = command or [str(FOLDER / self.file)]
        service = ["--service", shlex.join([*command, mode])] if self.is_service else []
        return ["--endpoints", str(self.endpoints), "--setup", shlex.join([*command, "setup"]),
                "--check", shlex.join([*command, "check"]), *service, *options,
                "--", *command, "scenario" if service else mode]


CORPUS = (
    Application("order.sh", "before", "etcdctl", "--point 1:before"),
    Application("counter.py", "after", "python3", "--point 1:after"),
    Application("payment.sh", "timeout", "etcdctl", "--point 1:timeout"),
    Application("transfer.sh", "kill", "sh", "--point 1:kill"),
    Application("worker.py", "kill", "python3", "--point 2:kill"),
    Application("roster.py", "lease", "python3",
                """--point 1:lease --call 'txn with put "roster"'"""),
    Application("announce.py", "lease", "python3", "--point 1:lease --call keep-alive"),
    Application("flags.mjs", "watch", "node", "--point 1:watch"),
    Application("registry.py", "compact", "python3", "--point 1:compact", endpoints=3),
    Application("rollout.sh", "late-watch", "etcdctl", "--point 1:late-watch --settle 6"),
    Application("defaults.sh", "outage", "etcdctl", "--point 1:outage"),
    Application("reload.sh", "outage", "etcdctl", """--point 1:outage --call 'watch "config"'"""),
    Application("seat.sh", "stale", "sh", "--point 1:stale"),
    Application("sign-up.sh", "stale", "etcdctl", "--point 1:stale"),
    Application("report.py", "outage", "python3", """--point 1:outage --call 'put "report"'""",
                endpoints=3, hangs=True),
    Application("standby.py", "outage", "python3", """--point 1:outage --call 'put "primary"'""",
                endpoints=3, hangs=True),
    Application("refund.py", "late", "python3", "--point 1:late", endpoints=3),
    Application("version.sh", "overtake", "etcdctl", "--point 1:overtake", endpoints=3),
    Application("settings.py", "freeze", "python3", "--point 1:freeze", endpoints=3, hangs=True),
    Application("fragile.py", "before", "python3", "--point 1:before", is_service=True,
                check_exit_code=0),
    Application("progress.sh", "before", "curl", "--faults before"),
    Application("nightly.sh", "kill", "etcdctl", "--point 2:kill", hangs=True),
    Application("takeover.py", "lease", "python3", "--point 3:lease --settle 6"),
    Application("one_read.py", "stall", "python3", "--point 2:stall", is_service=True),
    Application("silent.py", "freeze", "python3", """--point 1:freeze --call 'put "mode"'""",
                is_service=True),
    Application("resume.py", "rollback", "python3", "--point 1:rollback --settle 6",
                is_service=True),
    Application("pool.py", "stall", "python3", "--point 1:stall", endpoints=3),
    Application("stock", "lease", "go"),
    Application("routes", "watch", "go"),
    Application("visits.cjs", "after", "npm"),
    Application("campaign.cjs", "timeout", "npm", hangs=True),
)
