"""Proof files with signed statements (src/core/chain/statement.h): genuine ones, and forgeries."""

import ed25519
from chain import b64, seed, sha, text, u8, u32, u64

SIGNERS = ("1", "2", "5")
PUT_GREEN = u8(1) + text(b"color") + sha(b"green")
ENTRIES = ((b"key 1", b"one"), (b"key 2", b"<b>\x1b\xff"))
EVENTS = ((b"log/1", 2, b"one"), (b"log/2", 3, b""), (b"log/1", 4, None))


def outcome(*changes, slot=20, index=3, revision=9, version=1):
    return (u8(version) + u8(1) + u64(slot) + u32(index) + u64(revision) + u32(len(changes))
            + b"".join(changes))


def entries(pairs=ENTRIES, start=b"key", end=b"kez", revision=9, rest=b""):
    items = [text(key) + sha(value) + u64(2) + u64(3) + u64(2) + u64(7) for key, value in pairs]
    return (u8(1) + u8(2) + text(start) + text(end) + u64(revision) + u64(9) + text(rest)
            + u32(len(items)) + b"".join(items))


def changes(events=EVENTS, begin=(1, 0), rest=(0, 0), last=9, skipped=0, start=b"log/", delete=2,
            newest=9):
    """An event is a key, a revision, and a value or None for a delete."""
    items = [u8(delete if value is None else 1) + text(key) + u64(revision) + u64(1790000000000000)
             + (bytes(16) if value is None else b"somebody" * 2 + sha(value))
             for key, revision, value in events]
    span = b"".join(map(u64, (last, newest, *begin, *rest, skipped)))
    return u8(1) + u8(3) + text(start) + text(b"log0") + span + u32(len(items)) + b"".join(items)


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
        "changes": proof(c, changes(), values([(key, value or b"") for key, _, value in EVENTS])),
        "changes without values": proof(c, changes(last=5, skipped=4), u8(0)),
        "an empty span": proof(c, changes((), begin=(10, 0)), values(())),
        "a part of a span": proof(c, changes(begin=(2, 1), rest=(4, 1), start=b""), u8(0)),
    }


def forged_changes(c):
    unsigned = {
        "a delete dropped": changes(EVENTS[:2]), "an event repeated": changes(EVENTS + EVENTS[2:]),
        "another span": changes(begin=(2, 0)),
        "another author": changes().replace(b"somebody", b"any body"),
    }
    malformed = {
        "events out of order": changes(EVENTS[::-1]), "an unknown event": changes(delete=3),
        "an event below the range": changes(start=b"log/2"),
        "an event above the range": changes([(b"log0", 2, None)]),
        "an event before the span": changes(begin=(3, 0)), "an event after it": changes(last=3),
        "an event after the part": changes(rest=(3, 0)), "a span from 0": changes(begin=(0, 0)),
        "a span beyond the head": changes(last=10), "a reversed span": changes((), begin=(11, 0)),
        "a part that is its own successor": changes((), rest=(1, 0)),
        "a successor beyond the span": changes(rest=(10, 0)),
        "a successor without a revision": changes(rest=(0, 1)),
        "changes cut off": changes()[:-1], "bytes after changes": changes() + b"\0",
        "too many events": changes(EVENTS[2:] * 10_001),
    }
    shown = {"another value of a put": (b"two", b"", b""), "a value too few": (b"one", b""),
             "a value of a delete": (b"one", b"", b"x")}
    return {
        **{name: proof(c, body, u8(0), signed=changes()) for name, body in unsigned.items()},
        **{name: proof(c, body, u8(0)) for name, body in malformed.items()},
        **{name: proof(c, changes(), values([*enumerate(each)])) for name, each in shown.items()},
        "changes as an outcome": receipt(c, changes()),
    }


def forged(c):
    true, put, more = entries(), outcome(PUT_GREEN), (*ENTRIES, (b"key 3", b""))
    changed = (ENTRIES[0], (b"key 2", b"other"))
    lists = {"added": more, "dropped": ENTRIES[:1], "changed": changed, "moved": ENTRIES[::-1]}
    return {
        **{f"an entry {how}": proof(c, entries(pairs), values(pairs), signed=true)
           for how, pairs in lists.items()},
        **{f"a value {how}": proof(c, true, values(pairs)) for how, pairs in lists.items()},
        **forged_changes(c),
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
