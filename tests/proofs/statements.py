"""Proof files with signed statements (src/chain/statement.h): genuine ones, and forgeries."""

import ed25519
from chain import b64, seed, sha, text, u8, u32, u64

SIGNERS = ("1", "2", "5")
PUT_GREEN = u8(1) + text(b"color") + sha(b"green")
ENTRIES = ((b"key 1", b"one"), (b"key 2", b"<b>\x1b\xff"))


def outcome(*changes, slot=20, index=3, revision=9, version=1):
    return (u8(version) + u8(1) + u64(slot) + u32(index) + u64(revision) + u32(len(changes))
            + b"".join(changes))


def entries(pairs=ENTRIES, start=b"key", end=b"kez", revision=9, rest=b""):
    items = [text(key) + sha(value) + u64(2) + u64(3) + u64(2) + u64(7) for key, value in pairs]
    return (u8(1) + u8(2) + text(start) + text(end) + u64(revision) + u64(9) + text(rest)
            + u32(len(items)) + b"".join(items))


def values(pairs=ENTRIES):
    return u8(1) + u32(len(pairs)) + b"".join(text(value) for _, value in pairs)


def stated(c, body, keys=SIGNERS, size=40, signed=None, message=None):
    """`body`, with signatures of the body `signed`, or of another message."""
    message = message or f"cairn-statement/v1\n{c.body(size)}{b64(sha(signed or body))}\n"
    lines = [u32(int(key[0])) + ed25519.sign(seed(key), message.encode()) for key in keys]
    return text(body) + u8(len(lines)) + b"".join(lines)


def receipt(c, body, **how):
    return c.early(kind=4, rest=stated(c, body, **how))


def proof(c, body, shown=values(), slot=39, **how):
    return c.early(item=c.blocks[slot].header, slot=slot, kind=5,
                   rest=stated(c, body, **how) + shown)


def after_new_keys(c, keys):
    """A proof under a head of 61 blocks, in which nodes 1 and 3 have new keys."""
    return c.file([c.leg("", [2, 40, 60], 61)], c.blocks[60].header, c.head(61, "2", "4", "5"), 60,
                  61, kind=5, rest=stated(c, entries(), keys, size=61) + values())


def right(c):
    deletes = u8(3) + text(b"a") + text(b"b") + u64(70)
    return {
        "an outcome": receipt(c, outcome(deletes, PUT_GREEN, u8(2) + text(b"x"))),
        "an outcome without a change": receipt(c, outcome(revision=0)),
        "entries": proof(c, entries()),
        "entries without values": proof(c, entries(revision=5), shown=u8(0)),
        "a part of a range": proof(c, entries(start=b"", end=b"", rest=b"key 3")),
        "an absent key": proof(c, entries((), b"k", b"k\0"), values(())),
        "entries after changes of keys": after_new_keys(c, ("1b", "3b", "4")),
    }


def forged(c):
    true, put, more = entries(), outcome(PUT_GREEN), (*ENTRIES, (b"key 3", b""))
    changed = (ENTRIES[0], (b"key 2", b"other"))
    lists = {"added": more, "dropped": ENTRIES[:1], "changed": changed, "moved": ENTRIES[::-1]}
    return {
        **{f"an entry {how}": proof(c, entries(pairs), values(pairs), signed=true)
           for how, pairs in lists.items()},
        **{f"a value {how}": proof(c, true, values(pairs)) for how, pairs in lists.items()},
        "another range": proof(c, entries(end=b"l"), signed=true),
        "another revision": proof(c, entries(revision=8), signed=true),
        "a part as the whole": proof(c, true, signed=entries(rest=b"key 3")),
        "a statement under another head": proof(c, true, size=39),
        "entries with another block": proof(c, true, slot=38),
        "too few signers of a statement": proof(c, true, keys=("1", "2")),
        "one signer of a statement twice": proof(c, true, keys=("1", "2", "2")),
        "an unknown signer of a statement": proof(c, true, keys=("1", "2", "7")),
        "a replaced key under a statement": after_new_keys(c, ("1", "3b", "4")),
        "the signatures of the head for a statement": proof(c, true, message=c.body(40)),
        "a change added": receipt(c, put, signed=outcome(revision=0)),
        "the outcome of a neighbouring request": receipt(c, outcome(PUT_GREEN, index=2)),
        "the outcome of another block": receipt(c, outcome(PUT_GREEN, slot=19)),
        "entries as an outcome": receipt(c, true),
        "an outcome as entries": proof(c, put, shown=u8(0)),
        "an outcome in a receipt of the old kind": c.early(rest=stated(c, put)),
        "no outcome in a receipt of the new kind": c.early(kind=4),
        "a newer statement": receipt(c, outcome(PUT_GREEN, version=2)),
        "an unknown kind of change": receipt(c, outcome(u8(4) + text(b"color"))),
        "bytes after a statement": receipt(c, put + b"\0"),
        "too many changes": receipt(c, outcome(*[u8(2) + text(b"")] * 10_001)),
        "four billion values": proof(c, true, u8(1) + u32(2**32 - 1)),
    }
