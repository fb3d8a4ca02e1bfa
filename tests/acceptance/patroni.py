"""Patroni keeps a PostgreSQL database available, with cairn in the place of etcd: two databases, three
nodes of cairn, all unmodified. Each step says what it does.

packages: patroni postgresql python3-etcd
"""

import contextlib
import json
import os
import pathlib
import pwd
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import urllib.request

# In the place of this folder, whose files have the names of packages.
sys.path[0] = str(pathlib.Path(__file__).resolve().parents[1])

import psycopg2  # noqa: E402  Patroni needs it, too.

from harness.cluster import Cluster, die_with_the_tests, wait_until  # noqa: E402
from harness.ports import Ports  # noqa: E402

TOOLS = pathlib.Path(__file__).resolve().parents[2] / "build" / "tools"
NOBODY = pwd.getpwnam("nobody")
# Seconds: initdb alone takes a minute on a busy machine.
PATIENCE = 300
TTL = 20
LOOP = 2
RETRY = 5
ROWS = 1000


def say(sentence):
    print(f"{time.strftime('%H:%M:%S')}  {sentence}", flush=True)


def copy_tools(folder):
    """Copies the unpacked packages, because the user nobody may have no access to the checkout."""
    for name in ("bin", "patroni", "postgresql"):
        if (TOOLS / name).exists():
            shutil.copytree(TOOLS / name, folder / name, symlinks=True)


def postgres_binaries(folder):
    """Returns the directory of the PostgreSQL in `folder`, or of an installed one."""
    for root in (folder / "postgresql", pathlib.Path("/")):
        if found := list(root.glob("usr/lib/postgresql/*/bin/postgres")):
            return str(max(found).parent)
    raise FileNotFoundError("PostgreSQL is missing; run scripts/acceptance.sh patroni")


class Database:
    """One Patroni and its PostgreSQL. PostgreSQL refuses to run as root."""

    def __init__(self, number, folder, hosts, ports):
        self.name = f"pg{number}"
        self.data = folder / f"data{number}"
        self.config = folder / f"{self.name}.json"
        self.log_path = folder / f"{self.name}.log"
        self.port, self.rest = ports
        self.process = None
        self.user = {"user": NOBODY.pw_uid, "group": NOBODY.pw_gid} if os.getuid() == 0 else {}
        address = f"127.0.0.1:{self.port}"
        rest = f"127.0.0.1:{self.rest}"
        accounts = {"superuser": "postgres", "replication": "rep", "rewind": "rewinder"}
        self.config.write_text(json.dumps({  # JSON is YAML
            "scope": "demo", "namespace": "/service/", "name": self.name,
            "restapi": {"listen": rest, "connect_address": rest},
            "etcd3": {"hosts": hosts},
            "bootstrap": {
                "dcs": {"ttl": TTL, "loop_wait": LOOP, "retry_timeout": RETRY,
                        "postgresql": {"use_pg_rewind": True, "parameters": {"wal_log_hints": "on"}}},
                "initdb": [{"encoding": "UTF8"}, {"locale": "C"}, "data-checksums"],
                "pg_hba": ["host replication rep 127.0.0.1/32 trust", "host all all 127.0.0.1/32 trust",
                           "local all all trust"],
            },
            "postgresql": {
                "listen": address, "connect_address": address, "data_dir": str(self.data),
                "bin_dir": postgres_binaries(folder), "pgpass": str(folder / f"pgpass{number}"),
                "authentication": {role: {"username": name, "password": "x"}
                                   for role, name in accounts.items()},
                "parameters": {"unix_socket_directories": str(folder), "shared_buffers": "16MB"},
            },
        }))

    def run(self, *words, **options):
        path = f"{self.config.parent}/bin:{os.environ['PATH']}"
        return subprocess.Popen(words, cwd=self.config.parent, stdin=subprocess.DEVNULL,
                                env={"PATH": path, "HOME": str(self.config.parent)},
                                # So that Patroni stops its PostgreSQL.
                                preexec_fn=lambda: die_with_the_tests(signal.SIGTERM),
                                **self.user, **options)

    def start(self):
        with open(self.log_path, "ab") as log:
            self.process = self.run("patroni", str(self.config), stdout=log, stderr=log)

    def control(self, *words):
        """patronictl; returns what it prints."""
        done = self.run("patronictl", "-c", str(self.config), *words, stdout=subprocess.PIPE,
                        stderr=subprocess.STDOUT)
        return done.communicate(timeout=PATIENCE)[0].decode()

    def kill(self):
        """Patroni and PostgreSQL at once, as when their machine dies."""
        if self.process is not None:
            self.process.kill()
            self.process.wait()
        with contextlib.suppress(OSError, ValueError):
            os.kill(int((self.data / "postmaster.pid").read_text().split()[0]), signal.SIGKILL)

    def is_now(self, role):
        """Whether Patroni says that this is the `leader`, or a running `replica`."""
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.rest}/{role}", timeout=5) as reply:
                return reply.status == 200
        except OSError:
            return False

    def await_role(self, role):
        wait_until(f"{self.name} is the {role}", lambda: self.is_now(role), PATIENCE)

    def ask(self, sql, patience=5):
        """The first value that the database returns."""
        connection = psycopg2.connect(host="127.0.0.1", port=self.port, user="postgres",
                                      dbname="postgres", connect_timeout=patience,
                                      options=f"-c statement_timeout={patience}s")
        try:
            connection.autocommit = True
            with connection.cursor() as cursor:
                cursor.execute(sql)
                return cursor.fetchone()[0] if cursor.description else None
        finally:
            connection.close()

    def tries(self, sql):
        """The same; None if the database refuses."""
        try:
            return self.ask(sql)
        except psycopg2.Error:
            return None

    def says(self, words):
        wait_until(f"{self.name} says {words}", lambda: words in self.log(), PATIENCE)

    def log(self):
        return self.log_path.read_text("utf-8", "replace") if self.log_path.exists() else ""


