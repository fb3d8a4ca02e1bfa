"""`cairn crashtest`: the manual's examples, what each fault does, bad input and clean-up."""

import http.client
import json
import pathlib
import re
import shlex
import shutil
import signal
import socket
import subprocess
from xml.etree import ElementTree

from harness.case import ProcessTest
from harness.cluster import PATIENCE, run_cairn, wait_until
from harness.crashtest_case import CrashtestCase
from harness.etcd_port import EtcdPort, b64
from harness.ports import Ports
from harness.tools import python_with, require

GUIDE = pathlib.Path(__file__).resolve().parents[2] / "docs" / "use" / "recovery-tests.md"
# A shell function that returns once the node has that many waiting watches.
AWAIT_WATCHES = """await_watches() {
    until curl -s "$CAIRN_HTTP_URL/metrics" | grep -q "^cairn_watches $1$"; do sleep 0.05; done
}
"""


def without_times(text):
    """Also drops the client's own messages, which differ between its releases."""
    text = re.sub(r", after [\d.]+ s|(?m:^    \| (?!visits).*\n)", "", text)
    return re.sub(r" *[\d.]+ s\b", " T", text)


class CrashtestGuide(CrashtestCase):
    def setUp(self):
        super().setUp()
        require("etcdctl")
        blocks = re.findall(r"(?s)```\w+\n(.*?)```", GUIDE.read_text("utf-8"))
        self.buggy, session, self.fixed, _, self.suite, _, self.job = blocks[:7]
        command, self.shown = session.split("\n", 1)
        self.words = shlex.split(command.removeprefix("$ cairn crashtest"))

    def test_the_repeated_increment_is_found_and_can_be_reproduced(self):
        (self.folder / "visit.sh").write_text(self.buggy)
        process = self.start("exec sh visit.sh", "--jobs", "8")
        printed = process.communicate(timeout=5 * PATIENCE)[0]
        [root] = self.kept()
        printed = printed.replace("sh -c 'exec sh visit.sh'", "sh visit.sh")
        printed = without_times(printed)
        head, tail = without_times(re.sub(r"/tmp/[\w-]+", str(root), self.shown)).split("…\n")
        self.assertEqual((printed[:len(head)], printed[-len(tail):]), (head, tail))
        self.assertEqual(sorted(run.name for run in root.iterdir()), ["1-after", "1-timeout"])
        self.assertIn("client write 2: put", (root / "1-after" / "node.log").read_text())
        repeat = shlex.split(re.search("repeat it with: cairn crashtest (.*)", self.shown)[1])
        [point] = self.crashtest(3, "--json", *repeat).json["points"]
        self.assertIn('put "visits" = "2"',
                      run_cairn("inspect", point.pop("folder") + "/node1").text)
        self.assertGreater(point.pop("recovery_seconds"), 0)
        self.assertEqual(point, {"write": 1, "crash": "after", "request": 'put "visits"',
                                 "result": "failed", "exit_code": 1, "interventions": []})

    def test_the_fixed_script_passes_all_faults(self):
        (self.folder / "visit.sh").write_text(self.fixed)
        done = self.crashtest(0, "--faults", "all,kill", "--jobs", "9", *self.words)
        self.assertRegex(done.text, "slowest recovery took .*\n9 of 9 crash points passed\n")
        self.assertEqual(self.kept(), [])

    def test_the_ci_job_injects_faults_only_between_the_marks(self):
        (self.folder / "test_orders.py").write_text(self.suite)
        words = re.search("cairn crashtest (.*)", self.job)[1].replace(
            "pytest", f"{python_with('pytest')} -m pytest -p no:cacheprovider")
        self.crashtest(0, *words.split())
        cases = ElementTree.parse(self.folder / "crashtest.xml").iter("testcase")
        self.assertEqual([(case.get("name"), [child.tag for child in case]) for case in cases],
                         [(f'1:{fault} put "orders/17" after mark 1', ["system-out"])
                          for fault in ("before", "after", "timeout", "outage")] +
                         [(f"fault {fault}", ["skipped"])
                          for fault in ("kill", "rollback", "late", "overtake", "freeze")] +
                         [("calls outside --prefix or the marks", ["skipped"]),
                          ("not applicable to these calls", ["skipped"])])


