"""The commands on the pages about backups and upgrades run as they stand there."""

import json
import pathlib
import re
import shutil
import subprocess

from case import ProcessTest, steady_leader
from cluster import PATIENCE, PROGRAM, TOO_LATE_TO_LEAD, clean_environment, wait_until
from manual_test import page, section


def commands_in(name, heading):
    text = re.sub(r"(?s)```.*?```", "", section(page(f"operate/{name}.md"), heading))
    lines = re.findall(r"(?m)^ {4,}(\S.*)", text)
    assert lines, f"{heading} has no commands"
    return "\n".join(lines)


class UpkeepPages(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(3)
        self.assertEqual(self.cluster.cairn("keys", "init").code, 0)

    def shell(self, script, typed="", **variables):
        """Returns what the script printed; None if a handover took too long."""
        path = f"{pathlib.Path(PROGRAM).parent}:{clean_environment()['PATH']}"
        environment = clean_environment(
            PATH=path, CAIRN_CONFIG=self.cluster.config, CAIRN_TIMEOUT=30, **variables)
        done = subprocess.run(["bash", "-eo", "pipefail", "-c", script], cwd=self.cluster.directory,
                              env=environment, input=typed, capture_output=True, text=True,
                              timeout=3 * PATIENCE, check=False)
        if TOO_LATE_TO_LEAD in done.stderr:
            return None
        self.assertEqual(done.returncode, 0, f"{script}\n{done.stdout}{done.stderr}")
        return done.stdout

    def start_from(self, name):
        self.cluster.kill()
        for node in self.cluster.nodes.values():
            shutil.rmtree(node.data, ignore_errors=True)
        self.cluster.take_directories(self.cluster.directory / name)
        self.cluster.start()
        steady_leader(self.cluster)

    def test_backups_are_made_verified_and_restored(self):
        cluster = self.cluster.form()
        cluster.put("color", "green")
        cluster.put("color", "red")
        for heading in ("Make a backup", "Verify a backup", "Export", "Import",
                        "Restore a cluster"):
            self.shell(commands_in("backup", heading))
        earlier = commands_in("backup", "Restore to an earlier point")
        self.shell(earlier.replace("10 minutes ago", "1 second"))
        old = (cluster.directory / "old-keys.jsonl").read_text("utf-8").splitlines()
        self.assertEqual([json.loads(line).get("value") for line in old], [None, "green", None])
        for name, value in (("restored", b"red"), ("by-revision", b"green"),
                            ("imported", b"red")):
            self.start_from(name)
            self.assertEqual(cluster.get("color"), value)

    def test_an_archive_gives_what_is_pruned(self):
        cluster = self.cluster
        cluster.server_words = ("--archive", str(cluster.directory / "archive"))
        cluster.form().put("color", "green")
        self.shell("cairn prune --yes")
        self.shell(commands_in("backup", "Archive"))
        self.shell('cairn prove verify receipt --key color --cluster-key "$(cairn key)"')

    def test_the_script_for_cron_makes_a_series_with_the_key_of_a_reader(self):
        cluster = self.cluster.form()
        self.shell(commands_in("backup", "Backups from cron"))
        script = re.search(r"(?s)```sh\n(.*?)```", page("operate/backup.md"))[1]
        # Midnight must not begin another series.
        (cluster.directory / "script").write_text(script.replace("+%F", "+day"), "utf-8")
        key = self.shell("cairn key").strip()
        for value in ("green", "red", "blue"):
            cluster.put("color", value)
            self.shell("sh script backups", CAIRN_KEY="backup.key", CAIRN_CLUSTER_KEY=key)
        self.assertEqual(len(list(cluster.directory.glob("backups/day/*"))), 3)
        cluster.put("color", "blue")
        self.shell("cairn prune --yes")
        self.shell("sh script backups", CAIRN_KEY="backup.key", CAIRN_CLUSTER_KEY=key)
        self.assertEqual(len(list(cluster.directory.glob("backups/day.until-*/*"))), 3)
        said = self.shell("cairn restore backups/day/* --out restored")
        self.start_from("restored")
        self.assertEqual(cluster.get("color"), b"blue")
        accepted = re.search(r"--accept-recovery \d+:\w+", said)[0]
        self.shell(f"mv backups/day old; sh script backups {accepted}",
                   CAIRN_KEY="backup.key", CAIRN_CLUSTER_KEY=key)

    def test_a_survivor_rebuilds_a_cluster(self):
        cluster = self.cluster.form()
        cluster.put("color", "green")
        cluster.settle()
        cluster.stop()
        (cluster.directory / "survivors").symlink_to(cluster.directory)
        self.shell(commands_in("backup", "Rebuild a cluster"), typed=f"{cluster.name}\n")
        self.start_from("recovered")
        self.assertEqual(cluster.get("color"), b"green")

    def test_an_upgrade_prints_what_the_page_says(self):
        self.cluster.server_words = ("--cluster-version", "1")
        steady_leader(self.cluster.form())
        wait_until("the leader hands over",
                   lambda: self.shell(commands_in("upgrades", "One node at a time")))
        steady_leader(self.cluster)
        script = commands_in("upgrades", "Raise the cluster version")
        said = self.shell(script)
        for comment in re.findall(r"# (.*)", script):
            self.assertIn(comment.removesuffix("8,412"), said)
