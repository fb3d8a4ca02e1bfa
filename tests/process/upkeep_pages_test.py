"""The commands in the guides for operators run as they are written."""

import json
import pathlib
import re
import shutil

from harness.case import ProcessTest, steady_leader
from harness.cluster import PATIENCE, PROGRAM, clean_environment, hand_over, run_cairn
from process.manual_test import page, section


def commands_in(name, heading):
    text = re.sub(r"(?s)```.*?```", "", section(page(f"operate/{name}.md"), heading))
    lines = re.findall(r"(?m)^ {4,}(\S.*)", text)
    assert lines, f"{heading} has no commands"
    return "\n".join(lines)


class UpkeepPages(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(3)
        self.assertEqual(self.cluster.cairn("keys", "init").code, 0)

    def run_script(self, script, typed="", **variables):
        path = f"{pathlib.Path(PROGRAM).parent}:{clean_environment()['PATH']}"
        environment = clean_environment(
            PATH=path, CAIRN_CONFIG=self.cluster.config, CAIRN_TIMEOUT=30, **variables
        )
        return run_cairn(
            "-eo",
            "pipefail",
            "-c",
            script,
            program="bash",
            stdin=typed.encode(),
            cwd=self.cluster.directory,
            environment=environment,
            patience=3 * PATIENCE,
        )

    def shell(self, script, typed="", **variables):
        """Returns the output of the script, which must succeed."""
        done = self.run_script(script, typed, **variables)
        self.assertEqual(done.code, 0, done)
        return done.text

    def start_from(self, name):
        self.cluster.kill()
        for node in self.cluster.nodes.values():
            shutil.rmtree(node.data, ignore_errors=True)
        self.cluster.take_directories(self.cluster.directory / name)
        self.cluster.start()
        steady_leader(self.cluster)

    def test_a_deployed_cluster_does_not_form_anew_without_its_data(self):
        cluster = self.cluster.form()
        steps = commands_in("deploy", "Three machines").splitlines()
        self.shell("\n".join(step for step in steps if "cluster-key.txt" in step))
        cluster.kill()
        for node in cluster.nodes.values():
            shutil.rmtree(node.data)
        cluster.start()
        for node in cluster.nodes.values():
            self.assertEqual(node.says("waiting to join|the cluster key is")[0], "waiting to join")

    def test_backups_are_made_verified_and_restored(self):
        cluster = self.cluster.form()
        cluster.put("color", "green")
        cluster.put("color", "red")
        red = cluster.cairn("history", "color", "--json").lines[0]["time"]
        for name, heading in (
            ("backup", "Make a backup"),
            ("import", "Export"),
            ("import", "Import"),
            ("backup", "Restore a cluster"),
        ):
            self.shell(commands_in(name, heading))
        earlier = commands_in("backup", "Restore to an earlier point")
        self.shell(earlier.replace("10 minutes ago", f"@{red // 10**6}.{red % 10**6:06}")
                   .replace("%T", "%T.%6N"))
        old = (cluster.directory / "old-keys.jsonl").read_text("utf-8").splitlines()
        self.assertEqual([json.loads(line).get("value") for line in old], [None, "green", None])
        for name, value in (("restored", b"red"), ("by-revision", b"green"), ("imported", b"red")):
            self.start_from(name)
            self.assertEqual(cluster.get("color"), value)

    def test_clients_get_keys_tokens_and_certificates(self):
        self.cluster.form()
        for heading in (
            "Users",
            "Tokens and TLS",
            "Client certificates",
            "Renew a certificate",
        ):
            self.shell(commands_in("security", heading))
        self.assertIn("paid", self.shell("cairn history billing/1"))
        users = json.loads(self.shell("cairn user list --json"))["users"]
        self.assertEqual([user["name"] for user in users], ["admin", "app", "operator"])
        job = commands_in("backup", "Scheduled backups").splitlines()[0]
        self.shell(f"{job}\ncairn backup full.cairn --key backup.key")

    def test_a_receipt_is_checked(self):
        self.cluster.form()
        commands = re.findall(
            r"(?m)^    (cairn .*)", section(page("use/proofs.md"), "Get and check a receipt")
        )
        self.assertIn("color.proof holds", self.shell("\n".join(commands)))

    def test_nodes_are_replaced_added_and_removed(self):
        cluster = self.cluster.form()
        cluster.pin_key()  # As the guide on deployment does.
        cluster.kill(2)
        self.shell("cairn wait --down 2 --leader")
        for node, heading in (("2", "Replace a machine"), ("4", "Grow")):
            first, *rest = (
                commands_in("members", heading).replace("192.0.2.", "127.0.0.").splitlines()
            )
            self.shell(first)
            cluster.start_client("server", node, "--data", str(cluster.directory / f"new{node}"))
            self.shell(f"cairn wait --up {node}\n" + "\n".join(rest))
        self.shell(commands_in("members", "Shrink"))
        self.assertEqual(
            re.findall(r"(?m)^id = (\d)", (cluster.directory / "new.toml").read_text()),
            ["1", "2", "4"],
        )

    def test_an_archive_gives_what_is_pruned(self):
        cluster = self.cluster
        cluster.server_words = ("--archive", str(cluster.directory / "archive"))
        cluster.form().put("color", "green")
        self.shell("cairn prune --yes")
        self.shell(commands_in("backup", "Archive"))
        self.shell('cairn prove verify receipt --key color --cluster-key "$(cairn key)"')

    def test_keys_are_put_back(self):
        cluster = self.cluster.form()
        cluster.put("app/color", "green")
        cluster.put("app/color", "red")
        self.shell(commands_in("backup", "Put keys back"))
        self.assertEqual(cluster.get("app/color"), b"green")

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
        steady_leader(self.cluster.form())
        done = hand_over(lambda: self.run_script(commands_in("upgrades", "One node at a time")))
        self.assertEqual(done.code, 0, done)
        self.assertIn("node 2 leads", done.text)
        steady_leader(self.cluster)
        script = commands_in("upgrades", "The cluster version")
        said = self.shell(script)
        for comment in re.findall(r"# (.*)", script):
            self.assertIn(comment, said)
