#!/usr/bin/env python3
"""Verifies cairn's proofs offline. It needs only the package `cryptography`.

    python3 cairn_verify.py FILE... --cluster-key cairn/...

    import cairn_verify
    proven = cairn_verify.verify(data, "cairn/...")    # raises ProofError
    cairn_verify.demand([proven], prefix=b"audit/", append_only=True)

The exit code is 0 if all files are valid, 6 if a file is invalid, and 2 for a usage error.
It is 3 if --key asks for a write that did not happen, or for a key that is proven absent.
The format is defined in cairn's src/core/chain/proof.h and statement.h, the rules in proof_check.h
and audit.h. A step is a block that changes the signers, and a leg is a signed head with the steps
that it covers.
"""

import argparse
import base64
import binascii
import contextlib
import datetime
import functools
import hashlib
import io
import json
import os
import re
import signal
import sys
import time
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from itertools import groupby
from typing import Any, Optional, Union

try:
    from cryptography.exceptions import InvalidSignature
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
except ImportError as missing:
    if __name__ != "__main__":
        raise
    sys.exit(f"cairn_verify.py: {missing}; install python3-cryptography, or use pip")

MAX_PROOF_BYTES = 8 << 20
MAX_FILE_BYTES = 2 * MAX_PROOF_BYTES  # Allows for indentation and CR LF.
MAX_AUDIT_BYTES = 256 << 20  # Size limit of a file with several parts.
MAX_LINES = 1 << 16
MAX_LEGS = 20_000
MAX_SIGNATURE_BYTES = 256 << 10
MAX_KEY_BYTES = 4 << 10
MAX_VALUE_BYTES = 1552 << 10
MAX_TXN_ELEMENTS = 384
MAX_TXN_DEPTH = 128
MAX_NODES = 9
MAX_STATEMENT_ITEMS = 10_000
QUOTED_BYTES = 200
CLOCK_SKEW = 300  # Seconds.
FIRST_LINE = "c2sp.org/tlog-proof@v1"
# Unicode classes these characters as printable, but they are blank.
INVISIBLE = re.compile("[\u034f\u115f\u1160\u17b4\u17b5\u180b-\u180f\u2800\u3164\ufe00-\ufe0f\uffa0"
                       "\ufffc\U000e0100-\U000e01ef]")
CAVEAT = "this receipt shows that the request was decided, not that it took effect"
RESTORED = ", but a restore may have lost changes after revision "

RECEIPT, HEAD, OUTCOME, ENTRIES = 1, 3, 4, 5
PUT, DELETE, TXN, REVOKE, IDENTIFY = 1, 2, 3, 5, 20
OPERATIONS = dict(enumerate("put del txn lease revoke compact auth".split(), 1)) | dict(enumerate(
    "genesis form readmit recover identify version members retain checkpoint prune skip".split(),
    16))
FIELDS = dict(enumerate("value version created revision lease".split(), 1))
RELATIONS = dict(enumerate("= != < >".split(), 1))
# The y coordinates of the Ed25519 keys of small order, with which anybody can sign.
WEAK_KEYS = {0, 1, 2**255 - 20, 2**255 - 19, 2**255 - 18} | {
    int.from_bytes(bytes.fromhex(y), "little")
    for y in ("c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a",
              "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05")}


class ProofError(Exception):
    """The proof is invalid. `recovery` is a SLOT:HASH that the user may have to accept."""

    def __init__(self, message: str, recovery: Optional[str] = None) -> None:
        super().__init__(message)
        self.recovery = recovery


class UsageError(ValueError):
    """An argument is wrong, so nothing is known about the file."""


class NotFound(Exception):
    """The proof is valid, and shows that the key was not written or did not exist."""


@dataclass(frozen=True)
class Block:
    slot: int
    hash: bytes
    time: int  # The leader's clock, in microseconds since 1970.
    root: bytes
    count: int


@dataclass(frozen=True)
class Request:
    index: int
    op: int
    key: bytes
    value: Optional[bytes]  # None if the receipt has only the digest.
    digest: bytes
    client: int
    author: bytes
    text: str  # Safe to print.


