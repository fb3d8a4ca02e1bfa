#!/usr/bin/env python3
"""Verifies cairn's proofs offline. It needs only the package `cryptography`.

    python3 cairn_verify.py FILE... --cluster-key cairn/...

    import cairn_verify
    proven = cairn_verify.verify(data, "cairn/...")    # raises ProofError

The exit code is 0 if every file holds, 6 if one does not, and 2 for a mistake in the command.
It is 3 if --key asks for a write that did not happen, or for a key that is proven absent.
The format is defined in cairn's src/chain/proof.h and statement.h, the rules in proof_check.h.
"""

import argparse
import base64
import binascii
import codecs
import datetime
import hashlib
import io
import json
import os
import re
import sys
import time
from collections.abc import Iterable
from dataclasses import dataclass, replace
from typing import Any, Optional

try:
    from cryptography.exceptions import InvalidSignature
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
except ImportError as missing:
    if __name__ != "__main__":
        raise
    sys.exit(f"cairn_verify.py: {missing}; install python3-cryptography, or use pip")

MAX_PROOF_BYTES = 8 << 20
MAX_FILE_BYTES = 2 * MAX_PROOF_BYTES  # UTF-16 takes two bytes for one.
MAX_LINES = 1 << 16
MAX_LEGS = 20_000
MAX_SIGNATURE_BYTES = 256 << 10
MAX_KEY_BYTES = 4 << 10
MAX_VALUE_BYTES = 1552 << 10
MAX_TXN_ELEMENTS = 384
MAX_TXN_DEPTH = 128
MAX_NODES = 9
MAX_STATED_ITEMS = 10_000
QUOTED_BYTES = 200
CAVEAT = "this receipt shows that the request was decided, not that it took effect"

