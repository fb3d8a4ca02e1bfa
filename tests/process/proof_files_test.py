"""The three verifiers judge proof files alike."""

import base64
import json
import pathlib
import random
import shlex
import sys
import tarfile
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "proofs"))

import attacks  # noqa: E402
from harness.case import ProcessTest  # noqa: E402
from chain import PUT, TXN, Chain, record, text, u8, u32  # noqa: E402
from harness.cluster import clean_environment, run_cairn  # noqa: E402
from harness.samples import SAMPLES, extract, fields_of  # noqa: E402
from harness.verifiers import ROOT, judge, python_results, results_of_all  # noqa: E402


def share_refused(flips):
    """Has the verifiers judge `flips` copies of each genuine file, each with one changed bit, and
    returns the share of the copies that they refuse."""
    chain, chance = Chain(), random.Random(6962)
    changed = [bytearray(file.encode()) for file in attacks.right(chain).values()
               for _ in range(flips)]
    for file in changed:
        file[chance.randrange(len(file))] ^= 1 << chance.randrange(8)
    return sum(not verdict["ok"] for verdict in judge(changed, chain.origin)) / len(changed)


class ProofFilesSoak(ProcessTest):
    def test_they_agree_on_thousands_of_files_with_one_changed_bit(self):
        self.assertGreater(share_refused(flips=150), 0.9)


class ProofFiles(ProcessTest):
    def test_what_is_right_holds_and_every_attack_is_refused(self):
        cases = list(attacks.all_cases())
        for cluster_key in {case[2] for case in cases}:
            some = [case for case in cases if case[2] == cluster_key]
            verdicts = judge([file.encode() for _, file, _, _ in some], cluster_key)
            for (name, _, _, holds), verdict in zip(some, verdicts):
                self.assertEqual(verdict["ok"], holds, f"{name}: {verdict}")

    def test_they_agree_on_files_with_one_changed_bit(self):
        self.assertGreater(share_refused(flips=10), 0.9)

    def test_a_recovery_holds_only_for_those_who_name_its_block(self):
        chain = Chain()
        file = chain.recovered().encode()
        word = "90:" + chain.blocks[90].hash.hex()
        self.assertIn("--accept-recovery " + word, judge([file], chain.origin)[0]["message"])
        self.assertTrue(judge([file], chain.origin, [word])[0]["ok"])

    def test_files_from_mail_and_editors_hold(self):
        chain = Chain()
        file = chain.early()
        forms = [file.encode("utf-8-sig")]
        forms += [file.replace("\n", end).encode() for end in ("\r\n", " \t\n  ")]
        forms += [file.rstrip().encode(), f"\n\n{file}\n\n".encode()]
        for verdict in judge(forms, chain.origin):
            self.assertTrue(verdict["ok"], verdict)

    def test_each_verifier_refuses_utf_16_with_the_command_that_converts_it(self):
        chain = Chain()
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for encoding in ("utf-16", "utf-16-be"):
            (folder / "proof").write_text(chain.early(), encoding)
            for code, output in results_of_all(["proof"], chain.origin, folder):
                self.assertEqual((code, "iconv -f UTF-16 -t UTF-8" in output), (6, True), output)
        self.assertFalse(judge([chain.early().replace("\n", "\r").encode()], chain.origin)[0]["ok"])

    def test_cut_and_oversized_files_are_refused(self):
        chain = Chain()
        file, header = chain.early().encode(), chain.blocks[20].header
        nested = b"\1" + (u32(0) + u32(1) + u8(4)) * 100_000
        item = header + u32(3) + u8(1) + text(record(TXN, b"", nested)) + u8(0)
        files = [file[:size] for size in range(0, file.index("— ".encode()), 7)]
        files += [file + filler * (5 << 20) for filler in (b"x\n", b"xx", b" x")]
        files += [chain.early(item=item).encode(), chain.early(path=[bytes(32)] * 60_000).encode()]
        self.assertEqual([each for each in judge(files, chain.origin) if each["ok"]], [])

    def test_the_python_command_has_the_options_and_exit_codes_of_prove_verify(self):
        chain = Chain()
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        files = {"put": chain.early(), "txn": chain.early(slot=21), "head": chain.head_file(40),
                 "green": "green", "red": "red"}
        for name, content in files.items():
            (folder / name).write_text(content, "utf-8")
        name, key = f"{chain.origin}/1".encode(), attacks.public("1")
        typed, key_id = base64.b64encode(b"\4" + key), attacks.sha(name, b"\n\4", key)[:4].hex()
        signer = f"{name.decode()}+{key_id}+{typed.decode()}"
        cases = (
            ("put --key color --value green --slot 20", 0), ("put --key colour", 6),
            ("put --value red", 6), ("put --value absent", 2), ("put --slot 21", 6),
            ("put --author nobody", 6), ("put --max-age 9999999999", 0), ("put --max-age 0", 6),
            (f"put --witness {signer}", 0), ("put --witness nonsense", 2), ("put --max-age 1h", 6),
            ("put --witness ''", 2),
            ("put --accept-recovery 9", 2), ("put --cluster-key cairn/12", 2),
            ("txn --key color", 2), ("head --key color", 2), ("head", 0), ("absent", 2),
            ("put green absent", 6),
        )
        commands = [shlex.split(line) for line, _ in cases]
        environment = clean_environment(CAIRN_CLUSTER_KEY=chain.origin)
        codes = [code for code, _ in python_results(commands, cwd=folder, env=environment)]
        for (_, code), words, python_code in zip(cases, commands, codes, strict=True):
            done = run_cairn("prove", "verify", *words, cwd=folder, environment=environment)
            self.assertEqual((done.code, python_code), (code, code), done)

    def test_a_value_stays_text(self):
        value = "\x1b[2J\n\"<b>\u202e\u0085é😀".encode() + b"\xff\xe2\x80"
        chain = Chain(color=value)
        self.assertIn(record(PUT, b"color", value, 77, 203), chain.blocks[20].records)
        (verdict,) = judge([chain.early().encode()], chain.origin)
        self.assertEqual(verdict["request"]["text"],
                         r'put "color" = "\x1b[2J\x0a\"<b>\xe2\x80\xae\xc2\x85é😀\xff\xe2\x80"')


