"""A small cluster's chain made by hand in cairn's encoding, and proof files about it."""

import base64
import functools
import hashlib
import struct

import ed25519

PUT, TXN, GENESIS, FORM, IDENTIFY = 1, 3, 16, 17, 20


def sha(*parts):
    return hashlib.sha256(b"".join(parts)).digest()


def split(n):
    """The largest power of two below n."""
    return 1 << (n - 1).bit_length() - 1


def u8(value):
    return struct.pack("<B", value)


def u32(value):
    return struct.pack("<I", value)


def u64(value):
    return struct.pack("<Q", value)


def text(data):
    return u32(len(data)) + data


def hashes(path):
    return u8(len(path)) + b"".join(path)


def b64(data):
    return base64.b64encode(data).decode()


class Tree:
    """RFC 6962, section 2.1, by its definitions."""

    def __init__(self, leaves):
        self.leaves = leaves
        self.root = functools.lru_cache(None)(self._root)

    def _root(self, lo, hi):
        if hi - lo < 2:
            return self.leaves[lo] if lo < hi else sha()
        k = lo + split(hi - lo)
        return sha(b"\1", self.root(lo, k), self.root(k, hi))

    def inclusion(self, i, hi, lo=0):
        if hi - lo == 1:
            return []
        k = lo + split(hi - lo)
        if i < k:
            return self.inclusion(i, k, lo) + [self.root(k, hi)]
        return self.inclusion(i, hi, k) + [self.root(lo, k)]

    def consistency(self, m, hi, lo=0, known=True):
        if m == hi:
            return [] if known else [self.root(lo, hi)]
        k = lo + split(hi - lo)
        if m <= k:
            return self.consistency(m, k, lo, known) + [self.root(k, hi)]
        return self.consistency(m, hi, k, False) + [self.root(lo, k)]


def record(op, key, value, client=0, sequence=0, author=None):
    version = u8(1) if author is None else u8(2) + u8(0) + author
    return version + u64(client) + u64(sequence) + bytes(16) + u8(op) + text(key) + text(value)


def value_of(rec):
    key_at = 34 + 17 * (rec[0] - 1)
    return rec[key_at + 4 + struct.unpack_from("<I", rec, key_at)[0] + 4 :]


def with_digest(rec):
    """The record as its leaf commits to it; not for transactions."""
    value = value_of(rec)
    return rec[: len(rec) - len(value) - 4] + text(sha(value))


class Block:
    def __init__(self, slot, parent, time, records, entries=None):
        self.slot, self.records = slot, records
        self.entries = entries or [with_digest(r) for r in records]
        self.tree = Tree([sha(b"\0", entry) for entry in self.entries])
        root, nonce = self.tree.root(0, len(records)), 0
        while True:
            self.header = struct.pack(
                "<IQ32s32sQIQI", 1, slot, parent, root, time, len(records), nonce, 0
            )
            self.hash = sha(self.header)
            if self.hash[-1] & 15 < 3:
                return
            nonce += 1

    def path(self, i):
        return self.tree.inclusion(i, len(self.records))

    def item(self, i, shown=1):
        rec = self.records[i] if shown else self.entries[i]
        return self.header + u32(i) + u8(shown) + text(rec) + hashes(self.path(i))


def seed(name):
    return sha(b"test key", name.encode())


def public(name):
    """The public key of a name; bytes are one themselves."""
    return name if isinstance(name, bytes) else ed25519.public(seed(name))


def signers(previous, entries, longer=b""):
    named = [text(u32(n) + u64(1000 + n) + public(key) + longer) for n, key in entries]
    return u8(2) + u64(previous) + u32(len(named)) + b"".join(named)


TRANSACTION = (  # if the value of "color" is "green", put "red" there
    lambda old, new: u8(1) + u32(1) + u8(0) + text(b"color") + u8(1) + u8(1) + text(old) +
    u32(1) + u8(2) + text(b"color") + u64(0) + u8(0) + text(new) + u32(0)
)  # fmt: skip


