"""The stage of the guided tour: one terminal, cut into panes by tmux. People start it as
scripts/tour.sh, or as cairn-tour in the container; what is played there is in tour_guide.py.

Nothing outlives the terminal: the nodes die with the tmux server, that one ends with its session,
and the session with its last terminal, however that ends.
"""

import contextlib
import os
import pathlib
import shutil
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from harness import interrupts
from harness.cluster import PROGRAM, Cluster, clean_environment, die_with_the_tests, wait_until

SMALLEST = (100, 30)
GUIDE = pathlib.Path(__file__).with_name("tour_guide.py")
# In the order in which they are made, which is the order of tmux's names for them.
PANES = {name: f"%{number}" for number, name in enumerate(["guide", "client", 1, 2, 3, 4, 5])}


def layout(directory):
    """Commands of tmux: the nodes at the left, one below the other; the guide at the right, and the
    client below him. In what is no pane of his yet, a line of sh waits."""
    wait = "exec sleep infinity"
    split = ["split-window", "-d", "-t"]
    return [
        ["new-session", "-s", "tour", f"exec {sys.executable} -B {GUIDE} {directory}"],
        ["set-option", "-g", "destroy-unattached", "on"],
        ["set-option", "-g", "status", "off"],
        ["set-option", "-g", "mouse", "on"],
        ["set-option", "-g", "remain-on-exit", "on"],
        ["set-option", "-g", "pane-border-status", "top"],
        ["set-option", "-g", "pane-border-format", " #{pane_title} "],
        [*split, PANES["guide"], "-v", "-l", "45%", wait],
        [*split, PANES["guide"], "-f", "-h", "-b", "-l", "50%", wait],
        [*split, PANES[1], "-v", "-l", "80%", wait],
        [*split, PANES[2], "-v", "-l", "75%", wait],
        [*split, PANES[3], "-v", "-l", "66%", wait],
        [*split, PANES[4], "-v", "-l", "50%", wait],
    ]


def play(cluster):
    """Returns when the guide has ended, or the terminal is gone."""
    words = []
    for command in layout(cluster.directory):
        words += [*command, ";"]
    environment = clean_environment(
        CAIRN_CONFIG=cluster.config,
        CAIRN_PROGRAM=PROGRAM,
        PATH=f"{os.path.dirname(PROGRAM)}:{os.environ['PATH']}",
    )
    environment.pop("TMUX", None)  # It may be started within another one.
    server = ["tmux", "-S", cluster.directory / "tmux", "-f", "/dev/null"]
    try:
        subprocess.run(
            [*server, *words[:-1]], env=environment, preexec_fn=die_with_the_tests, check=False
        )
    finally:
        subprocess.run([*server, "kill-server"], capture_output=True, check=False)


def gone(directory):
    """Deletes it, while nodes that are dying may still write there."""
    shutil.rmtree(directory, ignore_errors=True)
    return not directory.exists()


def main():
    if not sys.stdin.isatty() or not sys.stdout.isatty():
        print("tour: it needs a terminal; with Docker, pass -it", file=sys.stderr)
        return 2
    size = shutil.get_terminal_size()
    if size.columns < SMALLEST[0] or size.lines < SMALLEST[1]:
        print(
            f"tour: this terminal has {size.columns} x {size.lines} characters; make it"
            f" {SMALLEST[0]} x {SMALLEST[1]} or larger",
            file=sys.stderr,
        )
        return 2
    interrupts.install()
    cluster = Cluster(5, name="tour", prefix="cairn-tour-")
    code = 0
    try:
        play(cluster)
    except KeyboardInterrupt:
        code = 130
    finally:
        cluster.close()
        wait_until("the directory is gone", lambda: gone(cluster.directory))
    with contextlib.suppress(OSError):  # The terminal may be gone.
        print("The tour is over; nothing is left behind.")
    return code


if __name__ == "__main__":
    sys.exit(main())
