"""All verifiers give an auditor the same answers, and the guide's examples run as written."""

import os
import pathlib
import re
import resource
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "proofs"))

import audits  # noqa: E402
from statements import changes  # noqa: E402
from harness.case import ProcessTest  # noqa: E402
from harness.cluster import PATIENCE, PROGRAM, clean_environment, run_cairn  # noqa: E402
from process.manual_test import page, section  # noqa: E402
from harness.verifiers import (  # noqa: E402
    javascript_results, python_results, python_verifier, results_of_all)


class AuditorsDemands(ProcessTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.key, cls.cases = audits.write(cls.folder)
        cls.commands = [words for words, _, _ in cls.cases]

    def setUp(self):
        self.options = {"cwd": self.folder, "env": clean_environment(CAIRN_CLUSTER_KEY=self.key)}

    def cairn(self, words):
        if "--continues" in words:
            words = ["head", "check", words[2], words[0], *words[4:]]
        else:
            words = ["prove", "verify", *words]
        done = run_cairn(*words, cwd=self.folder, environment=self.options["env"])
        return done.code, done.text + done.err

    def check(self, results, not_found=3):
        for (words, code, phrase), (got, output) in zip(self.cases, results, strict=True):
            with self.subTest(" ".join(words)):
                self.assertEqual(got, not_found if code == 3 else code, output)
                self.assertIn(phrase, output)

    def test_cairn_gives_each_verdict(self):
        self.check(map(self.cairn, self.commands))

    def test_python_gives_each_verdict(self):
        self.check(python_results(self.commands, **self.options))

    def test_javascript_gives_each_verdict(self):
        self.check(javascript_results(self.commands, **self.options), not_found=6)

    def test_no_demand_is_ignored_because_it_is_empty_or_repeated(self):
        met = {"--key": "k1", "--value": "v", "--head": "head", "--slot": "39", "--prefix": "k",
               "--max-age": "9999999999"}
        whole = ["whole", *(word for pair in met.items() for word in pair)]
        commands = [whole, *([*whole, name, value + "0"] for name, value in met.items())]
        commands += [["whole", "--key", "k1", name, ""]
                     for name in ("--value", "--head", "--absent", "--slot", "--max-age")]
        for results in (python_results(commands, **self.options), list(map(self.cairn, commands))):
            self.assertEqual([code for code, _ in results], [0] + [2] * 11, results)

    def test_python_refuses_many_oversized_files_in_bounded_memory(self):
        (self.folder / "sparse").touch()
        os.truncate(self.folder / "sparse", 1 << 32)
        ((code, output),) = python_results(
            [["sparse"] * 30], **self.options,
            preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_DATA, (200 << 20,) * 2))
        self.assertEqual((code, output.count("larger than any proof")), (6, 30), output)

    def test_the_memory_of_cairn_is_linear_in_the_parts(self):
        part = audits.History({}).prove(9, changes((), rest=(2, 0)))
        (self.folder / "part").write_text(part, "utf-8")

        def peak_kib(count):
            with subprocess.Popen([PROGRAM, "prove", "verify", *["part"] * count], **self.options,
                                  stderr=subprocess.PIPE) as process:
                self.assertIn(b"given twice", process.stderr.read())
                return os.wait4(process.pid, 0)[2].ru_maxrss

        # A copy of the group for each part would take four times as much for twice the parts.
        first, second, third = map(peak_kib, (2, 3000, 6000))
        self.assertLess(third - first, 2.5 * (second - first) + 30_000)


def run_section(test, cluster, heading, between="\n"):
    """Runs the commands of a section of the guide in one shell, and returns its result."""
    script = between.join(re.findall(r"(?m)^    \$ (.*)", section(page("use/proofs.md"), heading)))
    test.assertTrue(script)
    environment = clean_environment(
        PATH=f"{pathlib.Path(PROGRAM).parent}:{os.environ['PATH']}", CAIRN_CONFIG=cluster.config,
        CAIRN_TIMEOUT=30, ETCDCTL_ENDPOINTS=f"127.0.0.1:{cluster.etcd_port(1)}",
        ETCDCTL_COMMAND_TIMEOUT="60s", ETCDCTL_DIAL_TIMEOUT="60s")
    return run_cairn("-eo", "pipefail", "-c", script, program="bash", cwd=cluster.directory,
                     environment=environment, patience=3 * PATIENCE)


def run_story(test):
    """Runs the guide's first section. Returns the cluster, and what the auditor must read.
    Another client writes before each command."""
    cluster, heading = test.make_cluster(3, etcd=True), "Show that no record was removed"
    test.assertEqual(cluster.cairn("keys", "init").code, 0)
    done = run_section(test, cluster.form(), heading, "\ncairn put heartbeat 1\n")
    shown = re.search("the key .* at revision ", section(page("use/proofs.md"), heading))[0]
    finding = shown + "".join(re.findall(r"deleted at revision (\d+)", done.err))
    test.assertIn("the audit of month-1.proof, month-2.proof: ", done.err)
    test.assertEqual((done.code, finding in done.err), (6, True), done)
    return cluster, finding


class GuideOnProofs(ProcessTest):
    def test_the_auditor_sees_that_an_admin_deleted_a_record(self):
        cluster, finding = run_story(self)
        key = cluster.cairn("key").text.strip()
        months = ["month-1.proof", "month-2.proof", "--after", "start.proof", "--append-only"]
        done = subprocess.run(
            [*python_verifier(), *months, "--cluster-key", key], cwd=cluster.directory,
            capture_output=True, text=True)
        self.assertIn(f"the audit of month-1.proof, month-2.proof: {finding}", done.stderr)
        accept = ["--accept-change", f"{finding.split()[-1]}:log/2"]
        for code, output in results_of_all([*months, *accept], key, cluster.directory):
            self.assertEqual(code, 0, output)

    def test_an_erased_record_leaves_its_proof_valid(self):
        cluster = self.make_cluster(1, etcd=True).form()
        done = run_section(self, cluster, "Keep records erasable")
        self.assertEqual((done.code, done.text.count("record.proof holds")), (0, 2), done)
        self.assertNotIn("Alice", done.text + str(cluster.chain(1)))
