"""An auditor opens verify.html from the disk, and a user gets a receipt on a node's page.

    tests/acceptance/verifier.py                  part of scripts/acceptance.sh
    tests/acceptance/verifier.py --pictures DIR   also leaves screenshots in the folder

packages: chromium chromium-driver etcd-client
"""

import pathlib
import re
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE / "browser"), str(HERE.parent), str(HERE.parent / "proofs")]

import adversary  # noqa: E402
import attacks  # noqa: E402
import audits  # noqa: E402
import verifier_case  # noqa: E402
from process import adversary_test  # noqa: E402
from process.audits_test import run_story  # noqa: E402
from chain import Chain  # noqa: E402
from harness.cluster import wait_until  # noqa: E402
from harness.ports import Ports  # noqa: E402
from webdriver import Browser  # noqa: E402

MARKUP = "<img src=x onerror=alert(1)>"
FIELDS = {"max-age": "[name=maxAge]", "append-only": "[name=appendOnly]", "key": "[name=key]"}
# The form's sentences for those that name an option of the commands.
ADVICE = ((r"add --accept-(gap|unlinked) (.*)", r"enter \2 under"),
          ("get a new proof with --after", "ask for a new proof that is made after"),
          ("as --after", "as “First head”"),
          (r"with --from (\d+), and verify it with --accept-gap",
           r"from revision \1 on, and enter"))


