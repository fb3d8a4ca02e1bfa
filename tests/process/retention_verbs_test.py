"""`cairn retain` and `cairn prune` at a real cluster, and what clients of etcd see of them."""

import base64
import json
import os
import re
import signal
import subprocess
import time
import urllib.request

from harness.case import ProcessTest, report_of, steady_leader
from harness.cluster import PATIENCE, PROGRAM, clean_environment, wait_until
from harness.load import Shell
from process.manual_test import page, section

MIB = 1 << 20
ADVICE = "`cairn retain compacted` deletes what clients have compacted"


class RetentionVerbs(ProcessTest):
    def cairn(self, *words, code=0, **options):
        done = self.cluster.cairn(*words, "--timeout", "30", **options)
        self.assertEqual(done.code, code, done)
        return done

    def etcd(self, path, **message):
        url = f"http://127.0.0.1:{self.cluster.etcd_port(1)}/v3/{path}"
        with urllib.request.urlopen(url, json.dumps(message).encode(), PATIENCE) as reply:
            return json.load(reply)

    def test_only_an_admin_who_names_the_cluster_prunes(self):
        cluster = self.cluster = self.make_cluster(3)
        cluster.cairn("keys", "init")
        key = str(cluster.directory / "app.key")
        table = cluster.cairn("keys", "new", "app", "--out", key).text
        with cluster.config.open("a") as config:
            config.write(f"\n{table}")
        steady_leader(cluster.form())
        old = cluster.put("color", "green")["revision"]
        newest = cluster.put("color", "red")["slot"]
        self.assertEqual(self.cairn("retain", "--key", key).text, "retain all\n")
        self.cairn("retain", "1s", "--yes", "--key", key, code=7)
        self.cairn("prune", "--yes", "--key", key, code=7)
        self.cairn("upgrade", "--dry-run", "--key", key, code=7)
        self.cairn("prune", stdin=b"another\n", code=2)
        self.assertEqual(cluster.get("color", "--at", str(old)), b"green")

        done = self.cairn("prune", "--json", stdin=cluster.name.encode() + b"\n").json
        self.assertGreater(done["base"], newest)
        for node in cluster.nodes:
            wait_until(f"node {node} has the base",
                       lambda node=node: report_of(cluster, node)["base"] == done["base"])
        self.cairn("get", "color", "--at", str(old), code=3)
        self.assertEqual(cluster.get("color"), b"red")
        self.assertRegex(self.cairn("chain").text,
                         rf"(?s)^block {done['base']}\n.*checkpoint, ordered.*\(by admin\)"
                         rf".*prune below slot {done['base']}: ")

        down = cluster.follower()
        cluster.kill(down)
        console = Shell(cluster, cluster.leader())
        again = console.ask(f"prune {cluster.name}")
        self.assertGreater(again["base"], done["base"])
        self.assertIn(down, again["pending_nodes"])
        self.assertEqual(console.ask("retain 12h")["retain_seconds"], 12 * 3600)
        wait_until("it shows the policy", lambda: console.ask("retain")["retain"] == "period")

    def test_a_period_that_deletes_existing_blocks_needs_the_name_of_the_cluster(self):
        cluster = self.cluster = self.make_cluster(1).form()
        name = cluster.name.encode() + b"\n"
        self.assertIn("older than 6 minutes", self.cairn("retain", "6m").err)
        self.cairn("retain", "all")
        time.sleep(1.1)  # Block 1 must be older than the period.
        self.assertRegex(self.cairn("retain", "1s", code=2).err, "deletes .* older than 1 second:")
        refused = self.cairn("retain", "1s", stdin=b"yes\n", code=2)
        self.assertIn("`cairn retain 1s --yes`", refused.err)
        self.cairn("retain", "--yes", code=2)
        self.cairn("client", "1", stdin=b"retain 1s\n", code=2)
        self.assertEqual(self.cairn("retain").text, "retain all\n")
        self.cairn("retain", "1s", stdin=name)
        self.cairn("retain", "1s")  # The same period deletes nothing more.
        self.cairn("retain", "all")
        self.cairn("client", "1", stdin=b"retain 1s " + name)
        self.assertEqual(self.cairn("retain").text, "retain 1s\n")

    def test_ctrl_c_in_a_pruning_says_that_the_order_stands(self):
        cluster = self.cluster = self.make_cluster(1)
        archive = cluster.directory / "archive"
        cluster.server_words = ("--archive", str(archive))
        cluster.form()
        archive.rmdir()  # The base can't move, so the command waits.
        with subprocess.Popen(
            [PROGRAM, "prune", "--yes", "--timeout", "60"], stderr=subprocess.PIPE, text=True,
            env=clean_environment(CAIRN_CONFIG=cluster.config),
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
        ) as prune:
            self.assertTrue(any("is agreed" in line for line in prune.stderr))
            prune.send_signal(signal.SIGINT)
            self.assertRegex(prune.stderr.read(), "pruning continues.*`cairn status`")
        self.assertEqual(prune.returncode, -signal.SIGINT)
        archive.mkdir()
        wait_until("the base moves", lambda: report_of(cluster, 1)["base"])

    def test_the_page_about_disks_holds(self):
        cluster = self.cluster = self.make_cluster(1).form()
        text = page("operate/disk.md")
        examples = section(text, "Choose a policy") + section(text, "Prune once")
        commands = re.findall(r"(?m)^    cairn ([^#\n]*)(?:# (.*))?", examples)
        self.assertGreater(len(commands), 4)
        for words, said in commands:
            self.assertIn(said, self.cairn(*words.split(), cwd=cluster.directory).text)
        rows = re.findall(r"(?m)^\| (`.*?) \|",
                          section(page("reference/metrics.md"),
                                  "Fields of the status"))
        fields = set(re.findall(r"\w+", " ".join(rows)))
        self.assertEqual(fields - set(report_of(cluster, 1)), {"installs"})

    def test_the_sizes_of_etcds_status_fall_at_a_compaction_and_at_a_pruning(self):
        cluster = self.cluster = self.make_cluster(1, etcd=True).form()

        def sizes_are(what, holds):
            def look():
                status = self.etcd("maintenance/status")
                return holds(int(status.get("dbSize", 0)), int(status.get("dbSizeInUse", 0)))

            wait_until(what, look)

        for _ in range(16):
            put = self.etcd("kv/put", key="aw==", value=base64.b64encode(os.urandom(MIB)).decode())
        revision = put["header"]["revision"]
        sizes_are("all is in use", lambda size, used: size >= used >= 16 * MIB)
        self.etcd("kv/compaction", revision=revision)
        self.etcd("maintenance/defragment")
        sizes_are("one value is in use", lambda size, used: size >= 16 * MIB and used < 4 * MIB)
        cluster[1].says(ADVICE)
        self.cairn("prune", "--yes")
        sizes_are("the space is back", lambda size, used: MIB <= used <= size < 8 * MIB)
        self.assertEqual(cluster[1].log().count(ADVICE), 1)

        revision = self.etcd("kv/put", key="aw==", value="aw==")["header"]["revision"]
        self.cairn("prune", "--yes")
        self.assertEqual(self.etcd("maintenance/hashkv")["compact_revision"], revision)
