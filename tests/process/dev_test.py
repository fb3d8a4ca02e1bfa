"""`cairn dev` adds and removes nodes, at its prompt and for its page, and obeys other commands."""

import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import tempfile
import urllib.error
import urllib.request

from harness.case import ProcessTest
from harness.cluster import (PATIENCE, PROGRAM, clean_environment, die_with_the_tests, run_cairn,
                             wait_until)
from harness.ports import Ports
from harness.tools import require

MARK = "# Written by `cairn dev`.\n"


class Dev(ProcessTest):
    def begin(self, mark, keys=False):
        """One node at free ports. Its process belongs to `cairn dev`."""
        self.cluster = cluster = self.make_cluster(1, http=True)
        cluster.config.write_text(mark + cluster.file_text(), "utf-8")
        if keys:
            self.assertEqual(cluster.cairn("keys", "init").code, 0)
        ports = Ports(1)
        self.addCleanup(ports.release)
        self.url = f"http://127.0.0.1:{ports[0]}"
        self.said = cluster.directory / "dev.out"
        with open(self.said, "wb") as out:
            self.dev = cluster.adopt(subprocess.Popen(
                [PROGRAM, "dev", cluster.directory, "--port", str(ports[0])],
                stdin=subprocess.PIPE, stdout=out, stderr=subprocess.STDOUT,
                env=clean_environment(), preexec_fn=die_with_the_tests))
        self.addCleanup(self.end)
        self.await_words("the cluster key is")
        return cluster

    def end(self):
        self.dev.send_signal(signal.SIGTERM)
        self.assertEqual(self.dev.wait(PATIENCE), 0)

    def await_words(self, words, after=0):
        wait_until(f"cairn dev says '{words}'",
                   lambda: words.encode() in self.said.read_bytes()[after:])

    def answers(self, line, words):
        before = self.said.stat().st_size
        self.dev.stdin.write(line.encode() + b"\n")
        self.dev.stdin.flush()
        self.await_words(words, before)

    def ask(self, method, url):
        request = urllib.request.Request(url, method=method)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(request, timeout=PATIENCE) as reply:
                return json.load(reply)
        except urllib.error.HTTPError as refusal:
            with refusal:
                return json.load(refusal)

    def test_the_prompt_replaces_a_node_of_a_cluster_with_keys_and_uses_its_id_again(self):
        cluster = self.begin(MARK, keys=True)
        cluster.put("color", "green")
        self.answers("remove 1", "is the last voter")
        self.answers("add 1", "is a member already")
        self.answers("add 10", "at most 9 nodes")
        self.answers("add", "node 2 votes; 2 voters tolerate no failure")
        self.answers("remove 1", "node 1 is removed and switched off; 1 voter tolerates no failure")
        self.assertNotIn("id = 1", cluster.config.read_text("utf-8"))
        self.answers("add", "node 1 votes")
        self.assertEqual(cluster.members(), {1: "voter", 2: "voter"})
        self.assertEqual(len(list(cluster.directory.glob("node1.before-slot-*/ledger"))), 1)
        self.answers("get color", "green")

    def test_the_page_adds_a_node_and_finds_it(self):
        cluster = self.begin(MARK)
        self.assertIn("node 2 votes", self.ask("POST", f"{self.url}/add")["message"])
        nodes = self.ask("GET", f"{self.url}/cluster")["nodes"]
        self.assertEqual([node["id"] for node in nodes], [1, 2])
        self.assertEqual(self.ask("GET", f"{nodes[1]['url']}/status")["id"], 2)
        wait_until("the first node knows the page of the second",
                   lambda: self.ask("GET", f"{nodes[0]['url']}/cluster")["nodes"] == nodes)
        self.assertEqual(self.ask("POST", f"{self.url}/remove")["error"], "not_found")
        self.assertIn("is removed", self.ask("POST", f"{self.url}/remove?node=2")["message"])
        self.assertEqual(cluster.members(), {1: "voter"})

    def test_the_start_ends_with_the_address_of_the_page_and_is_logged(self):
        cluster = self.begin(MARK)
        self.await_words(f"The cluster is ready. Open the page at {self.url}/")
        self.assertIn("the cluster key is", cluster.cairn("dev", "logs").text)

    def test_a_line_of_the_log_belongs_to_the_node_of_its_label(self):
        cluster = self.begin(MARK)
        with open(cluster.directory / "dev.log", "a", encoding="utf-8") as log:
            log.write("a remark about node 1\n")
        lines = cluster.cairn("dev", "logs", "1").text
        self.assertIn("node 1 info the cluster key is", lines)
        self.assertNotIn("a remark", lines)

    def test_the_prompt_takes_lists_of_nodes(self):
        self.begin(MARK)
        self.answers("kill 1 x", '"x" is no node')
        self.answers("kill 2,1", "was ended by SIGKILL")
        self.answers("start 2 1 1  # a comment", "node 1 is already running")

    def test_the_help_of_the_prompt_begins_with_the_commands_of_the_client(self) -> None:
        self.begin(MARK)
        self.answers("help", "N COMMAND")
        self.assertRegex(self.said.read_text("utf-8"), r"(?s)Operation\(put.*kill N")

    def test_a_file_that_a_person_has_written_stays_as_it_is(self):
        cluster = self.begin("# My cluster.\n")
        before = cluster.config.read_bytes()
        self.answers("add", "use `cairn member`")
        self.assertEqual(cluster.config.read_bytes(), before)
        self.assertEqual(cluster.members(), {1: "voter"})


