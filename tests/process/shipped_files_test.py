"""Each file that the package ships is loaded by the tool that it is written for."""

import json
import os
import pathlib
import re
import subprocess
import tempfile
import urllib.request

from harness.case import ProcessTest
from harness.cluster import PATIENCE, run_cairn, wait_until
from harness.tools import require

DATA = pathlib.Path(__file__).resolve().parents[2] / "data"
ALERTS = DATA / "monitoring" / "alerts.yaml"

# For each alert, the samples that differ from those of a healthy node, in promtool's notation with
# one value a minute. The alert, and no other, must be firing after MINUTES.
MINUTES = 70
FAULTS = {
    "CairnHasNoMajority": {"cairn_has_quorum": "0"},
    "CairnNodeDown": {"up": "0"},
    "CairnNodeHangs": {"cairn_loop_stalled_seconds": "6"},
    "CairnNodeNotReady": {"cairn_ready": "0"},
    "CairnLinkStuck": {'cairn_peer_stuck{peer="2"}': "1"},
    "CairnChangeStaysOpen": {"cairn_member_change_open": "1"},
    "CairnNodeDoesNotJoin": {'cairn_members{role="joining"}': "1"},
    "CairnRemovedNodeRuns": {"cairn_is_removed": "1", "cairn_ready": "0",
                             'cairn_members{role="joining"}': "1"},
    "CairnFilesLost": {"cairn_files_lost": "1"},
    "CairnDiskFull": {"cairn_disk_full": "1"},
    "CairnClockSkew": {"cairn_clock_skew_seconds": "-60"},
    "CairnDiskNearlyFull": {"cairn_disk_free_bytes": "1000000000"},
    "CairnNoRoomForCheckpoints": {"cairn_live_bytes": "60000000000"},
    "CairnCheckpointFails": {"cairn_checkpoint_failures_total": "0+1"},
    "CairnPruningWaits": {"cairn_pruning_waits_seconds": "7300"},
    "CairnStateDiffered": {"cairn_state_differed": "1"},
    "CairnRepairsBase": {"cairn_lost_parts": "1"},
    "CairnRepairs": {"cairn_lost_slots": "1"},
    "CairnFoundDamage": {"cairn_quarantined": "0+1"},
    # promtool's clock starts at 0.
    "CairnCertificateExpiresSoon": {
        'cairn_certificate_expiry_timestamp_seconds{file="http_client_ca"}': "1700000"},
    "CairnCertificateExpiresNow": {
        'cairn_certificate_expiry_timestamp_seconds{file="http_cert"}': "60"},
    "CairnCertificateRejected": {"cairn_certificate_rejected": "1"},
    "CairnCannotProve": {"cairn_proofs_lost": "1"},
    "CairnStatesDiffer": {"cairn_proof_mismatches_total": "0+1",
                          "cairn_state_mismatches_total": "0+1"},
    "CairnStateNotCompared": {"cairn_state_comparison_age_seconds": "90000"},
    "CairnProofsLong": {"cairn_proof_key_changes": "500"},
    "CairnBackupOld": {"cairn_backup_age_seconds": "100000"},
    "CairnSlowDisk": {'cairn_sync_seconds_bucket{le="1.048576"}': "0+60",
                      'cairn_sync_seconds_bucket{le="+Inf"}': "0+60"},
    "CairnLeaderChangesOften": {"cairn_elections_won_total": "0+1"},
    "CairnClientIsDenied": {"cairn_denied_calls_total": "0+1"},
}
# These samples depend on the machine that runs the test.
HEALTHY = {"up": "1", "cairn_disk_free_bytes": "100000000000", "cairn_loop_stalled_seconds": "0"}

# Types each argument and a tab into an interactive zsh, and prints the completed lines.
ZSH_TYPIST = r"""
zmodload zsh/zpty
zpty shell zsh -f -i
zpty -w shell 'fpath=($PWD $fpath); autoload compinit; compinit -u -D; bindkey -e'
zpty -w shell 'keep() { print -r -- $BUFFER >>lines; BUFFER= }; zle -N keep; bindkey "^T" keep'
zpty -w shell 'finish() { print FINI""SHED }; print REA""DY'
zpty -r shell output '*READY*'
for line; do zpty -w -n shell $line$'\t\C-T'; done
zpty -w shell finish
zpty -r shell output '*FINISHED*'
zpty -d shell
print -r -- $output >screen
cat lines
"""


def rule_test(name, samples, firing):
    def series(sample):
        metric, _, labels = sample.rstrip("}").partition("{")
        return f'{metric}{{job="cairn",instance="node1",{labels}}}'

    return {
        "name": name,
        "interval": "1m",
        "input_series": [
            {"series": series(sample), "values": f"{value}{'' if '+' in value else '+0'}x{MINUTES}"}
            for sample, value in samples.items()],
        "promql_expr_test": [{
            "expr": 'group by (alertname) (ALERTS{alertstate="firing"})',
            "eval_time": f"{MINUTES}m",
            "exp_samples": [{"labels": f'{{alertname="{each}"}}', "value": 1} for each in firing]}],
    }