class CrashtestFaults(CrashtestCase):
    def test_a_stale_read_sees_the_revision_before_the_last_change_of_its_own_keys(self):
        require("etcdctl")
        report = self.crashtest(0, "--json", "--faults", "stale,lease", "--", "sh", "-ec", """
            look() { etcdctl get k -w fields "$@" | grep -E '"(Revision|Value)"' | xargs; }
            look --consistency=s; etcdctl put k old; etcdctl put k new; look; look --rev 2
            etcdctl put other 1; etcdctl get never --consistency=s
            look --consistency=s >>seen""").json
        self.assertEqual(self.seen(),
                         2 * ["Revision : 4 Value : new"] + ["Revision : 2 Value : old"])
        self.assertEqual(([point["read"] for point in report["points"]], report["not_applicable"]),
                         ([5], ["lease"]))

    def test_a_transaction_of_serializable_gets_can_be_stale(self):
        require("curl")
        body = json.dumps({"success": [{"request_range": {"key": b64("k"), "serializable": True}}]})
        self.crashtest(0, "--faults", "stale", "--setup", "cairn put k old; cairn put k new", "--",
                       "sh", "-c", '{ curl "$ETCDCTL_ENDPOINTS/v3/kv/txn" -d "$0"; echo; } >>seen',
                       body)
        responses = [json.loads(line) for line in self.seen() if line]
        self.assertEqual(
            [(each["header"]["revision"], each["responses"][0]["response_range"]["kvs"][0]["value"])
             for each in responses], 2 * [("3", b64("new"))] + [("2", b64("old"))])

    def test_only_the_check_judges_an_outage(self):
        require("curl")
        command = ("--point", "1:outage", "--outage", "1h", "--", "sh", "-c",
                   'curl -f "$CAIRN_HTTP_URL/keys"')
        self.assertIn("the command must recover", self.crashtest(3, *command).text)
        self.assertIn("ok (exit 22; the check passed)",
                      self.crashtest(0, "--check", "cairn put k v", *command).text)
        self.crashtest(3, "--point", "1:before", "--check", "true", "--", "sh", "-c",
                       'curl -f "$CAIRN_HTTP_URL/put?key=k" -d v')

    def test_a_killed_command_loses_its_children_and_its_leases_at_once_or_later(self):
        self.crashtest(0, "--point", "3:kill", "--setup", "cairn put a 1 --ttl 1h", "--check",
                       "cairn get b || echo gone >>seen", "--settle", "1h", "--", "sh", "-c", """
                       trap 'echo terminated >>seen' TERM
                       if mkdir "$CAIRN_RUN_DIR/once"; then setsid --fork sleep 600
                         cairn put b 1 --ttl 1h; cairn put c 1; echo replied >>seen; fi
                       cairn get '' --prefix --keys-only | xargs >>seen""")
        self.assertEqual(self.seen(), ["a c", "gone", "a b c", "gone"])

    def test_a_held_write_outlasts_the_ports_timeout_and_finds_its_lease_gone(self):
        require("etcdctl")
        self.crashtest(0, "--point", "2:lease", "--settle", "5", "--", "sh", "-c", """
            lease=$(etcdctl lease grant 2 | cut -d' ' -f2); etcdctl lease keep-alive $lease &
            unset ETCDCTL_COMMAND_TIMEOUT
            etcdctl --command-timeout 60s put k v --lease $lease 2>&1 | tail -n 1 >>seen""")
        self.assertEqual(self.seen(), ["Error: etcdserver: requested lease not found"])

    def test_a_long_lease_is_revoked_and_the_report_says_so(self):
        done = self.crashtest(3, "--faults", "lease", "--settle", "0", "--check", "cairn get k",
                              "--", "cairn", "put", "k", "v", "--ttl", "1h")
        self.assertRegex(done.text, "(?s)held until the test revokes a lease of 3600 s ... FAILED.*"
                                    "-- the test revokes a lease .*-- lease .* ends")

    def test_a_lease_is_lost_at_its_first_keep_alive_even_if_the_command_ends_sooner(self):
        require("etcdctl")
        done = self.crashtest(3, "--point", "1:lease", "--call", "keep-alive", "--", "sh", "-c", """
            lease=$(etcdctl lease grant 15 | cut -d' ' -f2)
            etcdctl lease keep-alive --once $lease &
            mkdir once || { wait $!; exit; }
            until grep -q "keep-alive 1" "$CAIRN_RUN_DIR/../node.log"; do sleep 0.05; done""")
        self.assertIn("keep-alive 1: held until the test revokes a lease of 15 s", done.text)

    def test_the_check_alone_judges_a_run_in_which_a_lease_has_expired(self):
        script = """cairn put k v; mkdir once || mkdir twice && exit
                    cairn put held v --ttl 1s; while cairn get held; do sleep 0.1; done; exit 1"""
        done = self.crashtest(0, "--faults", "before", "--check", "true", "--", "sh", "-c", script)
        self.assertIn("ok (exit 1; the check passed)", done.text)

    def test_a_late_write_lands_before_the_next_and_an_overtaken_one_before_the_check(self):
        require("etcdctl")
        for fault in ("late", "overtake"):
            self.crashtest(0, "--endpoints", "3", "--point", f"1:{fault}", "--settle", "1h",
                           "--check", "cairn get k >>seen", "--", "sh", "-c", """
                unset ETCDCTL_COMMAND_TIMEOUT
                etcdctl --command-timeout 60s put k 1 2>&1 | tail -n 1 >>seen
                cairn get k || echo absent >>seen
                etcdctl put k 2 --prev-kv | xargs >>seen""")
        timed_out = ["Error: etcdserver: request timed out", "absent"]
        self.assertEqual(self.seen(), [*timed_out, "OK k 1", "2", *timed_out, "OK", "1"])

    def test_the_history_is_compacted_although_the_marks_end_at_once(self):
        require("etcdctl")
        self.crashtest(0, "--point", "2:compact", "--", "sh", "-c", """cd "$CAIRN_RUN_DIR"
            etcdctl put k 1; for i in 1 2; do etcdctl watch k --rev 2; done >events 2>&1 &
            until grep -q PUT events; do sleep 0.05; done
            cairn crashtest --begin; etcdctl put k 2; cairn crashtest --end
            until grep -q compacted events; do sleep 0.05; done; grep "no leader" events""")

    def test_the_store_returns_with_the_data_of_the_setup_and_then_empty(self):
        self.crashtest(0, "--point", "1:rollback", "--setup", "cairn put a 1", "--check",
                       "cairn put c 1; cairn get '' --prefix --keys-only | xargs >>seen",
                       "--", "cairn", "put", "b", "1")
        self.assertEqual(self.seen(), ["a c", "c"])

    def test_a_closed_watch_gives_no_points(self):
        require("etcdctl")
        require("curl")
        # The node counts a watch as open for 20 ms after its last call.
        report = self.crashtest(0, "--json", "--faults", "before,watch", "--setup", "cairn put k v",
                                "--", "sh", "-c", AWAIT_WATCHES + """
            etcdctl watch k --rev 2 &
            await_watches 1; kill $!; await_watches 0; sleep 0.02; cairn put k w""").json
        self.assertEqual(report["not_applicable"], ["watch"])

    def test_cairns_own_watch_survives_all_faults_of_watches(self):
        require("curl")
        done = self.crashtest(0, "--faults", "watch,compact,late-watch", "--settle", "0.4", "--",
                              "sh", "-c", AWAIT_WATCHES + """cd "$CAIRN_RUN_DIR";
            cairn watch "" --prefix >events &
            await_watches 1; cairn put k v
            until grep -q '"v"' events; do sleep 0.05; done; test "$(wc -l <events)" = 1""")
        self.assertEqual(done.text.count(" ... ok"), 3, done.text)


