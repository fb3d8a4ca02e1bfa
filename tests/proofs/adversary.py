"""Enumerates what a thief of signing keys can forge against an auditor who keeps a verified file.

The thief has every true block, and the signature of every key under every true head. A false head
or a false statement gets only the signatures of the stolen keys and of the thief's own key.
"""

import dataclasses
import functools
import itertools
from collections.abc import Iterable, Iterator

from chain import IDENTIFY, PUT, Block, Chain, Tree, hashes, record, sha, signers, u8, u64
from statements import changes, entries, stated

Keys = tuple[str, ...]  # The first digit of a key's name is its node.
THIEF = "7"
MAX_MEMBERS = 5
RECOVERIES = ("recovery", "renewal", "restore")
TRUE, FALSE = entries([(b"k", b"v")], b"k", b"k\0"), entries((), b"k", b"k\0")
FIRST_MONTH, SECOND_MONTH = changes((), last=3, newest=3), changes((), begin=(4, 0))


@dataclasses.dataclass(frozen=True)
class KeyList:
    slot: int
    previous: int
    keys: Keys
    kind: str = "regroup"  # Or "first", "rekey" (of its first node), or one of RECOVERIES.

    def request(self) -> bytes:
        named = self.keys[:1] if self.kind == "rekey" else self.keys
        value = signers(self.previous, [(int(key[0]), key) for key in named])
        if self.kind not in ("first", "rekey"):
            value = u8(3) + u8(self.kind != "regroup") + value[1:]
        return record(IDENTIFY, b"renew" if self.kind == "renewal" else b"", value)


def is_majority(signing: Iterable[str], keys: Keys) -> bool:
    return len(set(signing) & set(keys)) > len(keys) // 2


class Ledger(Chain):
    """A chain with these lists of keys. Its puts from the slot `fork` on are false."""

    def __init__(self, lists: tuple[KeyList, ...], size: int, fork: int) -> None:
        self.blocks: list[Block] = []
        self.lists, self.size, self.fork = lists, size, fork
        at = {each.slot: each for each in lists}
        for slot in range(size):
            put, own = record(PUT, b"k", b"v" if slot < fork else b"false"), at.get(slot)
            # Only the list of a restore shares its block.
            self.add([own.request(), *[put] * (own.kind == "restore")] if own else [put])
        self.origin = "cairn/" + self.blocks[2].hash.hex()
        self.history = Tree([sha(b"\0", block.hash) for block in self.blocks])

    def link(self, size: int, root: bytes | None = None, end: int = 0) -> bytes:
        """The path from the head of that size, for which the proof claims `root`."""
        path = self.history.consistency(size, end or self.size)
        return u64(size) + (root or self.root(size)) + hashes(path)

    def prove(self, legs: list[list[KeyList]], body: bytes, stolen: Keys | None = None,
              size: int = 0, link: bytes = b"") -> str | None:
        """Returns a proof whose legs have these lists, or None if the keys don't suffice for it.
        Without `stolen`, all keys sign."""
        size, last = size or self.size, legs[-1][-1].keys
        every = sorted({key for each in self.lists for key in each.keys})
        own = every if stolen is None else [*stolen, THIEF]
        encoded, before, keys = [], 0, legs[0][0].keys
        for leg in legs:
            end = size if leg is legs[-1] else leg[-1].slot + 1
            signing = every if end <= self.fork else own
            # A verifier that accepts a recovery at the start of a leg asks only for its keys.
            start = leg[1 if leg is legs[0] else 0:][:1]
            keys = start[0].keys if start and start[0].kind in RECOVERIES else keys
            if not is_majority(signing, keys):
                return None
            note = self.head(end, *signing)
            slots = [each.slot for each in leg]
            encoded.append(self.leg("" if leg is legs[-1] else note, slots, end, before))
            before, keys = end, leg[-1].keys
        if not is_majority(own, last):
            return None
        rest = stated(self, body, [key for key in last if key in own], size) + u8(0)
        return self.file(encoded, self.blocks[size - 1].header, note, size - 1, size, 5, rest,
                         after=link)


ledger_of = functools.lru_cache(256)(Ledger)


