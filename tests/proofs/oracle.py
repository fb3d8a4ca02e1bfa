#!/usr/bin/env python3
"""Judges proof files without any of cairn's code, from the format alone (src/chain/proof.h):

    oracle.py FILE CLUSTER_KEY      exit code 0, or 6 and a sentence

Trees are folded by recursion over their definition, not by the loops that cairn uses."""

import base64
import hashlib
import struct
import sys

import ed25519

PUT, TXN, IDENTIFY = 1, 3, 20
RECEIPT, HEAD = 1, 3
MOST_LEGS, MOST_BYTES = 20000, 8 << 20
MOST_KEY, MOST_VALUE = 4096, 1 << 20
# The y of all points whose order divides 8, in each encoding.
SMALL_ORDER = {0, 1, ed25519.P - 1, ed25519.P, ed25519.P + 1} | {
    int.from_bytes(bytes.fromhex(y), "little")
    for y in (
        "c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a",
        "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05",
    )
}


class Wrong(Exception):
    pass


def need(condition, sentence):
    if not condition:
        raise Wrong(sentence)


def sha(*parts):
    return hashlib.sha256(b"".join(parts)).digest()


def split(n):
    """The largest power of two below n."""
    return 1 << (n - 1).bit_length() - 1


def fold(i, n, h, path):
    """The root that follows from the leaf h at place i of n, and its path."""
    need(0 <= i < n and (n > 1) == bool(path), "a path of another length than its place asks for")
    if n == 1:
        return h
    k, rest, side = split(n), path[:-1], path[-1]
    return sha(b"\1", fold(i, k, h, rest), side) if i < k else sha(b"\1", side, fold(i - k, n - k, h, rest))


def grow(m, n, old, path, known=True):
    """The roots at the sizes m and n that follow from a consistency path. `old` is the older root:
    the path leaves it out where it is a subtree of the newer tree."""
    need(0 < m <= n and (len(path) == 1 - known if m == n else path), "a path of a wrong length")
    if m == n:
        return (old, old) if known else (path[0], path[0])
    k, rest, side = split(n), path[:-1], path[-1]
    if m <= k:
        a, b = grow(m, k, old, rest, known)
        return a, sha(b"\1", b, side)
    a, b = grow(m - k, n - k, old, rest, False)
    return sha(b"\1", side, a), sha(b"\1", side, b)


def continues(m, root_at_m, n, root, path):
    return grow(m, n, root_at_m, path) == (root_at_m, root)


def base(text):
    data = base64.b64decode(text, validate=True)
    need(base64.b64encode(data).decode() == text, "base64 that is not canonical")
    return data


def number(text):
    need(text.isascii() and text.isdigit() and str(int(text)) == text, "a number with another form")
    need(int(text) < 1 << 64, "a number of more than 64 bits")
    return int(text)


class Reader:
    def __init__(self, data):
        self.data = data

    def raw(self, n):
        need(n <= len(self.data), "cut off")
        taken, self.data = self.data[:n], self.data[n:]
        return taken

    def num(self, kind):
        return struct.unpack("<" + kind, self.raw(struct.calcsize("<" + kind)))[0]

    def flag(self):
        value = self.num("B")
        need(value < 2, "a flag that is neither 0 nor 1")
        return value == 1

    def text(self):
        return self.raw(self.num("I"))

    def hashes(self):
        return [self.raw(32) for _ in range(self.num("B"))]

    def end(self):
        need(not self.data, "bytes are left over")


class Copier(Reader):
    """Copies a transaction, with the digest of each value in its place."""

    def __init__(self, data):
        super().__init__(data)
        self.copy = b""

    def raw(self, n):
        taken = super().raw(n)
        self.copy += taken
        return taken

    def value(self):
        before = self.copy
        digest = sha(self.text())
        self.copy = before + struct.pack("<I", 32) + digest

    def keys(self):
        ranged = self.flag()
        self.text()
        if ranged:
            self.text()

    def compare(self):
        self.keys()
        field, _ = self.num("B"), self.num("B")
        self.value() if field == 1 else self.num("Q")

    def operation(self):
        kind = self.num("B")
        need(kind in (1, 2, 3, 4), "a transaction with an unknown operation")
        if kind == 4:
            self.lists()
            return
        self.text() if kind == 2 else self.keys()
        if kind != 3:
            self.num("Q")
        flags = self.num("B")
        if kind == 1 and flags & 4:
            self.num("Q")
        if kind == 2 and not flags & 2:
            self.value()

    def lists(self):
        for take in (self.compare, self.operation, self.operation):
            for _ in range(self.num("I")):
                take()

    def all(self):
        need(self.num("B") in (1, 2), "a transaction of an unknown version")
        self.lists()
        self.end()
        return self.copy


