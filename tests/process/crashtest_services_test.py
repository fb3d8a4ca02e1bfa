"""`cairn crashtest` with services, and with processes of other users."""

import os
import re
import shlex
import shutil
import signal
from xml.etree import ElementTree

from harness.cluster import PATIENCE, PROGRAM, wait_until
from harness.crashtest_case import CrashtestCase
from harness.tools import require


class CrashtestServices(CrashtestCase):
    # It counts its starts, registers, and serves $CAIRN_RUN_DIR.
    SERVICE = """echo start >>"$CAIRN_RUN_DIR/starts"; cairn put up yes || exit
        exec python3 -m http.server -b 127.0.0.1 -d "$CAIRN_RUN_DIR" $CAIRN_PORT_1"""
    ASK = "curl -sf 127.0.0.1:$CAIRN_PORT_1/starts"

    def setUp(self):
        super().setUp()
        require("curl")

    def test_kill_hits_the_service_which_restarts_and_lives_until_the_check_has_ended(self):
        self.crashtest(0, "--faults", "kill", "--service", self.SERVICE,
                       "--check", f'starts=$({self.ASK}) && echo $starts >>seen', "--", "sh", "-c",
                       f"echo command >>seen; until {self.ASK}; do sleep 0.1; done")
        self.assertEqual(self.seen(), 2 * ["command", "start"] + 2 * ["command"] + ["start start"])

    def test_a_restart_of_a_service_is_reported_and_needs_an_excuse(self):
        service = 'curl -sf "$CAIRN_HTTP_URL/put?key=up" -d yes && exec sleep 600'
        words = ("--settle", "1h", "--service", service, "--junit", "out.xml",
                 "--check", "cairn get up && ! mkdir $CAIRN_RUN_DIR/once", "--", "true")
        done = self.crashtest(3, "--point", "1:before", *words)
        self.assertRegex(done.text, r"(?s)FAILED \(a service exited\).*pass --supervised")
        log = self.crashtest(0, "--point", "1:before", "--supervised", *words).text
        self.assertIn("passed; the test intervened at 1 that passed", log)
        report = self.crashtest(3, "--point", "1:outage", "--call", 'put "up"', "--outage", "8s",
                                "--json", *words).text
        for text in (log, report, (self.folder / "out.xml").read_text()):
            self.assertRegex(text, r"service 1 exits with \d+, and the test starts it again")
            self.assertIn("the check fails, and the test repeats it", text)

    def test_a_service_may_exit_when_it_has_lost_its_lease(self):
        done = self.crashtest(0, "--point", "2:lease", "--settle", "0", "--service",
                              "cairn put up yes --ttl 1h && exec sleep 600", "--", "sh", "-c",
                              "until cairn get up; do sleep 0.1; done")
        self.assertIn("service 1 exits with", done.text)

    def test_a_point_repeats_the_call_of_its_own_service_whichever_service_is_first(self):
        # The services take turns at being first, and only the second one ignores an error.
        (self.folder / "racer.sh").write_text("""cd "$CAIRN_RUN_DIR"
            test $(($(cat turn) % 2)) = $1 || until test -e done$((1 - $1)); do sleep 0.05; done
            until curl -sf "$CAIRN_HTTP_URL/put?key=k" -d v; do
                test $1 = 0 || { touch lost; break; }; sleep 0.05; done
            touch done$1; exec sleep 600""")
        done = self.crashtest(
            3, "--json", "--junit", "out.xml", "--faults", "before",
            "--setup", "echo >>runs; wc -l <runs >$CAIRN_RUN_DIR/turn",
            "--service", "sh racer.sh 0", "--service", "sh racer.sh 1", "--", "sh", "-c",
            "cd $CAIRN_RUN_DIR; until test -e done0 -a -e done1; do sleep 0.05; done; ! rm lost")
        self.assertEqual([(point.get("process"), point["result"]) for point in done.json["points"]],
                         [("service 2", "failed"), ("service 1", "passed")])
        self.assertRegex(done.err, r'(?s)put "k" \(service 2\): request lost.*> .* s  service 2 ')
        self.assertIn("(service 1)", (self.folder / "out.xml").read_text())
        repeat = shlex.split(re.search("repeat it with: cairn crashtest (.*)", done.err)[1])
        for _ in range(2):
            self.assertIn("FAILED", self.crashtest(3, *repeat).text)
        # Without --process, the calls of all processes count.
        self.assertIn("--point 1:before --call 'put \"k\"' --process 'service 2'", self.crashtest(
            3, "--point", "2:before", *repeat[2:4], *repeat[6:]).text)

    def test_a_point_follows_services_that_swap_their_roles(self):
        service = 'test $(($(wc -l <runs) % 2)) != {} || cairn put k v; exec sleep 600'
        words = ("--setup", "echo >>runs", "--settle", "0.1", "--service", service.format(0),
                 "--service", service.format(1), "--", "sh", "-c",
                 "until cairn get k; do sleep 0.05; done")
        for options in (("--faults", "before"), ("--point", "1:before", "--process", "service 2")):
            [point] = self.crashtest(0, "--json", *options, *words).json["points"]
            self.assertEqual(point["interventions"], ["the test needs 2 runs to reach the point"])
        self.assertEqual(point["process"], "service 2")

    def test_a_fault_that_applies_only_to_the_later_service_follows_it(self):
        # Only the second grant happens while a lease exists. Service 1 is first in the baseline.
        service = """test $(($(wc -l <runs) > 2)) = {} || until test -e $CAIRN_RUN_DIR/1; do
            sleep 0.05; done; cairn lease grant 1h; cd $CAIRN_RUN_DIR; mkdir 1 || mkdir 2
            exec sleep 600"""
        [point] = self.crashtest(
            0, "--json", "--faults", "lease", "--settle", "0.1", "--setup", "echo >>runs",
            "--service", service.format(0), "--service", service.format(1), "--", "sh", "-c",
            "until test -e $CAIRN_RUN_DIR/2; do sleep 0.05; done").json["points"]
        self.assertEqual((point["result"], point["process"]), ("passed", "service 1"))

    def test_each_kind_of_call_names_its_process_even_from_an_orphan(self):
        require("etcdctl")
        service = """lease=$(etcdctl lease grant 600 | cut -d' ' -f2)
            etcdctl lease keep-alive --once $lease; etcdctl lock l true; cairn put a 1
            etcdctl watch a --rev 1 | { read -r _; touch watched; cat; }"""
        done = self.crashtest(
            3, "--point", "9:timeout", "--settle", "0", "--service", "sleep 600", "--service",
            f"setsid --fork sh -c {shlex.quote(service)}; sleep 600", "--", "sh", "-c",
            "until rm watched; do sleep 0.05; done; cairn get a")
        [log] = self.folder.glob("cairn-crashtest-*/*/calls.log")
        *calls, last = re.findall(r" s  (?!--)(.*)", log.read_text())
        self.assertRegex("".join(calls), "keep-alive.*txn.*put .*watch", done)
        self.assertEqual([call for call in calls if not call.startswith("service 2 ")], [])
        self.assertRegex(last, '^command .*get "a"')

    def test_another_user_gets_the_cluster_file_and_only_the_files_that_it_is_given(self):
        if os.getuid() != 0:
            self.skipTest("only root can change its user")
        self.folder.chmod(0o755)
        shutil.copy(PROGRAM, self.folder)  # Other users may have no access to the build.
        script = """as() { id=$1; shift; setpriv --reuid $id --regid $id --clear-groups "$@"; }
            as 60001 sh -ec 'export XDG_STATE_HOME=$CAIRN_RUN_DIR; echo x >$CAIRN_RUN_DIR/own
                ./cairn crashtest --begin; ./cairn put k v; ./cairn crashtest --end'
            cairn put unmarked v; cd "$CAIRN_RUN_DIR/.."
            for file in .. $(find .); do
                if as 60002 test -r $file -o -w $file; then echo $file; fi; done >>"$OLDPWD/seen"
            """
        report = self.crashtest(0, "--json", "--faults", "before", "--setup",
                                'chown 60001 "$CAIRN_RUN_DIR"', "--", "sh", "-ec", script).json
        self.assertEqual([point["request"] for point in report["points"]], ['put "k"'])
        self.assertEqual(self.seen(), 3 * ["./cluster.toml"])
        [point] = self.crashtest(3, "--json", "--point", "1:before", "--", "false").json["points"]
        self.assertEqual(os.stat(point["folder"]).st_mode & 0o777, 0o700)

    def test_the_check_waits_for_a_lease_that_is_no_longer_renewed(self):
        service = """lease=$(cairn lease grant 8s); lease=${lease%% *}
            cairn put up 1 --lease $lease; cairn lease keep-alive $lease
            touch renewed; exec sleep 600"""
        self.crashtest(0, "--point", "1:after", "--call", 'put "k"', "--service", service,
                       "--check", "cairn get up >>seen || echo gone >>seen", "--", "sh", "-c",
                       "until rm renewed; do sleep 0.1; done; cairn put k v")
        self.assertEqual(self.seen(), ["gone", "gone"])

    def test_a_service_that_ignores_sigterm_is_killed_and_that_is_no_pass(self):
        done = self.crashtest(2, "--timeout", "8s", "--service",
                              "trap '' TERM; cairn put k v; touch ready; sleep 600",
                              "--", "sh", "-c", "until rm ready; do sleep 0.05; done")
        self.assertIn("did not end within 8 s after SIGTERM", done.err)

    def test_a_service_that_no_point_would_test_is_refused(self):
        command = ("--", "cairn", "put", "k", "v")
        self.assertIn("passes without --service too",
                      self.crashtest(2, "--service", "sleep 600", *command).err)
        late = 'until test -e "$CAIRN_RUN_DIR/go"; do sleep 0.05; done; cairn put up 1; sleep 600'
        self.assertIn("no call of --service is a crash point", self.crashtest(
            2, "--service", late, "--check", 'touch "$CAIRN_RUN_DIR/go"; cairn get up',
            *command).err)

    def test_an_interruption_ends_a_service_that_ignores_sigterm_and_leaves_a_whole_report(self):
        for number in (signal.SIGINT, signal.SIGKILL):
            process = self.start("sleep 600", "--junit", "out.xml", "--service",
                                 f"trap '' TERM; touch {number.name}; sleep 600")
            wait_until("the service runs", (self.folder / number.name).exists)
            process.send_signal(number)
            self.assertEqual(process.wait(PATIENCE), -number)
            wait_until("all processes have ended", lambda: not self.processes())
            self.assertTrue(ElementTree.parse(self.folder / "out.xml").find(".//error").text)

    def test_a_signal_to_the_supervisor_of_one_service_ends_the_test(self):
        process = self.start("sleep 600", "--service", "sleep 600",
                             "--service", "kill $PPID; sleep 600")
        self.assertEqual(process.wait(PATIENCE), 1)
        self.assertIn("interrupted", process.stdout.read())
        self.assertEqual(self.processes(), [])

    def test_envtest_reaches_the_cluster_through_the_forwarder(self):
        require("etcdctl")
        self.crashtest(0, "--faults", "after", "--check", "cairn get k", "--", "sh", "-ec", """
            url=http://127.0.0.1:$CAIRN_PORT_1; unset ETCDCTL_ENDPOINTS; "$TEST_ASSET_ETCD" --help
            "$TEST_ASSET_ETCD" --advertise-client-urls=$url --data-dir=unused \\
                --listen-client-urls=$url --listen-peer-urls=http://localhost:0 &
            until curl -sf $url/health; do sleep 0.1; done
            "$TEST_ASSET_ETCD" --listen-client-urls=$url ||
                grep -q "another envtest" "$CAIRN_RUN_DIR/../output.log"
            until etcdctl --endpoints $url put k v; do sleep 0.1; done; kill $!""")