class Chain:
    """Nodes 1-5 sign from slot 2 on. Node 3 has a new key at slot 40, node 1 at 60, node 2 at 61: no
    majority of the first keys is left then. At 90 an operator gives all of them new ones."""

    CHANGES = {
        2: (0, [(n, str(n)) for n in range(1, 6)]),
        40: (2, [(3, "3b")]),
        60: (40, [(1, "1b")]),
        61: (60, [(2, "2b")]),
        90: (61, [(n, f"{n}r") for n in range(1, 6)]),
    }

    def __init__(self, first=None, color=b"green"):
        self.changes = {**self.CHANGES, 2: (0, first or self.CHANGES[2][1])}
        self.blocks = []
        nodes = b"".join(u32(n) for n in range(1, 6))
        genesis = u8(1) + text(b"cairn") + u32(5) + nodes + u64(100000) + u32(3)
        self.add([record(GENESIS, b"", genesis)], time=0)
        lives = b"".join(u32(n) + u64(1000 + n) for n in range(1, 6))
        self.add([record(FORM, b"", u8(1) + u32(5) + lives)])
        for slot in range(2, 100):
            self.add(*self.records(slot, color))
        self.origin = "cairn/" + self.blocks[2].hash.hex()
        self.history = Tree([sha(b"\0", block.hash) for block in self.blocks])

    def records(self, slot, color):
        if slot in self.changes:
            return ([record(IDENTIFY, b"", signers(*self.changes[slot]))],)
        if slot == 21:
            values = [b"green", b"red"]
            change = record(TXN, b"", TRANSACTION(*values), 77, 210)
            hidden = with_digest(record(TXN, b"", TRANSACTION(*map(sha, values)), 77, 210))
            return [change], [hidden]
        if slot == 50:  # a client puts what looks like the cluster's own
            return ([record(PUT, b"a", signers(2, [(3, "evil")]), 9, 1)],)
        puts = [
            record(PUT, b"key %d" % i, b"value %d of %d" % (i, slot), 77, 10 * slot + i)
            for i in range(slot % 7 + 1)
        ]
        if slot == 20:
            puts[3] = record(PUT, b"color", color, 77, 203)
            puts[4] = record(PUT, b"size", b"XL", 77, 204, author=b"somebody" * 2)
        return (puts,)

    def add(self, records, entries=None, time=None):
        slot = len(self.blocks)
        parent = self.blocks[-1].hash if slot else bytes(32)
        time = 1790000000000000 + slot if time is None else time
        self.blocks.append(Block(slot, parent, time, records, entries))

    def root(self, size):
        return self.history.root(0, size)

    def body(self, size):
        return f"{self.origin}\n{size}\n{b64(self.root(size))}\n"

    def line(self, size, node, key, body=None, mangle=lambda s: s, time=1790000100):
        """A signature by the key of a name. A key that is bytes stands for a weak one."""
        name = f"{self.origin}/{node}"
        message = f"cosignature/v1\ntime {time}\n{body or self.body(size)}".encode()
        weak = isinstance(key, bytes)
        signature = b"\1" + bytes(63) if weak else mangle(ed25519.sign(seed(key), message))
        key_id = sha(name.encode(), b"\n\4", public(key))[:4]
        return f"— {name} {b64(key_id + struct.pack('>Q', time) + signature)}\n"

    def head(self, size, *keys, body=None, extra=""):
        lines = [self.line(size, int(key[0]), key, body) for key in keys]
        return (body or self.body(size)) + "\n" + "".join(lines) + extra

    def step(self, slot, size):
        return self.blocks[slot].item(0) + hashes(self.history.inclusion(slot, size))

    def leg(self, note, steps, size, before=0, cut=None):
        path = self.history.consistency(before, size)[:cut] if before else []
        steps = [self.step(slot, size) for slot in steps]
        return text(note.encode()) + hashes(path) + u32(len(steps)) + b"".join(steps)

    def file(self, legs, item, note, slot, size, kind=1, rest=b"", path=None, after=b""):
        extra = (b"cairnprf" + u8(2 if after else 1) + u8(kind) + after + u32(len(legs))
                 + b"".join(legs) + item + rest)
        path = self.history.inclusion(slot, size) if path is None else path
        lines = ["c2sp.org/tlog-proof@v1", "extra " + b64(extra), f"index {slot}"]
        return "\n".join(lines + [b64(h) for h in path]) + "\n\n" + note

    def early(self, item=None, note=None, slot=20, **other):
        """Slot 20 in a head of 40 blocks: exactly a majority of the first keys signed it."""
        note = note or self.head(40, "1", "4", "5")
        item = item or self.blocks[slot].item(3 if slot == 20 else 0)
        return self.file([self.leg("", [2], 40)], item, note, slot, 40, **other)

    def late(self, note=None, steps=((2, 40, 60), (61,)), cut=None, size=80):
        """Slot 20 in a head of 80 blocks: two legs lead to it."""
        note = note or self.head(size, "1b", "3b", "4", "5")
        first = self.leg(self.head(61, "2", "3b", "4", "5"), steps[0], 61)
        last = self.leg("", steps[1], size, 61, cut)
        return self.file([first, last], self.blocks[20].item(3), note, 20, size)

    def recovered(self, accepted=(90,)):
        """A head that only keys of the operator's recovery signed."""
        legs = [
            self.leg(self.head(61, "2", "3b", "4", "5"), (2, 40, 60), 61),
            self.leg(self.head(90, "1b", "3b", "4"), (61,), 90, 61),
            self.leg("", accepted, 100, 90),
        ]
        note = self.head(100, "1r", "2r", "3r")
        return self.file(legs, self.blocks[20].item(3), note, 20, 100)

    def head_file(self, size, older=0, root=None, path=None, keys=("1", "4", "5")):
        """The proof of a head, by its newest block."""
        if older:
            root = root or self.root(older)
            path = self.history.consistency(older, size) if path is None else path
        rest = u64(older) + (root or bytes(32)) + hashes(path or [])
        legs, newest = [self.leg("", [2], size)], self.blocks[size - 1].header
        return self.file(legs, newest, self.head(size, *keys), size - 1, size, kind=3, rest=rest)