class Block:
    def __init__(self, header):
        self.hash = sha(header)
        version, self.slot, _, self.root, self.time, self.count, _, flags = struct.unpack(
            "<IQ32s32sQIQI", header
        )
        need((version, flags) == (1, 0), "a block of an unknown version")


class Request:
    """A request that stands in a block."""

    def __init__(self, block, r):
        self.index, self.shown, record, path = r.num("I"), r.flag(), r.text(), r.hashes()
        q = Reader(record)
        version = q.num("B")
        need(version in (1, 2), "a request of an unknown version")
        if version == 2:
            need(q.num("B") <= 1 and any(q.raw(16)), "a request with flags, or without its author")
        self.client, self.sequence, _, _ = (q.num("Q") for _ in range(4))
        self.op, self.key, value = q.num("B"), q.text(), q.text()
        q.end()
        need(len(self.key) <= MOST_KEY and len(value) <= MOST_VALUE, "a request over the limits")
        need(self.shown or len(value) == 32, "a hidden value is not given as its digest")
        self.value = value if self.shown else None
        self.digest = value
        if self.shown:
            self.digest = sha(Copier(value).all() if self.op == TXN else value)
        entry = record[: len(record) - len(value) - 4] + struct.pack("<I", 32) + self.digest
        need(
            fold(self.index, block.count, sha(b"\0", entry), path) == block.root,
            f"the request is not in block {block.slot}",
        )


class Signers:
    """Who signs heads: the keys by node, and the slot of the last block that changed them."""

    def __init__(self):
        self.last, self.keys, self.regrouped = 0, {}, False

    def change(self, block, request, recovery=False):
        need((request.client, request.op) == (0, IDENTIFY) and request.shown, "a step names no keys")
        r = Reader(request.value)
        version = r.num("B")
        need(version == 2 or (version == 3 and self.last), "an unknown list")
        flagged = version == 3 and r.flag()
        previous = r.num("Q")
        need(block.slot > previous >= self.last, "lists of signers in another order")
        named, before = {}, 0
        for _ in range(r.num("I")):
            entry = Reader(r.text())
            node, _, key = entry.num("I"), entry.num("Q"), entry.raw(32)
            need(before < node <= 9, "nodes in another order")
            named[node] = key
            before = node
        r.end()
        self.regrouped = self.regrouped or version == 3
        anew = recovery and (flagged if self.regrouped else set(named) == set(self.keys))
        need(previous == self.last or anew, "a list is left out")
        stay = {} if version == 3 else self.keys
        need(named and (not stay or set(named) <= set(stay)), "a list with a new member")
        self.last, self.keys = block.slot, {**stay, **named}
        need(len(set(self.keys.values())) == len(self.keys), "two nodes have one key")
        top = (1 << 255) - 1
        need(
            all(int.from_bytes(k, "little") & top not in SMALL_ORDER for k in self.keys.values()),
            "a key of small order",
        )