class Writer(threading.Thread):
    """Writes to a database five times a second, and keeps what fails."""

    def __init__(self, database):
        super().__init__(daemon=True)
        self.database = database
        self.written = 0
        self.failures = []
        self._over = threading.Event()

    def run(self):
        while not self._over.wait(0.2):
            try:
                self.database.ask("insert into story (text) values ('while cairn suffers')")
                self.written += 1
            except psycopg2.Error as error:
                self.failures.append(str(error))

    def end(self):
        self._over.set()
        self.join()


class Patroni(unittest.TestCase):
    def setUp(self):
        # Patroni may run as another user than the nodes.
        self.cairn = Cluster(3, etcd=True, prefix="cairn-patroni-", insecure=True)
        self.addCleanup(self.cairn.close)
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="cairn-postgres-"))
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)
        copy_tools(self.folder)
        ports = Ports(4)
        self.addCleanup(ports.release)
        hosts = ",".join(f"127.0.0.1:{self.cairn.etcd_port(node)}" for node in self.cairn.nodes)
        self.databases = [Database(n, self.folder, hosts, (ports[2 * n - 2], ports[2 * n - 1]))
                          for n in (1, 2)]
        if os.getuid() == 0:
            for path in (self.folder, *self.folder.rglob("*")):
                os.chown(path, NOBODY.pw_uid, NOBODY.pw_gid, follow_symlinks=False)
        for database in self.databases:
            self.addCleanup(database.kill)

    def tearDown(self):
        if any(error for _, error in self._outcome.result.failures + self._outcome.result.errors):
            for database in self.databases:
                print(f"--- {database.name}\n{database.log()[-6000:]}")
            print(self.cairn.tails())

    def test_the_database_stays_available(self):
        first, second = self.databases
        self.begin(first, second)
        self.cairn_loses_nodes(first)
        self.a_machine_dies(first, second)
        self.the_roles_change(first, second)
        self.cairn_loses_its_majority(first)
        self.all_end_and_cairn_keeps_what_it_knows()

    def begin(self, first, second):
        say("three nodes of cairn form a cluster, and Patroni makes a database")
        self.cairn.form()
        first.start()
        first.await_role("leader")
        first.says("initialized a new cluster")
        say("a second Patroni copies it")
        second.start()
        second.await_role("replica")
        listed = first.control("list")
        self.assertRegex(listed, r"pg1 .*Leader .*running")
        self.assertRegex(listed, r"pg2 .*Replica .*(running|streaming)")
        first.ask("create table story (id serial, text text)")
        first.ask(f"insert into story (text) select 'row' from generate_series(1, {ROWS})")
        wait_until("the replica has all rows",
                   lambda: second.tries("select count(*) from story") == ROWS, PATIENCE)
        self.assertTrue(second.ask("select pg_is_in_recovery()"))

    def cairn_loses_nodes(self, primary):
        for what, act in (("the leader is killed", signal.SIGKILL),
                          ("a follower is killed", signal.SIGKILL),
                          ("the leader stands still for 3 s", signal.SIGSTOP)):
            leader = self.cairn.leader()
            victim = self.cairn.follower() if "follower" in what else leader
            say(f"cairn: {what}, while a client writes to the database")
            writer = Writer(primary)
            writer.start()
            self.cairn[victim].signal(act)
            if act == signal.SIGSTOP:
                time.sleep(3)
                self.cairn[victim].signal(signal.SIGCONT)
            time.sleep(TTL + 3 * LOOP)  # long enough for the database's lease to run out
            writer.end()
            say(f"{writer.written} writes, {len(writer.failures)} failed")
            self.assertEqual(writer.failures, [])
            self.assertTrue(primary.is_now("leader"))
            self.assertFalse("demot" in primary.log(), "it was demoted for a moment")
            if act == signal.SIGKILL:
                self.cairn[victim].wait_exit()
                self.cairn.start(victim)
            self.cairn.settle()

    def a_machine_dies(self, first, second):
        say("the machine of the primary dies")
        rows = first.ask("select count(*) from story")
        begin = time.monotonic()
        first.kill()
        wait_until("the replica takes writes",
                   lambda: second.tries("insert into story (text) values ('new primary') returning 1"),
                   PATIENCE)
        say(f"the replica has taken over after {time.monotonic() - begin:.1f} s")
        second.says("promoted self to leader by acquiring session lock")
        self.assertEqual(second.ask("select count(*) from story where text <> 'new primary'"), rows)
        say("the old primary comes back as a replica")
        first.start()
        first.await_role("replica")
        wait_until("it has all rows", lambda: first.tries(
            "select count(*) from story where text = 'new primary'") == 1, PATIENCE)

    def the_roles_change(self, first, second):
        say("an operator changes the roles")
        said = first.control("switchover", "--master", "pg2", "--candidate", "pg1", "--force")
        self.assertIn("Successfully switched over", said)
        first.await_role("leader")
        second.await_role("replica")

    def cairn_loses_its_majority(self, primary):
        say("cairn loses its majority: the primary becomes read-only, and there are never two")
        lost = [node for node in self.cairn.nodes if node != self.cairn.leader()]
        self.cairn.kill(*lost)
        writable = "select not pg_is_in_recovery()"

        def count():
            primaries = [d.name for d in self.databases if d.tries(writable)]
            self.assertLess(len(primaries), 2, "there are two primaries")
            return len(primaries)

        wait_until("no database takes writes", lambda: count() == 0, PATIENCE)
        self.cairn.start(*lost)
        begin = time.monotonic()
        wait_until("a database takes writes again", lambda: count() == 1, PATIENCE)
        say(f"{time.monotonic() - begin:.1f} s after cairn's return a database takes writes again")

    def all_end_and_cairn_keeps_what_it_knows(self):
        say("all end; cairn keeps who the database is")
        for database in self.databases:
            database.process.terminate()
            database.process.wait(PATIENCE)
        key = "/service/demo/initialize"
        known = self.cairn.get(key)
        self.cairn.stop()
        self.cairn.form()
        self.assertTrue(known)
        self.assertEqual(self.cairn.get(key), known)


if __name__ == "__main__":
    unittest.main()
