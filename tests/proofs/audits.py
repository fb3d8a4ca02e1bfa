"""Sets of proof files with an auditor's demands, and the verdict that every verifier must give."""

import functools
import shlex

import ed25519
from chain import IDENTIFY, PUT, Chain, Tree, hashes, record, seed, sha, signers, u8, u64
from statements import changes, entries, outcome, stated, values

GROWTH = {10: ("1", "2"), 12: ("1", "2", "3"), 14: ("2", "3")}
LONG_VALUE = b'{"note": "' + b"x" * 300 + b'", "result": "DENIED"}'
LONG_KEY = b"k" * 300 + b"end"
INVISIBLE = "\u200b\u202e\u034f\u3164\ufe0f\u2800\u00a0\U000e0100"


class History(Chain):
    """A cluster that began as node 1. `lists` has the names of the keys from each slot on. The list
    at slot 30 is a recovery if `recovery` is "restore", "keys" or "renew"."""

    def __init__(self, lists, recovery=None, color=b"green"):
        self.lists, self.recovery = {2: ("1",), **lists}, recovery
        super().__init__([(1, "1")], color)

    def records(self, slot, color):
        put = record(PUT, b"color", color, 77, slot, author=sha(b"cairn client app")[:16])
        if slot == 2:
            return super().records(slot, color)
        if slot not in self.lists:
            return ([put if slot >= 20 else record(PUT, b"a", b"")],)
        recovery = self.recovery if slot == 30 else None
        previous = max(at for at in self.lists if at < slot)
        listed = signers(previous, [(int(key[0]), key) for key in self.lists[slot]])[1:]
        key = b"renew" if recovery == "renew" else b""
        identify = record(IDENTIFY, key, u8(3) + u8(bool(recovery)) + listed)
        return ([identify, put] if recovery == "restore" else [identify],)

    def prove(self, size, body=None, shown=u8(0), slots=None, older=0, also=(), after=0):
        """Returns a head, or a proof of `body`. The file has only the lists at `slots`, and the
        last of them signs. The keys `also` sign only the head. `after` is the size of the kept
        head, which is negative if the path from it is missing."""
        link = b"" if not after else u64(-after) + bytes(33) if after < 0 else (
            u64(after) + self.root(after) + hashes(self.history.consistency(after, size)))
        file = functools.partial(self.file, after=link)
        slots = slots or [slot for slot in self.lists if slot < size]
        legs, steps, before, keys = [], [2], 0, self.lists[2]
        for slot in slots[1:]:
            steps.append(slot)
            if slot != 30 or not self.recovery:
                legs.append(self.leg(self.head(slot + 1, *keys), steps, slot + 1, before))
                steps, before = [], slot + 1
            keys = self.lists[slot]
        legs.append(self.leg("", steps, size, before))
        note, last = self.head(size, *keys, *also), self.blocks[size - 1]
        if body is None:
            path = self.history.consistency(older, size) if older else []
            rest = u64(older) + (self.root(older) if older else bytes(32)) + hashes(path)
            return file(legs, last.header, note, last.slot, size, 3, rest)
        rest = stated(self, body, keys, size)
        if body[1] == 1:
            return file(legs, last.item(0), note, last.slot, size, 4, rest)
        return file(legs, last.header, note, last.slot, size, 5, rest + shown)