def _changes(history: tuple[Keys, ...], depth: int) -> Iterator[tuple[Keys, ...]]:
    yield history
    last, newest = history[-1], max(int(key) for keys in history for key in keys)
    added = [(*last, str(newest + 1))] if newest < MAX_MEMBERS else []
    removed = [tuple(key for key in last if key != gone) for gone in last if len(last) > 1]
    for keys in added + removed if depth else ():
        yield from _changes((*history, keys), depth - 1)


def histories() -> Iterator[tuple[KeyList, ...]]:
    """All ways to add or remove a member four times, starting with one node, or twice, starting
    with three. Some more histories begin with five nodes, replace a key or renew the keys."""
    others = ("1 2 3 4 5|2 3 4 5|3 4 5", "1|1 2|1 2 3|1b 2 3|1b 2 3 4",
              "1|1 2|1 2 3|1 2 3|2 3", "1 2 3|1b 2 3|1b 2 3|1b 2 3 4")
    for history in (*_changes((("1",),), 4), *_changes((("1", "2", "3"),), 2),
                    *([tuple(keys.split()) for keys in each.split("|")] for each in others)):
        lists = [KeyList(2, 0, history[0], "first")]
        for keys in history[1:]:
            before = lists[-1]
            is_rekey = keys[1:] == before.keys[1:] and keys[0] == before.keys[0] + "b"
            kind = "renewal" if keys == before.keys else "rekey" if is_rekey else "regroup"
            lists.append(KeyList(before.slot + 2, before.slot, keys, kind))
        yield tuple(lists)


def _legs(lists: Iterable[KeyList], merged: int = 1) -> list[list[KeyList]]:
    """Gives each list after the first its own leg, but puts the last `merged` into one."""
    first, *rest = lists
    cut = max(0, len(rest) - merged)
    legs = [[each] for each in rest[:cut]] + [rest[cut:]]
    return [[first, *legs[0]], *legs[1:]]


