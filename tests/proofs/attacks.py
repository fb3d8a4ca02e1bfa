"""Proof files that are right, and every attack on them that we know of."""

import ed25519
import statements
from chain import (
    IDENTIFY, PUT, Block, Chain, b64, hashes, public, record, sha, signers, text, u8, u32, u64, with_digest,
)  # fmt: skip

IDENTITY = b"\1" + bytes(31)  # a key of small order: one "signature" holds for every message


def right(c):
    """Files that hold, by name."""
    b20 = c.blocks[20]
    stranger = "— example.org/witness AAAAAAECAwQ=\n"
    return {
        "one leg": c.early(),
        "two legs": c.late(),
        "a hidden value": c.early(item=b20.item(3, shown=0)),
        "with an author": c.early(item=b20.item(4)),
        "a transaction": c.early(slot=21),
        "a transaction with hidden values": c.early(slot=21, item=c.blocks[21].item(0, shown=0)),
        "the genesis block": c.early(slot=0),
        "one signer more": c.early(note=c.head(40, "1", "3", "4", "5")),
        "one signer twice, and enough others": c.early(note=c.head(40, "1", "1", "4", "5")),
        "a line of a witness": c.early(note=c.head(40, "1", "4", "5", extra=stranger)),
        "carriage returns": c.early().replace("\n", "\r\n"),
        "a head": c.head_file(40),
        "a head with an older root": c.head_file(40, older=33),
        "a head with its own root as the older one": c.head_file(40, older=40),
        **statements.right(c),
    }


def on_items(c):
    b20 = c.blocks[20]

    def put(value, sequence=203, key=b"color", op=PUT):
        return record(op, key, value, 77, sequence)

    def forged(rec, shown=1, i=3, path=None, header=None):
        path = b20.path(3) if path is None else path
        return (header or b20.header) + u32(i) + u8(shown) + text(rec) + hashes(path)

    def at(offset, data):
        return b20.header[:offset] + data + b20.header[offset + len(data) :]

    green, leaves = put(b"green"), b20.tree.leaves
    items = {
        "another value": forged(put(b"black")),
        "another value as its digest": forged(with_digest(put(b"black")), 0),
        "another key": forged(put(b"green", key=b"colos")),
        "another sequence number": forged(put(b"green", 204)),
        "another operation": forged(put(b"green", op=2)),
        "an author who was not there": forged(record(PUT, b"color", b"green", 77, 203, b"a" * 16)),
        "a wrong index": forged(green, i=2),
        "an index behind the last": forged(green, i=9),
        "a request's path cut": forged(green, path=b20.path(3)[:-1]),
        "a request's path longer": forged(green, path=b20.path(3) + [bytes(32)]),
        "a node as a leaf": forged(leaves[2] + leaves[3], i=1, path=b20.path(3)[1:]),
        "a forged block time": forged(green, header=at(76, u64(1))),
        "a forged count": forged(green, header=at(84, u32(4))),
        "a forged slot": forged(green, header=at(4, u64(21))),
        "an unknown block version": forged(green, header=at(0, u32(2))),
        "a hidden value of another length": forged(green, 0),
    }
    return {what: c.early(item=item) for what, item in items.items()}


def on_heads(c):
    early, inclusion = c.early(), c.history.inclusion

    def signed(*keys, **other):
        return c.early(note=c.head(40, *keys, **other))

    def plus_order(signature):
        s = int.from_bytes(signature[32:], "little") + ed25519.ORDER
        return signature[:32] + s.to_bytes(32, "little")

    leading_zero = c.body(40).replace("\n40\n", "\n040\n")
    behind = c.file([c.leg("", [2], 40)], c.blocks[50].item(0), c.head(40, "1", "4", "5"), 50, 40, path=[])
    return {
        "another slot in the file": early.replace("index 20", "index 21"),
        "another block's path": c.early(path=inclusion(21, 40)),
        "a history path cut": c.early(path=inclusion(20, 40)[:-1]),
        "a path of an older size": c.early(path=inclusion(20, 39)),
        "a slot behind the head": behind,
        "too few signers": signed("1", "4"),
        "one signer twice": signed("1", "1", "4"),
        "no signature": c.early(note=c.body(40) + "\n"),
        "a stranger's signature": signed("1", "4", "7"),
        "one node's old and new key": c.late(note=c.head(80, "1", "1b", "4")),
        "one's signature under another's name": signed("1", "4", extra=c.line(40, 5, "1")),
        "S + L": signed("1", "4", extra=c.line(40, 5, "5", mangle=plus_order)),
        "a spoiled fourth signature": signed(
            "1", "3", "4", extra=c.line(40, 5, "5", mangle=lambda s: s[::-1])
        ),
        "another size": early.replace("\n40\n", "\n41\n"),
        "another root": early.replace(b64(c.root(40)), b64(c.root(41))),
        "another time": signed("1", "4", extra=c.line(40, 5, "5").replace("AABqs", "AABqt")),
        "a fourth line": signed("1", "4", "5", body=c.body(40) + "note\n"),
        "a size with a leading zero": signed("1", "4", "5", body=leading_zero),
        "another dash": early.replace("—", "-"),
        "an older root that never was": c.head_file(40, older=33, root=c.root(34)),
        "an older root without its path": c.head_file(40, older=33, path=[]),
        "an older root of a larger tree": c.head_file(40, older=41, path=[]),
        "an older root without a size": c.head_file(40, root=c.root(33)),
    }