RECEIPT, HEAD, OUTCOME, ENTRIES = 1, 3, 4, 5
PUT, DELETE, TXN, REVOKE, IDENTIFY = 1, 2, 3, 5, 20
OPERATIONS = dict(enumerate("put del txn lease revoke compact".split(), 1)) | dict(enumerate(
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
    """The file does not hold. `recovery` is a SLOT:HASH that the user may have to accept."""

    def __init__(self, message: str, recovery: Optional[str] = None) -> None:
        super().__init__(message)
        self.recovery = recovery


class UsageError(ValueError):
    """An argument is wrong, so nothing is known about the file."""


class NotFound(Exception):
    """The file holds, and shows that the key was not written, or did not exist."""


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
    """All keys that existed at the revision, from `start` on and before `end`."""
    start: bytes
    end: bytes  # Empty if the range has no end.
    revision: int
    head_revision: int
    next: bytes  # If not empty, this part of the range ends before that key.
    items: list[Entry]


@dataclass(frozen=True)
class Proven:
    block: Block
    request: Optional[Request]  # Only a receipt has one.
    head: Head
    outcome: Optional[Outcome] = None  # None if the receipt does not show what the request did.
    entries: Optional[Entries] = None

    def digest_of(self, key: bytes) -> Optional[bytes]:
        """Returns the SHA-256 of the value that the request gave the key, or that the key had.

        Returns None if the request deleted the key. Raises NotFound if the request changed no key,
        or the key did not exist. Raises ProofError if the proof does not cover the key."""
        if self.entries:
            end = self.entries.next or self.entries.end
            _need(self.entries.start <= key and (not end or key < end),
                  f"the proof does not cover the key {quote(key)}")
            for entry in self.entries.items:
                if entry.key == key:
                    return entry.digest
            raise NotFound(f"the proof is genuine, and shows that the key {quote(key)} did not"
                           f" exist at revision {self.entries.revision}")
        if not self.outcome:
            raise ProofError("the proof shows neither an outcome nor entries")
        if not self.outcome.changes:
            raise NotFound("the receipt is genuine, but its request changed no key")
        for change in reversed(self.outcome.changes):
            if key in (change.key, change.last):
                return change.digest
            _need(not change.key < key < (change.last or b""),
                  "the request deleted too many keys for its receipt to name each")
        raise ProofError(f"the request did not change the key {quote(key)}")


def _need(condition: object, message: str) -> None:
    if not condition:
        raise ProofError(message)


def _sha(*parts: bytes) -> bytes:
    return hashlib.sha256(b"".join(parts)).digest()


def _base64(text: str) -> bytes:
    try:
        data = base64.b64decode(text.encode(), validate=True)
    except binascii.Error:
        data = b""
    _need(base64.b64encode(data).decode() == text,
          "a line is malformed; if a mail program has wrapped it, get the file as an attachment")
    return data


def _number(text: str) -> int:
    _need(re.fullmatch("0|[1-9][0-9]{0,19}", text) and int(text) < 1 << 64, "a number is malformed")
    return int(text)


def _decode(data: bytes, encoding: str = "utf-8") -> str:
    try:
        return data.decode(encoding)
    except UnicodeDecodeError:
        raise ProofError("this is not a proof file: it is not text") from None


def quote(data: bytes) -> str:
    """Returns untrusted bytes in quotes, shortened and without control characters."""
    def safe(char: str) -> str:
        if char in '"\\':
            return "\\" + char
        escaped = (f"\\x{byte:02x}" for byte in char.encode(errors="surrogateescape"))
        return char if char.isprintable() else "".join(escaped)

    text = "".join(map(safe, data[:QUOTED_BYTES].decode(errors="surrogateescape")))
    return f'"{text}"' + (f"... ({len(data)} bytes)" if len(data) > QUOTED_BYTES else "")


class _Reader:
    """Reads little-endian numbers, and byte strings that begin with their length."""

    def __init__(self, data: bytes) -> None:
        self.data, self.at = data, 0

    def raw(self, size: int) -> bytes:
        self.at += size
        _need(self.at <= len(self.data), "the proof is cut off or malformed")
        return self.data[self.at - size:self.at]

    def number(self, size: int) -> int:
        return int.from_bytes(self.raw(size), "little")

    def flag(self) -> bool:
        value = self.number(1)
        _need(value < 2, "the proof has a flag that this verifier does not know")
        return value == 1

    def string(self) -> bytes:
        return self.raw(self.number(4))

    def path(self) -> list[bytes]:
        return [self.raw(32) for _ in range(self.number(1))]

    def items(self) -> range:
        count = self.number(4)
        _need(count <= MAX_STATED_ITEMS, "the statement is malformed")
        return range(count)

    def end(self) -> None:
        _need(self.at == len(self.data), "the proof has bytes left over")


class _Transaction(_Reader):
    """A block commits to a transaction in which each value is replaced by its digest."""

    def __init__(self, data: bytes) -> None:
        super().__init__(data)
        self.committed, self.copied, self.elements = hashlib.sha256(), 0, 0
        _need(self.number(1) in (1, 2), "the transaction is newer than this verifier")
        self.text = self.branches(0)
        self.end()
        self.committed.update(data[self.copied:])

    def value(self) -> str:
        self.committed.update(self.data[self.copied:self.at])
        value = self.string()
        self.committed.update(b"\x20\0\0\0" + _sha(value))
        self.copied = self.at
        return quote(value)

    def keys(self) -> str:
        is_range, first = self.flag(), quote(self.string())
        if not is_range:
            return first
        end = self.string()
        return f"from {first} to {quote(end) if end else 'the end'}"

    def comparison(self) -> str:
        keys, field, relation = self.keys(), self.number(1), self.number(1)
        _need(field in FIELDS and relation in RELATIONS, "the transaction is malformed")
        operand = self.value() if FIELDS[field] == "value" else self.number(8)
        operand = f"{operand:016x}" if FIELDS[field] == "lease" else operand
        return f"{FIELDS[field]}({keys}) {RELATIONS[relation]} {operand}"

    def operation(self, depth: int) -> str:
        kind = self.number(1)
        if kind == 1:
            keys, _, flags = self.keys(), self.number(8), self.number(1)
            return f"get {keys}" + (f" at revision {self.number(8)}" if flags & 4 else "")
        if kind == 2:
            key, lease, flags = quote(self.string()), self.number(8), self.number(1)
            value = "its value" if flags & 2 else self.value()
            return f"put {key} = {value}" + (f" with lease {lease:016x}" if lease else "")
        if kind == 3:
            keys, _ = self.keys(), self.number(1)
            return f"del {keys}"
        _need(kind == 4 and depth < MAX_TXN_DEPTH, "the transaction is malformed")
        return f"({self.branches(depth + 1)})"

    def count(self) -> range:
        count = self.number(4)
        self.elements += count
        _need(self.elements <= MAX_TXN_ELEMENTS, "the transaction is malformed")
        return range(count)

    def branches(self, depth: int) -> str:
        condition = " and ".join([self.comparison() for _ in self.count()])
        then = ", ".join([self.operation(depth) for _ in self.count()]) or "nothing"
        otherwise = ", ".join([self.operation(depth) for _ in self.count()]) or "nothing"
        return f"if {condition} then {then} else {otherwise}" if condition else then


def _split(size: int) -> int:
    """The number of leaves in the left subtree (RFC 6962, section 2.1)."""
    return 1 << (size - 1).bit_length() - 1


def _root(index: int, size: int, leaf: bytes, path: list[bytes]) -> bytes:
    """The root that follows from a leaf and its inclusion path."""
    _need(index < size and (size > 1) == bool(path), "a path of hashes has the wrong length")
    if size == 1:
        return _sha(b"\0", leaf)
    left = _split(size)
    if index < left:
        return _sha(b"\1", _root(index, left, leaf, path[:-1]), path[-1])
    return _sha(b"\1", path[-1], _root(index - left, size - left, leaf, path[:-1]))


def _roots(old: int, size: int, root: Optional[bytes], path: list[bytes]) -> tuple[bytes, bytes]:
    """The old and the new root that follow from a consistency path.

    `root` is the old root as long as the old tree may be a whole subtree, which paths omit."""
    if old == size:
        rest = path if root is None else [root, *path]
        _need(len(rest) == 1, "a path of hashes has the wrong length")
        return rest[0], rest[0]
    _need(0 < old < size and path, "a path of hashes has the wrong length")
    left = _split(size)
    if old <= left:
        before, after = _roots(old, left, root, path[:-1])
        return before, _sha(b"\1", after, path[-1])
    before, after = _roots(old - left, size - left, None, path[:-1])
    return _sha(b"\1", path[-1], before), _sha(b"\1", path[-1], after)


def _check_continues(size: int, root: bytes, head: Head, path: list[bytes]) -> None:
    _need(_roots(size, head.size, root, path) == (root, head.root),
          f"the head of {head.size} blocks does not continue the one of {size}")


def _check_included(block: Block, head: Head, path: list[bytes]) -> None:
    _need(_root(block.slot, head.size, block.hash, path) == head.root,
          f"the block at slot {block.slot} is not in the history of {head.size} blocks")


def _read_block(reader: _Reader) -> Block:
    header = _Reader(reader.raw(100))
    version, slot, _, root = header.number(4), header.number(8), *map(header.raw, (32, 32))
    micros, count, _, flags = map(header.number, (8, 4, 8, 4))
    _need((version, flags) == (1, 0), "a block is newer than this verifier")
    return Block(slot, _sha(header.data), micros, root, count)


def _read_request(reader: _Reader, block: Block) -> Request:
    """Reads a request, and checks that the block has it."""
    index, shown, record = reader.number(4), reader.flag(), _Reader(reader.string())
    version, author = record.number(1), b""
    _need(version in (1, 2), "a request is newer than this verifier")
    if version == 2:
        _, author = record.flag(), record.raw(16)
        _need(any(author), "a request has an empty author")
    client, _, op, key = record.number(8), record.raw(24), record.number(1), record.string()
    before_value, value = record.data[:record.at], record.string()
    record.end()
    _need(len(key) <= MAX_KEY_BYTES and len(value) <= MAX_VALUE_BYTES, "a request is too large")
    text = OPERATIONS.get(op, f"op {op}") + (f" {quote(key)}" if key else "")
    if not shown:
        _need(len(value) == 32, "a hidden value is not given as its digest")
        digest = value
        text += f", with a value that is not shown; its SHA-256 is {digest.hex()}"
    elif op == TXN:
        transaction = _Transaction(value)
        digest, text = transaction.committed.digest(), f"{text} {transaction.text}"
    else:
        digest = _sha(value)
        text += f" = {quote(value)}" if op == PUT else ""
        text += f" {value[:8][::-1].hex()}" if op == REVOKE else ""
    leaf = before_value + b"\x20\0\0\0" + digest
    _need(_root(index, block.count, leaf, reader.path()) == block.root,
          f"the request is not in the block at slot {block.slot}")
    return Request(index, op, key, value if shown else None, digest, client, author, text)


class _Step:
    """A block that changes who signs heads."""

    def __init__(self, reader: _Reader) -> None:
        self.block = _read_block(reader)
        request = _read_request(reader, self.block)
        self.path = reader.path()
        self.name = f"{self.block.slot}:{self.block.hash.hex()}"
        self.is_renewal = request.key == b"renew"
        _need((request.client, request.op) == (0, IDENTIFY) and request.value is not None,
              f"the request at slot {self.block.slot} does not name signers")
        value = _Reader(request.value or b"")
        version = value.number(1)
        _need(version in (2, 3), "a list of signers is newer than this verifier")
        self.replaces_all = version == 3
        self.is_marked = self.replaces_all and value.flag()
        self.previous = value.number(8)
        self.keys: dict[int, bytes] = {}
        for _ in range(value.number(4)):
            entry = _Reader(value.string())
            node, _, key = entry.number(4), entry.number(8), entry.raw(32)
            _need(max(self.keys, default=0) < node <= MAX_NODES, "a list of signers is malformed")
            self.keys[node] = key
        value.end()


class _Signers:
    """The keys that sign heads, as of the steps so far."""

    def __init__(self) -> None:
        self.last, self.regrouped = 0, False
        self.keys: dict[int, bytes] = {}

    def is_recovery(self, step: _Step) -> bool:
        """Whether the step replaces so many keys that the others can't confirm it."""
        if self.regrouped or step.replaces_all:
            return step.is_marked
        return len(step.keys) + len(self.keys) // 2 + 1 > len(self.keys)

    def take(self, step: _Step, accepted: bool = False) -> None:
        names_all = step.replaces_all or len(step.keys) == len(self.keys)
        may_skip = accepted and names_all and self.is_recovery(step)
        last = max(self.last, step.previous) if may_skip else self.last
        _need(step.keys and step.previous == last < step.block.slot,
              f"the list of signers at slot {step.block.slot} does not follow the one before it")
        _need(last > 0 if step.replaces_all else last == 0 or step.keys.keys() <= self.keys.keys(),
              f"the list of signers at slot {step.block.slot} names a node that is no member")
        self.keys = step.keys if step.replaces_all else self.keys | step.keys
        self.last, self.regrouped = step.block.slot, self.regrouped or step.replaces_all
        keys = set(self.keys.values())
        _need(len(keys) == len(self.keys), "two nodes have the same key")
        _need(not WEAK_KEYS & {int.from_bytes(key, "little") % 2**255 for key in keys},
              "a node has a key with which anybody can sign")


def _parse_note(note: str) -> tuple[str, set[tuple[str, bytes]]]:
    """Splits a signed note into its text and its signatures, each with the signer's name."""
    text, gap, tail = note.partition("\n\n")
    _need(gap and len(tail.encode()) < MAX_SIGNATURE_BYTES, "a head is cut off or too long")
    *lines, rest = tail.split("\n")
    found = [re.fullmatch("\u2014 ([^ ]*) (.*)", line) for line in lines]
    _need(all(found) and not rest, "a line under a head is not a signature")
    return text + "\n", {(line[1], _base64(line[2])) for line in found if line}


def _is_signed(key: bytes, message: str, signature: bytes) -> bool:
    try:
        Ed25519PublicKey.from_public_bytes(key).verify(signature, message.encode())
    except (InvalidSignature, ValueError):
        return False
    return True


def _signed_at(key: bytes, text: str, payload: bytes, timed: bool) -> Optional[int]:
    """Returns the time in a C2SP signature, or None if the signature is wrong."""
    seconds = int.from_bytes(payload[4:12], "big") if timed else 0
    message = f"cosignature/v1\ntime {seconds}\n{text}" if timed else text
    return seconds if _is_signed(key, message, payload[12 if timed else 4:]) else None


def _open_head(note: str, cluster_key: str, keys: dict[int, bytes]) -> Head:
    """Reads a head, and checks that a majority of the keys has signed it."""
    text, signatures = _parse_note(note)
    _need(text.count("\n") == 3, "a head has three lines: cluster key, size and root")
    origin, size, root, _ = text.split("\n")
    _need(origin == cluster_key, "the head belongs to another cluster")
    head = Head(_number(size), _base64(root), {}, len(keys), note)
    _need(len(head.root) == 32, "the root of a head is malformed")
    for node, key in keys.items():
        name = f"{origin}/{node}"
        key_id = _sha(name.encode(), b"\n\4", key)[:4]
        for payload in sorted(p for by, p in signatures if by == name and p.startswith(key_id)):
            seconds = _signed_at(key, text, payload, timed=True)
            _need(seconds is not None, f"the signature of node {node} is wrong")
            head.signed[node] = seconds or 0
    _need(len(head.signed) > len(keys) // 2,
          f"{len(head.signed)} of {len(keys)} members signed the head, which is no majority")
    return head


def _unconfirmed(step: _Step) -> ProofError:
    return ProofError(
        f"the block at slot {step.block.slot} names keys that no key known to you confirms, as"
        " after `cairn restore`, `cairn recover` or `cairn key recover`. If that command printed"
        f" the same value for your operator, add --accept-recovery {step.name}", step.name)


def _walk(reader: _Reader, cluster_key: str, last_note: str,
          accepted: set[str]) -> dict[int, bytes]:
    """Follows the changes of signers from the cluster key, and returns those of the last head."""
    legs, steps_left = reader.number(4), MAX_LEGS
    _need(0 < legs <= MAX_LEGS, "the proof has no list of signers")
    signers = _Signers()
    before: Optional[Head] = None
    for leg in range(legs):
        note, path, count = _decode(reader.string()), reader.path(), reader.number(4)
        steps_left -= count
        _need(steps_left >= 0 and (not note) == (leg == legs - 1), "the proof is malformed")
        steps = [_Step(reader) for _ in range(count)]
        given = 0  # The user knows the hashes of so many steps, which need no signatures.
        if before is None:
            _need(steps and cluster_key == "cairn/" + steps[0].block.hash.hex(),
                  "the proof does not begin with the block of the cluster key: it belongs to"
                  " another cluster")
            if count > 1 and steps[1].is_renewal and steps[1].name not in accepted:
                raise _unconfirmed(steps[1])
            signers.take(steps[0])
            given = 1
        candidate = steps[given] if given < count else None
        if candidate and candidate.name in accepted:
            signers.take(candidate, accepted=True)
            given, candidate = given + 1, None
        try:
            head = _open_head(note or last_note, cluster_key, signers.keys)
        except ProofError:
            if candidate and signers.is_recovery(candidate):
                raise _unconfirmed(candidate) from None
            raise
        _need(before.size < head.size if before else not path, "the heads are out of order")
        if before:
            _check_continues(before.size, before.root, head, path)
        for step in steps[given:]:
            signers.take(step)
        for step in steps:
            _check_included(step.block, head, step.path)
        before = head
    return signers.keys


def _open_statement(reader: _Reader, head: Head, keys: dict[int, bytes], kind: int) -> _Reader:
    """Checks that a majority has signed a statement of this kind, and returns its reader."""
    body, lines = reader.string(), _parse_note(head.note)[0]
    text = f"cairn-statement/v1\n{lines}{base64.b64encode(_sha(body)).decode()}\n"
    count, last = reader.number(1), 0
    for _ in range(count):
        node, signature = reader.number(4), reader.raw(64)
        _need(last < node and node in keys and _is_signed(keys[node], text, signature),
              f"the signature of node {node} under the statement is wrong")
        last = node
    _need(count > len(keys) // 2,
          f"{count} of {len(keys)} members signed the statement, which is no majority")
    statement = _Reader(body)
    _need(statement.raw(2) == bytes([1, kind]),
          "the statement is of another kind, or newer than this verifier")
    return statement


def _read_change(statement: _Reader) -> Change:
    kind, key = statement.number(1), statement.string()
    _need(kind in (1, 2, 3), "the statement is malformed")
    if kind == 3:
        return Change(key, None, statement.string(), statement.number(8))
    return Change(key, statement.raw(32) if kind == 1 else None)


def _read_outcome(statement: _Reader, slot: int, index: int) -> Outcome:
    _need((statement.number(8), statement.number(4)) == (slot, index),
          "the statement belongs to another request")
    revision = statement.number(8)
    changes = [_read_change(statement) for _ in statement.items()]
    statement.end()
    return Outcome(revision if changes else None, changes)


def _read_entries(statement: _Reader, reader: _Reader) -> Entries:
    """Reads the entries from the statement, and their values from the rest of the proof."""
    start, end = statement.string(), statement.string()
    revision, head_revision, rest = statement.number(8), statement.number(8), statement.string()
    items = [Entry(statement.string(), statement.raw(32), statement.number(8), statement.number(8),
                   statement.number(8), statement.number(8)) for _ in statement.items()]
    statement.end()
    if reader.flag():
        values = [reader.string() for _ in reader.items()]
        _need([_sha(value) for value in values] == [item.digest for item in items],
              "a value in the proof differs from the signed one")
        items = [replace(item, value=value) for item, value in zip(items, values)]
    return Entries(start, end, revision, head_revision, rest, items)


def _bare_text(data: bytes) -> str:
    """Removes what mail programs and editors add around lines, where a proof has nothing."""
    _need(len(data) <= MAX_FILE_BYTES, "the file is too large for a proof")
    if data.startswith(codecs.BOM_UTF16_BE) or data[:1] == b"\0":
        text = _decode(data, "utf-16-be")
    else:
        is_wide = data.startswith(codecs.BOM_UTF16_LE) or data[1:2] == b"\0"
        text = _decode(data, "utf-16-le" if is_wide else "utf-8")
    end = "\n" if "\n" in text else "\r"
    lines = text.removeprefix("\ufeff").strip(" \t\r\n").split(end, MAX_LINES)
    text = "\n".join(line.removeprefix("\ufeff").strip(" \t\r") for line in lines) + "\n"
    _need(len(lines) <= MAX_LINES and len(text.encode()) <= MAX_PROOF_BYTES,
          "the file is too large for a proof")
    return text


def _trusted(cluster_key: str, recoveries: Iterable[str]) -> tuple[str, set[str]]:
    key, *names = (word.strip("\ufeff \t\r\n") for word in (cluster_key, *recoveries))
    if not re.fullmatch("cairn/[0-9a-f]{64}", key):
        raise UsageError("give the cluster key: the line cairn/... that `cairn key` prints")
    if not all(re.fullmatch("[0-9]+:[0-9a-fA-F]{64}", name) for name in names):
        raise UsageError("a recovery is written SLOT:HASH, as `cairn restore` prints it")
    return key, {name.lower().lstrip("0") for name in names}


def verify(data: bytes, cluster_key: str, recoveries: Iterable[str] = ()) -> Proven:
    """Returns what the bytes of a proof file prove, or raises ProofError.

    `cluster_key` is the line that `cairn key` prints, and `recoveries` are the values SLOT:HASH
    that `cairn restore` or `cairn key recover` has printed. Get both from somebody you trust."""
    cluster_key, accepted = _trusted(cluster_key, recoveries)
    top, gap, note = _bare_text(data).partition("\n\n")
    lines = top.split("\n")
    _need(gap and len(lines) >= 3 and lines[0] == "c2sp.org/tlog-proof@v1"
          and lines[1].startswith("extra ") and lines[2].startswith("index "),
          "this is not a proof file, or it is cut off")
    reader, slot = _Reader(_base64(lines[1][6:])), _number(lines[2][6:])
    path = [_base64(line) for line in lines[3:]]
    _need(all(len(digest) == 32 for digest in path), "a line of hashes is malformed")
    _need(reader.raw(8) == b"cairnprf", "this proof was not made by cairn")
    version, kind = reader.number(1), reader.number(1)
    _need(version == 1 and kind in (RECEIPT, HEAD, OUTCOME, ENTRIES),
          "the proof is newer than this verifier")
    keys = _walk(reader, cluster_key, note, accepted)
    head, block = _open_head(note, cluster_key, keys), _read_block(reader)
    _need(block.slot == slot, f"the block is at slot {block.slot}, and the proof says {slot}")
    _check_included(block, head, path)
    request = _read_request(reader, block) if kind in (RECEIPT, OUTCOME) else None
    outcome, entries = None, None
    if request and kind == OUTCOME:
        outcome = _read_outcome(_open_statement(reader, head, keys, 1), slot, request.index)
    elif kind == ENTRIES:
        _need(slot + 1 == head.size, "the statement belongs to another block")
        entries = _read_entries(_open_statement(reader, head, keys, 2), reader)
    elif kind == HEAD:
        size, root, path = reader.number(8), reader.raw(32), reader.path()
        if size or any(root) or path:
            _check_continues(size, root, head, path)
    reader.end()
    return Proven(block, request, head, outcome, entries)


def _time_text(micros: int) -> str:
    try:
        moment = datetime.datetime(1970, 1, 1) + datetime.timedelta(microseconds=micros)
    except OverflowError:
        return "after the year 9999"
    return f"{moment:%Y-%m-%d %H:%M:%S} UTC"


def _change_text(change: Change) -> str:
    if change.digest:
        return f"put {quote(change.key)}, SHA-256 {change.digest.hex()}"
    if change.last is None:
        return f"del {quote(change.key)}"
    return (f"del {change.count} keys, the first {quote(change.key)} and the last"
            f" {quote(change.last)}")


def _outcome_lines(outcome: Optional[Outcome]) -> list[tuple[str, str]]:
    if not outcome:
        return [("", CAVEAT)]
    first = f"revision {outcome.revision}" if outcome.changes else "the request changed no key"
    return [("outcome", first), *(("", _change_text(change)) for change in outcome.changes)]


def _range_text(start: bytes, end: bytes) -> str:
    stem = start.rstrip(b"\xff")
    if end == start + b"\0":
        return f"the key {quote(start)}"
    if end == (stem and stem[:-1] + bytes([stem[-1] + 1])):
        return f"all keys that begin with {quote(start)}"
    return f"all keys from {quote(start)} " + (f"up to, but without, {quote(end)}" if end else "on")


def _entries_lines(entries: Entries) -> list[tuple[str, str]]:
    lines = [("range", _range_text(entries.start, entries.end))]
    lines += [("", f"this part ends before {quote(entries.next)}")] if entries.next else []
    lines += [("revision", f"{entries.revision}, the newest when the head was signed"
               if entries.revision == entries.head_revision
               else f"{entries.revision}; the head has revision {entries.head_revision}")]
    for item in entries.items:
        digest = f", SHA-256 {item.digest.hex()}"
        value = digest if item.value is None else f" = {quote(item.value)}"
        lines.append(("entry", f"{quote(item.key)}{value}, written at revision {item.revision}"))
    return lines + ([] if entries.items else [("absent", "no such key existed")])


def verdict(proven: Proven) -> str:
    """Returns the words that follow the name of the file."""
    if proven.entries and proven.entries.next:
        return "holds for a part of its range"
    changed_nothing = proven.outcome and not proven.outcome.changes
    return "holds: the request changed no key" if changed_nothing else "holds"


def describe(proven: Proven) -> list[tuple[str, str]]:
    """Returns labels and lines for people."""
    block, head = proven.block, proven.head
    lines = _entries_lines(proven.entries) if proven.entries else []
    if proven.request:
        lines = [("request", proven.request.text), *_outcome_lines(proven.outcome)]
    return lines + [
        ("block", f"slot {block.slot}, {_time_text(block.time)}, {block.hash.hex()}"),
        ("head", f"{head.size} blocks, signed by {len(head.signed)} of {head.members} members,"
                 f" {_time_text(head.time * 10**6)}")]


def _read(path: str, most: int) -> bytes:
    try:
        with open(path, "rb") as file:
            return file.read(most + 1)
    except OSError as error:
        raise UsageError(f"can't read {quote(os.fsencode(path))}: {error.strerror}") from None


def _check_witness(vkey: str, head: Head) -> None:
    try:
        name, key_id, encoded = vkey.strip("\ufeff \t\r\n").split("+", 2)
        typed = _base64(encoded)
        _need(len(typed) == 33 and typed[0] in (1, 4)
              and key_id == _sha(name.encode(), b"\n", typed)[:4].hex(), "")
    except (ValueError, ProofError):
        raise UsageError("--witness takes a C2SP verifier key: name+id+key") from None
    text, signatures = _parse_note(head.note)
    _need(any(_signed_at(typed[1:], text, payload, timed=typed[0] == 4) is not None
              for by, payload in signatures if (by, payload[:4].hex()) == (name, key_id)),
          f"the witness {name} did not sign its head")


def _author_of(who: str) -> bytes:
    """`who` is the public key of a client, or the name of a client without a key."""
    is_key = re.fullmatch("[A-Za-z0-9+/]{43}=", who)
    return (base64.b64decode(who) if is_key else _sha(b"cairn client ", os.fsencode(who)))[:16]


def _find_write(proven: Proven, key: Optional[bytes]) -> Optional[bytes]:
    """Returns the digest of the value that the proof shows for the key, or None for a delete."""
    request = proven.request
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
    _need(key in (None, request.key), f"the receipt is for the key {quote(request.key)}")
    return None if request.op == DELETE else request.digest


def _check_demands(options: argparse.Namespace, proven: Proven) -> None:
    _need(options.slot in (None, proven.block.slot), f"the proof is for slot {proven.block.slot}")
    _need(options.max_age is None or proven.head.time + options.max_age >= int(time.time()),
          f"its head was signed {_time_text(proven.head.time * 10**6)}, which is too long ago")
    if options.witness is not None:
        _check_witness(options.witness, proven.head)
    if options.author is not None:
        if proven.request is None:
            raise UsageError("--author applies only to a receipt")
        _need(proven.request.author == _author_of(options.author),
              "the request is by another client; if that client has a key, give the key")
    if (options.key, options.value) == (None, None):
        return
    digest = _find_write(proven, None if options.key is None else os.fsencode(options.key))
    if options.value is not None:
        _need(digest, "the receipt is for a delete, which has no value")
        _need(digest == _sha(_read(options.value, MAX_VALUE_BYTES)),
              "the value in the proof differs from the content of the file")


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


def _proven_json(proven: Proven) -> dict[str, Any]:
    block, request, head = proven.block, proven.request, proven.head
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
        "lines": describe(proven),
        "size": head.size, "members": head.members,
        "signers": [{"node": node, "time": at * 10**6} for node, at in sorted(head.signed.items())]}


def _judge(options: argparse.Namespace, path: str) -> int:
    """Prints the verdict on one file, and returns its exit code."""
    name = path if path.isprintable() else quote(os.fsencode(path))
    try:
        proven = verify(_read(path, MAX_FILE_BYTES), options.cluster_key, options.accept_recovery)
        _check_demands(options, proven)
    except (ProofError, UsageError, NotFound) as error:
        codes = {UsageError: (2, "usage"), NotFound: (3, "not_found"), ProofError: (6, "integrity")}
        code, kind = codes[type(error)]
        if options.json:
            print(json.dumps({"file": path, "ok": False, "error": kind, "message": str(error)}))
        else:
            print(f"cairn_verify.py: {name}: {error}", file=sys.stderr)
        return code
    if options.json:
        print(json.dumps({"file": path, "ok": True, "error": None, **_proven_json(proven)}))
    else:
        lines = (f"  {label:9}{line}" for label, line in describe(proven))
        print(f"{name} {verdict(proven)}", *lines, sep="\n")
    return 0


def _seconds(text: str) -> int:
    found = re.fullmatch("([0-9]{1,19})([smhd]?)", text)
    if not found:
        raise argparse.ArgumentTypeError("write a time such as 90, 90s, 15m, 2h or 30d")
    return int(found[1]) * {"m": 60, "h": 3600, "d": 86400}.get(found[2], 1)


def main() -> int:
    parser = argparse.ArgumentParser(description="Verifies cairn's proofs offline.")
    add = parser.add_argument
    add("files", nargs="+", metavar="FILE")
    add("--cluster-key", metavar="KEY", default=os.environ.get("CAIRN_CLUSTER_KEY", ""),
        help="the line that `cairn key` prints (default: $CAIRN_CLUSTER_KEY)")
    add("--accept-recovery", metavar="SLOT:HASH", action="append", default=[],
        help="trust the keys that `cairn restore` or `cairn recover` created in this block")
    add("--key", help="the proof must show this key; exit code 3 if it shows no change, or no key")
    add("--value", metavar="FILE", help="the key must have the value in this file")
    add("--author", metavar="CLIENT",
        help="the receipt must name this writer: its public key, or its name if it has no key")
    add("--slot", type=int, help="the proof must be for this slot")
    add("--max-age", type=_seconds, metavar="TIME", help="the head must be at most this old")
    add("--witness", metavar="VKEY", help="this witness must also have signed the head")
    add("--json", action="store_true", help="print one JSON object for each file")
    options = parser.parse_intermixed_args()
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")
    codes = [_judge(options, path) for path in options.files]
    return next(filter(None, codes), 0)


if __name__ == "__main__":
    sys.exit(main())