class CrashtestSuites(CrashtestCase):
    def requests(self, *words):
        points = self.crashtest(0, "--json", "--faults", "before", *words).json["points"]
        return [(point["write"], point["request"]) for point in points]

    def test_the_setup_the_check_and_other_prefixes_have_no_points(self):
        self.assertEqual(
            self.requests("--setup", "cairn put app/s 1", "--check", "cairn put app/c 1",
                          "--prefix", "app/", "--", "sh", "-ec",
                          "cairn put log 1; cairn put app/k 1; cairn del a --prefix"),
            [(1, 'put "app/k"'), (2, 'del "a"')])

    def test_a_fixed_port_replaces_the_variable(self):
        require("etcdctl")
        ports = Ports(1)
        self.addCleanup(ports.release)
        [port] = ports
        self.environment["ETCDCTL_ENDPOINTS"] = "http://127.0.0.1:1"
        script = f"until etcdctl --endpoints 127.0.0.1:{port} put k v; do sleep 0.2; done"
        self.assertEqual(self.requests("--etcd-port", str(port), "--", "sh", "-c", script),
                         [(1, 'put "k"')])

    def test_a_point_follows_its_call_when_the_order_changes(self):
        script = """exec 2>/dev/null
                    if mkdir once || mkdir twice; then cairn put a 1; cairn put b 1
                    else cairn put b 1; cairn put a 1; exit 1; fi"""
        done = self.crashtest(3, "--faults", "before", "--", "sh", "-c", script)
        self.assertRegex(done.text, '(?s)write 2, put "a": .*> .* write 2 +put "a".*'
                                    '--point 1:before --call \'put "a"\'.*> .* write 1 +put "b"')
        self.assertRegex(self.crashtest(
            3, "--point", "1:before", "--call", 'put "a"', "--", "sh", "-c", script).text,
            '> .* write 2 +put "a"')

    def test_a_random_key_is_found_among_the_writes_of_others(self):
        script = """echo >>runs; for i in $(seq $(wc -l <runs)); do cairn put noise 1; done
                    cairn put "app/$(mktemp -u XXXXXXXX)/state" v"""
        [(_, request)] = self.requests("--prefix", "app/", "--", "sh", "-c", script)
        self.assertRegex(request, r'put "app/\w+/state"')
        self.assertRegex(self.requests("--", "sh", "-c", script)[-1][1], r'put "app/\w+/state"')

    def test_calls_before_a_mark_do_not_move_its_points(self):
        script = """echo >>runs; for i in $(seq $(wc -l <runs)); do cairn put k 1; done
                    cairn crashtest --begin; cairn put k 2; cairn crashtest --end
                    test $(wc -l <runs) -lt 3"""
        done = self.crashtest(3, "--faults", "before", "--", "sh", "-c", script)
        self.assertRegex(done.text, '(?s)> [^\n]* put "k" = "2".* --mark 1 ')

    def test_of_many_calls_of_a_name_the_first_two_and_the_last_are_points(self):
        def writes(count, *words):
            script = f"yes 'put k v' | head -n {count} | cairn batch"
            return self.crashtest(0, "--json", "--faults", "before", "--jobs", "3", *words,
                                  "--", "sh", "-c", script).json

        self.assertEqual([point["write"] for point in writes(4)["points"]], [1, 2, 3, 4])
        report = writes(61, "--junit", "out.xml")
        self.assertEqual([point["write"] for point in report["points"]], [1, 2, 61])
        [omission] = report["left_out"]
        self.assertIn("--all-calls adds 58", omission)
        self.assertIn(omission, (self.folder / "out.xml").read_text())
        process = self.start("yes 'put k v' | head -n 61 | cairn batch", "--faults", "before",
                             "--all-calls")
        self.assertIn("; 61 crash points; ", process.stdout.readline())

    def test_a_fault_that_is_never_injected_fails_the_test(self):
        done = self.crashtest(3, "--faults", "before,outage", "--prefix", "k", "--", "sh", "-c",
                              "! mkdir once || cairn get k; cairn put other 1")
        self.assertIn("never injected: outage", done.err)
        self.assertNotIn("passed", done.text + done.err)

    def test_equal_failures_are_shown_once_and_fail_fast_stops_at_the_first(self):
        words = ("--faults", "before", "--", "sh", "-c",
                 "cairn put a 1; cairn put b 1; mkdir once || mkdir twice || ! echo wrong")
        done = self.crashtest(3, *words)
        self.assertEqual([done.text.count(each) for each in ("FAILED", "| wrong", "repeat it")],
                         [2, 1, 2])
        for name in ("once", "twice"):
            (self.folder / name).rmdir()
        report = self.crashtest(3, "--json", "--fail-fast", *words).json
        self.assertEqual(len(report["points"]), 1)
        self.assertIn("timeout", report["not_tried"])

    def test_a_write_of_only_some_runs_is_skipped(self):
        for first_run_only, each_run, code, result in (
                ("cairn put k v", "", 3, "not_reached"),
                ("cairn put schema 2", "", 3, "not_reached"),
                ("cairn put k w --if-absent", "", 0, "skipped"),
                ("cairn put schema 2", "cairn get key$$", 0, "skipped")):
            script = f"cairn put k v; ! mkdir once || {first_run_only}; {each_run or ':'}; exit 0"
            report = self.crashtest(code, "--json", "--faults", "before", "--", "sh", "-c", script)
            self.assertEqual([each["result"] for each in report.json["points"]], ["passed", result])
            (self.folder / "once").rmdir()

    def test_another_call_does_not_stand_in_for_a_missing_one(self):
        report = self.crashtest(3, "--json", "--faults", "before", "--", "sh", "-c",
                                "! mkdir once || cairn put schema 2; cairn put ready 1").json
        self.assertEqual([each["result"] for each in report["points"]], ["not_reached", "passed"])

    def test_marks_do_nothing_outside_a_crash_test(self):
        self.environment["CAIRN_RUN_DIR"] = str(self.folder)
        for mark in ("--begin", "--end"):
            self.assertEqual(self.crashtest(0, mark).text, "")

    def test_keys_and_output_stay_text_in_the_report_and_in_junit(self):
        text = "]]><&\x1b[2J\uffff"
        done = self.crashtest(3, "--junit", "out.xml", "--point", "1:before", "--", "sh", "-c",
                              r"""cairn put "$0" "$0"; printf '%s\377\0' "$0"; exit 1""", text)
        self.assertNotIn("\x1b", done.text)
        [suite] = ElementTree.parse(self.folder / "out.xml").getroot()
        self.assertIn("cairn put", suite.get("name"))
        self.assertEqual((suite.get("tests"), suite.get("failures")), ("1", "1"))
        self.assertIn("| ]]><&\\x1b[2J\ufffd\\xff\\x00", suite.find("testcase/failure").text)

    def test_a_posix_shell_repeats_the_command_with_the_same_words(self):
        words = ["", "it's \\ $HOME ä", "two\nlines\n", "\t\x1b[2J1\x7f\u009b\u200b'%\n"]
        done = self.crashtest(3, "--point", "1:before", "--", "false", *words)
        repeat = re.search(r"(?s)repeat it with: .*? -- false (.*')\n", done.text)[1]
        self.assertTrue(repeat.replace("\n", "").isprintable(), repeat)
        printed = subprocess.run(["sh", "-c", rf"printf '%s\0' {repeat}"], check=True,
                                 stdout=subprocess.PIPE).stdout
        self.assertEqual(printed.decode().split("\0")[:-1], words)