def on_members(c, fork):
    b20, first = c.blocks[20], c.leg(c.head(61, "2", "3b", "4", "5"), (2, 40, 60), 61)
    evil = record(IDENTIFY, b"", signers(2, [(n, f"{n}e") for n in (1, 2, 3)]))
    step = Block(59, c.blocks[58].hash, 1790000000000060, [evil])
    way = hashes(c.history.inclusion(59, 61))
    unlogged = text(c.head(61, "2", "4", "5").encode()) + hashes([]) + u32(2)
    unlogged += c.step(2, 61) + step.item(0) + way
    client = c.head(80, "3", "4", "5", extra=c.line(80, 3, "evil"))
    return {
        "a majority of replaced keys": c.late(note=c.head(80, "1", "2", "3")),
        "new keys without their changes": c.file(
            [c.leg("", [2], 80)], b20.item(3), c.head(80, "1b", "2b", "3b", "4", "5"), 20, 80
        ),
        "a change left out": c.late(steps=((2, 60), (61,))),
        "changes in another order": c.late(steps=((2, 60, 40), (61,))),
        "a head that does not continue the first": c.file(
            [first, fork.leg("", (61,), 80, 61)],
            fork.blocks[20].item(3),
            fork.head(80, "1b", "3b", "4", "5"),
            20,
            80,
        ),
        "a smaller head after a greater": c.file(
            [first, c.leg("", (), 61)], b20.item(3), c.head(61, "2", "3b", "4", "5"), 20, 61
        ),
        "a request that is no change": c.late(steps=((2, 20), (61,))),
        "a consistency path cut": c.late(cut=-1),
        "a client's put that looks like a change": c.file(
            [c.leg("", [2, 50], 80)], b20.item(3), client, 20, 80
        ),
        "a change that is not in the history": c.file(
            [unlogged, c.leg("", (), 80, 61)], b20.item(3), c.head(80, "1e", "2e", "3e"), 20, 80
        ),
        "a recovery that nobody named": c.recovered(),
        "a recovery left out": c.recovered(accepted=()),
        "no leg": c.file([], b20.item(3), c.head(40, "1", "4", "5"), 20, 40),
    }


def on_bytes(c):
    early = c.early()
    lines = early.split("\n")
    lines[3] = lines[3][:-2] + chr(ord(lines[3][-2]) + 1) + "="
    return {
        "base64 with bits to spare": "\n".join(lines),
        "bytes left over": c.early(rest=b"\0"),
        "another space": early.replace("index 20", "index  20"),
        "cut off": early[:900],
        "a carriage return in a signed line": early.replace("\n40\n", "\n4\r0\n"),
        "an unknown kind": c.early(kind=2),
        "a receipt as a head": c.early(kind=3),
        "nothing": "",
    }


def all_cases():
    """Name, file, cluster key, and whether the file is right."""
    c, fork = Chain(), Chain(color=b"black")
    assert c.blocks[0].hash.hex().startswith("6091fbffa2aa"), "the genesis block is not cairn's"
    assert ed25519.verify(IDENTITY, b"whatever", IDENTITY + bytes(32))
    other = Chain([(n, f"{n}x") for n in range(1, 6)])
    forger = Chain([(n, f"{n}e") for n in range(1, 6)])
    weak = Chain([(1, "1"), (2, "2"), (3, IDENTITY), (4, "4"), (5, "5")])
    twin = Chain([(1, "1"), (2, "2"), (3, "3"), (4, "4"), (5, "1")])
    for name, file in right(c).items():
        yield name, file, c.origin, True
    attacks = on_items(c) | on_heads(c) | on_members(c, fork) | on_bytes(c) | statements.forged(c)
    for name, file in attacks.items():
        yield name, file, c.origin, False
    forger_key, forger.origin = forger.origin, c.origin
    theirs = other.head(40, "1x", "4x", "5x")
    for name, file, key in (
        ("the key of another cluster", c.early(), other.origin),
        ("a proof of another cluster", other.early(note=theirs), c.origin),
        ("another cluster's head", c.early(note=theirs), c.origin),
        ("a forger's first block", forger.early(note=forger.head(40, "1e", "2e", "3e")), c.origin),
        ("a key of small order", weak.early(
            note=weak.head(40, "1", "2", extra=weak.line(40, 3, IDENTITY))), weak.origin),
        ("one key for two nodes", twin.early(
            note=twin.head(40, "1", "2", extra=twin.line(40, 5, "1"))), twin.origin),
    ):  # fmt: skip
        yield name, file, key, False
    assert forger_key != c.origin