@dataclasses.dataclass
class Audit:
    """The auditor's file has the head of `size` blocks, and shows the lists up to `trusted`."""
    true: Ledger
    size: int
    trusted: int

    def __str__(self) -> str:
        lists = " | ".join(" ".join(each.keys) for each in self.true.lists)
        return f"{lists}: a head of {self.size} blocks with {self.trusted + 1} lists"

    def file(self) -> str | None:
        return self.true.prove(_legs(self.true.lists[:self.trusted + 1]), TRUE, size=self.size)

    def genuine(self) -> str | None:
        return self.true.prove(_legs(self.true.lists), TRUE, link=self.true.link(self.size))

    def renewal(self) -> str | None:
        """The value for --accept-recovery, if the auditor's file has a renewal."""
        return next((f"{each.slot}:{self.true.blocks[each.slot].hash.hex()}"
                     for each in self.true.lists[:self.trusted + 1] if each.kind == "renewal"),
                    None)

    def supplied_files(self) -> Iterator[tuple[str, str, str]]:
        """A thief with a backup, but without any true key, also supplies the auditor's file. Yields
        that file, a false proof after it, and the recovery that both rest on."""
        shown = self.true.lists[:self.trusted + 1]
        for kind, is_short in itertools.product(RECOVERIES, (False, True)):
            invented = KeyList(self.size, shown[-1].slot, (THIEF,), kind)
            ledger = ledger_of((*shown, invented), self.size + 4, self.size)
            legs = _legs([*shown[:1 if is_short else None], invented])
            yield (str(ledger.prove(legs, TRUE, (), self.size + 2)),
                   str(ledger.prove(legs, FALSE, (), link=ledger.link(self.size + 2))),
                   f"{self.size}:{ledger.blocks[self.size].hash.hex()}")

    def stolen_sets(self) -> list[Keys]:
        """The largest sets of keys that have no majority of the trusted list, or of a later one.
        Their subsets need no attempt, because a further signature never hurts a forgery."""
        keys = sorted({key for each in self.true.lists for key in each.keys})
        harmless = [some for count in range(len(keys) + 1)
                    for some in itertools.combinations(keys, count)
                    if not any(is_majority(some, each.keys)
                               for each in self.true.lists[self.trusted:])]
        return [some for some in harmless if not any(set(some) < set(more) for more in harmless)]

    def months(self) -> tuple[str, "Audit"]:
        """Returns a genuine first month after the auditor's file, and the audit from that month on.
        The month ends before the last list, if a list is left for it, and otherwise has all."""
        lists = self.true.lists
        count = max(len(lists) - 1, sum(each.slot < self.size for each in lists) + 1)
        size = lists[:count][-1].slot + 2 if count <= len(lists) else self.size + 1
        month = self.true.prove(_legs(lists[:count]), FIRST_MONTH, size=size,
                                link=self.true.link(self.size, end=size))
        return str(month), Audit(self.true, size, len(lists[:count]) - 1)

    def second_months(self) -> dict[str, tuple[str, bool]]:
        """Maps each second month to its description, and to whether it must hold. It is linked from
        the auditor's file or from the first month, and has that month's head or a larger one."""
        later, files = self.months()[1], {}
        for start, size in itertools.product((self.size, later.size), (later.size, self.true.size)):
            where = f"a head of {size} blocks after {start}"
            for stolen, (name, ledger, legs) in itertools.product(later.stolen_sets(),
                                                                  later._attempts()):
                # Only a larger head after the month can fork without failing for its history.
                may_fork = start == later.size < size and ledger.fork >= start
                if legs[-1][-1].slot < size and (may_fork or ledger is self.true):
                    link = ledger.link(start, end=size)
                    if file := ledger.prove(legs, SECOND_MONTH, stolen, size, link):
                        files[file] = f"{where}, {name}, with the keys {stolen}", False
            if start == later.size or size == later.size:
                legs = _legs(each for each in self.true.lists if each.slot < size)
                link = self.true.link(start, end=size)
                files[str(self.true.prove(legs, SECOND_MONTH, None, size, link))] = where, True
        return files

    def _links(self, ledger: Ledger) -> list[bytes]:
        if ledger.fork >= self.size:
            return [ledger.link(self.size)]
        return [ledger.link(self.size), ledger.link(self.size, self.true.root(self.size)),
                u64(self.size) + bytes(32) + hashes([])]

    def _attempts(self) -> Iterator[tuple[str, Ledger, list[list[KeyList]]]]:
        true = self.true
        for count, last in enumerate(true.lists, 1):
            shown = true.lists[:count]
            yield f"{count} lists under a true head", true, _legs(shown)
            if last.kind == "rekey":  # In a list of one node, this request would be a recovery.
                alone = dataclasses.replace(last, keys=last.keys[:1], kind="recovery")
                yield f"list {count} as a recovery", true, _legs([shown[0], alone])
            for fork in sorted({last.slot + 1, max(last.slot + 1, self.size)}):
                name = f"{count} lists, a fork at slot {fork}"
                yield name, ledger_of(shown, true.size, fork), _legs(shown)
                kept = tuple(each for each in true.lists if each.slot < fork)
                for kind in ("regroup", "recovery", "renewal"):
                    invented = KeyList(fork, last.slot, (THIEF,), kind)
                    ledger = ledger_of((*kept, invented), true.size, fork)
                    for merged in range(1, count + 1) if kind == "regroup" else (1,):
                        yield (f"{name} with an invented {kind}, {merged} in the last leg", ledger,
                               _legs([*shown, invented], merged))

    def forgeries(self, stolen_sets: Iterable[Keys]) -> dict[str, str]:
        """Maps each distinct proof of a false statement to its description."""
        files = {}
        for stolen, (name, ledger, legs) in itertools.product(stolen_sets, self._attempts()):
            for link in self._links(ledger):
                if file := ledger.prove(legs, FALSE, stolen, link=link):
                    files[file] = f"{name}, with the keys {stolen}"
        return files


def audits() -> Iterator[Audit]:
    """Each history, with each head of it as the auditor's file, from which lists may be omitted."""
    for lists in histories():
        true = Ledger(lists, lists[-1].slot + 4, lists[-1].slot + 4)
        for index, last in enumerate(lists):
            for trusted in range(index + 1):
                yield Audit(true, last.slot + 2, trusted)