@dataclass(frozen=True)
class Head:
    size: int
    root: bytes
    signed: dict[int, int]  # When each node signed, in seconds since 1970.
    members: int
    note: str

    @property
    def time(self) -> int:
        """The median of the signers' clocks."""
        return sorted(self.signed.values())[(len(self.signed) - 1) // 2]


@dataclass(frozen=True)
class Change:
    key: bytes
    digest: Optional[bytes] = None  # SHA-256 of the value of a put. None for a delete.
    last: Optional[bytes] = None  # If set, `count` keys from `key` to `last` were deleted.
    count: int = 1


@dataclass(frozen=True)
class Outcome:
    revision: Optional[int]  # None if the request changed no key.
    changes: list[Change]


@dataclass(frozen=True)
class Entry:
    key: bytes
    digest: bytes
    created: int
    revision: int
    version: int
    lease: int
    value: Optional[bytes] = None  # None if the proof has only the digest.


@dataclass(frozen=True)
class Entries:
    """All keys in [start, end) that existed at the revision."""
    start: bytes
    end: bytes  # Empty if the range has no end.
    revision: int
    head_revision: int
    next: bytes  # If not empty, this part of the range ends before that key.
    items: list[Entry]


@dataclass(frozen=True)
class Event:
    key: bytes
    revision: int
    time: int
    author: bytes  # Empty if the request has no author.
    digest: Optional[bytes]  # None for a delete.
    value: Optional[bytes] = None


@dataclass(frozen=True)
class Changes:
    """All puts and deletes in a range of keys, from `begin` up to and including `revision`."""
    start: bytes
    end: bytes
    revision: int
    head_revision: int
    begin: tuple[int, int]  # A revision, and the number of its events in earlier parts.
    next: Optional[tuple[int, int]]  # If set, the next part begins there.
    skipped_after: int  # If not 0, the cluster was restored or imported at this revision.
    items: list[Event]


@dataclass(frozen=True)
class Continuation:
    """How a proof continues the auditor's kept file. A list of signers is (slot, nodes)."""
    kept: "Proven" = field(repr=False)
    first: tuple[int, list[int]]  # The last list of signers in the kept file.
    smallest: Optional[tuple[int, list[int]]] = None  # The smallest of the later lists.
    unlinked: tuple[int, ...] = ()  # The sizes of the heads that had no consistency path.
    recovery: Optional[str] = None  # The last recovery that the kept file claims.
    base: Optional["Proven"] = field(default=None, repr=False)  # The proof's predecessor.


@dataclass(frozen=True)
class Proven:
    block: Block
    request: Optional[Request]  # None unless the proof is a receipt.
    head: Head
    outcome: Optional[Outcome] = None  # None if the receipt does not show what the request did.
    entries: Optional[Entries] = None
    changes: Optional[Changes] = None
    older: Optional[tuple[int, bytes]] = None  # The size and root of a head that this one extends.
    abandoned: Optional[int] = None  # The slot at which a recovery abandoned this history.
    retired: Optional[int] = None  # The slot at which the signing keys were replaced.
    retired_time: Optional[int] = None  # In seconds. None if a recovery replaced the keys.
    signers: "_Signers" = field(default_factory=lambda: _Signers(), repr=False, compare=False)
    after: tuple[int, Optional[bytes]] = (0, None)  # Like `older`, for the auditor's kept head.
    continued: Optional[Continuation] = None  # Set by verify_after().
    is_older: bool = False  # The proof's head is older than the known head.
    is_untied: bool = False  # Nothing shows that the known head belongs to the same history.
    is_unconfirmed: bool = False  # No majority of the known head's keys confirms the later keys.
    accepted: tuple[str, ...] = ()  # The gaps and changes that the caller of demand() accepted.

    def digest_of(self, key: bytes) -> Optional[bytes]:
        """Returns the SHA-256 of the value that the request gave the key, or that the key had.

        Returns None if the request deleted the key. Raises NotFound if the request changed no key,
        or the key did not exist. Raises ProofError if the proof does not cover the key."""
        if self.entries:
            end = self.entries.next or self.entries.end
            _check(self.entries.start <= key and (not end or key < end),
                   f"the proof does not cover the key {_quote_key(key)}")
            for entry in self.entries.items:
                if entry.key == key:
                    return entry.digest
            raise NotFound(f"the proof is genuine, and shows that the key {_quote_key(key)} did not"
                           f" exist at revision {self.entries.revision}")
        if not self.outcome:
            raise ProofError("the proof shows neither an outcome nor entries")
        if not self.outcome.changes:
            raise NotFound("the receipt is genuine, but its request changed no key")
        for change in reversed(self.outcome.changes):
            if key in (change.key, change.last):
                return change.digest
            _check(not change.key < key < (change.last or b""),
                   "the request deleted too many keys for its receipt to name each")
        raise ProofError(f"the request did not change the key {_quote_key(key)}")


def _check(condition: object, message: str) -> None:
    if not condition:
        raise ProofError(message)


def _check_applies(condition: object, option: str, kind: str) -> None:
    if not condition:
        raise UsageError(f"{option} applies only to {kind}")


def _sha256(*parts: bytes) -> bytes:
    return hashlib.sha256(b"".join(parts)).digest()


def _decode_base64(text: str) -> bytes:
    try:
        data = base64.b64decode(text.encode(), validate=True)
    except binascii.Error:
        data = b""
    _check(base64.b64encode(data).decode() == text,
           "a line is malformed; if a mail program has wrapped it, get the file as an attachment")
    return data


def _parse_number(text: str) -> int:
    _check(re.fullmatch("0|[1-9][0-9]{0,19}", text) and int(text) < 1 << 64,
           "a number is malformed")
    return int(text)


def _decode_utf8(data: bytes) -> str:
    try:
        return data.decode()
    except UnicodeDecodeError:
        raise ProofError("this is not a proof file: it is not text") from None


def quote(data: bytes, most: int = QUOTED_BYTES) -> str:
    """Quotes up to `most` untrusted bytes, and escapes control and invisible characters."""
    def safe(found: re.Match[str]) -> str:
        if (char := found[0]) in '"\\':
            return "\\" + char
        escaped = (f"\\x{byte:02x}" for byte in char.encode(errors="surrogateescape"))
        return char if char.isprintable() and not INVISIBLE.match(char) else "".join(escaped)

    text = re.sub(r'["\\]|[^ -~]', safe, data[:most].decode(errors="surrogateescape"))
    return f'"{text}"' + (f"... ({len(data)} bytes)" if len(data) > most else "")


def _quote_key(key: bytes) -> str:
    return quote(key, MAX_KEY_BYTES + 1)


def _prefix_end(prefix: bytes) -> bytes:
    stem = prefix.rstrip(b"\xff")
    return stem and stem[:-1] + bytes([stem[-1] + 1])


class _Reader:
    """Reads little-endian numbers, and byte strings that begin with their length."""

    def __init__(self, data: bytes) -> None:
        self.data, self.at = data, 0

    def raw(self, size: int) -> bytes:
        self.at += size
        _check(self.at <= len(self.data), "the proof is cut off or malformed")
        return self.data[self.at - size:self.at]

    def number(self, size: int) -> int:
        return int.from_bytes(self.raw(size), "little")

    def flag(self) -> bool:
        value = self.number(1)
        _check(value < 2, "the proof has a flag that this verifier does not know")
        return value == 1

    def string(self) -> bytes:
        return self.raw(self.number(4))

    def path(self) -> list[bytes]:
        return [self.raw(32) for _ in range(self.number(1))]

    def items(self) -> range:
        count = self.number(4)
        _check(count <= MAX_STATEMENT_ITEMS, "the statement is malformed")
        return range(count)

    def end(self) -> None:
        _check(self.at == len(self.data), "the proof has bytes left over")


class _Transaction(_Reader):
    """Parses a transaction. Its block commits to a copy in which digests replace the values."""

    def __init__(self, data: bytes) -> None:
        super().__init__(data)
        self.committed, self.copied, self.elements = hashlib.sha256(), 0, 0
        _check(self.number(1) in (1, 2), "the transaction is newer than this verifier")
        self.text = self.branches(0)
        self.end()
        self.committed.update(data[self.copied:])

    def value(self) -> str:
        self.committed.update(self.data[self.copied:self.at])
        value = self.string()
        self.committed.update(b"\x20\0\0\0" + _sha256(value))
        self.copied = self.at
        return quote(value)

    def keys(self) -> str:
        is_range, first = self.flag(), _quote_key(self.string())
        if not is_range:
            return first
        end = self.string()
        return f"from {first} to {_quote_key(end) if end else 'the end'}"

    def comparison(self) -> str:
        keys, name, relation = self.keys(), FIELDS.get(self.number(1)), self.number(1)
        _check(name and relation in RELATIONS, "the transaction is malformed")
        operand = self.value() if name == "value" else self.number(8)
        operand = f"{operand:016x}" if name == "lease" else operand
        return f"{name}({keys}) {RELATIONS[relation]} {operand}"

    def operation(self, depth: int) -> str:
        kind = self.number(1)
        if kind == 1:
            keys, _, flags = self.keys(), self.number(8), self.number(1)
            return f"get {keys}" + (f" at revision {self.number(8)}" if flags & 4 else "")
        if kind == 2:
            key, lease, flags = _quote_key(self.string()), self.number(8), self.number(1)
            value = "its value" if flags & 2 else self.value()
            return f"put {key} = {value}" + (f" with lease {lease:016x}" if lease else "")
        if kind == 3:
            keys, _ = self.keys(), self.number(1)
            return f"del {keys}"
        _check(kind == 4 and depth < MAX_TXN_DEPTH, "the transaction is malformed")
        return f"({self.branches(depth + 1)})"

    def count(self) -> range:
        count = self.number(4)
        self.elements += count
        _check(self.elements <= MAX_TXN_ELEMENTS, "the transaction is malformed")
        return range(count)

    def branches(self, depth: int) -> str:
        condition = " and ".join([self.comparison() for _ in self.count()])
        then = ", ".join([self.operation(depth) for _ in self.count()]) or "nothing"
        otherwise = ", ".join([self.operation(depth) for _ in self.count()]) or "nothing"
        return f"if {condition} then {then} else {otherwise}" if condition else then


def _left_subtree_size(size: int) -> int:
    """Returns the number of leaves in the left subtree (RFC 6962, section 2.1)."""
    return 1 << (size - 1).bit_length() - 1


def _root_from_inclusion_path(index: int, size: int, leaf: bytes, path: list[bytes]) -> bytes:
    _check(index < size and (size > 1) == bool(path), "a path of hashes has the wrong length")
    if size == 1:
        return _sha256(b"\0", leaf)
    left = _left_subtree_size(size)
    if index < left:
        return _sha256(b"\1", _root_from_inclusion_path(index, left, leaf, path[:-1]), path[-1])
    return _sha256(b"\1", path[-1],
                   _root_from_inclusion_path(index - left, size - left, leaf, path[:-1]))


def _roots_from_consistency_path(old: int, size: int, root: Optional[bytes],
                                 path: list[bytes]) -> tuple[bytes, bytes]:
    """Returns the old and the new root that a consistency path implies.

    `root` is the old root while the old tree may be a complete subtree, which paths omit."""
    if old == size:
        rest = path if root is None else [root, *path]
        _check(len(rest) == 1, "a path of hashes has the wrong length")
        return rest[0], rest[0]
    _check(0 < old < size and path, "a path of hashes has the wrong length")
    left = _left_subtree_size(size)
    if old <= left:
        before, after = _roots_from_consistency_path(old, left, root, path[:-1])
        return before, _sha256(b"\1", after, path[-1])
    before, after = _roots_from_consistency_path(old - left, size - left, None, path[:-1])
    return _sha256(b"\1", path[-1], before), _sha256(b"\1", path[-1], after)


def _check_continues(size: int, root: bytes, head: Head, path: list[bytes]) -> None:
    _check(_roots_from_consistency_path(size, head.size, root, path) == (root, head.root),
           f"the head of {head.size} blocks does not continue the one of {size}")


def _check_included(block: Block, head: Head, path: list[bytes]) -> None:
    _check(_root_from_inclusion_path(block.slot, head.size, block.hash, path) == head.root,
           f"the block at slot {block.slot} is not in the history of {head.size} blocks")


def _read_block(reader: _Reader) -> Block:
    header = _Reader(reader.raw(100))
    version, slot, _, root = header.number(4), header.number(8), *map(header.raw, (32, 32))
    micros, count, _, flags = map(header.number, (8, 4, 8, 4))
    _check((version, flags) == (1, 0), "a block is newer than this verifier")
    return Block(slot, _sha256(header.data), micros, root, count)


def _read_request(reader: _Reader, block: Block) -> Request:
    """Reads a request, and checks that the block contains it."""
    index, shown, record = reader.number(4), reader.flag(), _Reader(reader.string())
    version, author = record.number(1), b""
    _check(version in (1, 2), "a request is newer than this verifier")
    if version == 2:
        _, author = record.flag(), record.raw(16)
        _check(any(author), "a request has an empty author")
    client, _, op, key = record.number(8), record.raw(24), record.number(1), record.string()
    before_value, value = record.data[:record.at], record.string()
    record.end()
    _check(len(key) <= MAX_KEY_BYTES and len(value) <= MAX_VALUE_BYTES, "a request is too large")
    text = OPERATIONS.get(op, f"op {op}") + (f" {_quote_key(key)}" if key else "")
    if not shown:
        _check(len(value) == 32, "a hidden value is not given as its digest")
        digest = value
        text += f", with a value that is not shown; its SHA-256 is {digest.hex()}"
    elif op == TXN:
        transaction = _Transaction(value)
        digest, text = transaction.committed.digest(), f"{text} {transaction.text}"
    else:
        digest = _sha256(value)
        text += f" = {quote(value)}" if op == PUT else ""
        text += f" {value[:8][::-1].hex()}" if op == REVOKE else ""
    leaf = before_value + b"\x20\0\0\0" + digest
    _check(_root_from_inclusion_path(index, block.count, leaf, reader.path()) == block.root,
           f"the request is not in the block at slot {block.slot}")
    return Request(index, op, key, value if shown else None, digest, client, author, text)


class _Step:
    """A block that changes the keys that sign heads."""

    def __init__(self, reader: _Reader) -> None:
        self.block = _read_block(reader)
        request = _read_request(reader, self.block)
        self.path = reader.path()
        self.name = f"{self.block.slot}:{self.block.hash.hex()}"
        self.is_renewal = request.key == b"renew"
        _check((request.client, request.op) == (0, IDENTIFY) and request.value is not None,
               f"the request at slot {self.block.slot} does not name signers")
        value = _Reader(request.value or b"")
        version = value.number(1)
        _check(version in (2, 3), "a list of signers is newer than this verifier")
        self.replaces_all = version == 3
        self.is_marked_recovery = self.replaces_all and value.flag()
        self.previous = value.number(8)
        self.keys: dict[int, bytes] = {}
        for _ in range(value.number(4)):
            entry = _Reader(value.string())
            node, _, key = entry.number(4), entry.number(8), entry.raw(32)
            _check(max(self.keys, default=0) < node <= MAX_NODES, "a list of signers is malformed")
            self.keys[node] = key
        value.end()
        # _verify_legs() sets the rest. `confirming_keys` signed `note`, the head above this step.
        self.is_accepted, self.is_closing, self.note = False, False, ""
        self.confirming_keys: dict[int, bytes] = {}
        self.signers: dict[int, bytes] = {}


class _Signers:
    """Tracks the keys that sign heads while the steps of a proof are applied."""

    def __init__(self) -> None:
        self.last, self.regrouped = 0, False
        self.keys: dict[int, bytes] = {}
        self.steps: dict[str, _Step] = {}
        self.gaps: list[range] = []  # The slot ranges whose steps the proof omits.
        self.statement_keys: dict[int, bytes] = {}

    def is_recovery(self, step: _Step) -> bool:
        """Returns whether the step replaces so many keys that the rest can't confirm it."""
        if self.regrouped or step.replaces_all:
            return step.is_marked_recovery
        return len(step.keys) + len(self.keys) // 2 + 1 > len(self.keys)

    def apply(self, step: _Step, accepted: bool = False) -> None:
        names_all = step.replaces_all or len(step.keys) == len(self.keys)
        may_skip = accepted and names_all and self.is_recovery(step)
        last = max(self.last, step.previous) if may_skip else self.last
        _check(step.keys and step.previous == last < step.block.slot,
               f"the list of signers at slot {step.block.slot} does not follow the one before it")
        _check(last > 0 if step.replaces_all else last == 0 or step.keys.keys() <= self.keys.keys(),
               f"the list of signers at slot {step.block.slot} names a node that is no member")
        step.is_accepted, step.is_closing = accepted, accepted and step.block.count > 1
        self.steps[step.name] = step
        self.gaps += [range(self.last + 1, last + 1)] if last > self.last else []
        self.keys = step.signers = step.keys if step.replaces_all else self.keys | step.keys
        self.last, self.regrouped = step.block.slot, self.regrouped or step.replaces_all
        keys = set(self.keys.values())
        _check(len(keys) == len(self.keys), "two nodes have the same key")
        _check(not any(map(_has_small_order, keys)), "a node has a key with which anybody can sign")


def _has_small_order(point: bytes) -> bool:
    return int.from_bytes(point, "little") % 2**255 in WEAK_KEYS


def _parse_note(note: str) -> tuple[str, list[tuple[str, bytes]]]:
    """Splits a signed note into its text and its signatures, each with the signer's name."""
    text, gap, tail = note.partition("\n\n")
    _check(gap and len(tail.encode()) < MAX_SIGNATURE_BYTES, "a head is cut off or too long")
    *lines, rest = tail.split("\n")
    found = [re.fullmatch("\u2014 ([^ ]*) (.*)", line) for line in lines]
    _check(all(found) and not rest, "a line under a head is not a signature")
    # A node's last signature counts, so repeated lines keep their last position.
    backwards = dict.fromkeys((line[1], _decode_base64(line[2]))
                              for line in reversed(found) if line)
    return text + "\n", list(backwards)[::-1]


def _is_signed(key: bytes, message: str, signature: bytes) -> bool:
    try:
        Ed25519PublicKey.from_public_bytes(key).verify(signature, message.encode())
    except (InvalidSignature, ValueError):
        return False
    return not _has_small_order(key) and not _has_small_order(signature[:32])  # As in libsodium.


def _signature_time(key: bytes, text: str, payload: bytes, timed: bool) -> Optional[int]:
    """Returns the time in a C2SP signature, or None if the signature is wrong."""
    seconds = int.from_bytes(payload[4:12], "big") if timed else 0
    message = f"cosignature/v1\ntime {seconds}\n{text}" if timed else text
    return seconds if _is_signed(key, message, payload[12 if timed else 4:]) else None


def _verify_head(note: str, cluster_key: str, keys: dict[int, bytes]) -> Head:
    """Reads a head, and checks that a majority of the keys has signed it."""
    text, signatures = _parse_note(note)
    _check(text.count("\n") == 3, "a head has three lines: cluster key, size and root")
    origin, size, root, _ = text.split("\n")
    _check(origin == cluster_key, "the head belongs to another cluster")
    head = Head(_parse_number(size), _decode_base64(root), {}, len(keys), note)
    _check(len(head.root) == 32, "the root of a head is malformed")
    for node, key in keys.items():
        name = f"{origin}/{node}"
        key_id = _sha256(name.encode(), b"\n\4", key)[:4]
        for payload in (p for by, p in signatures if by == name and p.startswith(key_id)):
            seconds = _signature_time(key, text, payload, timed=True)
            _check(seconds is not None, f"the signature of node {node} is wrong")
            head.signed[node] = seconds or 0
    _check(len(head.signed) > len(keys) // 2,
           f"{len(head.signed)} of {len(keys)} members signed the head, which is no majority")
    return head


def _unconfirmed_keys_error(step: _Step) -> ProofError:
    return ProofError(
        f"the block at slot {step.block.slot} names keys that no key known to you confirms, as"
        " after `cairn restore`, `cairn recover` or `cairn key recover`. If that command printed"
        f" the same value for your operator, add --accept-recovery {step.name}", step.name)


def _verify_legs(reader: _Reader, cluster_key: str, last_note: str, accepted: set[str],
                 accepts_all: bool) -> _Signers:
    """Follows the changes of signers from the cluster key, and returns the last head's signers."""
    legs, steps_left = reader.number(4), MAX_LEGS
    _check(0 < legs <= MAX_LEGS, "the proof has no list of signers")
    signers = _Signers()
    before: Optional[Head] = None
    for leg in range(legs):
        note, path, count = _decode_utf8(reader.string()), reader.path(), reader.number(4)
        steps_left -= count
        _check(steps_left >= 0 and (not note) == (leg == legs - 1), "the proof is malformed")
        steps = [_Step(reader) for _ in range(count)]
        trusted_steps = 0  # Number of steps that need no signatures: the user knows their hashes.
        if before is None:
            _check(steps and cluster_key == "cairn/" + steps[0].block.hash.hex(),
                   "the proof does not begin with the block of the cluster key: it belongs to"
                   " another cluster")
            signers.apply(steps[0])
            trusted_steps = 1
        candidate = steps[trusted_steps] if trusted_steps < count else None
        if candidate and (candidate.name in accepted
                          or accepts_all and signers.is_recovery(candidate)):
            signers.apply(candidate, accepted=True)
            trusted_steps, candidate = trusted_steps + 1, None
        elif candidate and candidate.is_renewal and before is None:
            raise _unconfirmed_keys_error(candidate)
        try:
            head = _verify_head(note or last_note, cluster_key, signers.keys)
        except ProofError:
            if candidate and signers.is_recovery(candidate):
                raise _unconfirmed_keys_error(candidate) from None
            raise
        _check(before.size < head.size if before else not path, "the heads are out of order")
        if before:
            _check_continues(before.size, before.root, head, path)
        for step in steps:
            step.note, step.confirming_keys = head.note, signers.keys
        for step in steps[trusted_steps:]:
            signers.apply(step)
        for step in steps:
            _check_included(step.block, head, step.path)
        before = head
    return signers


def _verify_statement(reader: _Reader, head: Head, signers: _Signers, *kinds: int) -> _Reader:
    """Checks that a majority has signed a statement of one of `kinds`, and returns its reader."""
    body, lines, keys = reader.string(), _parse_note(head.note)[0], signers.keys
    text = f"cairn-statement/v1\n{lines}{base64.b64encode(_sha256(body)).decode()}\n"
    count, last = reader.number(1), 0
    for _ in range(count):
        node, signature = reader.number(4), reader.raw(64)
        _check(last < node and node in keys and _is_signed(keys[node], text, signature),
               f"the signature of node {node} under the statement is wrong")
        last, signers.statement_keys[node] = node, keys[node]
    _check(count > len(keys) // 2,
           f"{count} of {len(keys)} members signed the statement, which is no majority")
    statement = _Reader(body)
    _check(statement.number(1) == 1 and statement.number(1) in kinds,
           "the statement is of another kind, or newer than this verifier")
    return statement


def _read_change(statement: _Reader) -> Change:
    kind, key = statement.number(1), statement.string()
    _check(kind in (1, 2, 3), "the statement is malformed")
    if kind == 3:
        return Change(key, None, statement.string(), statement.number(8))
    return Change(key, statement.raw(32) if kind == 1 else None)


def _read_outcome(statement: _Reader, slot: int, index: int) -> Outcome:
    _check((statement.number(8), statement.number(4)) == (slot, index),
           "the statement belongs to another request")
    revision = statement.number(8)
    changes = [_read_change(statement) for _ in statement.items()]
    statement.end()
    return Outcome(revision if changes else None, changes)


def _with_values(items: list[Any], reader: _Reader) -> list[Any]:
    if not reader.flag():
        return items
    values = [reader.string() for _ in reader.items()]
    _check([_sha256(value) for value in values] == [item.digest or _sha256() for item in items],
           "a value in the proof differs from the signed one")
    return [replace(item, value=item.digest and value) for item, value in zip(items, values)]


def _read_entries(statement: _Reader, reader: _Reader) -> Entries:
    """Reads the entries from the statement, and their values from the rest of the proof."""
    start, end = statement.string(), statement.string()
    revision, head_revision, rest = statement.number(8), statement.number(8), statement.string()
    items = [Entry(statement.string(), statement.raw(32), statement.number(8), statement.number(8),
                   statement.number(8), statement.number(8)) for _ in statement.items()]
    statement.end()
    return Entries(start, end, revision, head_revision, rest, _with_values(items, reader))


def _read_changes(statement: _Reader, reader: _Reader) -> Changes:
    start, end, number = statement.string(), statement.string(), statement.number
    last, head_revision = number(8), number(8)
    begin, rest, skipped = (number(8), number(8)), (number(8), number(8)), number(8)
    _check(0 <= begin[0] - 1 <= last <= head_revision
           and (rest == (0, 0) or begin < rest and rest[0] <= last), "the statement is malformed")
    items: list[Event] = []
    for _ in statement.items():
        kind, key, revision, micros = number(1), statement.string(), number(8), number(8)
        author, digest = statement.raw(16), statement.raw(32) if kind == PUT else None
        _check(kind in (PUT, DELETE) and start <= key and (not end or key < end)
               and (items[-1].revision if items else begin[0]) <= revision <= (rest[0] or last),
               "the statement is malformed")
        items.append(Event(key, revision, micros, author if any(author) else b"", digest))
    statement.end()
    return Changes(start, end, last, head_revision, begin, rest if rest[0] else None, skipped,
                   _with_values(items, reader))


def _step_slot(name: str) -> int:
    return int("0" + name.partition(":")[0])


def _excludes_step(proven: Proven, name: str) -> bool:
    """Returns whether the proof covers the slot of the step SLOT:HASH but lacks that step."""
    slot, signers = _step_slot(name), proven.signers
    return (slot < proven.head.size and name not in signers.steps
            and not any(slot in gap for gap in signers.gaps))


def _root_at(proven: Proven, size: int) -> Optional[bytes]:
    shown = [proven.after, proven.older, (proven.head.size, proven.head.root)]
    return dict(filter(None, shown)).get(size)


def _continues(a: Proven, b: Proven) -> Optional[bool]:
    """Returns whether the larger head extends the smaller, or None if the proofs don't show it."""
    old, new = sorted((a, b), key=lambda proven: proven.head.size)
    root = _root_at(new, old.head.size)
    return root == old.head.root if root else None


def _has_majority(note: str, listed: dict[int, bytes], keys: dict[int, bytes]) -> bool:
    """Returns whether a majority of `listed` has signed the head with keys also in `keys`."""
    try:
        head = _verify_head(note, note.partition("\n")[0], listed)
    except ProofError:
        return False
    return sum(listed[node] == keys.get(node) for node in head.signed) > len(listed) // 2


def _confirmations(proven: Proven, keys: dict[int, bytes], end: int) -> tuple[bool, bool]:
    """Checks whether `keys`, the signers before slot `end`, confirm the proof or its later keys.
    Returns (confirmed by a majority of `keys`, confirmed by a majority of an earlier list)."""
    for step in proven.signers.steps.values():
        if step.block.slot >= end:
            return (_has_majority(step.note, keys, keys),
                    _has_majority(step.note, step.confirming_keys, keys))
    stated = (proven.signers.statement_keys or keys).items() & keys.items()
    return _has_majority(proven.head.note, keys, keys) and len(stated) > len(keys) // 2, False


def _check_against_known_head(proven: Proven, known: Proven) -> Proven:
    """Checks a proof against a trusted head, and records whether it is abandoned or retired."""
    own, steps = list(proven.signers.steps.values()), list(known.signers.steps.values())
    _check(own[0].name == steps[0].name, "the head that you know belongs to another cluster")
    cut = next((s.block for s in steps if s.is_closing and _excludes_step(proven, s.name)), None)
    foreign = [s.block for s in own if s.is_accepted
               and (s.block.slot >= known.head.size or _excludes_step(known, s.name))]
    proven = replace(proven, is_older=proven.head.size < known.head.size,
                     is_untied=not _continues(proven, known))
    if cut and not (foreign and foreign[-1].time > cut.time):
        proven = replace(proven, abandoned=cut.slot)
    _check(cut or any(s.is_closing and _excludes_step(known, s.name) for s in own)
           or _continues(proven, known) is not False,
           f"its history excludes the head of {known.head.size} blocks that you know: somebody"
           " rewrote the history")
    if foreign:
        return proven
    end = cut.slot if cut else known.head.size
    last = [s for s in steps if s.block.slot < min(end, proven.head.size)][-1]
    is_before_gap = any(gap.start == last.block.slot + 1 for gap in known.signers.gaps)
    by_majority, by_earlier_list = _confirmations(proven, last.signers, end)
    _check(not any(s.block.slot < end and _excludes_step(known, s.name) for s in own)
           and (is_before_gap or by_majority or by_earlier_list),
           f"the head that you know shows that the keys were replaced at slot {last.block.slot},"
           " and no majority of the new keys confirms this proof: it may be forged with retired"
           " keys")
    proven = replace(proven, is_unconfirmed=not is_before_gap and not by_majority)
    for step in steps:
        if step.block.slot >= proven.head.size and step.signers != proven.signers.keys:
            _check(cut or proven.block.time <= step.block.time, "its block is dated after its keys"
                   f" were retired at slot {step.block.slot}: it is forged with retired keys")
            seconds = step.block.time // 10**6 if proven.retired is None else None
            return replace(proven, retired=step.block.slot, retired_time=seconds)
    return proven


def _decode_file(data: bytes, max_bytes: int) -> str:
    _check(len(data) <= max_bytes, "the file is larger than any proof")
    _check(b"\0" not in data, "the file is not UTF-8 text; convert UTF-16 with"
           " `iconv -f UTF-16 -t UTF-8`, and unpack a compressed file")
    return _decode_utf8(data)


def split_parts(data: bytes) -> list[bytes]:
    """Returns the proofs in a file. A file that was made with --after may have several."""
    is_single = data.count(FIRST_LINE.encode()) < 2
    _check(len(data) <= (MAX_FILE_BYTES if is_single else MAX_AUDIT_BYTES),
           "the file is larger than any proof")
    if is_single:
        return [data]
    start = f"(?<=\n)(?=\ufeff?[ \t]*{re.escape(FIRST_LINE)}[ \t]*[\r\n])"
    text = _decode_file(data, MAX_AUDIT_BYTES).lstrip("\ufeff \t\r\n")
    # No proof is as short as 512 bytes, so this limit only bounds the parts of a damaged file.
    return [part.encode() for part in re.split(start, text, maxsplit=len(text) // 512 + 1)]


def _normalize_text(data: bytes) -> str:
    """Strips the white space and byte order marks that mail clients and editors add to lines."""
    text = _decode_file(data, MAX_FILE_BYTES)
    lines = text.removeprefix("\ufeff").strip(" \t\r\n").split("\n", MAX_LINES)
    text = "\n".join(line.removeprefix("\ufeff").strip(" \t\r") for line in lines) + "\n"
    _check(len(lines) <= MAX_LINES and len(text.encode()) <= MAX_PROOF_BYTES,
           "the file is larger than any proof")
    return text


def _parse_trust_anchors(cluster_key: str, recoveries: Iterable[str]) -> tuple[str, set[str]]:
    key, *names = (word.strip("\ufeff \t\r\n") for word in (cluster_key, *recoveries))
    if not re.fullmatch("cairn/[0-9a-f]{64}", key):
        raise UsageError("give the whole cluster key: cairn/ and 64 hex digits, from `cairn key`")
    if not all(re.fullmatch("[0-9]{1,99}:[0-9a-fA-F]{64}", name) for name in names):
        raise UsageError("a recovery is written SLOT:HASH, as `cairn restore` prints it")
    return key, {name.lower().lstrip("0") for name in names}


def verify(data: bytes, cluster_key: str, recoveries: Iterable[str] = (),
           known: Optional[Proven] = None) -> Proven:
    """Returns what the bytes of a proof file prove, or raises ProofError.

    `cluster_key` is the line that `cairn key` prints, and `recoveries` are the values SLOT:HASH
    that `cairn restore` or `cairn key recover` has printed. Get both from somebody you trust.
    `known` is this function's result for a head that you trust. It exposes retired keys."""
    proven = _verify_proof(data, *_parse_trust_anchors(cluster_key, recoveries))
    return _check_against_known_head(proven, known) if known else proven


def _verify_proof(data: bytes, cluster_key: str, accepted: set[str],
                  accepts_all: bool = False) -> Proven:
    top, gap, note = _normalize_text(data).partition("\n\n")
    lines = top.split("\n")
    _check(gap and len(lines) >= 3 and lines[0] == FIRST_LINE
           and lines[1].startswith("extra ") and lines[2].startswith("index "),
           "this is not a proof file, or it is cut off")
    reader, slot = _Reader(_decode_base64(lines[1][6:])), _parse_number(lines[2][6:])
    path = [_decode_base64(line) for line in lines[3:]]
    _check(all(len(digest) == 32 for digest in path), "a line of hashes is malformed")
    _check(reader.raw(8) == b"cairnprf", "this proof was not made by cairn")
    version, kind = reader.number(1), reader.number(1)
    _check(version in (1, 2) and kind in (RECEIPT, HEAD, OUTCOME, ENTRIES),
           "the proof is newer than this verifier")
    kept_size, kept_root, kept_path = _read_older_root(reader) if version == 2 else (0, None, [])
    _check(version == 1 or kept_size, "the proof is malformed")
    signers = _verify_legs(reader, cluster_key, note, accepted, accepts_all)
    head, block = _verify_head(note, cluster_key, signers.keys), _read_block(reader)
    _check(block.slot == slot, f"the block is at slot {block.slot}, and the proof says {slot}")
    _check_included(block, head, path)
    if kept_root:
        _check_continues(kept_size, kept_root, head, kept_path)
    request = _read_request(reader, block) if kind in (RECEIPT, OUTCOME) else None
    outcome, entries, changes, older = None, None, None, None
    if request and kind == OUTCOME:
        outcome = _read_outcome(_verify_statement(reader, head, signers, 1), slot, request.index)
    elif kind == ENTRIES:
        _check(slot + 1 == head.size, "the statement belongs to another block")
        statement = _verify_statement(reader, head, signers, 2, 3)
        entries = _read_entries(statement, reader) if statement.data[1] == 2 else None
        changes = None if entries else _read_changes(statement, reader)
    elif kind == HEAD:
        size, root, path = _read_older_root(reader)
        if size or root:
            older = size, root or bytes(32)
            _check_continues(*older, head, path)
    reader.end()
    proven = Proven(block, request, head, outcome, entries, changes, older, signers=signers,
                    after=(kept_size, kept_root))
    # Earlier keys never confirm the block of a restore, unless they copy it into a false history.
    copied = {s.name for s in signers.steps.values() if s.block.count > 1 and not s.is_accepted}
    lacked = [_step_slot(name) for name in accepted
              if name in copied or _excludes_step(proven, name)]
    later = [at for at in map(_step_slot, accepted) if at >= head.size]
    return replace(proven, abandoned=min(filter(None, lacked), default=None),
                   retired=min(later, default=None))


def _read_older_root(reader: _Reader) -> tuple[int, Optional[bytes], list[bytes]]:
    size, root, path = reader.number(8), reader.raw(32), reader.path()
    return size, root if any(root) or path else None, path


def _new_audit_advice(step: _Step) -> str:
    return (f"; if your operator confirms the recovery {step.name}, verify a new head with that"
            " value as --accept-recovery, and start a new audit after it")


def _check_extends(proven: Proven, base: Head, accept_unlinked: Sequence[int]) -> tuple[int, ...]:
    """Checks that the proof extends the head `base`. Returns its size if the path is missing."""
    head, root = f"the head of {base.size} blocks", _root_at(proven, base.size)
    _check(proven.head.size >= base.size, f"it is older than {head} that you have kept; for an"
           " earlier proof, name the audit's first file as --after; if it is a new proof, the"
           " cluster has lost or withholds blocks")
    _check(root in (None, base.root),
           f"its history excludes {head} that you have kept: somebody rewrote it")
    size = proven.after[0]
    _check(root or size == base.size, f"it was not made after {head}; " + (
        f"add the proof whose head has {size} blocks" if size else "get a new proof with --after"))
    _check(root or size in accept_unlinked, f"it has no path from {head}, as after `cairn retain"
           " --drop-hashes`, so it can't rule out a rewritten history; to accept that, add"
           f" --accept-unlinked {size}")
    return () if root else (size,)


def _check_after(proven: Proven, base: Proven, accept_unlinked: Sequence[int]) -> Proven:
    """Checks that the proof extends `base`, and that base's last keys confirm all later keys."""
    steps, before = list(proven.signers.steps.values()), list(base.signers.steps.values())[-1]
    for step in steps:
        _check(not step.is_closing
               or step.block.slot <= before.block.slot and step.block.time <= before.block.time,
               f"the cluster was restored to slot {step.block.slot - 1} since the file that you"
               f" have kept, according to this proof{_new_audit_advice(step)}")
    unlinked = _check_extends(proven, base.head, accept_unlinked)
    forged = ": it may be forged with retired keys; get a new proof with --after"
    own = proven.signers.steps.get(before.name)
    _check(own and own.signers == before.signers,
           f"it lacks the keys of slot {before.block.slot}, which you trust{forged}")
    assert base.continued
    trusted, note, smallest = before, "", base.continued.smallest
    for step in [step for step in steps if step.block.slot > before.block.slot]:
        is_new_head = step.note != note
        trusted, note = before if is_new_head else trusted, step.note
        _check(step.previous == before.block.slot
               and (not is_new_head or _has_majority(note, trusted.signers, trusted.signers)),
               f"no majority of the keys of slot {trusted.block.slot} confirms the keys of slot"
               f" {step.block.slot}" + (", as after `cairn key recover`" + _new_audit_advice(step)
                                        if step.is_accepted else forged))
        before, step.is_accepted = step, False
        if not smallest or len(step.signers) < len(smallest[1]):
            smallest = step.block.slot, sorted(step.signers)
    return replace(proven, continued=replace(base.continued, smallest=smallest, base=base,
                                             unlinked=base.continued.unlinked + unlinked))


def _verify_after(parts: Iterable[Any], cluster_key: str, kept: Proven, accepted: set[str],
                  known: Optional[Proven], accept_unlinked: Sequence[int]) -> list[Any]:
    """Returns a proof or an error for each part. A part is bytes, or an error to pass on."""
    def check(proven: Proven) -> Proven:
        sizes = proven.after[0], (proven.older or (0,))[0], proven.head.size, kept.head.size
        proven = _check_after(proven, next(filter(None, map(bases.get, sizes))), accept_unlinked)
        stored = bases.setdefault(proven.head.size, proven)
        if _continues(stored, proven) and stored.signers.last < proven.signers.last:
            bases[proven.head.size] = proven
        return _check_against_known_head(proven, known) if known else proven

    claimed = (step.name for step in reversed(kept.signers.steps.values()) if step.is_accepted)
    first = Continuation(kept, (kept.signers.last, sorted(kept.signers.keys)),
                         recovery=next(claimed, None))
    bases = {kept.head.size: replace(kept, continued=first)}
    # The proof's own recoveries are accepted here, but _check_after() does not rely on them.
    results = [_attempt(_verify_proof, part, cluster_key, accepted, True) for part in parts]
    for *_, i in sorted((proven.head.size, proven.after[0], i) for i, proven in enumerate(results)
                        if isinstance(proven, Proven)):
        results[i] = _attempt(check, results[i])
    return results


def verify_after(files: Iterable[bytes], cluster_key: str, after: bytes,
                 recoveries: Iterable[str] = (), known: Optional[Proven] = None,
                 accept_unlinked: Sequence[int] = ()) -> list[Proven]:
    """Returns what each part of the files proves, or raises ProofError.

    `after` is a head or proof that you have verified earlier, and `recoveries` must name its
    recoveries. Each part must continue its history and its keys, directly or through other parts.
    Pass the result to demand()."""
    cluster_key, accepted = _parse_trust_anchors(cluster_key, recoveries)
    kept = _verify_proof(split_parts(after)[-1], cluster_key, accepted)
    parts = (part for file in files for part in split_parts(file))
    results = _verify_after(parts, cluster_key, kept, accepted, known, accept_unlinked)
    for error in (result for result in results if isinstance(result, Exception)):
        raise error
    return results


def _check_current(proven: Proven, may_be_retired: bool = False) -> None:
    _check(proven.abandoned is None,
           f"its head belongs to a history that was abandoned at slot {proven.abandoned}")
    _check(may_be_retired or proven.retired is None,
           f"its keys were retired at slot {proven.retired}; get a new proof")


def compare_heads(known: Proven, newer: Proven) -> str:
    """Returns a confirmation if the head of `newer` extends `known`, or raises ProofError."""
    small, large, continues = known.head.size, newer.head.size, _continues(known, newer)
    _check(small <= large, f"its head of {large} blocks is behind the known head of {small} blocks")
    if continues is None:
        raise UsageError(f"the newer file does not show what its history was at {small} blocks;"
                         f" GET /head?since={small} returns a head that does")
    _check(continues, f"the head of {small} blocks and that of {large} blocks exclude each other")
    _check_current(_check_against_known_head(newer, known), may_be_retired=True)
    return (f"both are the head of {small} blocks" if small == large
            else f"the history of {large} blocks continues that of {small} blocks")


def _part_start(part: Union[Entries, Changes]) -> Any:
    return part.begin if isinstance(part, Changes) else part.start


def _missing_part_message(start: Any) -> str:
    where = _quote_key(start) if isinstance(start, bytes) else f"revision {start[0]}"
    return f"the part that begins at {where} is missing"


def _find_coverage_error(parts: Sequence[Any], is_audit: bool = False) -> Optional[str]:
    """Returns the reason why the sorted parts do not cover their range exactly, or None."""
    pairs = [(a, b) for a, b in zip(parts, parts[1:]) if a.next] if is_audit else None
    for low, high in [(parts[0], parts[-1])] if pairs is None else pairs:
        if low.revision != high.revision:
            return f"the parts are of different revisions, {low.revision} and {high.revision}"
    if isinstance(parts[0], Changes) and parts[0].begin[1]:
        return _missing_part_message(parts[0].begin)
    for before, part in zip(parts, parts[1:]):
        expected = before.next or is_audit and (max(before.revision + 1, part.begin[0]), 0)
        if not expected or _part_start(part) < expected:
            return "the parts overlap, or one is given twice"
        if _part_start(part) != expected:
            return _missing_part_message(expected)
    return _missing_part_message(parts[-1].next) if parts[-1].next else None


def group_parts(proofs: Sequence[Proven]) -> list[list[int]]:
    """Groups the indexes of the proofs that share a verdict: the parts of a range in order, all
    changes of a range in an audit, or a single proof. Pass each group to demand(), which checks
    that no part is missing."""
    stated: list[Any] = [proven.entries or proven.changes for proven in proofs]
    by_range: dict[object, list[int]] = {}
    for i, part in enumerate(stated):
        if part:
            by_range.setdefault((proofs[i].changes and part.start, part.end), []).append(i)
    groups = []
    for candidates in by_range.values():
        if all(proofs[i].continued and proofs[i].changes for i in candidates):
            groups.append(sorted(candidates, key=lambda i: (
                stated[i].begin, stated[i].revision, proofs[i].head.size, proofs[i].head.time)))
            continue
        lowest = min((stated[i].next for i in candidates if stated[i].next), default=None)
        parts = [i for i in candidates
                 if stated[i].next or lowest and _part_start(stated[i]) >= lowest]
        parts.sort(key=lambda i: (stated[i].revision, _part_start(stated[i])))
        runs = [list(run) for _, run in groupby(parts, lambda i: int(stated[i].revision))]
        are_whole = all(len(run) > 1 and not _find_coverage_error([stated[i] for i in run])
                        for run in runs)
        groups += runs if are_whole else [parts]
    return sorted(groups + [[i] for i in set(range(len(proofs))).difference(*groups)], key=min)


def _part_end(part: Any) -> Any:
    return part.changes.next or (part.changes.revision + 1, 0)


def _without_repeats(candidates: list[Any]) -> list[Any]:
    """Drops the overlapping proofs that result when an audit job runs twice, by following the links
    back from the last proof. Returns all proofs if a dropped proof would show anything new."""
    parts: list[Any] = []
    repeats: list[Any] = []
    for part in reversed(sorted(candidates,
                                key=lambda part: (part.changes.revision, _part_end(part)))):
        joins = not parts or _part_end(part) <= parts[-1].changes.begin and not (
            part.changes.next and part.changes.revision != parts[-1].changes.revision
            or _attempt(_check_link, part, parts[-1], parts[-1].continued.base))
        (parts if joins else repeats).append(part)
    spans = [part.changes for part in reversed(parts)]
    shown = {(event.revision, event.key, event.digest) for span in spans for event in span.items}

    def adds_nothing(repeat: Any) -> bool:
        own, keys = repeat.changes, repeat.signers
        return (any(s.begin[0] <= own.begin[0] <= max(s.begin[0], s.revision) for s in spans)
                and all((event.revision, event.key, event.digest) in shown for event in own.items)
                and (not own.skipped_after or any(span.skipped_after for span in spans))
                and any((part.signers.last, part.signers.keys) == (keys.last, keys.keys)
                        for part in (repeat.continued.base, *parts)))

    return (parts[::-1] if not _find_coverage_error(spans, True) and all(map(adds_nothing, repeats))
            else candidates)


def _sort_parts(parts: Sequence[Proven]) -> list[Proven]:
    """Sorts the parts of one range, and checks that no part between them is missing."""
    groups = group_parts(parts)
    _check(len(groups) == 1, "the files are not the parts of one proof")
    parts = [parts[i] for i in groups[0]]
    is_audit = all(part.continued and part.changes for part in parts)
    parts = _without_repeats(parts) if is_audit else parts
    error = len(parts) > 1 and _find_coverage_error(
        [part.entries or part.changes for part in parts], is_audit)
    _check(not error, str(error))
    for before, part in zip(parts, parts[1:]):
        if part.continued and part.continued.base:
            _check_link(before, part, part.continued.base)
    return parts


def _check_link(before: Proven, part: Proven, base: Proven) -> None:
    """Checks that `part` was made after `before`. Two proofs may both extend the kept head and
    still contradict each other, and the first may show that the kept file's keys are retired. Under
    the same head, nobody can forge a list of signers."""
    head, trusted = before.head, before.signers.last
    same = [each for each in (part, base)
            if (each.head.size, each.head.root) == (head.size, head.root)]
    _check(same, f"a part was not made after the part before it, whose head has {head.size} blocks")
    _check(same[0].signers.last >= trusted, f"a part lacks the keys of slot {trusted}, which signed"
           " the part before it: it may be forged with retired keys")


def _last_proof(parts: list[Proven]) -> list[Proven]:
    ends = [i + 1 for i, part in enumerate(parts[:-1]) if part.changes and not part.changes.next]
    return parts[max(ends, default=0):]


def _find_gaps(parts: Sequence[Proven]) -> list[tuple[int, int]]:
    """Returns the revision ranges that an audit skips between proofs, or after its kept file."""
    if not (parts[0].continued and parts[0].changes):
        return []
    spans: list[Any] = [parts[0].continued.kept.changes, *(part.changes for part in parts)]
    ends = [(a.next[0] if a.next else a.revision + 1, b.begin[0]) for a, b in zip(spans, spans[1:])
            if a and (a.start, a.end) == (b.start, b.end)]
    return [(end, begin - 1) for end, begin in ends if end < begin]


def _is_accepted_gap(gap: tuple[int, int], accepted: Sequence[tuple[int, int]]) -> bool:
    return any(first <= gap[0] and gap[1] <= last for first, last in accepted)


def _accept_gap(gap: tuple[int, int], accepted: Sequence[tuple[int, int]]) -> str:
    text = f"no proof shows the revisions {gap[0]} to {gap[1]}"
    _check(_is_accepted_gap(gap, accepted),
           f"{text}; only if they were pruned before an audit, add --accept-gap {gap[0]}-{gap[1]}")
    return text


def rewrites(changes: Changes) -> list[Event]:
    """Returns all deletes, and all puts of a key that appears in an earlier event."""
    first = {event.key: event for event in reversed(changes.items)}
    return [event for event in changes.items if not event.digest or first[event.key] is not event]


def _check_append_only(changes: Changes, accepted: set[tuple[int, bytes]],
                       gaps: Sequence[tuple[int, int]]) -> list[str]:
    first = changes.begin[0]
    _check(first == 1 or _is_accepted_gap((1, first - 1), gaps),
           f"the proof begins at revision {first}, so it does not show earlier changes; pass all"
           " earlier proofs too, with the audit's first file as --after. If there are none, see"
           ' "Gaps in an audit" in the manual')
    events = rewrites(changes)
    findings = "".join(f"the key {_quote_key(event.key)} was"
                       f" {'overwritten' if event.digest else 'deleted'} at revision"
                       f" {event.revision}\n"
                       for event in events if (event.revision, event.key) not in accepted)
    _check(not findings, f"{findings}to accept a known change, add --accept-change REVISION:KEY")
    later = next((event.revision for event in changes.items
                  if event.revision > changes.skipped_after), changes.revision + 1)
    _check(not changes.skipped_after,
           f"the proof lists no overwrite or delete{RESTORED}{changes.skipped_after}; to audit only"
           f" the later changes, get a new proof with --from {later}, and verify it with"
           f" --accept-gap 1-{later - 1}")
    return [f"accepted overwrites and deletes: {len(events)}"] if events else []


def _join_parts(parts: list[Proven]) -> Proven:
    stated: list[Any] = [part.entries or part.changes for part in parts]
    first, last = parts[0], _last_proof(parts)
    whole = replace(stated[0], next=stated[-1].next, items=[x for p in stated for x in p.items],
                    revision=stated[-1].revision,
                    head_revision=min(part.head_revision for part in stated[-len(last):]))
    if first.changes:
        skipped = (part.skipped_after for part in stated if part.skipped_after)
        whole = replace(whole, skipped_after=next(skipped, 0))
    return replace(first, entries=first.entries and whole, changes=first.changes and whole,
                   abandoned=min((p.abandoned for p in parts if p.abandoned), default=None),
                   retired=min((p.retired for p in last if p.retired), default=None),
                   continued=parts[-1].continued, is_older=any(p.is_older for p in last),
                   is_untied=any(p.is_untied for p in last),
                   is_unconfirmed=any(p.is_unconfirmed for p in last))


def _check_newest(proven: Proven, whole: Union[Entries, Changes]) -> None:
    _check_current(proven)
    _check(not proven.is_unconfirmed, "no majority of the known head's keys confirms its keys:"
           " it may be forged with retired keys; get a new proof with --after")
    advice = "; get and verify a new proof with that head as --after instead of --head"
    _check(not proven.is_older,
           f"it is older than the known head, so it may lack later writes{advice}")
    _check(not proven.is_untied,
           f"it is not tied to the known head, so it may be of another history{advice}")
    _check(whole.revision == whole.head_revision,
           f"the proof is for revision {whole.revision}, and its head has revision"
           f" {whole.head_revision}; if you ask about that past revision, pass --at"
           f" {whole.revision} without --newest")


def demand(parts: Sequence[Proven], *, newest: bool = False, prefix: Optional[bytes] = None,
           absent: Sequence[bytes] = (), append_only: bool = False, at: Optional[int] = None,
           accept_changes: Iterable[tuple[int, bytes]] = (),
           accept_gaps: Sequence[tuple[int, int]] = ()) -> Proven:
    """Joins one proof, or all parts of one range in any order, and checks the demands, which are
    the command's options. Returns the joined proof, or raises ProofError."""
    parts = _sort_parts(parts)
    proven = _join_parts(parts) if len(parts) > 1 else parts[0]
    whole: Any = proven.entries or proven.changes
    _check_applies(proven.entries or not absent, "--absent", "a proof of entries")
    _check_applies(proven.changes or not append_only, "--append-only", "a proof of changes")
    _check_applies(whole or not newest and (at, prefix) == (None, None),
                   "--newest, --at or --prefix", "entries or changes")
    error = whole and _find_coverage_error([whole])
    _check(not error or not append_only, str(error))
    if newest or at is None and (append_only or absent):
        _check_newest(proven, whole)
    if at is not None:
        _check(at == whole.revision, f"the proof is for revision {whole.revision}")
    if prefix is not None:
        end = proven.entries and whole.next or whole.end
        _check(whole.start <= prefix and (not end or b"" < _prefix_end(prefix) <= end)
               and not (proven.changes and error),
               f"the proof does not cover all keys that begin with {_quote_key(prefix)}")
    for key in absent:
        with contextlib.suppress(NotFound):
            proven.digest_of(key)
            raise ProofError(f"the key {_quote_key(key)} exists at revision {whole.revision}")
    accepted = [_accept_gap(gap, accept_gaps) for gap in _find_gaps(parts)]
    accepted += _check_append_only(whole, set(accept_changes), accept_gaps) if append_only else []
    return replace(proven, accepted=tuple(accepted))


def _format_time(micros: int) -> str:
    try:
        moment = datetime.datetime(1970, 1, 1) + datetime.timedelta(microseconds=micros)
    except OverflowError:
        return "after the year 9999"
    return f"{moment:%Y-%m-%d %H:%M:%S} UTC"


def _format_change(change: Change) -> str:
    if change.digest:
        return f"put {_quote_key(change.key)}, SHA-256 {change.digest.hex()}"
    if change.last is None:
        return f"del {_quote_key(change.key)}"
    return (f"del {change.count} keys, the first {_quote_key(change.key)} and the last"
            f" {_quote_key(change.last)}")


def _outcome_lines(outcome: Optional[Outcome]) -> list[tuple[str, str]]:
    if not outcome:
        return [("", CAVEAT)]
    first = f"revision {outcome.revision}" if outcome.changes else "the request changed no key"
    return [("outcome", first), *(("", _format_change(change)) for change in outcome.changes)]


def _format_range(start: bytes, end: bytes) -> str:
    if end == start + b"\0":
        return f"the key {_quote_key(start)}"
    if end == _prefix_end(start):
        return f"all keys that begin with {_quote_key(start)}"
    return (f"all keys from {_quote_key(start)} "
            + (f"up to, but without, {_quote_key(end)}" if end else "on"))


def _format_author(author: bytes) -> str:
    """Returns the first characters of the client's public key."""
    return base64.b64encode(author[:15]).decode() + "\u2026"


def _format_item(item: Union[Entry, Event]) -> str:
    if item.value is not None:
        return f"{_quote_key(item.key)} = {quote(item.value)}"
    return _quote_key(item.key) + (f", SHA-256 {item.digest.hex()}" if item.digest else "")


def _format_revision(stated: Union[Entries, Changes]) -> str:
    if stated.revision == stated.head_revision:
        return f"{stated.revision}, the newest when the head was signed"
    return f"{stated.revision}; the head has revision {stated.head_revision}"


def _entries_lines(entries: Entries) -> list[tuple[str, str]]:
    lines = [("range", _format_range(entries.start, entries.end))]
    lines += [("", f"this part ends before {_quote_key(entries.next)}")] if entries.next else []
    lines += [("revision", _format_revision(entries))]
    lines += [("entry", f"{_format_item(item)}, written at revision {item.revision}")
              for item in entries.items]
    return lines + ([] if entries.items else [("absent", "no such key existed")])


def _changes_lines(changes: Changes) -> list[tuple[str, str]]:
    ends = f"; this part ends in revision {changes.next[0]}" if changes.next else ""
    lines = [("range", _format_range(changes.start, changes.end)),
             ("span", f"from revision {changes.begin[0]}{ends}"),
             ("revision", _format_revision(changes))]
    for event in changes.items:
        by = f"by {_format_author(event.author)}, " if event.author else ""
        what = f"{'put' if event.digest else 'del'} {_format_item(event)}"
        lines.append(("change",
                      f"revision {event.revision}, {_format_time(event.time)}, {by}{what}"))
    return lines + ([] if changes.items else [("change", "none")])


def verdict(proven: Proven, parts: int = 1) -> str:
    """Returns the verdict that is printed after the file name, such as "holds ..."."""
    text, stated = "holds", proven.entries or proven.changes
    if proven.abandoned is not None:
        text += f" only in a history that was abandoned at slot {proven.abandoned}"
    elif stated and _find_coverage_error([stated]):
        text += " for a part of its range"
    if proven.outcome and not proven.outcome.changes:
        text += ": the request changed no key"
    if stated and stated.revision != stated.head_revision:
        text += f", as of the past revision {stated.revision}"
    if proven.changes and proven.changes.begin[0] > 1:
        text += f", only from revision {proven.changes.begin[0]} on"
    text += f", in {parts} parts" if parts > 1 else ""
    restored = proven.changes and proven.changes.skipped_after
    unlinked = proven.continued.unlinked if proven.continued else ()
    return "; ".join(filter(None, [
        text + (f"{RESTORED}{restored}" if restored else ""),
        f"its keys were retired at slot {proven.retired}" if proven.retired else "",
        "it is older than the known head" if proven.is_older else "",
        "it is not tied to the known head" if proven.is_untied else "",
        "no majority of the known head's keys confirms its keys" if proven.is_unconfirmed else "",
        *(f"it is not tied to the head of {size} blocks" for size in unlinked), *proven.accepted]))


def continuation_text(continued: Continuation) -> str:
    """Describes the signers that an audit trusts."""
    def signers(slot: int, nodes: list[int]) -> str:
        others = ", ".join(map(str, nodes[:-1]))
        return f"{f'nodes {others} and' if others else 'node'} {nodes[-1]} at slot {slot}"

    text = (f"the head of {continued.kept.head.size} blocks, trusting a majority of"
            f" {signers(*continued.first)}")
    later = continued.smallest and signers(*continued.smallest)
    text += f" and of each later list; the smallest has {later}" if later else ""
    return text + (f"; these keys rest on the recovery {continued.recovery}, which your operator"
                   " must have confirmed" if continued.recovery else "")


def describe(proven: Proven) -> list[tuple[str, str]]:
    """Returns (label, line) pairs that describe the proof."""
    block, head, request = proven.block, proven.head, proven.request
    lines = _entries_lines(proven.entries) if proven.entries else []
    lines += _changes_lines(proven.changes) if proven.changes else []
    if request:
        author = [("author", _format_author(request.author))] if request.author else []
        lines = [("request", request.text), *author, *_outcome_lines(proven.outcome)]
    if proven.retired:
        lines.append(("keys", f"retired at slot {proven.retired}; a refreshed proof is stronger"))
    return lines + [
        ("block", f"slot {block.slot}, {_format_time(block.time)}, {block.hash.hex()}"),
        ("head", f"{head.size} blocks, signed by {len(head.signed)} of {head.members} members,"
                 f" {_format_time(head.time * 10**6)}")]


def _read_file(path: str, max_bytes: int) -> bytes:
    try:
        with open(path, "rb") as file:
            data = file.read(min(max_bytes, MAX_FILE_BYTES) + 1)
            # Only a file with several parts may be larger.
            has_more = (max_bytes >= len(data) > MAX_FILE_BYTES
                        and data.count(FIRST_LINE.encode()) > 1)
            return data + (file.read(max_bytes + 1 - len(data)) if has_more else b"")
    except OSError as error:
        raise UsageError(f"can't read {quote(os.fsencode(path))}: {error.strerror}") from None


def _check_witness(vkey: str, head: Head) -> None:
    try:
        name, key_id, encoded = vkey.strip("\ufeff \t\r\n").split("+", 2)
        typed = _decode_base64(encoded)
        _check(len(typed) == 33 and typed[0] in (1, 4)
               and key_id == _sha256(name.encode(), b"\n", typed)[:4].hex(), "")
    except (ValueError, ProofError):
        raise UsageError("--witness takes a C2SP verifier key: name+id+key") from None
    text, signatures = _parse_note(head.note)
    _check(any(_signature_time(typed[1:], text, payload, timed=typed[0] == 4) is not None
               for by, payload in signatures if (by, payload[:4].hex()) == (name, key_id)),
           f"the witness {name} did not sign its head")


def _author_id(client: str) -> bytes:
    """`client` is a client's public key, or the name of a client without a key."""
    is_key = re.fullmatch("[A-Za-z0-9+/]{43}=", client)
    return (base64.b64decode(client) if is_key
            else _sha256(b"cairn client ", os.fsencode(client)))[:16]


def _find_write(proven: Proven, key: Optional[bytes]) -> Optional[bytes]:
    """Returns the digest of the value that the proof shows for the key, or None for a delete."""
    request = proven.request
    _check_applies(not proven.changes, "--key or --value", "a receipt or a proof of entries")
    if proven.outcome or proven.entries:
        if key is not None:
            return proven.digest_of(key)
        if request and request.key:
            return proven.digest_of(request.key)
        if proven.entries and proven.entries.end == proven.entries.start + b"\0":
            return proven.digest_of(proven.entries.start)
        raise UsageError("add --key to name the key that must have this value")
    if request is None or request.op == TXN:
        raise UsageError("--key and --value apply neither to a head, nor to the receipt of a"
                         " transaction without its outcome")
    _check(key in (None, request.key), f"the receipt is for the key {_quote_key(request.key)}")
    return None if request.op == DELETE else request.digest


def _check_age(max_age: int, proven: Proven) -> None:
    _check_current(proven, may_be_retired=proven.retired_time is not None)
    # Retired keys can sign any date.
    signed, now = min(proven.head.time, proven.retired_time or proven.head.time), int(time.time())
    _check(signed + max_age >= now,
           f"its head was signed {_format_time(signed * 10**6)}, which is too long ago")
    _check(proven.head.time <= now + max(max_age, CLOCK_SKEW),
           f"its head was signed {_format_time(proven.head.time * 10**6)}, which is in the future;"
           " check the clocks of this machine and of the nodes")


def _check_file(options: argparse.Namespace, proven: Proven) -> None:
    _check(options.slot in (None, proven.block.slot), f"the proof is for slot {proven.block.slot}")
    if options.witness is not None:
        _check_witness(options.witness, proven.head)
    if options.author is not None:
        _check_applies(proven.request, "--author", "a receipt")
        _check(proven.request and proven.request.author == _author_id(options.author),
               "the author does not match; for a client that has a key, pass its public key, "
               "not its name")


def _check_demands(options: argparse.Namespace, parts: list[Proven]) -> Proven:
    parts = _sort_parts(parts)  # A missing part is reported before any demand.
    for part in _last_proof(parts) if options.max_age is not None else ():
        _check_age(options.max_age, part)
    for part in parts:
        _check_file(options, part)
    proven = demand(parts, newest=options.newest, prefix=options.prefix, absent=options.absent,
                    append_only=options.append_only, accept_changes=options.accept_change,
                    accept_gaps=options.accept_gap, at=options.at)
    if (options.key, options.value) == (None, None):
        return proven
    digest = _find_write(proven, options.key)
    if options.value is not None:
        _check(digest, "the receipt is for a delete, which has no value")
        _check(digest == _sha256(options.read_value()),
               "the value in the proof differs from the content of the file")
    return proven


def _bytes_json(data: Optional[bytes]) -> Any:
    try:
        return None if data is None else data.decode()
    except UnicodeDecodeError:
        return {"base64": base64.b64encode(data or b"").decode()}


def _change_json(change: Change) -> dict[str, Any]:
    key = _bytes_json(change.key)
    if change.digest:
        return {"op": "put", "key": key, "value_sha256": change.digest.hex()}
    rest = {} if change.last is None else {"last": _bytes_json(change.last), "count": change.count}
    return {"op": "del", "key": key, **rest}


def _entries_json(entries: Entries) -> dict[str, Any]:
    items = [{"key": _bytes_json(item.key), "value": _bytes_json(item.value),
              "value_sha256": item.digest.hex(), "created": item.created,
              "revision": item.revision, "version": item.version,
              "lease": f"{item.lease:016x}" if item.lease else None} for item in entries.items]
    return {"from": _bytes_json(entries.start), "to": _bytes_json(entries.end or None),
            "next": _bytes_json(entries.next or None), "revision": entries.revision,
            "newest": entries.revision == entries.head_revision, "items": items}


def _changes_json(changes: Changes) -> dict[str, Any]:
    items = [{"op": "put" if item.digest else "del", "key": _bytes_json(item.key),
              "value": _bytes_json(item.value), "value_sha256": item.digest and item.digest.hex(),
              "revision": item.revision, "time": item.time,
              "author": _format_author(item.author) if item.author else None}
             for item in changes.items]
    begin, rest = (at and {"revision": at[0], "offset": at[1]}
                   for at in (changes.begin, changes.next))
    return {"from": _bytes_json(changes.start), "to": _bytes_json(changes.end or None),
            "begin": begin, "next": rest, "revision": changes.revision,
            "newest": changes.revision == changes.head_revision,
            "skipped_after": changes.skipped_after or None, "items": items}


def _proven_json(proven: Proven) -> dict[str, Any]:
    def signers(listed: Optional[tuple[int, list[int]]]) -> Any:
        return listed and {"slot": listed[0], "nodes": listed[1]}

    block, request, head, after = proven.block, proven.request, proven.head, proven.continued
    return {
        "slot": block.slot, "index": request.index if request else None,
        "block": block.hash.hex(), "time": block.time,
        "request": request and {
            "op": OPERATIONS.get(request.op), "key": _bytes_json(request.key),
            "value": _bytes_json(request.value), "value_sha256": request.digest.hex(),
            "text": request.text},
        "outcome": proven.outcome and {
            "revision": proven.outcome.revision,
            "changes": [_change_json(change) for change in proven.outcome.changes]},
        "entries": proven.entries and _entries_json(proven.entries),
        "changes": proven.changes and _changes_json(proven.changes),
        "abandoned": proven.abandoned, "retired": proven.retired, "lines": describe(proven),
        "after": after and {"size": after.kept.head.size, "list": signers(after.first),
                            "smallest": signers(after.smallest), "recovery": after.recovery,
                            "unlinked": after.unlinked},
        "size": head.size, "members": head.members,
        "signers": [{"node": node, "time": at * 10**6} for node, at in sorted(head.signed.items())]}


_FAILURES = {UsageError: (2, "usage"), NotFound: (3, "not_found"), ProofError: (6, "integrity")}


def _attempt(function: Any, *arguments: Any) -> Any:
    """Returns the function's result, or a copy of its error: the traceback would keep the file in
    memory. If the first argument is an error, returns that error without calling the function."""
    try:
        return arguments[0] if isinstance(arguments[0], Exception) else function(*arguments)
    except (UsageError, NotFound, ProofError) as error:
        return type(error)(str(error))


def _format_path(path: str) -> str:
    return (path if path.isprintable() and not INVISIBLE.search(path)
            else _quote_key(os.fsencode(path)))


def _report_failure(options: argparse.Namespace, path: str, error: Exception, is_first: bool = True,
                    name: Optional[str] = None) -> int:
    code, kind = _FAILURES[type(error)]
    if options.json:
        # The list of overwrites can be long, so only the first part of a group has all of it.
        message = str(error) if is_first else str(error)[:str(error).find("\n") + 1 or None].strip()
        print(json.dumps({"file": path, "ok": False, "error": kind, "message": message}))
    elif is_first:
        print(f"cairn_verify.py: {name or _format_path(path)}: {error}", file=sys.stderr)
    return code


def _report_verdicts(options: argparse.Namespace, paths: list[str], opened: list[Any]) -> int:
    """Prints the verdicts, and returns the exit code. `opened` has each part's proof or error."""
    valid = [i for i, proven in enumerate(opened) if isinstance(proven, Proven)]
    results, codes = {}, []
    for group in group_parts([opened[i] for i in valid]):
        group = [valid[i] for i in group]
        result = _attempt(_check_demands, options, [opened[i] for i in group])
        results.update(dict.fromkeys(group, (group, result)))
    for i, path in enumerate(paths):
        group, result = results.get(i, ([i], opened[i]))
        names = [*dict.fromkeys(_format_path(paths[part])
                                for part in (group if options.after and i == group[0] else [i]))]
        name = ("the audit of " if len(names) > 1 else "") + ", ".join(names)
        if isinstance(result, Exception):
            codes.append(_report_failure(options, path, result, i == group[0], name))
        elif options.json:
            print(json.dumps({"file": path, "ok": True, "error": None, "parts": len(group),
                              "verdict": verdict(result, len(group)) if i == group[0] else None,
                              **_proven_json(opened[i])}))
        elif i == group[0]:
            print(name, verdict(result, len(group)))
            if result.continued:
                print(f"  after    {continuation_text(result.continued)}")
            for part in group:
                title = [("part", _format_path(paths[part]))] if len(group) > 1 else []
                for label, line in title + describe(opened[part]):
                    print(f"  {label:9}{line}")
    return codes[0] if codes else 0


def _run(options: argparse.Namespace) -> int:
    def read(path: str) -> list[bytes]:
        return split_parts(_read_file(path, MAX_AUDIT_BYTES))

    def load(data: bytes, known: Optional[Proven] = None) -> Proven:
        proven = verify(data, options.cluster_key, options.accept_recovery, known)
        if known and options.continues:
            compare_heads(known, proven)
        return proven

    def load_last(path: str) -> Proven:
        return load(read(path)[-1])

    def parts() -> Iterable[Any]:
        for path in options.files:
            found = _attempt(read, path)
            for part in found if isinstance(found, list) else [found]:
                paths.append(path)
                yield part

    head, kept = (None if path is None else _attempt(load_last, path)
                  for path in (options.head, options.after))
    for name, file in ((f"--head {options.head}", head), (f"--after {options.after}", kept)):
        if isinstance(file, Exception):
            return _report_failure(options, name, file)
    paths: list[str] = []
    if not kept:
        return _report_verdicts(options, paths, [_attempt(load, part, head) for part in parts()])
    key, accepted = _parse_trust_anchors(options.cluster_key, options.accept_recovery)
    return _report_verdicts(
        options, paths, _verify_after(parts(), key, kept, accepted, head, options.accept_unlinked))


class _StoreOnce(argparse.Action):
    def __call__(self, parser: Any, options: Any, value: Any, name: Optional[str] = None) -> None:
        if getattr(options, self.dest) not in (None, value):
            parser.error(f"{name} is given twice; run the command once for each value")
        setattr(options, self.dest, value)


def _parse_seconds(text: str) -> int:
    found = re.fullmatch("([0-9]{1,19})([smhd]?)", text)
    if not found:
        raise argparse.ArgumentTypeError("write a time such as 90, 90s, 15m, 2h or 30d")
    return int(found[1]) * {"m": 60, "h": 3600, "d": 86400}.get(found[2], 1)


def _parse_change(text: str) -> tuple[int, bytes]:
    revision, key = text.split(":", 1)
    return int(revision), os.fsencode(key)


def _parse_gap(text: str) -> tuple[int, int]:
    first, last = map(int, text.split("-"))
    return first, last


def main() -> int:
    parser = argparse.ArgumentParser(description="Verifies cairn's proofs offline.")
    add = parser.add_argument
    add("files", nargs="+", metavar="FILE")
    add("--cluster-key", metavar="KEY", default=os.environ.get("CAIRN_CLUSTER_KEY", ""),
        help="the line that `cairn key` prints (default: $CAIRN_CLUSTER_KEY)")
    add("--accept-recovery", metavar="SLOT:HASH", action="append", default=[],
        help="trust the keys that `cairn restore` or `cairn recover` created in this block")
    once = functools.partial(add, action=_StoreOnce)
    once("--head", metavar="FILE", help="a head that you trust; it exposes retired keys")
    add("--continues", action="store_true", help="the file must be a head that continues --head")
    once("--after", metavar="FILE", help="a head or proof that you have verified; the proofs must"
         " continue its history and keys")
    add("--accept-unlinked", type=int, metavar="SIZE", action="append", default=[],
        help="accept that dropped hashes leave no path from the head of this size")
    add("--accept-gap", type=_parse_gap, metavar="FIRST-LAST", action="append", default=[],
        help="accept that no proof shows these revisions")
    add("--accept-change", type=_parse_change, metavar="REVISION:KEY", action="append", default=[],
        help="accept this overwrite or delete")
    once("--key", type=os.fsencode,
         help="the proof must show this key; exit code 3 if it shows no change, or no key")
    once("--value", metavar="FILE", help="the key must have the value in this file")
    once("--author", metavar="CLIENT",
         help="the receipt must name this writer: its public key, or its name if it has no key")
    once("--slot", type=int, help="the proof must be for this slot")
    once("--max-age", type=_parse_seconds, metavar="TIME", help="the head must be at most this old")
    once("--witness", metavar="VKEY", help="this witness must also have signed the head")
    once("--prefix", type=os.fsencode, help="the files must cover all keys with this prefix")
    add("--absent", type=os.fsencode, metavar="KEY", action="append", default=[],
        help="the proof must show that this key did not exist")
    add("--newest", action="store_true",
        help="the proof must be for its head's revision, and must extend --head")
    once("--at", type=int, metavar="REVISION", help="the proof must be for this revision; without"
         " it, --absent and --append-only imply --newest")
    add("--append-only", action="store_true", help="no key was ever overwritten or deleted")
    add("--json", action="store_true", help="print one JSON object for each file")
    options = parser.parse_intermixed_args()
    if options.value == "" or b"" in options.absent:
        parser.error("--value and --absent must not be empty")
    if options.continues and options.head is None:
        parser.error("--continues needs --head")
    if options.continues and options.after is not None:
        parser.error("--after includes the check of --continues, so give only --after")
    if options.accept_unlinked and not options.after or (options.accept_change
                                                         and not options.append_only):
        parser.error("--accept-unlinked needs --after, and --accept-change needs --append-only")
    # The file may be a pipe, which can be read only once.
    options.read_value = functools.cache(lambda: _read_file(options.value, MAX_VALUE_BYTES))
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")
    return _run(options)


if __name__ == "__main__":
    if hasattr(signal, "SIGPIPE"):
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    sys.exit(main())
