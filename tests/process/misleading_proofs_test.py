"""`cairn prove verify` refuses or marks files of real clusters that could mislead an auditor."""

import base64
import pathlib
import shutil
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "proofs"))

import ed25519  # noqa: E402
from harness.case import ProcessTest  # noqa: E402
from chain import Tree, b64, hashes, sha, text, u8, u32  # noqa: E402
from harness.cluster import COMMAND_TIMEOUT, clean_environment, run_cairn  # noqa: E402
from harness.samples import SAMPLES, extract  # noqa: E402
from statements import entries  # noqa: E402

HEADER_BYTES = 100


def forge_absence(head_file, blocks, seed, key):
    """Returns a proof under a true head that the key is absent. The proof has only the first list
    of signers, and node 1 signs it with this seed."""
    top, note = head_file.split("\n\n", 1)
    lines = top.split("\n")
    body, head = base64.b64decode(lines[1].split()[1]), note[:note.index("\n\n") + 1]
    origin, size, _ = head.split()
    # The layout is in src/core/chain/proof.h.
    start = 18 + int.from_bytes(body[14:18], "little") + 5
    record = start + HEADER_BYTES + 9
    path = record + int.from_bytes(body[record - 4:record], "little")
    chain = [sha(b"\0", bytes.fromhex(block["hash"])) for block in blocks]
    slot = chain.index(sha(b"\0", sha(body[start:start + HEADER_BYTES])))
    step = body[start:path + 1 + 32 * body[path]] + hashes(Tree(chain).inclusion(slot, int(size)))
    statement = entries((), key, key + b"\0")
    signature = ed25519.sign(seed, f"cairn-statement/v1\n{head}{b64(sha(statement))}\n".encode())
    lines[1] = "extra " + b64(
        b"cairnprf\1\5" + u32(1) + text(b"") + hashes([]) + u32(1) + step
        + body[-41 - HEADER_BYTES:-41] + text(statement) + u8(1) + u32(1) + signature + u8(0))
    now, name = int(time.time()), f"{origin}/1"
    cosignature = (sha(name.encode(), b"\n\4", ed25519.public(seed))[:4] + now.to_bytes(8, "big")
                   + ed25519.sign(seed, f"cosignature/v1\ntime {now}\n{head}".encode()))
    return "\n".join(lines) + f"\n\n{note}— {name} {b64(cosignature)}\n"