class DevByCommand(ProcessTest):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.environment = clean_environment(XDG_STATE_HOME=self.folder / "state")
        self.program = PROGRAM

    def cairn(self, *words, code=0):
        """Names no cluster file."""
        done = run_cairn(*words, program=self.program, environment=self.environment,
                         cwd=self.folder)
        self.assertEqual(done.code, code, done)
        return done

    def begin(self, *words):
        started = self.cairn("dev", *words, "--background", "--json").json
        self.addCleanup(run_cairn, "dev", "stop", "--config", started["cluster_file"])
        return started

    def test_init_takes_no_number_for_a_folder_and_its_cluster_takes_no_damage(self):
        self.assertIn("--nodes 3", self.cairn("init", "3", code=2).err)
        self.assertIn("DIR: the value is empty", self.cairn("init", "", code=2).err)
        self.assertFalse((self.folder / "3").exists())
        file = pathlib.Path(self.begin("--nodes", "1")["cluster_file"])
        file.write_text(file.read_text().replace("allow_faults = true", "allow_faults = false"))
        self.assertIn("allow_faults = true", self.cairn("dev", "damage", "1", code=7).err)
        self.cairn("put", "color", "green")

    def test_commands_find_it_and_control_its_nodes(self):
        # The address of a Unix socket is shorter than this.
        name = "long-" * 30
        node = self.begin(name, "--nodes", "3")["nodes"][0]
        self.assertIn("already runs", self.cairn("dev", name, "--background", code=2).err)
        self.cairn("put", "color", "green")
        endpoint = f"127.0.0.1:{node['etcd_port']}"
        etcd = subprocess.run([require("etcdctl"), "--endpoints", endpoint, "get", "color"],
                              capture_output=True, timeout=PATIENCE, check=True)
        self.assertEqual(etcd.stdout, b"color\ngreen\n")

        self.cairn("dev", "kill", "1")
        self.assertIn("is not running", self.cairn("dev", "kill", "1", code=2).err)
        self.assertIn("there is no node 4", self.cairn("dev", "start", "4", code=2).err)
        with socket.socket() as other, self.assertRaises(OSError, msg="its port stays reserved"):
            other.bind(("127.0.0.1", node["client_port"]))
        self.cairn("wait", "--down", "1", "--same-tip")
        late = self.cairn("wait", "--up", "1", "--timeout", "1", code=3)
        self.assertIn("node 1 does not answer", late.err)
        self.cairn("dev", "stop", "2")
        late = self.cairn("wait", "--leader", "--timeout", "0.1", code=4)
        self.assertIn(f"the cluster file was {self.folder.resolve() / name}/cluster.toml", late.err)
        self.cairn("dev", "start", "1", "2")
        self.cairn("wait", "--same-tip")
        self.cairn("dev", "damage", "3")
        self.cairn("wait", "--readmitted", "3")
        self.assertEqual(self.cairn("get", "color").text, "green\n")

        self.cairn("dev", "stop")
        self.cairn("verify", f"{name}/node1")
        self.cairn("dev", name, "stop", code=4)

    def test_each_way_to_stop_fails_if_a_node_has_lost_its_directory(self):
        for number, words in enumerate((["stop"], ["stop", "1", "2"], ["restart", "1"])):
            with self.subTest(words):
                file = self.begin(f"lost{number}", "--nodes", "2")["cluster_file"]
                for node in (1, 2):
                    shutil.rmtree(self.folder / f"lost{number}/node{node}")
                failed = self.cairn("dev", *words, "--config", file, code=6)
                self.assertIn("lost files", failed.err)
                self.assertEqual("node 2" in failed.err, "2" in words)
                self.assertFalse((self.folder / f"lost{number}/node1").exists())

    def test_status_restart_and_logs_are_commands_and_create_no_folder(self):
        def pids():
            return [node["pid"] for node in self.cairn("dev", "status", "--json").json["nodes"]]

        # The binary of a clone would find the log that scripts/demo.sh leaves in data/.
        self.program = shutil.copy(PROGRAM, self.enterContext(tempfile.TemporaryDirectory()))
        for command in ("status", "restart", "logs"):
            self.assertIn("no `cairn dev` is running", self.cairn("dev", command, code=4).err)
        self.assertEqual(list(self.folder.iterdir()), [])
        page = self.begin("--nodes", "2")["page"]
        self.cairn("put", "color", "green")
        first = pids()
        self.cairn("dev", "restart", "2")
        self.assertEqual([old == new for old, new in zip(first, pids())], [True, False])
        self.cairn("dev", "kill", "2")
        self.assertRegex(self.cairn("dev", "status").text,
                         f"node 1 runs.*\\nnode 2 is stopped.*\\n.*{page}")
        self.cairn("dev", "restart")
        self.assertTrue({None, *first}.isdisjoint(pids()))
        self.assertEqual(self.cairn("get", "color", "--timeout", str(PATIENCE)).text, "green\n")
        self.assertIn("there is no node 3", self.cairn("dev", "restart", "3", code=2).err)
        self.cairn("dev", "stop")
        (self.folder / "data").mkdir()
        shutil.copy(self.folder / "cairn-dev" / "cluster.toml", self.folder / "data")
        (self.folder / "data" / "dev.log").write_text("the log of a clone's demo\n")
        log = self.cairn("dev", "logs", "2").text
        self.assertIn("node 2 was ended by SIGKILL", log)
        self.assertNotIn("node 1 info", log)
        self.assertIn("there is no node 9", self.cairn("dev", "logs", "9", code=2).err)

    def test_it_starts_again_after_a_kill_and_anew_after_its_folder_is_deleted(self):
        def has_ended(pid):
            try:
                return pathlib.Path(f"/proc/{pid}/cmdline").read_bytes() == b""
            except (FileNotFoundError, ProcessLookupError):
                return True

        pid = self.begin("--nodes", "1")["pid"]
        self.cairn("put", "color", "green")
        os.kill(pid, signal.SIGKILL)
        data = self.folder / "cairn-dev" / "node1"
        wait_until("its node ends", lambda: run_cairn("verify", data).code == 0)
        pid = self.begin()["pid"]
        self.assertEqual(self.cairn("get", "color").text, "green\n")
        (self.folder / "cairn-dev").rename(self.folder / "old")
        shutil.rmtree(self.folder / "old", ignore_errors=True)
        wait_until("it ends", lambda: has_ended(pid))
        self.begin("--nodes", "1")
        self.cairn("get", "color", code=3)

    def test_a_list_has_both_forms_and_continues_after_a_node_that_is_in_that_state(self):
        def running():
            nodes = self.cairn("dev", "status", "--json").json["nodes"]
            return [node["id"] for node in nodes if node["pid"]]

        self.begin("--nodes", "3")
        for wrong in (",", "", "1,x", "1,10"):
            self.cairn("dev", "stop", wrong, code=2)
        self.cairn("dev", "kill", "1,2")
        self.assertRegex(self.cairn("dev", "kill", "1", "2", "3", code=2).err,
                         "node 1 is not running.*node 2 is not running")
        self.assertEqual(running(), [])
        self.cairn("dev", "start", "1")
        self.assertIn("node 1 is already running",
                      self.cairn("dev", "start", "1,2", "3", code=2).err)
        self.assertEqual(running(), [1, 2, 3])
        for nodes in (["1,2"], ["1", "2"], ["1 2"]):
            self.cairn("wait", "--up", *nodes)
            self.assertNotIn("node 3 info", self.cairn("dev", "logs", *nodes).text)

    def test_a_new_cluster_in_the_same_folder_can_change_its_members_as_the_old_one_did(self):
        for _ in range(2):
            self.begin("--nodes", "1")
            self.cairn("dev", "add")
            self.cairn("get", "color", code=3)
            self.cairn("put", "color", "green")
            self.cairn("dev", "stop")
            shutil.rmtree(self.folder / "cairn-dev")

    def test_a_node_that_does_not_start_fails_the_start_with_its_reason(self):
        cluster = self.make_cluster(2)
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        (cluster.directory / "keys/node2.key").unlink()
        failed = self.cairn("dev", cluster.directory, "--background", code=1)
        self.assertRegex(failed.err, "node 2 did not start: .*node2.key")
        self.assertEqual(cluster.cairn("wait", "--down", "1,2", "--timeout", "0.1").code, 0)

    def test_the_cluster_of_a_clone_serves_after_a_dev_at_its_ports(self):
        cluster = self.make_cluster(1)
        (self.folder / "data").symlink_to(cluster.directory)
        (self.folder / "cairn-dev").mkdir()
        shutil.copy(cluster.config, self.folder / "cairn-dev")
        ports = Ports(1)
        self.addCleanup(ports.release)
        dev = cluster.adopt(subprocess.Popen(
            [PROGRAM, "dev", "--port", str(ports[0])], cwd=self.folder, env=self.environment,
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, preexec_fn=die_with_the_tests))
        self.assertEqual(cluster.cairn("wait", "--leader").code, 0)
        self.cairn("put", "color", "green")
        self.cairn("dev", "stop")
        self.assertEqual(dev.wait(PATIENCE), 0)

        cluster.form()
        self.cairn("get", "color", code=3)
        self.assertIn("in use", self.cairn("dev", "--port", str(ports[0]), code=2).err)