def _histories(true, restored, renewed):
    absent, fork = entries((), b"k", b"k\0"), History(GROWTH, color=b"black")
    copied = History({10: ("1", "2"), 30: ("1", "2", "7"), 31: ("1",)}, "restore")
    postdated = History(GROWTH)
    postdated.line = functools.partial(postdated.line, time=1 << 33)
    grown = History({10: GROWTH[10], 12: GROWTH[12], 50: ("7",)})
    late = History({})
    late.blocks[8:] = []
    late.add([record(PUT, b"color", b"false")], time=1790000000000011)
    late.history = Tree([sha(b"\0", block.hash) for block in late.blocks])
    return {
        "postdated": postdated.prove(9, absent),
        "afterremoval": late.prove(9, outcome(slot=8, index=0, revision=0)),
        "at14": true.prove(14),
        "appended": grown.file(
            [grown.leg("", [2, 10, 12, 50], 60)], grown.blocks[59].header,
            grown.head(60, "1", "7"), 59, 60, 5, stated(grown, absent, ("7",), 60) + u8(0)),
        "head": true.prove(40), "next": true.prove(60, older=40),
        "unlinked": true.prove(60), "fork": fork.prove(40), "nextfork": fork.prove(60, older=40),
        "absent": true.prove(40, absent), "later": true.prove(60, absent),
        "early": true.prove(9, absent), "at25": true.prove(25, absent),
        "removed": true.prove(40, absent, slots=[2]),
        "truehead": true.prove(40, absent, slots=[2], also=("2", "3")),
        "handover": true.prove(11, absent, slots=[2], also=("2",)),
        "oldclient": true.prove(13, slots=[2, 10]),
        "removednext": true.prove(60, slots=[2], older=40),
        "invented": History({11: ("7",)}).prove(39, absent),
        "longer": History({50: ("7",)}).prove(60, absent),
        "restoredhead": restored.prove(35), "restored": restored.prove(40, absent),
        "renewedhead": renewed.prove(40, slots=[2, 30]),
        "beyondrenewal": renewed.prove(50, absent, slots=[2]),
        "copied": copied.file(
            [copied.leg("", [2, 10, 30, 31], 40)], copied.blocks[39].header, copied.head(40, "1"),
            39, 40, 5, stated(copied, absent, ("1",)) + u8(0)),
    }, copied


def _statements(true):
    def part(key, start, rest=b"", revision=9, value=b"v", end=b"l"):
        pairs = [(key, value)]
        return true.prove(40, entries(pairs, start, end, revision, rest), values(pairs))

    def log(*events, **span):
        return true.prove(40, changes(events, **span), values([(0, e[2] or b"") for e in events]))

    a, b, c = (b"log/a", 2, b"1"), (b"log/b", 4, b"2"), (b"log/c", 4, b"")
    hidden, put = f"k{INVISIBLE}".encode(), u8(1) + b"\5\0\0\0color" + sha(b"green")
    files = {
        "e1": part(b"k1", b"k", b"k2"), "e2": part(b"k2", b"k2", b"k3"), "e3": part(b"k3", b"k3"),
        "old1": part(b"k1", b"k", b"k2", 5), "old2": part(b"k2", b"k2", revision=5),
        "whole": part(b"k1", b"k"), "past": part(b"k1", b"k", revision=5),
        "all": part(b"k1", b"", end=b""), "long": part(LONG_KEY, b"k", value=LONG_VALUE),
        "invisible": true.prove(40, entries((), hidden, hidden + b"\0")),
        "put": true.prove(40, outcome(put, slot=39, index=0)),
        "refused": true.prove(40, outcome(slot=39, index=0, revision=0)),
        "log": log(a, b, c), "pastlog": log(a, last=3), "pruned": log(b, begin=(3, 0)),
        "deleted": log(a, b, (b"log/a", 5, None)), "overwritten": log(a, (b"log/a", 2, b"1")),
        "skipped": log(a, skipped=3), "skipped1": log(a, rest=(3, 0), skipped=2),
        "c1": log(a, rest=(3, 0)), "c2": log(b, begin=(3, 0), rest=(4, 1)),
        "c3": log(c, begin=(4, 1)), "c3again": log((b"log/a", 6, b"3"), begin=(4, 1)),
        "c3past": log(c, begin=(4, 1), last=8), "c3offset": log(begin=(4, 2)),
        "c3other": log(begin=(4, 1), start=b"log/x"),
    }
    return files | {"cut": files["c2"][:-150], "huge": files["c2"] + "x" * (17 << 20),
                    "forged": files["c2"].replace("\n40\n", "\n41\n"), "v": "v", "green": "green"}


