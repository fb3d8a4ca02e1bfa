"""No verifier accepts a false statement from a thief who lacks a majority of trusted keys."""

import json
import pathlib
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "proofs"))

import adversary  # noqa: E402
from harness.case import ProcessTest  # noqa: E402
from harness.cluster import clean_environment, run_cairn  # noqa: E402
from harness.verifiers import javascript_results, python_results  # noqa: E402

# A description of each file, and whether it must hold.
Expected = list[tuple[str, bool]]


def write_case(folder: pathlib.Path, audit: adversary.Audit,
               is_known_head: bool = False) -> tuple[list[str], Expected]:
    """Returns the arguments for a verifier: a genuine proof, a forgery by a majority of the trusted
    list, which shows that the thief's files are well-formed, and all other forgeries."""
    folder.mkdir()
    trusted = audit.true.lists[audit.trusted].keys
    (guilty, *_) = (file for file, name in audit.forgeries([trusted]).items()
                    if name.startswith(f"{audit.trusted + 1} lists under a true head"))
    cases = [(audit.genuine(), "genuine", True), (guilty, "forged by a majority", True),
             *((file, name, False) for file, name in audit.forgeries(audit.stolen_sets()).items())]
    paths = [folder / str(number) for number in range(len(cases))]
    for path, (file, _, _) in zip([folder / "kept", *paths], [(audit.file(), "", True), *cases]):
        path.write_text(str(file), "utf-8")
    trust = (["--newest", "--head"] if is_known_head
             else ["--accept-unlinked", str(audit.size), "--after"])
    if renewal := audit.renewal():
        trust = ["--accept-recovery", renewal, *trust]
    return ([*map(str, paths), *trust, str(folder / "kept")],
            [(name, holds) for _, name, holds in cases])


def write_supplied(folder: pathlib.Path,
                   audit: adversary.Audit) -> Iterator[tuple[list[str], bool]]:
    """Yields the arguments for each file that a thief supplies for --after, and whether the proof
    must hold. It holds with the thief's recovery, which shows that the files are well-formed."""
    folder.mkdir()
    for number, (kept, proof, recovery) in enumerate(audit.supplied_files()):
        paths = [folder / f"{number}.{name}" for name in ("proof", "kept")]
        for path, file in zip(paths, (proof, kept)):
            path.write_text(file, "utf-8")
        words = [str(paths[0]), "--after", str(paths[1]), "--absent", "k"]
        yield words, False
        yield [*words, "--accept-recovery", recovery], True


def write_months(folder: pathlib.Path,
                 audit: adversary.Audit) -> Iterator[tuple[list[str], str, bool]]:
    """Yields the arguments for each second month, its description, and whether it must hold."""
    folder.mkdir()
    (folder / "kept").write_text(str(audit.file()), "utf-8")
    (folder / "first").write_text(audit.months()[0], "utf-8")
    for number, (file, (name, holds)) in enumerate(audit.second_months().items()):
        (folder / str(number)).write_text(file, "utf-8")
        months = [str(folder / "first"), str(folder / str(number))][::-1 if number % 2 else 1]
        yield ([*months, "--after", str(folder / "kept"), "--cluster-key", audit.true.origin],
               f"{audit}: {name}", holds)


class Adversary(ProcessTest):
    stride = 11  # Of the audits. AdversarySoak takes all.
    month_stride = 97  # Each second month needs its own run of a verifier.

    def verdicts(self, commands: list[list[str]]) -> Iterator[tuple[str, list[str]]]:
        yield "cairn", [run_cairn("prove", "verify", *words).text for words in commands]
        yield "Python", [output for _, output in python_results(commands)]
        results = javascript_results(commands, env=clean_environment())
        yield "JavaScript", [output for _, output in results]

    def check(self, audits: list[adversary.Audit],
              is_known_head: bool = False) -> Iterator[tuple[adversary.Audit, Any]]:
        """Yields the verdict of each verifier on each genuine proof."""
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        cases = [write_case(folder / str(number), audit, is_known_head)
                 for number, audit in enumerate(audits)]
        print(len(audits), "audits,", sum(len(files) - 2 for _, files in cases), "forgeries")
        commands = [[*words, "--json", "--cluster-key", audit.true.origin]
                    for audit, (words, _) in zip(audits, cases)]
        for verifier, outputs in self.verdicts(commands):
            wrong = []
            for audit, (_, expected), output in zip(audits, cases, outputs, strict=True):
                verdicts = [json.loads(line) for line in output.splitlines()]
                wrong += [f"{audit}: {name}: {verdict.get('message', 'holds')}"
                          for (name, holds), verdict in zip(expected, verdicts, strict=True)
                          if verdict["ok"] != holds]
                yield audit, verdicts[0]
            self.assertEqual(wrong[:5], [], f"{verifier} gave {len(wrong)} wrong verdicts")

    def test_after_a_kept_file_only_a_majority_of_its_keys_or_of_later_ones_can_lie(self) -> None:
        # Only a history that grows and replaces a key lets a true block pass for a recovery.
        audits = [audit for number, audit in enumerate(adversary.audits())
                  if number % self.stride == 0 or len(audit.true.lists[0].keys) == 1
                  and any(each.kind == "rekey" for each in audit.true.lists)]
        for audit, verdict in self.check(audits):
            first, *later = ({"slot": each.slot, "nodes": [int(key[0]) for key in each.keys]}
                             for each in audit.true.lists[audit.trusted:])
            smallest = min(later, key=lambda each: len(each["nodes"]), default=None)
            self.assertEqual(verdict.get("after"), {"size": audit.size, "list": first,
                                                    "smallest": smallest, "unlinked": [],
                                                    "recovery": audit.renewal()}, verdict)

    def test_a_backup_does_not_suffice_to_supply_the_kept_file(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        cases = [([*words, "--cluster-key", audit.true.origin], holds)
                 for number, audit in enumerate(list(adversary.audits())[::self.month_stride])
                 for words, holds in write_supplied(folder / str(number), audit)]
        print(len(cases) // 2, "supplied files")
        for verifier, outputs in self.verdicts([words for words, _ in cases]):
            with self.subTest(verifier):
                wrong = [(words, output) for (words, holds), output in zip(cases, outputs,
                                                                           strict=True)
                         if ("holds\n" in output) != holds]
                self.assertEqual(wrong[:5], [], f"{len(wrong)} wrong verdicts")

    def test_keys_that_a_month_shows_as_retired_cannot_forge_the_next_month(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        audits = [audit for audit in adversary.audits()
                  if audit.trusted + 1 < len(audit.true.lists)]
        cases = [case for number, audit in enumerate(audits[::self.month_stride])
                 for case in write_months(folder / str(number), audit)]
        print(len(cases), "second months")
        for verifier, outputs in self.verdicts([words for words, _, _ in cases]):
            with self.subTest(verifier):
                wrong = [name for (_, name, holds), output in zip(cases, outputs, strict=True)
                         if ("holds, in 2 parts" in output) != holds]
                self.assertEqual(wrong[:5], [], f"{len(wrong)} wrong verdicts")

    def test_the_same_holds_for_the_newest_revision_under_a_whole_known_head(self) -> None:
        # A known head does not replace --accept-recovery, which a renewal may need.
        audits = [audit for audit in adversary.audits()
                  if audit.true.lists[audit.trusted].slot + 2 == audit.size
                  and all(each.kind != "renewal" for each in audit.true.lists)][::self.stride]
        self.assertEqual(len(list(self.check(audits, is_known_head=True))), 3 * len(audits))


class AdversarySoak(Adversary):
    stride, month_stride = 1, 7