class CrashtestPoints(CrashtestCase):
    def test_an_http_client_gets_an_error_on_both_sides_of_the_commit(self):
        require("curl")
        self.crashtest(0, "--faults", "before,after", "--", "sh", "-c", """
            curl -f "$CAIRN_HTTP_URL/put?key=k" -d v && reply=ok || reply=error
            value=$(cairn get k); echo "$reply $? $value" >>seen""")
        self.assertEqual(self.seen(), ["ok 0 v", "ok 0 v", "error 3 ", "error 0 v", "error 0 v"])

    def test_cairns_client_writes_exactly_once_and_keys_stay_text(self):
        report = self.crashtest(0, "--json", "--faults", "before,after", "--", "sh", "-ec", """
            lease=$(cairn lease grant 1h); cairn lease keep-alive "${lease%% *}"
            cairn put "$0" v --if-absent; cairn get "$0"
            """, "\x1b\nclient write 9: x").json
        self.assertEqual([point["request"] for point in report["points"]],
                         2 * ["lease"] + 2 * [r'txn with put "\x1b\nclient write 9: x"'])
        self.assertEqual((report["ok"], report["writes"], report["sampled"]), (True, 2, False))
        self.assertEqual(list(self.folder.glob("state/cairn/clusters/*")), [])

    def test_many_writes_in_few_blocks_are_sampled(self):
        process = self.start("seq -f 'put k%g v' 298 | cairn batch", "--faults", "before,after")
        self.assertRegex(process.stdout.readline(),
                         "^298 writes, .*; 596 crash points; testing an even sample of 200; about ")
        for write in (1, 1, 4):
            self.assertRegex(process.stdout.readline(), f"^write {write}, put .* ok$")

    def test_a_point_that_is_not_reached_or_times_out_does_not_pass(self):
        done = self.crashtest(3, "--faults", "before,after", "--", "sh", "-c",
                              "! mkdir once || cairn put k v")
        self.assertEqual(done.text.count("NOT REACHED (exit 0 after 0 such calls)"), 2)
        done = self.crashtest(3, "--point", "1:after", "--timeout", "100ms", "--", "sleep", "600")
        self.assertRegex(done.text, "(?s)TIMED OUT.*--timeout 0.1 -- sleep 600")