class MisleadingProofs(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(1).form()
        self.folder = self.cluster.directory
        self.key = self.cairn("key").text.strip()

    def cairn(self, *words, code=0, remembers=False, **options):
        state = {"XDG_STATE_HOME": self.folder / "state"} if remembers else {}
        environment = clean_environment(
            CAIRN_CONFIG=self.cluster.config, CAIRN_TIMEOUT=COMMAND_TIMEOUT, **state)
        done = run_cairn(*words, cwd=self.folder, environment=environment, **options)
        self.assertEqual(done.code, code, done)
        return done

    def verify(self, code, *words, **options):
        """Returns the output, or the error."""
        done = self.cairn("prove", "verify", "--cluster-key", self.key, *words, code=code,
                          **options)
        return done.err if code else done.text

    def test_a_known_head_exposes_the_key_of_a_removed_node(self):
        self.cairn("get", "admin", "--proof", "early", code=3)
        seed = (self.cluster[1].data / "key").read_bytes()[9:41]
        self.cluster.add(2)
        self.cluster.add(3)
        self.cluster.remove(1)
        self.cluster.put("admin", "yes")
        head = self.cairn("head", remembers=True).text
        (self.folder / "head").write_text(head, "utf-8")
        blocks = self.cairn("chain", "--from", "0", "--json").lines
        (self.folder / "forged").write_text(forge_absence(head, blocks, seed, b"admin"), "utf-8")

        self.assertIn("no such key", self.verify(0, "forged", "--max-age", "1h"))
        self.assertIn("forged with retired keys", self.verify(6, "forged", remembers=True))
        self.assertIn("forged with retired keys", self.verify(6, "forged", "--head", "head"))
        self.cairn("head", "check", "head", "forged", "--cluster-key", self.key, code=6)
        self.assertIn("retired at slot", self.verify(0, "early", "--head", "head"))
        self.verify(6, "early", "--head", "head", "--newest")
        self.cairn("get", "admin", "--proof", "late", remembers=True)
        self.verify(0, "late", "--head", "early", "--max-age", "1h", remembers=True)
        self.verify(0, "late", "--newest", remembers=True)

    def test_the_directory_from_before_a_restore_does_not_prove_the_present(self):
        self.cluster.put("admin", "yes")
        self.cairn("backup", "backup")
        made = self.cairn("restore", "backup", "--out", "restored", "--json").json
        accept = ("--accept-recovery", made["accept_recovery"])
        self.cairn("get", "admin", "--proof", "idle")
        self.cluster.put("other", "1")
        self.cairn("get", "admin", "--proof", "old")
        for demand in (("--max-age", "1h"), ("--newest",)):
            self.assertIn("abandoned at slot", self.verify(6, "old", *accept, *demand))
            self.verify(6, "idle", *accept, *demand)
        self.assertIn("old holds only in a history that was abandoned",
                      self.verify(0, "old", *accept))

        self.cluster.kill()
        self.cluster[1].data.rename(self.folder / "abandoned")
        self.cluster.take_directories(self.folder / "restored")
        self.cluster.start()
        self.cluster.leader()
        self.cairn("head", *accept, remembers=True)
        refused = self.cairn("get", "admin", "--proof", "no", "--after", "old", *accept, code=6)
        self.assertIn("start a new audit", refused.err)
        self.assertIn("abandoned at slot", self.verify(6, "old", "--max-age", "1h", remembers=True))
        self.cairn("get", "admin", "--proof", "new", *accept)
        self.verify(0, "new", *accept, "--max-age", "1h", "--head", "old")
        self.verify(0, "new", *accept, "--newest")

        self.cluster.kill()
        shutil.rmtree(self.cluster[1].data)
        (self.folder / "abandoned").rename(self.cluster[1].data)
        self.cluster.start()
        self.cluster.leader()
        self.cluster.put("other", "2")
        self.cluster.put("other", "3")
        for words in (("get", "admin", "--proof"), ("history", "admin", "--proof"),
                      ("receipt", "--of", "admin", "-o")):
            refused = self.cairn(*words, "no", remembers=True, code=6)
            self.assertIn("a history that was abandoned", refused.err)
            refused = self.cairn(*words, "no", *accept, code=6)
            self.assertIn("the proof lacks a recovery", refused.err)
        refused = self.cairn("put", "k", "v", "--receipt", "no", remembers=True, code=8)
        self.assertIn("a history that was abandoned", refused.err)
        self.assertFalse((self.folder / "no").exists())

    def test_a_range_needs_all_its_parts_at_one_revision(self):
        for number in range(3):
            self.cairn("put", f"k{number}", "-", stdin=b"v" * 800_000)
        self.cairn("get", "k", "--prefix", "--proof", "a", "--json")
        self.cluster.put("other", "1")
        self.cairn("get", "k", "--prefix", "--proof", "b", "--json")
        self.assertIn('begins at "k1" is missing', self.verify(6, "a", "a.part3"))
        self.assertIn("different revisions", self.verify(6, "a", "b.part2", "a.part3"))
        whole = self.verify(0, "a.part3", "a", "a.part2", "--prefix", "k", "--key", "k1")
        self.assertEqual([line for line in whole.splitlines() if "holds" in line],
                         ["a holds, in 3 parts"])

    def test_a_script_can_demand_the_present_and_no_demand_is_ignored(self):
        granted = self.cluster.put("admin", "yes")["revision"]
        self.cairn("del", "admin")
        self.cairn("get", "admin", "--at", str(granted), "--proof", "past")
        for option in ("--value", "--slot", "--head", "--absent", "--max-age", "--witness"):
            self.verify(2, "past", option, "")
        self.assertIn(f"past holds, as of the past revision {granted}\n", self.verify(0, "past"))
        for demand in (("--newest",), ("--prefix", ""), ("--absent", "admin"), ("--absent", "[]")):
            self.verify(6, "past", *demand)
        self.verify(2, "past", "--prefix", "a", "--prefix", "b")

    def test_invisible_characters_are_shown(self):
        self.cairn("get", "é\u200b\u202e\U000e0041😀", "--proof", "absent", code=3)
        self.assertIn(r'"é\xe2\x80\x8b\xe2\x80\xae\xf3\xa0\x81\x81😀"', self.verify(0, "absent"))
        self.verify(6, "absent", "--absent", "é😀")

    def test_an_oversized_file_is_called_so(self):
        self.cairn("put", "k", "v", "--receipt", "receipt")
        with (self.folder / "huge").open("wb") as file:
            file.truncate(1 << 25)
        self.assertIn("larger than any proof", self.verify(6, "huge"))
        self.assertIn("huge has more than", self.verify(2, "receipt", "--value", "huge"))


class ReleasedProofsUnderKnownHeads(ProcessTest):
    def test_each_proof_holds_under_each_head_of_its_cluster(self):
        for archive in sorted(SAMPLES.glob("proofs/*.tar.xz")):
            folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
            groups = extract(archive, folder)["groups"]
            for key in {group["cluster_key"] for group in groups}:
                own = [group for group in groups if group["cluster_key"] == key]
                names = [name for group in own for name in group["verdicts"]]
                accept = [f"--accept-recovery={word}"
                          for group in own for word in group["recoveries"]]
                heads = [name for name in names if name.endswith("-head.proof")]
                self.assertGreater(len(heads), 3)
                for head in heads:
                    done = run_cairn("prove", "verify", *names, "--cluster-key", key, *accept,
                                     "--head", head, cwd=folder)
                    self.assertEqual((done.code, done.err), (0, ""), head)
                    self.assertNotIn("abandoned", done.text, head)
