"""What an auditor does with verify.html. verifier.py runs these tests in Chromium, and firefox.py
in Firefox."""

import hashlib
import pathlib
import sys
import unittest
from typing import Any

import attacks
import audits
import statements
from chain import Chain
from harness.case import ProcessTest
from harness.cluster import PROGRAM

PAGE = (pathlib.Path(PROGRAM).resolve().parent / "verify.html").as_uri()
# These genuine files get no green tick, and neither does a receipt without an outcome.
LIMITED = ("an outcome without a change", "entries without values", "a part of a range",
           "changes without values", "an empty span", "a part of a span")


class AuditorsForm(ProcessTest):
    """A subclass provides the browser, and an empty folder for each test."""

    browser: Any
    folder: pathlib.Path
    pictures: pathlib.Path | None = None

    def picture(self, name: str, whole: bool = True) -> None:
        if self.pictures:
            self.browser.picture(f"{self.pictures}/{name}.png", whole)

    def reads(self, selector: str, text: str) -> None:
        script = "return document.querySelector(arguments[0])?.innerText.includes(arguments[1])"
        self.browser.wait(f"{selector} shows {text}", script, selector, text)

    def click(self, selector: str) -> None:
        """Scrolls first, because the bar with the verdict covers the bottom of the window."""
        self.browser.run("document.querySelector(arguments[0]).scrollIntoView()", selector)
        self.browser.click(selector)

    def pick(self, selector: str, *names: str) -> None:
        self.browser.type(selector, "\n".join(str(self.folder / name) for name in names))

    def remove(self, name: str) -> None:
        self.browser.run("""[...document.querySelectorAll('button')]
            .find((button) => button.innerText === arguments[0]).id = 'it'""", f'Remove "{name}"')
        self.click("#it")

    def choose(self, files: dict[str, str], key: str, size: tuple[int, ...] = ()) -> list[str]:
        """Returns the class of each file's verdict."""
        self.browser.open(PAGE, *size)
        for name, file in files.items():
            (self.folder / name).write_text(file, "utf-8", newline="")
        self.browser.type("#key", key)
        self.pick("#files", *files)
        return list(self.browser.wait("each file has a verdict", """
            const all = [...document.querySelectorAll('#verdicts section')];
            return all.length === arguments[0] && all.map((one) => one.className)""", len(files)))

    def test_the_page_on_the_disk_accepts_what_is_right_and_refuses_every_forgery(self) -> None:
        cases = list(attacks.all_cases())
        stated = statements.right(Chain())

        def expected(name: str) -> str:
            is_plain = name.startswith("a head") or name in stated and name not in LIMITED
            return "holds" if is_plain else "limited"

        for key in {case[2] for case in cases}:
            some = {name: (file, holds) for name, file, of, holds in cases if of == key}
            verdicts = self.choose({name: file for name, (file, _) in some.items()}, key)
            wanted = {name: expected(name) if ok else "fails" for name, (_, ok) in some.items()}
            self.assertEqual(dict(zip(some, verdicts)), wanted)

    def test_the_verdict_on_a_forged_file_is_on_the_screen_even_after_a_genuine_file(self) -> None:
        chain = Chain()
        files = {"head.proof": chain.head_file(40),
                 "forged.proof": chain.head_file(40).replace("\n40\n", "\n41\n")}
        for size in ((1280, 720), (360, 640)):
            self.assertEqual(self.choose(files, chain.origin, size), ["holds", "fails"])
            for selector in ("h1", "#files", "[name=absent]"):
                self.assertTrue(self.browser.run("""
                    document.querySelector(arguments[0]).scrollIntoView();
                    return [...document.querySelectorAll('body *')].some((each) => {
                      const { top, bottom, right } = each.getBoundingClientRect();
                      return each.textContent === '✗ "forged.proof" does not hold'
                        && top >= 0 && bottom <= innerHeight && right <= innerWidth;
                    })""", selector), (size, selector))
                self.picture(f"forged-{size[0]}-{selector.strip('#[]')}", whole=False)

    def test_a_file_that_is_chosen_again_is_read_again_and_replaces_its_entry(self) -> None:
        chain = Chain(color=b"green")
        self.assertEqual(self.choose({"put.proof": chain.early()}, chain.origin), ["limited"])
        for value, verdict in (("green", "limited"), ("greener", "fails")):
            (self.folder / "value").write_text(value)
            self.pick("#value", "value")
            self.reads(f"section.{verdict}", "value" if verdict == "fails" else "from a file")
        (self.folder / "put.proof").write_text("garbage")
        self.pick("#files", "put.proof")
        self.reads("#summary.fails", "not a proof file")
        self.assertEqual(self.browser.run("return document.querySelectorAll('section').length"), 1)

    def test_long_names_leave_the_verdict_in_the_bar_of_a_phone(self) -> None:
        name = "the-proof-of-the-month-of-september-" * 4
        self.choose({name: "garbage"}, Chain().origin, (360, 640))
        self.picture("long-name", whole=False)
        self.assertTrue(self.browser.run("""
            const title = document.querySelector('#summary b'), range = document.createRange();
            range.selectNodeContents(title.lastChild);
            const { right, bottom } = [...range.getClientRects()].at(-1);
            return title.textContent.endsWith('does not hold')
              && title.contains(document.elementFromPoint(right - 2, bottom - 2))"""))

    def test_a_value_with_a_line_break_is_given_as_a_file_or_typed(self) -> None:
        digest = hashlib.sha256(b"a record").hexdigest() + "  -\n"
        chain = Chain(color=digest.encode())
        (self.folder / "digest").write_text(digest)
        (self.folder / "empty").touch()
        self.choose({"record.proof": chain.early()}, chain.origin)
        self.pick("#value", "empty")
        self.reads("section.fails", "does not have the expected value")
        self.pick("#value", "digest")
        self.reads("section.limited", 'Checked: Value from a file "digest".')
        self.browser.type("[name=value]", digest.strip())
        self.reads("section", "Clear either")
        self.remove("digest")
        self.reads("section.fails", "line breaks count")
        self.browser.type("[name=value]", "\ue007")
        self.reads("section.limited", "Checked: Expected value")

    def test_the_form_leads_to_the_first_head_and_all_months(self) -> None:
        key, _ = audits.write(self.folder)
        self.browser.open(PAGE)
        self.browser.type("#key", key)
        self.click("[name=appendOnly]")
        self.pick("#after", "jan")
        self.pick("#files", "feb")
        self.reads("section.fails", "all earlier proofs too, with the audit's first file as “First")
        self.pick("#after", "at9")
        self.pick("#files", "jan", "forged")
        self.reads("#summary.fails", '"forged" does not hold')
        self.remove("forged")
        self.reads("#summary.holds", 'The audit of "jan", "feb" holds')
        self.pick("#head", "fork")
        self.reads("#summary.fails", "rewrote")
        self.picture("months")
        self.remove("fork")
        self.reads("#summary.holds", "holds")
        for name in ("at9", "jan", "feb"):
            self.remove(name)
        self.reads("#summary", "Choose a proof file")
        self.assertEqual(self.browser.run("return document.querySelector('button')"), None)


def main() -> None:
    if "--pictures" in sys.argv:
        AuditorsForm.pictures = pathlib.Path(sys.argv.pop()).resolve()
        AuditorsForm.pictures.mkdir(exist_ok=True)
    unittest.main(argv=[word for word in sys.argv if not word.startswith("--")])