class CrashtestMistakes(CrashtestCase):
    def test_bad_input_gets_a_message_and_leaves_nothing(self):
        port = self.enterContext(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        for words, message in (
                ("", "COMMAND"), ("-- ./missing", 'can\'t run "./missing"'),
                ("-- false", "fails even without"),
                ("-- setsid --fork sleep 600", "made no call"),
                ("--timeout 100ms -- sleep 600", "did not end"),
                ("--timeout 0 -- true", "not a valid timeout"),
                ("--faults before,lost -- true", 'there is no fault "lost"'),
                ("--faults '' -- true", "the value is empty"),
                ("--faults stale -- cairn put k v", "has no crash point"),
                ("--prefix other -- cairn put k v", 'under the prefix "other"'),
                ("--setup false -- true", "--setup fails (exit 1)"),
                ("--timeout 100ms --setup 'sleep 600' -- true", "--setup did not end"),
                ("--check false -- cairn put k v", "--check fails even without"),
                ("-- cairn crashtest --end", "marks out of order"),
                ("-- sh -c 'cairn crashtest --begin; cairn crashtest --begin'", "out of order"),
                ("--begin -- true", "excludes"),
                ("--junit missing/out.xml -- true", "missing/out.xml"),
                (f"--etcd-port {port} -- true", f"port {port} is in use"),
                (f"--etcd-port {port} --jobs 2 -- true", "can't share a port"),
                (f"--etcd-port {port} --endpoints 3 -- true", "names only one endpoint"),
                ("--endpoints 2 -- true", "--endpoints"),
                ("--faults late -- true", "late needs --endpoints 3"),
                ("--point 1:rollback -- true", "rollback needs --check"),
                ("--supervised -- true", "requires --service"),
                ("--point 1:before --process command -- true", "needs several --service"),
                ("--point 1:before --process 'service 3' --service a --service b -- true",
                 'there is no process "service 3"'),
                ("--service ./missing -- sleep 600", "--service exited with 127"),
                ("--service true -- sleep 600", "must run in the foreground"),
                ("--point 1:before --service false -- sleep 600", "--service exited with 1"),
                ("--service 'sleep 600' --timeout 100ms -- sleep 600", "has printed nothing"),
                *((f"--point '{point}' -- true", "not a crash point")
                  for point in ("2", "0:after", "1:x"))):
            done = self.crashtest(2, *shlex.split(words))
            self.assertIn(message, done.err)
            if kept := re.search(r"(?:is|are) in (\S*/cairn-crashtest-\w+)", done.err):
                shutil.rmtree(kept[1])
            self.assertEqual(self.kept(), [])
        done = self.crashtest(2, "--json", "--", "sh", "-c", "echo why >&2; exit 9")
        message = done.json["message"]
        self.assertEqual(pathlib.Path(message.split("its output is in ")[1]).read_text(), "why\n")

    def test_another_death_of_the_node_is_an_error(self):
        done = self.crashtest(1, "--", "sh", "-c", "cairn fault failProcess 1; sleep 600")
        self.assertIn("the node ended unexpectedly", done.err)

    def test_an_interrupted_test_stops_all_jobs_and_reports_no_pass(self):
        process = self.start("""cairn put k v; mkdir once || mkdir twice && exit
                             touch "run$$"; sleep 600""", "--jobs", "2", "--junit", "out.xml")
        wait_until("both points run", lambda: len(list(self.folder.glob("run*"))) == 2)
        process.terminate()
        self.assertEqual(process.wait(PATIENCE), -signal.SIGTERM)
        self.assertNotIn("passed", process.stdout.read())
        self.assertEqual(self.processes() + self.kept(), [])
        self.assertEqual(ElementTree.parse(self.folder / "out.xml").getroot().get("errors"), "1")

    def test_no_process_survives_a_signal(self):
        for number in (signal.SIGINT, signal.SIGKILL):
            process = self.start(
                f"trap '' INT TERM; setsid --fork sleep 600; touch {number.name}; sleep 600")
            wait_until("the command runs", (self.folder / number.name).exists)
            process.send_signal(number)
            self.assertEqual(process.wait(PATIENCE), -number)
            if number == signal.SIGINT:
                self.assertEqual(self.processes() + self.kept(), [])
            wait_until("all processes have ended", lambda: not self.processes())


class ClientFaults(ProcessTest):
    """The faults of the crash test that people can also inject by hand."""

    def watch(self, port):
        """Opens a watch at the etcd port, and returns the response after its first message."""
        connection = http.client.HTTPConnection("127.0.0.1", port.port, timeout=PATIENCE)
        self.addCleanup(connection.close)
        connection.request("POST", "/v3/watch", json.dumps({"create_request": {"key": b64("k")}}))
        response = connection.getresponse()
        self.assertTrue(json.loads(response.readline())["result"]["created"])
        return response

    def test_watches_break_and_connections_are_cut_but_the_node_serves_on(self):
        cluster = self.make_cluster(1, etcd=True)
        cluster.form()
        port = EtcdPort(cluster, 1)
        idle = [self.enterContext(socket.create_connection(("127.0.0.1", number), PATIENCE))
                for number in (cluster.client_port(1), port.port)]
        broken = self.watch(port)
        self.assertEqual(cluster.cairn("fault", "breakWatches", "1").code, 0)
        self.assertIn("the node does not answer", broken.read().decode())

        def working_watch():
            response = self.watch(port)
            self.assertEqual(cluster.cairn("put", "k", "v").code, 0)
            return "result" in json.loads(response.readline()) and response

        cut = wait_until("watches work again", working_watch)
        self.assertEqual(cluster.cairn("fault", "cutClients", "1").code, 0)
        self.assertRaises(http.client.IncompleteRead, cut.read)
        for connection in idle:
            while connection.recv(4096):  # The native port greets first. A timeout raises.
                pass
        self.assertEqual(cluster.cairn("get", "k").text, "v\n")
