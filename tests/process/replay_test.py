"""`cairn trace --html` records a cluster, and the state that the page derives for each step agrees
with `cairn inspect` and `cairn status`. tests/acceptance/page.py opens recordings in a browser."""

from harness.case import ProcessTest
from harness.cluster import wait_until
from harness.page import HeadlessPage, Recorder, scripts_in


def step_with(steps, text):
    [step] = [step for step in steps if text in step["sentence"]]
    return step


class Replay(ProcessTest):
    def record(self):
        self.cluster = self.make_cluster(3).form()
        self.recorder = Recorder(self, self.cluster.config)

    def steps(self):
        return HeadlessPage(self, self.cluster.directory).steps_of(self.recorder.end())

    def crash(self, when, delay=0):
        """Crashes the leader in a write, restarts it, and returns it with what its disk held."""
        cluster = self.cluster
        self.cluster.put("color", "green")
        leader = cluster.leader()
        for words in (("delay", str(leader), str(delay)), ("crash", str(leader), when)):
            self.assertEqual(cluster.cairn("fault", *words).code, 0)
        cluster.put("pay", "100", "--node", str(leader))
        cluster[leader].wait_exit()
        disk = cluster.cairn("inspect", str(cluster[leader].data), "--json").json
        cluster.put("missed", "1")
        cluster.start(leader)
        self.recorder.logs(f"node {leader} answers")
        # The node can fetch all blocks from a follower before the new leader's ballot reaches it.
        wait_until(
            "all nodes have promised and accepted one ballot",
            lambda: len(
                {node[field] for node in cluster.settle() for field in ("promised", "accepted")}
            )
            == 1,
        )
        return leader, disk

    def check_crash(self, when, delay=0):
        self.record()
        leader, disk = self.crash(when, delay)
        reports = self.cluster.settle()
        chain = {block["slot"]: block["hash"] for block in self.cluster.chain(leader)}
        steps = self.steps()

        stored = {block["slot"]: block for block in disk["blocks"]}
        for text in ("crashes just", "starts, and finds", " replays "):
            shown = step_with(steps, text)["disks"][str(leader)]
            self.assertEqual(shown["ballots"], [disk["promised"], disk["accepted"]], text)
            for slot, cell in shown["cells"].items():
                block = stored.get(int(slot))
                self.assertEqual(
                    cell["state"],
                    "empty" if not block else "decided" if block["decided"] else "accepted",
                    cell,
                )
                self.assertEqual(cell["hash"], block and block["hash"][:12], cell)

        lost = [block["slot"] for block in disk["blocks"] if chain[block["slot"]] != block["hash"]]
        self.assertEqual(
            [
                step["sentence"].split(" its block in slot ")[1].split(" with")[0]
                for step in steps
                if " its block in slot " in step["sentence"]
            ],
            [f"{slot} (pay=100)" for slot in lost[:1]],
        )

        for report in reports:
            shown = steps[-1]["disks"][str(report["id"])]
            self.assertEqual(steps[-1]["badges"][str(report["id"])], report["role"])
            self.assertEqual(shown["ballots"], [report["promised"], report["accepted"]])
            self.assertEqual(
                shown["cells"][str(report["tip"])],
                {
                    "state": "decided",
                    "hash": report["tip_hash"][:12],
                    "label": "missed=1",
                    "unchanged": False,
                },
            )

    def test_a_crash_after_the_sync(self):
        self.check_crash("after")

    def test_a_crash_before_the_sync(self):
        self.check_crash("before")

    def test_a_write_that_only_the_leader_had(self):
        self.check_crash("after", delay=100)

    def test_keys_and_values_stay_text_and_the_cluster_may_be_gone(self):
        self.record()
        self.cluster.put("</script><!--", '"RECORDING"\u202e')
        self.assertEqual(self.cluster.cairn("put", "big", "-", stdin=b"\xff" * (1 << 20)).code, 0)
        self.cluster.settle()
        leader = self.cluster.leader()
        self.assertEqual(self.cluster.cairn("fault", "failProcess", str(leader)).code, 0)
        self.recorder.logs("no longer answers")
        self.cluster.stop()
        labels = [
            cell["label"] or "" for cell in self.steps()[-1]["disks"][str(leader)]["cells"].values()
        ]
        self.assertIn('</script><!--=\\"RECORDING\\"\\xe2\\x80\\xae', labels)
        self.assertRegex("\n".join(labels), r'(?m)^big="(\\xff)+"... \(1048576 bytes\)$')
        self.assertLess(self.recorder.file.stat().st_size, 400_000)

    def test_a_killed_node_shows_its_disk_and_no_older_value_is_saved(self):
        self.cluster = cluster = self.make_cluster(3).form()
        cluster.put("password", "deleted-long-ago")
        self.assertEqual(cluster.cairn("del", "password").code, 0)
        cluster.settle()
        self.recorder = Recorder(self, cluster.config)
        cluster.put("color", "green")
        cluster.settle()
        cluster.kill(3)
        self.recorder.logs("node 3 no longer answers")
        disk = cluster.cairn("inspect", str(cluster[3].data), "--json").json
        steps = self.steps()
        self.assertNotRegex(scripts_in(self.recorder.file)[0], "password|deleted-long-ago")
        cells = step_with(steps, "Node 3 stops answering")["disks"]["3"]["cells"]
        self.assertEqual(
            [cells[str(block["slot"])]["hash"] for block in disk["blocks"][1:]],
            [block["hash"][:12] for block in disk["blocks"][1:]],
        )
        self.assertEqual(cells[str(disk["tip"] + 1)]["state"], "empty")

    def test_a_key_with_prefixes_records_no_writes(self):
        self.cluster = cluster = self.make_cluster(1)
        key = cluster.directory / "keys/billing.key"
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        made = cluster.cairn("keys", "new", "billing", "--out", str(key))
        with cluster.config.open("a") as file:
            file.write(made.text + '\nprefixes = ["billing/"]\n')
        cluster.form()
        for words, is_shown in (([], True), (["--key", key], False)):
            recorder = Recorder(self, cluster.config, *words)
            cluster.put("secret", "treasure")
            data = scripts_in(recorder.end())[0]
            self.assertIn('"synced"', data)
            self.assertEqual(["treasure" in data, '"ids":["' in data], [is_shown] * 2)

    def test_mistakes_are_reported_before_the_recording(self):
        cluster = self.make_cluster(1).form()
        file = cluster.directory / "crash.html"
        for words, message in (
            (["--html", str(file / "x")], "Make its directory"),
            (["--html", str(file), "peers"], "no KINDS"),
            (["--html", str(file), "--nodes", "2"], "no node 2"),
        ):
            done = cluster.cairn("trace", *words)
            self.assertEqual(done.code, 2, done)
            self.assertIn(message, str(done))
        cluster.stop()
        self.assertEqual(cluster.cairn("trace", "--html", str(file), "--timeout", "1").code, 4)
        self.assertFalse(file.exists())
