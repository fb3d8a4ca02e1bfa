"""Runs the command of cairn-backup.service in the unit's environment, and the manual's steps.
A temporary folder takes the place of / in all paths."""

import concurrent.futures
import os
import re
import shlex
import shutil

from harness.case import ProcessTest
from harness.cluster import PATIENCE, PROGRAM, UNPRIVILEGED, clean_environment, run_cairn
from process.manual_test import ROOT, page
from process.upkeep_pages_test import commands_in

UNIT = ROOT / "data/systemd/cairn-backup.service"


class BackupTimer(ProcessTest):
    def setUp(self):
        self.cluster = cluster = self.make_cluster(1)
        self.backups = cluster.directory / "var/lib/cairn-backup"
        self.key = cluster.directory / "keys/backup.key"
        self.bin = cluster.directory / "bin"
        self.bin.mkdir()
        (self.bin / "cairn").symlink_to(PROGRAM)
        (self.bin / "cairn-backup").symlink_to(ROOT / "scripts/cairn-backup.sh")
        self.install("sudo", 'exec "$@"')
        self.set_day("2026-05-01")

    def install(self, name, command):
        (self.bin / name).write_text(f"#!/bin/sh\n{command}\n", "utf-8")
        (self.bin / name).chmod(0o755)

    def set_day(self, day):
        """Sets the script's date, so that midnight does not begin a series in a test."""
        self.install("date", f"echo {day}T$({shutil.which('date')} +%s.%3N | cut -c5-)Z")

    def moved(self, text):
        text = text.replace("/etc/cairn", str(self.cluster.directory))
        return text.replace("/var/lib/cairn-backup", str(self.backups))

    def shell(self, script, wrap=(), **variables):
        variables["PATH"] = f"{self.bin}:{variables.get('PATH', os.environ['PATH'])}"
        return run_cairn("-eo", "pipefail", "-c", script, program="bash", wrap=wrap,
                         cwd=self.cluster.directory, patience=3 * PATIENCE,
                         environment=clean_environment(**variables))

    def follow(self, heading, word):
        """Runs the manual's commands that have the word."""
        lines = [line for line in commands_in("backup", heading).splitlines() if word in line]
        self.assertTrue(lines)
        done = self.shell(self.moved("\n".join(lines)), CAIRN_CONFIG=self.cluster.config)
        self.assertEqual(done.code, 0, done)
        return done

    def service(self, code=0, **overrides):
        unit = self.moved(UNIT.read_text("utf-8"))
        variables = dict(re.findall(r"(?m)^Environment=(\w+)=(.*)", unit))
        wrap = ()
        if self.key.exists():
            # Like systemd, give the service a copy of the key that it may not read.
            name, source = re.search(r"(?m)^LoadCredential=(.*?):(.*)", unit).groups()
            folder = variables["CREDENTIALS_DIRECTORY"] = self.cluster.directory / "credentials"
            if not folder.exists():
                folder.mkdir()
                shutil.copy(source, folder / name)
                self.key.chmod(0)
            wrap = UNPRIVILEGED
        done = self.shell(re.search(r"(?m)^ExecStart=(.*)", unit)[1], wrap,
                          **variables | overrides)
        self.assertEqual(done.code, code, done)
        return done

    def series(self):
        """Maps the name of each series to its number of files."""
        folders = [path.parent.name for path in sorted(self.backups.glob("*/*.cairn"))]
        return {name: folders.count(name) for name in folders}

    def restore(self):
        self.follow("Make a backup", "cairn key ")
        printed = self.follow("Scheduled backups", "cairn restore").text
        self.cluster.kill()
        shutil.rmtree(self.cluster[1].data)
        self.cluster.take_directories(self.cluster.directory / "restored")
        self.cluster.start()
        self.cluster.leader()
        return re.search(r"--accept-recovery \d+:\w+", printed)[0]

    def test_verify_and_restore_read_the_jobs_directory(self):
        cluster = self.cluster.form()
        for day, value in (("01", "blue"), ("02", "green"), ("02", "red")):
            self.set_day(f"2026-05-{day}")
            cluster.put("color", value)
            self.service()
        current = self.backups / "current"
        full, later = sorted(current.iterdir())
        expected = cluster.cairn("verify", full, later, "--json").json
        for stray in ("._copied.cairn", "unfinished.cairn.new"):
            (current / stray).write_text("no backup")
        later = later.rename(current / "0.cairn")  # The slots give the order, not the names.
        for directory in (self.backups, current):
            self.assertEqual(cluster.cairn("verify", directory, "--json").json,
                             expected | {"files": [str(directory)]})
        done = cluster.cairn("restore", self.backups, "--out", cluster.directory / "out")
        self.assertEqual((done.code, "only the newest series" in done.err), (0, True), done)

        later.write_bytes(cluster.cairn("backup", "-").out)
        done = cluster.cairn("verify", current)
        self.assertEqual((done.code, "several full backups" in done.err), (2, True), done)
        later.write_text("damaged")
        done = cluster.cairn("verify", current)
        self.assertEqual((done.code, later.name in done.err + done.text), (6, True), done)

    def test_the_manuals_steps_back_up_restore_and_continue_with_a_readers_key(self):
        cluster = self.cluster
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        cluster.form()
        self.follow("Scheduled backups", "user add")
        self.follow("Scheduled backups", "/etc/cairn/keys")

        cron = self.moved(re.search(r"(?s)```\n(PATH=.*?)```", page("operate/backup.md"))[1])
        *variables, job = cron.splitlines()
        done = self.shell(job.split(maxsplit=6)[6], **dict(line.split("=") for line in variables))
        self.assertEqual(done.code, 0, done)
        for value in ("green", "red"):
            cluster.put("color", value)
            self.assertIn("ok: slots 0 to", self.service().text)
        self.assertEqual(self.series(), {"current": 3})

        accepted = self.restore()
        self.assertEqual(cluster.get("color"), b"red")
        self.assertIn(accepted, self.service(6).err)
        self.follow("Backups after a restore", "mv")
        for _ in range(2):
            self.service(CAIRN_BACKUP_OPTIONS=accepted, CAIRN_BACKUP_KEEP=0)
        self.assertEqual(list(self.series().values()), [3, 2])

    def test_runs_at_once_extend_one_series(self):
        self.cluster.form()
        self.service()

        def write_and_back_up(number):
            self.cluster.put(f"key{number}", "value")
            self.service()

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(write_and_back_up, range(4)))
        self.assertEqual(self.series(), {"current": 5})
        self.restore()
        self.assertEqual([self.cluster.get(f"key{number}") for number in range(4)], [b"value"] * 4)

    def test_a_new_day_a_prune_and_damage_each_begin_a_series(self):
        self.cluster.form()
        self.service()
        self.set_day("2026-05-02")
        self.service()
        self.cluster.put("color", "green")
        self.assertEqual(self.cluster.cairn("prune", "--yes").code, 0)
        self.assertEqual(self.service().err, "")
        self.service()
        self.assertEqual(list(self.series().values()), [1, 1, 2])
        os.truncate(min(self.backups.glob("current/*")), 100)
        self.assertIn("is cut", self.service(6).err)
        self.service()
        self.assertEqual(list(self.series().values()), [1, 1, 3, 2])

    def test_series_from_a_clock_that_was_ahead_do_not_displace_newer_ones(self):
        self.cluster.form()
        for day in ("2030-01-01", "2026-05-01", "2026-05-02"):
            self.set_day(day)
            self.service(CAIRN_BACKUP_KEEP=1)
        self.assertEqual([name[:10] for name in self.series()],
                         ["2026-05-01", "2030-01-01", "current"])

    def test_a_clock_that_steps_back_begins_a_series(self):
        self.cluster.form()
        for time in ("100000", "090000"):
            self.install("date", f"echo 2026-05-01T{time}.000Z")
            self.cluster.put("time", time)
            self.service()
        self.assertEqual(self.series(), {"2026-05-01T100000.000Z": 1, "current": 1})

    def test_rotation_keeps_the_newest_series_and_days_and_needs_a_verified_backup(self):
        kept = ["2001-01-02T230000.000Z", "2001-01-03T220000.000Z", "2001-01-03T230000.000Z"]
        kept.append("mine")
        old = ["2001-01-01T230000.000Z", "2001-01-02T220000.000Z", "2001-01-03T210000.000Z"]
        for name in kept + old:
            (self.backups / name).mkdir(parents=True)
            (self.backups / name / "first.cairn").touch()
        self.service(4, CAIRN_BACKUP_KEEP=2, CAIRN_TIMEOUT=0.2)
        self.assertIn("a number of series", self.service(2, CAIRN_BACKUP_KEEP="7d").err)
        self.cluster.form()
        (self.bin / "cairn").unlink()
        real = f'exec {shlex.quote(str(PROGRAM))} "$@"'
        self.install("cairn", f'[ "$2" != verify ] || exit 6\n{real}')
        self.service(6, CAIRN_BACKUP_KEEP=2)
        self.assertCountEqual(self.series(), kept + old + ["unverified"])
        self.install("cairn", real)
        self.service(CAIRN_BACKUP_KEEP=2)
        self.assertCountEqual(self.series(), kept + ["current"])

    def test_a_partly_done_backup_survives_the_next_failure(self):
        self.cluster.form()
        self.cluster.put("k", "1")
        (self.bin / "cairn").unlink()
        self.install("cairn", f'{shlex.quote(str(PROGRAM))} "$@" || exit\n'
                              '[ "$2" = verify ] || exit 8')
        for files in (1, 2):
            self.service(8)
            self.assertEqual(self.series(), {"current": files})
            self.cluster.put("k", "2")
        self.cluster.kill()
        self.set_day("2026-05-02")
        self.service(4, CAIRN_TIMEOUT=0.2)
        self.assertEqual(self.series(), {"current": 2})