class ShippedFiles(ProcessTest):
    maxDiff = None

    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="cairn-shipped-")
        self.addCleanup(directory.cleanup)
        self.directory = pathlib.Path(directory.name)

    def tool(self, *words, text=""):
        require(words[0])
        return subprocess.run(words, cwd=self.directory, input=text, capture_output=True, text=True,
                              timeout=2 * PATIENCE, env={**os.environ, "LC_ALL": "C.UTF-8"})

    def must(self, *words, text=""):
        done = self.tool(*words, text=text)
        self.assertEqual(done.returncode, 0, f"{words}\n{done.stdout}{done.stderr}")
        return done

    def write_json(self, name, content):
        """JSON is valid YAML."""
        (self.directory / name).write_text(json.dumps(content), "utf-8")
        return name

    def metrics_of_a_healthy_node(self):
        url = f"http://127.0.0.1:{self.make_cluster(1, http=True).form().http_port(1)}/metrics"

        def ready():
            with urllib.request.urlopen(url, timeout=PATIENCE) as reply:
                text = reply.read().decode()
            return "\ncairn_ready 1\n" in text and text

        return wait_until("the node reports that it is ready", ready)

    def test_prometheus_loads_the_alerts_and_each_fires_for_its_fault_only(self):
        rules = ALERTS.read_text("utf-8")
        self.must("promtool", "check", "rules", ALERTS)
        self.assertCountEqual(re.findall(r"alert: (\w+)", rules), FAULTS)

        metrics = self.metrics_of_a_healthy_node()
        self.must("promtool", "check", "metrics", text=metrics)
        healthy = {sample: f"{float(value):f}"
                   for sample, name, value in re.findall(r"(?m)^((\w+)\S*) (\S+)$", metrics)
                   if name in rules} | HEALTHY
        tests = [rule_test("healthy", healthy, []),
                 rule_test("no node is scraped", {}, ["CairnHasNoMajority"]),
                 *(rule_test(name, healthy | fault, [name]) for name, fault in FAULTS.items())]
        # Every series is linear and only the last minute is checked, so a few evaluations suffice.
        suite = {"rule_files": [str(ALERTS)], "evaluation_interval": "10m", "tests": tests}
        self.must("promtool", "test", "rules", self.write_json("tests.yaml", suite))

    def test_prometheus_parses_the_queries_of_the_dashboard(self):
        dashboard = json.loads((DATA / "monitoring" / "dashboard.json").read_text("utf-8"))
        queries = [target["expr"].replace("$__rate_interval", "1m")
                   for panel in dashboard["panels"] for target in panel.get("targets", [])]
        self.assertGreater(len(queries), 20)
        rules = [{"record": f"query{i}", "expr": query} for i, query in enumerate(queries)]
        self.must("promtool", "check", "rules",
                  self.write_json("rules.yaml", {"groups": [{"name": "all", "rules": rules}]}))

    def complaints_of_systemd(self, units):
        """The exit code is 0 after a warning, so the output counts. cairn need not be installed."""
        done = self.tool("systemd-analyze", "verify", "--man=no", "--recursive-errors=no", *units)
        return [line for line in (done.stdout + done.stderr).splitlines()
                if not re.search(r"Command \S*cairn\S* is not executable: No such file", line)]

    def test_systemd_loads_every_unit(self):
        units = sorted((DATA / "systemd").glob("cairn*.*"))
        units = [unit for unit in units if "[Unit]" in unit.read_text("utf-8")]
        self.assertIn("cairn@.service", [unit.name for unit in units])
        self.assertEqual(self.complaints_of_systemd(units), [])

        misspelled = self.directory / "cairn@.service"
        misspelled.write_text((DATA / "systemd" / misspelled.name).read_text("utf-8")
                              .replace("RestartSec", "RestartSecs"), "utf-8")
        self.assertRegex("".join(self.complaints_of_systemd([misspelled])), "RestartSecs")

    def test_man_formats_every_page_without_a_warning(self):
        self.assertEqual(run_cairn("help", "--man", str(self.directory)).code, 0)
        pages = sorted(self.directory.glob("*.1"))
        self.assertGreater(len(pages), 20)
        for page in pages:
            done = self.must("env", "MANWIDTH=100",
                             require("man"), "--warnings", "--local-file", page)
            self.assertEqual(done.stderr, "", page.name)
            self.assertIn("SYNOPSIS", done.stdout, page.name)
        # whatis and apropos find a page by the line that lexgrog extracts.
        self.must("lexgrog", *pages)

    def test_zsh_completes_commands_options_and_values(self):
        script = run_cairn("help", "--completion", "zsh").text
        (self.directory / "_cairn").write_text(script, "utf-8")
        (self.directory / "my folder").mkdir()
        completed = {"cairn memb": "cairn member",
                     "cairn --json lease gr": "cairn --json lease grant",
                     "cairn help member rem": "cairn help member remove",
                     "cairn set k v --tt": "cairn set k v --ttl=",
                     "cairn server 1 --log j": "cairn server 1 --log json",
                     "cairn server 1 --data m": r"cairn server 1 --data my\ folder/"}
        # zsh parses the options of a command only when it completes one of them.
        for function in re.findall(r"(?m)^_(cairn_(?!help)\S+)\(\) \{$", script):
            command = function.replace("_", " ")
            completed[f"{command} --hel"] = f"{command} --help"
        self.assertGreater(len(completed), 40)
        done = self.must("env", "TERM=xterm", require("zsh"), "-f", "-c", ZSH_TYPIST, "zsh",
                         *completed)
        self.assertEqual(list(map(str.rstrip, done.stdout.splitlines())), list(completed.values()))
        self.assertNotRegex((self.directory / "screen").read_text("utf-8", "replace"),
                            r"_arguments:|_describe:|_cairn\w*:\d")

    def test_cairn_loads_the_example_of_a_cluster_file(self):
        copy = self.directory / "cluster.toml"
        copy.write_bytes((DATA / "cluster.toml").read_bytes())
        done = run_cairn("keys", "init", "--config", str(copy))
        self.assertEqual(done.code, 0, done)
