"""`cairn trace --html` records a cluster, and the state that the page derives for each step agrees
with `cairn inspect` and `cairn status`. tests/acceptance/page.py opens recordings in a browser."""

import json
import pathlib
import re
import shutil
import signal
import subprocess

from harness.case import ProcessTest
from harness.cluster import PATIENCE, PROGRAM, clean_environment, die_with_the_tests, wait_until
from harness.tools import require
from process.http_input_test import PAGE


class Replay(ProcessTest):
    def record(self):
        self.cluster = self.make_cluster(3).form()
        self.file = self.cluster.directory / "crash.html"
        log = self.cluster.directory / "recorder.log"
        with log.open("wb") as output:
            self.recorder = self.cluster.adopt(subprocess.Popen(
                [PROGRAM, "trace", "--html", self.file, "--timeout", "60"],
                stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                env=clean_environment(CAIRN_CONFIG=self.cluster.config),
                preexec_fn=die_with_the_tests))
        wait_until("the recording has begun", lambda: b"watching" in log.read_bytes())
        self.log = log

    def steps(self):
        """Ends the recording, and returns its steps, followed by the step "end"."""
        self.recorder.send_signal(signal.SIGTERM)
        self.assertEqual(self.recorder.wait(PATIENCE), 0, self.log.read_text("utf-8"))
        self.assertIn("contains keys and values", self.log.read_text("utf-8"))
        data, script = re.findall(r"(?s)<script[^>]*>(.*?)</script>", self.file.read_text("utf-8"))
        folder = shutil.copytree(PAGE, self.cluster.directory / "page")
        shutil.copy(pathlib.Path(__file__).with_name("page_replay.mjs"), folder)
        (folder / "package.json").write_text('{"type": "module"}')
        (folder / "bundle.js").write_text(script, "utf-8")  # Two equal names would not parse.
        for words in (["--check", "bundle.js"], ["page_replay.mjs"]):
            done = subprocess.run([require("node"), *words], cwd=folder, input=data,
                                  capture_output=True, encoding="utf-8", timeout=300, check=False)
            self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout)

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
        wait_until("the recorder has found the node again",
                   lambda: f"node {leader} answers" in self.log.read_text("utf-8"))
        # The node can fetch all blocks from a follower before the new leader's ballot reaches it.
        wait_until("all nodes have promised and accepted one ballot", lambda: len(
            {node[field] for node in cluster.settle() for field in ("promised", "accepted")}) == 1)
        return leader, disk

    def check_crash(self, when, delay=0):
        self.record()
        leader, disk = self.crash(when, delay)
        reports = self.cluster.settle()
        chain = {block["slot"]: block["hash"] for block in self.cluster.chain(leader)}
        steps = self.steps()

        for verb in ("crash", "start"):
            [shown] = [step["nodes"][leader - 1] for step in steps if step["verb"] == verb]
            for field in ("promised", "accepted", "decided", "tip"):
                self.assertEqual(shown.get(field), disk[field], (verb, field))
            stored = {block["slot"]: block for block in disk["blocks"]}
            for cell in shown["cells"]:
                block = stored.get(cell["slot"])
                self.assertEqual(cell["state"], "empty" if not block else
                                 "decided" if block["decided"] else "accepted", cell)
                if "hash" in cell:
                    self.assertEqual(cell["hash"], block["hash"], cell)

        lost = [block["slot"] for block in disk["blocks"] if chain[block["slot"]] != block["hash"]]
        self.assertEqual([step["lost"] for step in steps if "lost" in step], lost[:1])

        for shown, report in zip(steps[-1]["nodes"], reports, strict=True):
            for field in ("role", "promised", "accepted", "tip"):
                self.assertEqual(shown[field], report[field], (report["id"], field))
            self.assertEqual(shown["knows"], report["decided"])
            self.assertIn({"slot": report["tip"], "state": "decided", "hash": report["tip_hash"],
                           "label": "missed=1"}, shown["cells"])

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
        wait_until("the recorder misses the node",
                   lambda: "no longer answers" in self.log.read_text("utf-8"))
        self.cluster.stop()
        labels = [cell.get("label", "") for cell in self.steps()[-1]["nodes"][leader - 1]["cells"]]
        self.assertIn('</script><!--=\\"RECORDING\\"\\u{202e}', labels)
        self.assertRegex("\n".join(labels), r'(?m)^big="(\\xff)+"... \(1048576 bytes\)$')
        self.assertLess(self.file.stat().st_size, 400_000)

    def test_mistakes_are_reported_before_the_recording(self):
        cluster = self.make_cluster(1).form()
        file = cluster.directory / "crash.html"
        for words, message in ((["--html", str(file / "x")], "can't write"),
                               (["--html", str(file), "peers"], "no KINDS"),
                               (["--html", str(file), "--nodes", "2"], "no node 2")):
            done = cluster.cairn("trace", *words)
            self.assertEqual(done.code, 2, done)
            self.assertIn(message, str(done))
        cluster.stop()
        self.assertEqual(cluster.cairn("trace", "--html", str(file), "--timeout", "1").code, 4)
        self.assertFalse(file.exists())
