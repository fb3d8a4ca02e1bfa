"""Proof commands fail if they can't vouch for a result, and destroy and disclose nothing."""

import os
import pathlib
import resource
import subprocess
import tempfile
import urllib.request

from harness.case import ProcessTest
from harness.cluster import COMMAND_TIMEOUT, PROGRAM, clean_environment, run_cairn
from harness.verifiers import results_of_all

AUDIT = ("--after", "start", "--prefix", "log/", "--append-only")


class SafeProofs(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(1, http=True).form()
        self.folder = self.cluster.directory
        self.environment = clean_environment(
            CAIRN_CONFIG=self.cluster.config, CAIRN_TIMEOUT=COMMAND_TIMEOUT,
            XDG_STATE_HOME=self.folder / "state")
        self.key = self.cairn("key").text.strip()

    def cairn(self, *words, code=0, stdin=b"", **variables):
        done = run_cairn(*words, cwd=self.folder, environment=self.environment | variables,
                         stdin=stdin)
        self.assertEqual(done.code, code, done)
        return done

    def verify(self, *words, code=0):
        return self.cairn("prove", "verify", "--cluster-key", self.key, *words, code=code)

    def all_verify(self, code, phrase, *words):
        results = results_of_all(list(words), self.key, self.folder)
        for got, output in results:
            self.assertEqual((got, phrase in output), (code, True), output)
        return [output for _, output in results]

    def audit(self, name, after, *words, code=0):
        return self.cairn("history", "log/", "--prefix", "--proof", name, "--after", after, *words,
                          code=code)

    def test_a_proof_from_before_a_delete_is_not_the_newest_under_a_later_head(self):
        self.cluster.put("admin", "yes")
        self.cairn("get", "admin", "--proof", "old")
        self.cairn("del", "admin")
        self.cairn("head", "-o", "head")
        self.all_verify(6, "older than the known head", "old", "--head", "head", "--newest")
        self.verify("old", "--newest")

    def test_an_old_audit_holds_beside_a_remembered_head_with_newer_keys(self):
        self.cairn("head", "-o", "start")
        self.cluster.put("log/1", "v")
        self.audit("jan", "start")
        self.cluster.add(2)
        self.cairn("head")
        self.assertIn("its keys were retired", self.verify("jan", *AUDIT, "--newest").text)
        self.verify("jan", "--append-only")
        self.verify("jan", "--newest", code=6)

    def test_a_proof_that_ends_before_a_delete_is_not_append_only(self):
        at = str(self.cluster.put("log/1", "v")["revision"])
        self.cairn("del", "log/1")
        self.cairn("history", "log/", "--prefix", "--at", at, "--proof", "short")
        self.all_verify(6, f"pass --at {at}", "short", "--append-only")
        self.all_verify(0, "as of the past revision", "short", "--append-only", "--at", at)

    def test_a_file_from_a_restored_backup_starts_no_audit_unless_its_recovery_is_accepted(self):
        self.cairn("backup", "backup")
        made = self.cairn("restore", "backup", "--out", "restored", "--json").json
        accept = ("--accept-recovery", made["accept_recovery"])
        self.cluster.kill()
        self.cluster[1].data.rename(self.folder / "true")
        self.cluster.take_directories(self.folder / "restored")
        self.cluster.start()
        self.cluster.put("admin", "mallory")
        self.cairn("head", "-o", "start", *accept)
        self.cairn("get", "admin", "--proof", "false", "--after", "start")
        self.all_verify(6, made["accept_recovery"], "false", "--after", "start")
        self.all_verify(0, "holds", "false", "--after", "start", *accept)
        self.cairn("head", "--after", "start", code=6, XDG_STATE_HOME=os.devnull)
        # The remembered key comes with the recoveries that this user has accepted.
        self.cairn("backup", "later")
        self.assertTrue(self.cairn("verify", "later", "--json").json["key_given"])

    def test_show_gives_no_verdict(self):
        self.cairn("put", "k", "v", "--receipt", "receipt")
        for options in ((), ("--json",)):
            shown = self.cairn("prove", "show", "receipt", *options)
            self.assertNotIn("holds", shown.text)
            self.assertIn("is not verified", shown.text)
        self.assertFalse(shown.json["verified"])
        self.assertTrue(self.verify("receipt", "--json").json["verified"])

    def test_the_backup_of_another_cluster_fails_against_the_remembered_key(self):
        other = self.make_cluster(1).form()
        self.assertEqual(other.cairn("backup", self.folder / "other").code, 0)
        self.cairn("backup", "own", "--cluster-key", self.key)
        for command in (("verify",), ("backup", "verify"), ("restore", "--out", "restored")):
            self.assertIn("of another cluster", self.cairn(*command, "other", code=6).err)
            self.cairn(*command, "other", "--cluster-key", "", code=2)
            self.cairn(*command, "other", code=2, CAIRN_CLUSTER_KEY="")
            self.assertTrue(self.cairn(*command, "own", "--json").json["key_given"])
        self.cairn("verify", "other", "--cluster-key", other.cairn("key").text.strip())

    def test_an_audit_job_that_runs_again_or_twice_breaks_no_verdict(self):
        self.cairn("head", "-o", "start")
        for number, (name, after) in enumerate(
                (("1", "start"), ("2a", "1"), ("2b", "1"), ("3", "2b"))):
            self.cluster.put(f"log/{number}", "v")
            self.audit(name, after)
        self.audit("2b", "1", code=2)
        self.cairn("head", "-o", "start", code=2)
        for output in self.all_verify(0, "holds, in 4 parts", "1", "2a", "2b", "3", *AUDIT)[:2]:
            first = output.splitlines()[0]
            self.assertEqual(sorted(first.removeprefix("the audit of ").split(" holds")[0]
                                    .split(", ")), ["1", "2a", "2b", "3"])
        for words in (("3", "--after", "2b"), ("3",), ("1", "3", "--after", "start")):
            for output in self.all_verify(6, "", *words, "--append-only"):
                self.assertNotIn("--accept-gap", output)

    def test_no_proof_replaces_a_file(self):
        self.cluster.put("log/1", "v")
        self.cairn("backup", "backup")
        self.cairn("history", "log/", "--prefix", "--proof", "changes")
        self.cairn("prune", "--yes")
        self.cluster.put("log/2", "v")
        for name in ("backup", "changes"):
            before = (self.folder / name).read_bytes()
            for command in ("head -o", "get log/1 --proof", "receipt --of log/2 -o",
                            "put k v --receipt", "history log/ --prefix --proof"):
                self.assertIn("replaces no file", self.cairn(*command.split(), name, code=2).err)
            self.assertEqual((self.folder / name).read_bytes(), before)
        self.assertIsNone(self.cluster.get("k"))
        (self.folder / "from-mktemp").touch()
        self.cairn("head", "-o", "from-mktemp")

    def test_an_empty_name_for_a_receipt_or_a_head_is_refused(self):
        self.cluster.put("old", "v")
        for command in ("put k v --receipt", "receipt --of old -o", "head -o"):
            self.cairn(*command.split(), "", code=2)
        self.assertIsNone(self.cluster.get("k"))

    def test_the_receipt_of_a_key_has_only_the_hashes_of_other_values(self):
        def over_http(name, query):
            url = f"http://127.0.0.1:{self.cluster.http_port(1)}/receipt?key=mine{query}"
            (self.folder / name).write_bytes(urllib.request.urlopen(url).read())

        (self.folder / "value").write_text("public")
        self.cairn("txn", stdin=b"\nput mine public\nput theirs SECRET\n")
        self.cairn("receipt", "--of", "mine", "-o", "command")
        self.cairn("receipt", "--of", "mine", "-o", "whole-command", "--whole-request")
        over_http("http", "")
        over_http("whole-http", "&whole_request=1")
        for name in ("command", "http", "whole-command", "whole-http"):
            for output in self.all_verify(0, "holds", name, "--key", "mine", "--value", "value"):
                self.assertEqual("SECRET" in output, name.startswith("whole"), output)
        refused = self.cairn("receipt", "--of", "mine", "--no-outcome", code=2)
        self.assertIn("--whole-request", refused.err)

        self.cairn("cas", "theirs", "SECRET", "changed")
        self.cairn("put", "alone", "shown", "--if-absent")
        for key in ("theirs", "alone"):
            self.cairn("receipt", "--of", key, "-o", key)
        self.assertNotIn("SECRET", self.verify("theirs").text)
        self.assertIn('"shown"', self.verify("alone").text)

    def test_a_receipt_without_its_outcome_is_saved_and_fails(self):
        keys = "".join(f"put {number:k<4096} v\n" for number in range(127))
        self.cairn("txn", stdin=f"\nput first v\n{keys}".encode())
        words = ("receipt", "--of", "first", "--whole-request", "-o")
        self.assertIn("does not show the request's outcome", self.cairn(*words, "a", code=8).err)
        self.verify("a")
        self.cairn(*words, "b", "--no-outcome")


class LargeText(ProcessTest):
    def test_it_is_refused_without_being_held_in_memory(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, line in (("text", "x" * 99), ("headers", "c2sp.org/tlog-proof@v1")):
            with (folder / name).open("w") as file:
                for _ in range(100):
                    file.write(f"{line}\n" * (1_000_000 // len(line)))
            for words in ((name,), (name, "--after", name), (name, "--head", name)):
                with subprocess.Popen(
                        [PROGRAM, "prove", "verify", *words, "--cluster-key", "cairn/" + "0" * 64],
                        cwd=folder, env=clean_environment(), stderr=subprocess.DEVNULL) as process:
                    _, status, usage = os.wait4(process.pid, 0)
                self.assertEqual(os.waitstatus_to_exitcode(status), 6)
                # The peak includes the memory of this process at the fork.
                own = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
                self.assertLess(usage.ru_maxrss, max(own, 100_000) + 50_000, words)