def open_head(note, origin, keys):
    """Size, root, and who signed when, of a head that a majority of the keys signed."""
    body, _, tail = note.partition("\n\n")
    need(body.count("\n") == 2 and len(tail.encode()) < 262144, "the head has not three lines")
    first, size, root = body.split("\n")
    need(first == origin, "the head is of another cluster")
    size, root, signed = number(size), base(root), {}
    need(len(root) == 32 and (not tail or tail.endswith("\n")), "the head is cut off")
    for line in tail[:-1].split("\n") if tail else []:
        need(line.count(" ") >= 2, "a signature of another form")
        dash, name, payload = line.split(" ", 2)
        payload = base(payload)
        need(dash == "—", "a signature of another form")
        for node, key in keys.items():
            full = f"{origin}/{node}"
            if name == full and payload[:4] == sha(full.encode(), b"\n\4", key)[:4]:
                time = int.from_bytes(payload[4:12], "big")
                message = f"cosignature/v1\ntime {time}\n{body}\n".encode()
                need(
                    len(payload) == 76 and ed25519.verify(key, message, payload[12:]),
                    f"the signature of node {node} is wrong",
                )
                signed[node] = time
    need(len(signed) > len(keys) // 2, f"{len(signed)} of {len(keys)} signed: no majority")
    return size, root, signed


def walk(r, origin, last_note, recoveries):
    """Goes through the legs. Returns the last head and the signers as of it."""
    legs, left, signers, size, root = r.num("I"), MOST_LEGS, Signers(), 0, b""
    need(0 < legs <= MOST_LEGS, "no leg, or too many")
    for leg in range(legs):
        note, path, steps = r.text().decode(), r.hashes(), []
        count = r.num("I")
        left -= count
        need(left >= 0, "too many steps")
        for _ in range(count):
            block = Block(r.raw(100))
            steps.append((block, Request(block, r), r.hashes()))
        need((note == "") == (leg == legs - 1), "the last head, and it alone, stands at the end")
        given = 0  # steps whose blocks the user knows
        if not leg:
            first = bool(steps) and origin == "cairn/" + steps[0][0].hash.hex()
            need(first, "the first block is not that of the cluster key")
            signers.change(*steps[0][:2])
            given = 1
        if given < len(steps) and (steps[given][0].slot, steps[given][0].hash) in recoveries:
            signers.change(*steps[given][:2], recovery=True)
            given += 1
        before, (size, root, _) = (size, root), open_head(note or last_note, origin, signers.keys)
        need(
            size > before[0] and continues(*before, size, root, path) if leg else not path,
            "a head does not continue the one before it",
        )
        for place, (block, request, way) in enumerate(steps):
            if place >= given:
                signers.change(block, request)
            need(fold(block.slot, size, sha(b"\0", block.hash), way) == root, "a step is not there")
    return *open_head(last_note, origin, signers.keys), signers


def verify(file, cluster_key, recoveries=()):
    """Raises Wrong, ValueError or struct.error if anything is wrong with the bytes of a file."""
    need(len(file) <= MOST_BYTES, "too long")
    # Mail and editors change what stands around the lines, where a proof has nothing.
    bare = "\n".join(line.strip(" \t\r") for line in file.decode("utf-8-sig").split("\n"))
    lines, empty, note = (bare.strip("\n") + "\n").partition("\n\n")
    first, extra, index, *path = lines.split("\n") + ["", ""]
    need(empty and first == "c2sp.org/tlog-proof@v1", "no proof file")
    need((extra[:6], index[:6]) == ("extra ", "index "), "no proof file")
    r, slot, path = Reader(base(extra[6:])), number(index[6:]), [base(line) for line in path[:-2]]
    need(all(len(h) == 32 for h in path), "a hash of another length")
    need((r.raw(8), r.num("B")) == (b"cairnprf", 1), "a proof of an unknown version")
    kind = r.num("B")
    need(kind in (RECEIPT, HEAD), "a proof of an unknown kind")
    size, root, signed, _ = walk(r, cluster_key, note, recoveries)
    block, request, older = Block(r.raw(100)), None, 0
    need(block.slot == slot, "the block says that it stands at another slot")
    need(fold(slot, size, sha(b"\0", block.hash), path) == root, f"block {slot} is not there")
    if kind == RECEIPT:
        request = Request(block, r)
    else:
        older, older_root, way = r.num("Q"), r.raw(32), r.hashes()
        none = not any(older_root) and not way
        need(continues(older, older_root, size, root, way) if older else none, "another old root")
    r.end()
    return {"block": block, "request": request, "size": size, "signed": signed, "older": older}


def judge(file, cluster_key, recoveries=()):
    """What is wrong, or nothing."""
    try:
        verify(file, cluster_key, recoveries)
    except (Wrong, ValueError, struct.error) as wrong:
        return str(wrong) or type(wrong).__name__
    return None


if __name__ == "__main__":
    with open(sys.argv[1], "rb") as proof:
        complaint = judge(proof.read(), sys.argv[2])
    print(f"wrong: {complaint}" if complaint else "this holds")
    sys.exit(6 if complaint else 0)