class InTheBrowser(verifier_case.AuditorsForm):
    def setUp(self):
        ports = Ports(1)
        self.addCleanup(ports.release)
        self.browser = self.enterContext(Browser(ports[0]))
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def ask(self, key, words):
        """Fills the page in with the arguments of cairn_verify.py, and returns the exit code."""
        self.browser.open(verifier_case.PAGE)
        files, words, fill = [], iter(words), "document.querySelector(arguments[0])"
        self.browser.run(f"{fill}.value = arguments[1]", "#key", key)
        for word in words:
            selector = FIELDS.get(word[2:], f"#{word[2:]}, fieldset [name={word[2:]}]")
            if not word.startswith("--"):
                files.append(str(self.folder / word))
            elif word in ("--newest", "--append-only", "--continues"):
                self.click(selector)
            elif word in ("--head", "--after", "--value"):
                self.pick(f"#{word[2:]}", next(words))
            else:
                end = "\n" if word.startswith("--accept") else ""
                self.browser.run(f"{fill}.value += arguments[1]", selector, next(words) + end)
        self.browser.type("#files", "\n".join(files))
        classes = self.classes()
        return 6 if "fails" in classes else 2 if "" in classes else 0

    def classes(self) -> list[str]:
        return list(self.browser.wait("a verdict", """
            return [...document.querySelectorAll('section')].map((one) => one.className)"""))

    def test_the_page_refuses_the_forgeries_of_the_adversary(self) -> None:
        stride = adversary_test.Adversary.stride
        for number, audit in enumerate(list(adversary.audits())[::stride]):
            words, expected = adversary_test.write_case(self.folder / str(number), audit)
            self.ask(audit.true.origin, words)
            self.assertEqual(self.classes(), ["holds" if ok else "fails" for _, ok in expected],
                             str(audit))

    def test_the_page_refuses_a_kept_file_that_was_made_from_a_backup(self) -> None:
        audit = next(adversary.audits())
        for words, holds in adversary_test.write_supplied(self.folder / "supplied", audit):
            self.assertEqual(self.ask(audit.true.origin, words), 0 if holds else 6, words)

    def test_the_page_gives_the_verdicts_of_the_other_verifiers(self):
        key, cases = audits.write(self.folder)
        for words, code, phrase in cases:
            if "" in words or "--slot" in words or words.count("--absent") > 1:
                continue  # The form can't express these demands.
            with self.subTest(" ".join(words)):
                self.assertEqual(self.ask(key, words), 6 if code == 3 else code)
                for option, field in ADVICE:
                    phrase = re.sub(option, field, phrase)
                messages = self.browser.text("#verdicts").replace("cairn retain --drop-hashes", "")
                self.assertNotRegex(messages, " --[a-z]")
                self.assertIn(phrase, messages)
        self.ask(key, "log --prefix log/ --append-only".split())
        self.reads(".holds", 'Checked: All keys with the prefix "log/"; Append-only.')
        self.ask(key, "long put refused early c1 c2 c3 --head head".split())
        self.reads(".holds", "Only the signatures were checked")
        self.reads("details", "from revision 1")
        self.click("details:last-child summary")
        for text in ("DENIED", "author", '⚠ "refused"', '⚠ "early"', '✓ "put"', 'put "log/c"'):
            self.reads("#verdicts", text)
        self.picture("verdicts")

    def test_a_file_that_changes_loses_its_verdict_when_the_user_returns(self) -> None:
        chain = Chain()
        self.assertEqual(self.choose({"head.proof": chain.head_file(40)}, chain.origin), ["holds"])
        (self.folder / "head.proof").write_text("garbage")
        self.browser.run("dispatchEvent(new Event('focus'))")
        self.reads("#summary:not(.holds)", "has changed or can't be read: choose it again")

    def test_a_very_long_value_is_saved_whole(self):
        value = "x" * 100_000 + "DENIED"
        chain, saved = Chain(color=value.encode()), self.folder / "value.txt"
        self.choose({"put.proof": chain.early()}, chain.origin)
        self.browser.download_to(self.folder)
        self.click("dd a")
        wait_until("the value is saved", lambda: saved.exists() and saved.stat().st_size)
        self.assertEqual(saved.read_text(), f'put "color" = "{value}"')

    def test_the_auditor_of_the_guide_sees_the_deleted_record(self):
        cluster, finding = run_story(self)
        self.folder = cluster.directory
        words = "month-1.proof month-2.proof --after start.proof --append-only".split()
        self.assertEqual(self.ask(cluster.cairn("key").text.strip(), words), 6)
        for text in (finding, 'put "log/2" = "bob: access denied"',
                     'of "month-1.proof", "month-2.proof" has valid',
                     "enter REVISION:KEY under “Overwrites and deletes”"):
            self.reads(".fails", text)
        self.reads(".rewrite", 'del "log/2"')
        self.picture("story")
        revision, key = re.findall(r'the key ("log/2") was \w+ at revision (\d+)', finding)[0][::-1]
        self.browser.type("#accept-change", f"{revision}:{key}")
        self.reads("#verdicts", "accepted overwrites and deletes: 1")

    def test_an_auditor_gives_the_key_and_accepts_a_recovery(self):
        chain = Chain(color=MARKUP.encode())
        files = {"put.proof": chain.early(), "transaction.proof": chain.early(slot=21),
                 "after-a-restore.proof": chain.recovered()}
        genuine = attacks.right(chain)
        names = ("an outcome", "an outcome without a change", "entries", "an absent key")
        self.choose({name: genuine[name] for name in names}, chain.origin)
        self.reads("#verdicts", "holds: the request changed no key")
        self.reads("#verdicts", "no such key existed")
        self.picture("statements")
        self.assertEqual(self.choose(files, "cairn/"), [""] * 3)
        self.reads("#verdicts", "The cluster key is cut short")
        self.assertEqual(self.choose(files, chain.origin), ["limited", "limited", "fails"])
        self.reads("#verdicts", MARKUP)
        self.picture("verify")
        recovery = "90:" + chain.blocks[90].hash.hex()
        self.reads(".fails", f"{recovery}: enter that value under “Accepted recoveries”")
        self.browser.type("#accept-recovery", "--accept-recovery " + recovery)
        self.reads("#verdicts", '"after-a-restore.proof" holds')

    def test_each_version_on_the_page_of_a_node_has_a_receipt(self):
        cluster = self.make_cluster(3, http=True).form()
        for value in (MARKUP, "green"):
            cluster.put("color", value)
        self.browser.open(f"http://127.0.0.1:{cluster.http_port(1)}/")
        self.browser.run("document.querySelector('#keys').scrollIntoView()")
        self.reads("#keys tbody", "color")
        self.browser.run("document.querySelector('#keys tbody button').click()")
        self.reads("#keys .detail", "2 versions")
        for place, value in ((2, MARKUP), (1, "green")):
            version = f"#keys .line li:nth-child({place})"
            self.browser.click(f"{version} .prove")
            self.reads(f"{version} .receipt", "Verified in this browser")
            self.reads(f"{version} .receipt", f'put "color" = "{value}"')
        self.browser.click("#keys .present .prove")
        self.reads("#keys .present", "Verified in this browser")
        self.reads("#keys .present", '"color" = "green", written at revision 3')
        self.picture("page")


if __name__ == "__main__":
    verifier_case.main()