class ReleasedProofs(ProcessTest):
    """The proofs that a release has written keep their meaning in every later release."""

    def test_the_receipts_of_older_releases_hold(self):
        archives = sorted((ROOT / "tests/upgrade/clusters").glob("*.tar.xz"))
        self.assertGreaterEqual(len(archives), 5)
        for path in archives:
            with self.subTest(path.name), tarfile.open(path) as archive:
                wanted = {pathlib.Path(each.name).name: each for each in archive}
                receipt = archive.extractfile(wanted["contract.proof"]).read()
                recorded = json.load(archive.extractfile(wanted["recorded.json"]))
                accepted = recorded.get("accepted", [])[1::2]
                (verdict,) = judge([receipt], recorded["cluster_key"], accepted)
                self.assertTrue(verdict["ok"], verdict)

    def test_the_first_proofs_with_statements_hold(self):
        folder = ROOT / "tests/upgrade/statements"
        files = [(folder / f"{name}.proof").read_bytes() for name in ("outcome", "entries")]
        outcome, entries = judge(files, (folder / "cluster-key.txt").read_text().strip())
        self.assertEqual(outcome["outcome"]["changes"][0]["key"], "admins/alice")
        self.assertEqual([item["value"] for item in entries["entries"]["items"]], ["yes"])

    def test_each_kind_of_proof_has_its_recorded_meaning(self):
        archives = sorted(SAMPLES.glob("proofs/*.tar.xz"))
        self.assertTrue(archives)
        for archive in archives:
            folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
            recorded = extract(archive, folder)
            for group in recorded["groups"]:
                files = [(folder / name).read_bytes() for name in group["verdicts"]]
                verdicts = judge(files, group["cluster_key"], group["recoveries"])
                for (name, then), now in zip(group["verdicts"].items(), verdicts):
                    self.assert_same(then, now, f"{archive.name}: {name}")
            for answer in recorded["answers"]:
                done = run_cairn(*answer["words"], "--json", cwd=folder)
                self.assertEqual((done.code, len(done.lines)), (0, len(answer["lines"])), done)
                for then, now in zip(answer["lines"], done.lines):
                    self.assert_same(then, now, f"{archive.name}: {answer['words'][:2]}")

    def test_the_proofs_of_format_2_from_0_6_0_continue_their_audit_in_each_verifier(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        recorded = extract(SAMPLES / "proofs/1064a802.tar.xz", folder)
        key = recorded["groups"][0]["cluster_key"]
        for name in ("1", "2", "receipt", "value", "head"):
            extra = (folder / f"audit-{name}.proof").read_text("utf-8").split()[2]
            self.assertEqual(base64.b64decode(extra)[:9], b"cairnprf\2", name)
        for words, line in (("audit-1.proof audit-2.proof --after audit-start.proof --append-only",
                             'put "audit/2" = "month 2"'),
                            ("audit-receipt.proof audit-value.proof audit-head.proof"
                             " --after audit-2.proof", 'put "audited" = "yes"')):
            for code, output in results_of_all(words.split(), key, folder):
                self.assertEqual((code, line in output), (0, True), output)

    def test_each_proof_holds_under_the_heads_from_before_and_after_changes_of_members(self):
        for archive in sorted(SAMPLES.glob("proofs/*.tar.xz")):
            folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
            clusters, retired = {}, 0
            for group in extract(archive, folder)["groups"]:
                sizes, recoveries = clusters.setdefault(group["cluster_key"], ({}, set()))
                sizes.update({name: then["size"] for name, then in group["verdicts"].items()
                              if (folder / name).stat().st_size < 100_000 and ".part" not in name})
                recoveries.update(group["recoveries"])
            for key, (sizes, recoveries) in clusters.items():
                names = sorted(sizes, key=sizes.get)
                files = [(folder / name).read_bytes() for name in names]
                for head in (names[0], names[-1]):
                    verdicts = judge(files, key, recoveries, folder / head)
                    self.assertEqual([each for each in verdicts if not each["ok"]], [], head)
                    retired += sum(bool(each["retired"]) for each in verdicts)
            self.assertGreater(retired, 0)

    def assert_same(self, then, now, name):
        # assertEqual would take minutes to print the difference of large values.
        if fields_of(then, now) != then:
            self.fail(f"{name}\nrecorded: {then!s:.3000}\ntoday: {now!s:.3000}")