def _signatures():
    """Heads whose signatures the libraries of the three verifiers would judge differently."""
    chain = History({})
    secret, start = ed25519.halves(seed("1"))[0], ed25519.encode(ed25519.NOTHING)
    message = f"cosignature/v1\ntime 1790000100\n{chain.body(9)}".encode()
    factor = ed25519.number_of(start, ed25519.public(seed("1")), message)
    weak = start + (factor * secret % ed25519.ORDER).to_bytes(32, "little")
    head, usual = chain.prove(9), chain.line(9, 1, "1")
    old = chain.line(9, 1, "1", time=1)
    return {"smallorder": head.replace(usual, chain.line(9, 1, "1", mangle=lambda _: weak)),
            "oldlast": head + old, "oldagain": head.replace(usual, old + usual + old)}


def _months(true, restored, renewed):
    """Proofs of changes, each of which was made after the one before. The first head is "at9"."""
    def month(size, after, first, last, *events, history=true, newest=None, slots=None, **span):
        body = changes(events, (first, 0), last=last, newest=newest or last, **span)
        return history.prove(size, body, slots=slots, after=after)

    a, b, c = (b"log/a", 2, b"1"), (b"log/b", 5, b"2"), (b"log/c", 8, b"3")
    fork, absent = History(GROWTH, color=b"black"), entries((), b"k", b"k\0")
    stale = History(GROWTH)
    stale.line = functools.partial(stale.line, time=1)
    jan1, jan2 = month(12, 9, 1, 3, a, rest=(3, 0)), month(14, 12, 3, 3)
    return {
        "at9": true.prove(9), "at25head": true.prove(25),
        "othercluster": Chain().head_file(40),
        "jan": jan1 + jan2, "jancut": jan1, "jantail": jan1 + jan2[:-150],
        "janmailed": "\ufeff" + f"{jan1}\n{jan2}".replace("\n", " \r\n"),
        "jan.1": jan1, "jan.2": jan2, "jan.2late": month(14, 12, 3, 4),
        "stalejan": month(14, 9, 1, 3, a, history=stale),
        "feb": month(40, 14, 4, 6, b), "quiet": month(40, 40, 7, 6), "mar": month(60, 40, 7, 9, c),
        "pastmar": month(60, 40, 7, 8, c, newest=9), "stalemar": month(60, 40, 7, 9, history=stale),
        "badmar": month(60, 40, 7, 9, (b"log/a", 7, None), (b"log/b", 8, b""), (b"log/a", 9, b"")),
        "prunedmar": month(60, 40, 9, 9), "droppedmar": month(60, -40, 7, 9, c),
        "skippedmar": month(60, 40, 7, 9, skipped=7), "overlapmar": month(60, 40, 6, 9),
        "apr": month(70, 60, 10, 11), "forkmar": month(60, 40, 7, 9, history=fork),
        "siblingmar": month(60, 14, 7, 9, history=fork), "shortmar": month(39, -40, 7, 9),
        "stalequiet": month(40, 40, 7, 6, history=stale),
        "shortfeb": month(40, 9, 1, 6, a, b), "samehead": month(40, 9, 7, 9),
        "oldkeys": month(40, 9, 7, 9, slots=[2]), "oldkeysmar": month(60, 40, 7, 9, slots=[2]),
        "earlyfeb": month(25, 14, 4, 5, b), "longfeb": month(70, 14, 4, 9, b, c),
        "febafterearly": month(60, 25, 6, 9, c), "twinfeb": month(41, 14, 4, 6, b),
        "deletingfeb": month(25, 14, 4, 5, (b"log/a", 4, None)),
        "skippingfeb": month(25, 14, 4, 5, b, skipped=4),
        "oldkeysjan": month(60, 9, 1, 9, a, b, slots=[2]),
        "tied": true.prove(60, absent, after=40),
        "stripped": true.prove(40, slots=[2], after=9),
        "forkhead": History({}, color=b"black").prove(40, after=9),
        "forkdropped": month(60, -40, 7, 9, history=History({}, color=b"black")),
        "skippedput": month(60, 40, 7, 20, c, (b"log/d", 18, b""), skipped=8),
        "restoredmar": restored.prove(60, absent, after=25),
        "recoveredmar": History(GROWTH | {30: ("2r", "3r")}, "keys").prove(60, absent, after=25),
        "renewedmar": renewed.prove(60, absent, after=25),
        "renewedapr": renewed.prove(70, absent, slots=[2, 30], after=60),
        "skipsrenewal": renewed.prove(60, absent, slots=[2, 30], after=14),
    }


