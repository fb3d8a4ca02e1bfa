"""Two students run `cairn dev` on one machine. They need the default ports, so all their commands
run in a private network namespace."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from harness.cluster import (COMMAND_TIMEOUT, PATIENCE, PROGRAM, clean_environment, run_cairn,
                             wait_until)

CLONE_FILE = pathlib.Path(__file__).resolve().parents[2] / "data" / "cluster.toml"
# Brings loopback up (SIOCSIFFLAGS), and then listens at each port that it reads.
NETWORK = """
import fcntl, socket, struct, sys
fcntl.ioctl(socket.socket(), 0x8914, struct.pack("16sh22x", b"lo", 1))
print(flush=True)
listeners = []
for line in sys.stdin:
    listeners.append(socket.create_server(("127.0.0.1", int(line))))
    print(flush=True)
"""


class Student:
    def __init__(self, case, name, user):
        self.case, self.name = case, name
        self.home = case.folder / str(user)
        self.folder = self.home / name
        for folder in (self.home, self.folder):
            folder.mkdir(exist_ok=True)
            os.chown(folder, user, user)
        self.environment = clean_environment(XDG_STATE_HOME=self.home,
                                             CAIRN_TIMEOUT=COMMAND_TIMEOUT)
        self.wrap = ["nsenter", "--net", f"--target={case.network.pid}", "setpriv",
                     f"--reuid={user}", f"--regid={user}", "--clear-groups", "--pdeathsig=KILL"]
        self.log = case.folder / f"{name}.log"

    def cairn(self, *words, code=0, cwd=None):
        done = run_cairn(*words, program=self.case.program, environment=self.environment,
                         wrap=self.wrap, cwd=cwd or self.folder)
        self.case.assertEqual(done.code, code, done)
        return done

    def start(self):
        with self.log.open("w") as log:
            self.dev = subprocess.Popen(
                [*self.wrap, self.case.program, "dev", "--nodes", "2"], env=self.environment,
                cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.case.addCleanup(self.dev.wait, PATIENCE)
        self.case.addCleanup(self.dev.terminate)
        return self

    def ready(self):
        """Waits for the cluster, and returns the result of `cairn dev status`."""
        wait_until("the start ends",
                   lambda: "Open the page" in self.log.read_text() or self.dev.poll() is not None)
        self.case.assertIn("The cluster is ready", self.log.read_text())
        return self.cairn("dev", "status", "--json").json

    def assert_owns_cluster(self, cwd=None):
        self.case.assertEqual(self.cairn("get", "owner", cwd=cwd).text, self.name + "\n")


def first_port(status):
    return status["nodes"][0]["client_port"]


class SharedMachine(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(subprocess.Popen(
            ["unshare", "--net", sys.executable, "-c", NETWORK], bufsize=0,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        if not self.network.stdout.readline():
            self.skipTest("only a privileged user can create a network namespace")
        # Other users may be unable to enter $TMPDIR or the build directory.
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))
        for name in ("build", "data"):
            (self.folder / name).mkdir()
        self.program = shutil.copy(PROGRAM, self.folder / "build")
        shutil.copy(CLONE_FILE, self.folder / "data")
        for path in (self.folder, *self.folder.rglob("*")):
            path.chmod(0o755)

    def start_both(self, *users):
        """Starts two clusters at once. Returns the student who got the default ports first."""
        students = [Student(self, name, user).start() for name, user in zip(("ada", "bob"), users)]
        students.sort(key=lambda student: first_port(student.ready()))
        first, second = (student.ready() for student in students)
        self.assertEqual(first_port(first), 5001)
        self.assertNotEqual(first["page"], second["page"])
        for student in students:
            student.cairn("put", "owner", student.name)
        for student in students:
            student.assert_owns_cluster()
        return students

    def test_two_users_reach_only_their_own_clusters(self):
        first, second = self.start_both(60001, 60002)
        second.cairn("dev", "stop")
        for folder in (second.folder, second.home):
            self.assertIn("another user's",
                          second.cairn("put", "owner", "x", code=2, cwd=folder).err)
        second.start().ready()
        for student in (first, second):
            student.assert_owns_cluster()
            student.assert_owns_cluster(cwd=student.home)

    def use_sudo(self, student):
        """Runs a cluster as root with the student's environment, and deletes its folder."""
        own, student.wrap = student.wrap, student.wrap[:3]
        student.start().ready()
        student.cairn("put", "owner", "root")
        student.cairn("head")
        student.cairn("dev", "stop")
        student.dev.wait(PATIENCE)
        shutil.rmtree(student.folder / "cairn-dev")
        student.wrap = own

    def test_sudo_leaves_nothing_of_root_in_the_state_of_the_user(self):
        ada = Student(self, "ada", 60001)
        self.use_sudo(ada)
        self.assertEqual({path.lstat().st_uid for path in ada.home.rglob("*")}, {60001})
        ada.start().ready()
        ada.cairn("put", "owner", "ada")
        ada.cairn("head")
        ada.assert_owns_cluster(cwd=ada.home)

    def test_an_error_names_root_as_the_owner_of_a_stale_record(self):
        ada = Student(self, "ada", 60001)
        self.use_sudo(ada)
        # Release 0.5.0 left these files to root.
        for path in (ada.home / "cairn", *(ada.home / "cairn").rglob("*")):
            os.chown(path, 0, 0)
        ada.start()
        wait_until("the error names root", lambda: "root owns its folder" in ada.log.read_text())

    def test_one_user_reaches_the_cluster_of_each_folder(self):
        first, second = self.start_both(60001, 60001)
        self.assertIn("several", first.cairn("put", "owner", "x", code=2, cwd=first.home).err)
        for stopped, running in ((second, first), (first, second)):
            stopped.cairn("dev", "stop")
            self.assertIn("start it again", stopped.cairn("put", "owner", "x", code=4).err)
            stopped.cairn("dev", "stop", code=4)
            self.assertIn("ended with exit code 0", stopped.cairn("dev", "logs").text)
            stopped.start().ready()
            stopped.assert_owns_cluster()
            running.assert_owns_cluster()
            # An installed binary has no default file.
            (self.folder / "data" / "cluster.toml").unlink(missing_ok=True)

    def test_a_stopped_cluster_moves_when_its_ports_belong_to_another_with_dead_nodes(self):
        ada, bob = Student(self, "ada", 60001), Student(self, "bob", 60002)
        for student, ending in ((ada, ["stop"]), (bob, ["kill", "1", "2"])):
            self.assertEqual(first_port(student.start().ready()), 5001)
            student.cairn("put", "owner", student.name)
            student.cairn("dev", *ending)
        self.assertNotEqual(first_port(ada.start().ready()), 5001)
        bob.cairn("dev", "start", "1", "2")
        ada.cairn("dev", "add")
        ada.cairn("dev", "kill", "1")
        ada.assert_owns_cluster()
        bob.assert_owns_cluster()

    def test_it_avoids_the_ports_of_other_applications(self):
        for port in (b"2379\n", b"8000\n"):
            self.network.stdin.write(port)
            self.network.stdout.readline()
        status = Student(self, "ada", 60001).start().ready()
        self.assertNotEqual(status["nodes"][0]["etcd_port"], 2379)
        self.assertNotIn(":8000/", status["page"])
