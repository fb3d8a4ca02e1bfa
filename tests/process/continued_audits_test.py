"""Real clusters give proofs that continue the file that an auditor has kept."""

import shutil
import urllib.request

from harness.case import ProcessTest
from harness.cluster import COMMAND_TIMEOUT, clean_environment, run_cairn, wait_until
from harness.load import Shell
from harness.verifiers import ROOT, results_of_all

DEMANDS = ("--prefix", "log/", "--append-only", "--newest", "--max-age", "3600")


class StoredAudit(ProcessTest):
    def test_the_first_audit_with_several_parts_in_one_file_holds(self) -> None:
        folder = ROOT / "tests/upgrade/audit"
        words = ["month-1.proof", "month-2.proof", "receipt.proof", "--after", "start.proof"]
        for code, output in results_of_all(words, (folder / "cluster-key.txt").read_text(), folder):
            self.assertEqual((code, "holds, in 3 parts\n" in output), (0, True), output)
            self.assertIn('put "log/3" = "third"', output)


class ContinuedAudits(ProcessTest):
    def start(self, nodes: int, **options: bool) -> None:
        self.cluster = self.make_cluster(nodes, **options).form()
        self.folder = self.cluster.directory
        self.key = self.cairn("key").strip()
        self.cairn("head", "-o", "start")

    def cairn(self, *words: str, code: int = 0, stdin: bytes = b"") -> str:
        environment = clean_environment(CAIRN_CONFIG=self.cluster.config,
                                        CAIRN_TIMEOUT=COMMAND_TIMEOUT,
                                        XDG_STATE_HOME=self.folder / "state")
        done = run_cairn(*words, cwd=self.folder, environment=environment, stdin=stdin)
        self.assertEqual(done.code, code, done)
        return str(done.err if code else done.text)

    def audit(self, name: str, after: str, *words: str, code: int = 0) -> str:
        return self.cairn("history", "log/", "--prefix", "--proof", name, "--after", after, *words,
                          code=code)

    def verify(self, code: int, phrase: str, *words: str) -> None:
        for got, output in results_of_all(list(words), self.key, self.folder):
            self.assertEqual((got, phrase in output), (code, True), output[:2000])

    def test_the_months_verify_together_after_prunes_and_changes_of_members(self) -> None:
        self.start(1)
        for number in range(3):
            self.cairn("put", f"log/{number}", "-", stdin=b"v" * 800_000)
        self.audit("jan", "start")
        self.assertEqual(list(self.folder.glob("jan.*")), [])
        self.assertIn("  part     jan", self.cairn("prove", "show", "jan"))
        self.assertIn("another file", self.audit("jan", "jan", code=2))
        self.cairn("prune", "--yes")
        self.cluster.add(2)
        self.cluster.add(3)
        self.audit("quiet", "jan")
        self.cluster.remove(1)
        self.cairn("put", "log/1", "again")
        self.audit("feb", "quiet")
        self.cairn("prune", "--yes")
        months = ["feb", "jan", "quiet", "--after", "start", *DEMANDS]
        self.verify(6, 'the key "log/1" was overwritten at revision 5', *months)
        months += ["--accept-change", "5:log/1"]
        self.verify(0, "holds, in 5 parts; accepted overwrites and deletes: 1\n", *months)
        self.verify(0, "trusting a majority of nodes 2 and 3", "feb", "--after", "feb")

        self.cairn("put", "log/0", "unseen")
        self.cairn("prune", "--yes")
        self.assertRegex(self.audit("mar", "feb", code=3),
                         "revision 7 are pruned.* --from.* a gap from revision 6 on.* --accept-gap")
        self.assertFalse((self.folder / "mar").exists())
        self.audit("mar", "feb", "--from", "7")
        self.verify(6, "--accept-gap 6-6", "mar", *months)
        self.verify(0, "; no proof shows the revisions 6 to 6;", "mar", *months, "--accept-gap=6-6")

    def test_no_command_with_after_replaces_a_month(self) -> None:
        self.start(1)
        self.cluster.put("log/1", "v")
        self.audit("jan", "start")
        self.cluster.put("log/2", "v")
        self.audit("feb", "jan")
        month = (self.folder / "jan").read_bytes()
        for command in ("head -o", "get log/1 --proof", "receipt --of log/1 -o",
                        "put k v --receipt", "history log/ --prefix --proof",
                        "history log/1 --proof"):
            self.assertIn("name another file",
                          self.cairn(*command.split(), "jan", "--after", "feb", code=2))
        self.assertEqual((self.folder / "jan").read_bytes(), month)
        self.cairn("get", "k", code=3)
        quiet = self.cluster.cairn("history", "log/", "--prefix", "--proof", self.folder / "quiet",
                                   "--after", self.folder / "feb")
        self.assertIn("the proof for revision 3 is in", quiet.err)

    def test_each_kind_of_proof_continues_a_kept_file(self) -> None:
        self.start(3, http=True)
        self.cairn("put", "k", "v", "--receipt", "put", "--after", "start")
        self.cairn("get", "k", "--proof", "get", "--after", "put")
        self.cairn("receipt", "--of", "k", "-o", "old")
        self.cluster.put("other", "v")
        self.cairn("head", "-o", "head", "--after", "get")
        self.cairn("receipt", "refresh", "old", "--after", "head")
        size = self.cluster.cairn("prove", "show", self.folder / "start", "--json").json["size"]
        paths = {"a": "/head?", "b": "/receipt?key=k&", "c": "/proof?key=k&"}
        for name, path in paths.items():
            url = f"http://127.0.0.1:{self.cluster.http_port(2)}{path}after={size}"
            (self.folder / name).write_bytes(urllib.request.urlopen(url).read())
            self.verify(0, "holds\n", name, "--after", "start")
        self.verify(0, "holds\n", "old", "head", "get", "put", "--after", "start")
        self.verify(6, "older than", "put", "--after", "head")

    def test_old_directories_cannot_prove_another_history(self) -> None:
        self.start(1)
        self.cluster.stop()
        shutil.copytree(self.cluster[1].data, self.folder / "earlier")
        self.cluster.start()
        for number in range(5):
            self.cluster.put(f"log/{number}", "denied")
        self.audit("jan", "start")
        self.cluster.stop()
        shutil.rmtree(self.cluster[1].data)
        (self.folder / "earlier").rename(self.cluster[1].data)
        self.cluster.start()
        self.cluster.put("log/0", "granted")
        self.assertIn("has lost or withholds blocks", self.audit("feb", "jan", code=6))
        for number in range(10):
            self.cluster.put(f"log/{number}", "granted")
        self.assertIn("somebody rewrote", self.audit("feb", "jan", code=6))
        self.cairn("get", "log/0", "--proof", "granted")
        self.verify(0, "holds; it is not tied to the known head", "granted", "--head", "jan")
        self.verify(6, "not made after", "granted", "--after", "jan")

    def test_a_path_that_was_dropped_is_named_in_each_later_verdict(self) -> None:
        self.start(1)
        self.cairn("retain", "all", "--drop-hashes")
        shell = Shell(self.cluster, 1, timeout=60)
        self.addCleanup(shell.close)
        while shell.ask("put other value")["slot"] < 300:
            pass
        self.cairn("head", "-o", "kept")
        size = str(self.cluster.cairn("prove", "show", self.folder / "kept", "--json").json["size"])
        while shell.ask("put other value")["slot"] < 600:
            pass
        self.cairn("prune", "--yes")
        wait_until("the hashes are dropped",
                   lambda: self.cluster.cairn("head", "--since", size).code == 3)
        self.assertIn(f"--accept-unlinked {size}", self.audit("jan", "kept", code=6))
        self.audit("jan", "kept", "--accept-unlinked", size)
        self.cluster.put("log/1", "v")
        self.audit("feb", "jan")
        self.verify(6, "no path from the head", "jan", "feb", "--after", "kept")
        self.verify(0, f"in 2 parts; it is not tied to the head of {size} blocks\n", "jan", "feb",
                    "--after", "kept", "--accept-unlinked", size)