RETIRED_KEYS = "it may be forged with retired keys"
ABANDONED = "a history that was abandoned at slot 30"
UNCOVERED = "does not cover"
UNTIED = "holds; it is not tied to the known head\n"
UNCONFIRMED = "no majority of the known head's keys confirms its keys"
AUDIT = "--after at9 --prefix log/ --append-only --newest"
LACKS = "a part lacks the keys of slot 14, which signed the part before it"
EARLIER = "pass all earlier proofs too, with the audit's first file as --after"
OLDER = "it is older than the known head, so it may lack later writes"
ELSEWHERE = "it is not tied to the known head, so it may be of another history"
GAP = "no proof shows the revisions 7 to 8"
# The arguments, the exit code, and a part of the output.
CASES = (
    ("removed", 0, "holds\n"),
    *((f"{name} --head head", 6, RETIRED_KEYS)
      for name in ("removed", "truehead", "handover", "invented", "longer", "removednext")),
    ("absent tied --head head --newest --absent k --max-age 9999999999", 0, "holds\n"),
    *((f"{name} --head head {demand}", 6, reason) for demand in ("--newest", "--absent k")
      for name, reason in (("at25", OLDER), ("later", ELSEWHERE))),
    ("absent --head next --newest", 6, OLDER), ("log --head next --append-only", 6, OLDER),
    ("forkdropped --head at9 --newest", 6, ELSEWHERE),
    ("oldclient --head head", 0, "retired at slot 14"),
    ("early --head head", 0, "retired at slot 10; a refreshed proof is stronger"),
    ("early --head head --newest", 6, "retired at slot 10"),
    ("early --head head", 0, "holds; its keys were retired at slot 10; it is older than the known"),
    ("at25 --head head", 0, "holds; it is older than the known head; it is not tied"),
    ("later --head head", 0, UNTIED), ("mar --head head", 0, "only from revision 7 on\n"),
    ("appended --head at14", 0, f"{UNCONFIRMED}\n"),
    ("appended --head at14 --newest", 6, UNCONFIRMED),
    ("afterremoval", 0, "holds"), ("afterremoval --head head", 6, "dated after its keys were"),
    ("smallorder", 6, "signature of node 1"),
    ("oldlast", 0, "1970-01-01"), ("oldagain", 0, "1970-01-01"),
    ("postdated --max-age 1", 6, "in the future"), ("postdated --max-age 9999999999", 0, ""),
    ("postdated --head head --max-age 1", 6, "too long ago"),
    ("absent --head early", 0, UNTIED), ("absent --head cut", 6, ""),
    ("fork --head head", 6, "rewrote"), ("head --head nextfork", 6, "rewrote"),
    ("next --head head --continues", 0, ""), ("head --head head --continues", 0, ""),
    ("unlinked --head head --continues", 2, "at 40 blocks"),
    ("nextfork --head head --continues", 6, "exclude"),
    ("removednext --head head --continues", 6, RETIRED_KEYS),
    ("next --head head --continues RESTORE", 6, ABANDONED),
    ("absent RESTORE", 0, f"holds only in {ABANDONED}"),
    ("absent RESTORE --head restoredhead", 0, ABANDONED),
    ("absent RESTORE --newest", 6, ABANDONED), ("copied COPY --newest", 6, ABANDONED),
    ("absent RESTORE --max-age 9999999999", 6, ABANDONED),
    ("at25 RESTORE --max-age 9999999999", 6, "retired at slot 30"),
    ("removed RESTORE --head restoredhead", 6, RETIRED_KEYS),
    ("restored RESTORE --head head", 0, UNTIED),
    ("restored RESTORE --head restoredhead", 0, UNTIED),
    ("at25 RENEWAL --head renewedhead", 0, "holds; its keys were retired at slot 30"),
    ("beyondrenewal RENEWAL --head renewedhead", 6, RETIRED_KEYS),
    ("e3 e1 e2 --prefix k --newest --key k2 --value v --absent k4", 0, "holds, in 3 parts"),
    ("e1 e3", 6, 'the part that begins at "k2" is missing'), ("e1 e2", 6, '"k3" is missing'),
    ("e1 e2 e2 e3", 6, "given twice"), ("e1 e2 e3 e3", 6, "given twice"),
    ("e1 old2", 6, "different revisions, 5 and 9"), ("e1 e3 --append-only", 6, "missing"),
    ("e1 e2 e3 old1 old2 whole put", 0, "holds, as of the past revision 5, in 2 parts"),
    ("e1", 0, "holds for a part of its range"), ("e1 --prefix k", 6, UNCOVERED),
    ("e1 --prefix k1", 0, ""), ("e2 e3 --prefix k", 6, UNCOVERED),
    ("whole --prefix ''", 6, UNCOVERED), ("all --prefix ''", 0, ""),
    ("past", 0, "holds, as of the past revision 5"),
    ("past --key k1 --value v --newest", 6, "for revision 5, and its head has revision 9"),
    ("whole --absent k1 --absent k2", 6, '"k1" exists'), ("e1 --absent k2", 6, UNCOVERED),
    ("whole --key k2", 3, "did not exist"), ("whole --key k1 --value green", 6, "value"),
    ("invisible --absent k", 6, UNCOVERED), ("long", 0, LONG_KEY.decode()),
    ("invisible", 0, "".join(f"\\x{byte:02x}" for byte in INVISIBLE.encode())),
    ("put --key color --value green --author app", 0, ""), ("put --author bob", 6, "client"),
    ("put --value green", 0, ""), ("put --value v", 6, "value"), ("whole --value v", 2, ""),
    ("put --key colour", 6, "did not change"), ("put --slot 38", 6, "39"),
    ("refused", 0, "holds: the request changed no key"), ("refused --key color", 3, "no key"),
    *((line, 2, "") for line in ("put --newest", "head --prefix k", "log --absent log/x",
                                 "whole --append-only", "log --key log/a", "log --author app")),
    ("log --append-only --prefix log/ --newest --head head", 0, 'put "log/b" = "2"'),
    ("log --prefix lo", 6, UNCOVERED), ("deleted", 0, 'del "log/a"'),
    ("deleted --append-only", 6, 'the key "log/a" was deleted at revision 5'),
    ("overwritten --append-only", 6, '"log/a" was overwritten at revision 2'),
    ("pruned --append-only", 6, "begins at revision 3"),
    ("pastlog --append-only --newest", 6, "for revision 3"),
    ("pruned --prefix log/ --newest", 0, "holds, only from revision 3 on\n"),
    ("c2 c3 --prefix log/", 0, "holds, only from revision 3 on, in 2 parts"),
    ("skipped", 0, "holds, but a restore may have lost changes after revision 3"),
    ("skipped --append-only", 6, "a restore may have lost changes after revision 3"),
    ("skipped1 c2 c3 --append-only", 6, "a restore may have lost changes after revision 2"),
    ("skipped1 c2 c3again --append-only", 6, "overwritten at revision 6"),
    ("c3 c2 c1 --append-only --prefix log/", 0, "holds, in 3 parts"),
    ("c1 c2 c3again --append-only", 6, "overwritten at revision 6"),
    ("c1 --append-only", 6, "revision 3 is missing"), ("c1 --prefix log/", 6, UNCOVERED),
    ("c2 c3 --append-only", 6, "begins at revision 3"),
    ("c3", 0, "for a part of its range"), ("c3 --prefix log/", 6, UNCOVERED),
    ("c1 c2 c2 c3", 6, "given twice"), ("c1 c2 c3past", 6, "different revisions, 8 and 9"),
    *((f"c1 c2 {name}", 6, "revision 4 is missing") for name in ("", "c3offset", "c3other")),
    *((f"c1 {name} c3", 6, "revision 3 is missing") for name in ("", "cut", "forged")),
    ("c1 huge c3", 6, "larger than any proof"),
    ("pastlog --append-only", 6, "for revision 3, and its head has revision 9; if you ask about"),
    ("pastlog --append-only --at 3", 0, "holds, as of the past revision 3\n"),
    ("past --absent k2", 6, "for revision 5, and its head"), ("past --absent k2 --at 5", 0, ""),
    ("past --absent k2 --at 9", 6, "for revision 5"), ("past --at 0", 6, "for revision 5"),
    ("past --at 5 --newest", 6, "its head has revision 9"), ("put --at 9", 2, ""),
    ("log --append-only RESTORE", 6, ABANDONED),
    ("deleted --append-only --accept-change 5:log/a", 0, "; accepted overwrites and deletes: 1\n"),
    ("deleted --accept-change 5:log/a", 2, ""), ("log --accept-gap 5", 2, ""),
    ("deleted --append-only --accept-change log/a", 2, ""),
    ("pruned --append-only --accept-gap 1-2", 0, "holds, only from revision 3 on\n"),
    *((f"{name} --append-only", 0, "holds, in 2 parts\n") for name in ("jan", "janmailed")),
    (f"mar jan quiet feb {AUDIT}", 0, "holds, in 5 parts\n"),
    (f"jan feb {AUDIT}", 0, "the head of 9 blocks, trusting a majority of node 1 at slot 2 and of"
     " each later list; the smallest has nodes 1 and 2 at slot 10"),
    ("mar --after feb", 0, "40 blocks, trusting a majority of nodes 2 and 3 at slot 14"),
    ("feb mar --after jan", 0, "holds, only from revision 4 on, in 2 parts\n"),
    ("feb mar --after feb", 0, "holds, only from revision 4 on, in 2 parts\n"),
    ("feb mar --after jan --append-only", 6, "begins at revision 4"),
    ("next --after head", 0, "holds\n"), ("absent --after head", 0, "holds\n"),
    ("later --after head", 6, "get a new proof with --after"),
    ("appended --after at14", 6, "not made after"), ("mar --after cut", 6, ""),
    ("mar --after othercluster", 6, "another cluster"),
    (f"jan mar {AUDIT}", 6, "add the proof whose head has 40 blocks"),
    *((f"{name} --after at9 --append-only", 6, "3 is missing") for name in ("jancut", "jantail")),
    (f"jan.1 jan.2late {AUDIT}", 6, "different revisions, 3 and 4"),
    (f"jan feb overlapmar {AUDIT}", 6, "overlap"),
    *((f"jan {months} {AUDIT}", 0, f"holds, in {len(months.split()) + 2} parts\n")
      for months in ("feb feb", "earlyfeb feb", "mar feb earlyfeb", "feb twinfeb mar",
                     "earlyfeb feb febafterearly", "feb mar longfeb")),
    (f"jan jan feb {AUDIT}", 0, "holds, in 5 parts\n"),
    *((f"{months} {AUDIT}", 6, "overlap")
      for months in ("jan deletingfeb feb", "jan skippingfeb feb", "shortfeb oldkeysjan")),
    ("at25 --after head", 6, "older than the head of 40 blocks"),
    ("shortmar --after feb --accept-unlinked 40", 6, "older than the head of 40 blocks"),
    ("forkmar --after feb --accept-unlinked 40", 6, "somebody rewrote it"),
    ("fork --after head", 6, "somebody rewrote it"),
    ("siblingmar --after at14", 0, ""),
    (f"jan feb siblingmar {AUDIT}", 6, "not made after the part before it"),
    (f"jan feb pastmar {AUDIT}", 6, "for revision 8, and its head has revision 9"),
    ("jan feb pastmar --after at9 --append-only", 6, "for revision 8"),
    ("jan feb pastmar --after at9 --append-only --at 8", 0,
     "holds, as of the past revision 8, in 4"),
    (f"jan feb mar {AUDIT} --head head", 0, "holds, in 4 parts\n"),
    (f"stalejan feb {AUDIT} --max-age 1000000000", 0, "holds, in 2 parts\n"),
    (f"jan feb stalemar {AUDIT} --max-age 1000000000", 6, "too long ago"),
    (f"jan feb skippedmar apr {AUDIT}", 6, "a restore may have lost changes after revision 7"),
    (f"jan feb badmar {AUDIT}", 6, 'the key "log/a" was deleted at revision 7\nthe key "log/b" was'
     ' overwritten at revision 8\nthe key "log/a" was overwritten at revision 9\n'),
    (f"jan feb badmar {AUDIT} --accept-change 7:log/a --accept-change 8:log/b"
     " --accept-change 9:log/b", 6, '"log/a" was overwritten at revision 9'),
    (f"jan feb badmar apr {AUDIT} --accept-change 7:log/a --accept-change 8:log/b"
     " --accept-change 9:log/a", 0, "holds, in 5 parts; accepted overwrites and deletes: 3\n"),
    ("prunedmar --after feb", 6, "pruned before an audit, add --accept-gap 7-8"),
    (f"jan feb prunedmar apr {AUDIT} --accept-gap 7-7", 6, GAP),
    (f"jan feb prunedmar apr {AUDIT} --accept-gap 7-8", 0, f"holds, in 5 parts; {GAP}\n"),
    (f"jan feb droppedmar {AUDIT} --accept-unlinked 14", 6, "add --accept-unlinked 40"),
    (f"jan feb droppedmar apr {AUDIT} --accept-unlinked 40", 0,
     "holds, in 5 parts; it is not tied to the head of 40 blocks\n"),
    ("restoredmar --after at25head RESTORE", 6, "restored to slot 29 since the file"),
    ("recoveredmar --after at25head", 6, "keys of slot 30, as after `cairn key recover`"),
    ("renewedapr", 6, "30:"), ("renewedmar renewedapr --after at25head", 0, "holds\n"),
    ("renewedapr --after renewedapr", 6, "30:"),
    ("renewedapr --after renewedmar", 0, "nodes 2 and 3 at slot 30"),
    *((f"{months} {AUDIT}", code, output)
      for pair, code, output in (("shortfeb samehead", 0, "holds, in 2 parts\n"),
                                 ("shortfeb oldkeys", 6, LACKS))
      for months in (pair, " ".join(pair.split()[::-1]))),
    ("stripped shortfeb oldkeysmar --after at9", 6, "it lacks the keys of slot 14"),
    ("stripped shortfeb mar --after at9", 0, "holds, in 2 parts\n"),
    ("forkhead shortfeb forkdropped --after at9 --accept-unlinked 40", 6, "after the part before"),
    ("restored --after restored", 6, "30:"),
    ("restored --after restored RESTORE", 0, "; these keys rest on the recovery 30:"),
    ("restoredmar --after at25head", 6, "if your operator confirms the recovery 30:"),
    *((f"jan feb {pair} {AUDIT} --max-age 1000000000", 0, "holds, in 5 parts\n")
      for pair in ("quiet stalequiet", "stalequiet quiet")),
    ("mar --after feb --append-only", 6, EARLIER), ("shortfeb mar --append-only", 6, EARLIER),
    ("jan feb mar --after feb", 6, "for an earlier proof, name the audit's first file as --after"),
    (f"jan feb skippedput {AUDIT}", 6, "with --from 18, and verify it with --accept-gap 1-17"),
    ("skipped --append-only", 6, "with --from 10, and verify it with --accept-gap 1-9"),
    ("skipsrenewal --after at14 RENEWAL", 6, "lacks the keys of slot 12"),
)


def write(folder):
    """Writes the files. Returns the cluster key, and the cases with their arguments as lists."""
    true = History(GROWTH)
    restored = History(GROWTH | {30: ("2r", "3r")}, "restore")
    renewed = History(GROWTH | {30: ("2", "3")}, "renew")
    files, copied = _histories(true, restored, renewed)
    files |= _statements(true) | _signatures() | _months(true, restored, renewed)
    for name, file in files.items():
        (folder / name).write_bytes(file.encode())

    def arguments(line):
        for word, history in (("RESTORE", restored), ("RENEWAL", renewed), ("COPY", copied)):
            line = line.replace(word, f"--accept-recovery 30:{history.blocks[30].hash.hex()}")
        return shlex.split(line)

    return true.origin, [(arguments(line), code, output) for line, code, output in CASES]
