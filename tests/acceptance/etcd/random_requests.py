"""The random requests of etcd.py."""

import random

KEYS = [b"a", b"a\x00", b"a/1", b"a/2", b"a/2/x", b"b", b"c\xff", b"c\xff\xff", b"d", b"\xff", b"z"]
KEYS += [f"k{i}".encode() for i in range(20)]
VALUES = [b"", b"0", b"1", b"2", b"\x00\xff", b"a longer value " * 20]
LEASE_SECONDS = 1_000_000  # none ends by itself
TO_THE_END = b""
KINDS = {"put": 25, "del": 10, "get": 25, "txn": 32, "grant": 4, "revoke": 3, "leases": 1}
# What operators ask for is a part of the requests that cairn gets by HTTP.
OPERATORS = {"compact": 8, "alarm": 1, "defragment": 1}
FROM_OPERATORS = 0.012


def covers(span, key):
    first, end = span
    return key == first if end is None else first <= key and (end == TO_THE_END or key < end)


def end_of_prefix(prefix):
    kept = prefix.rstrip(b"\xff")
    return kept[:-1] + bytes([kept[-1] + 1]) if kept else TO_THE_END


class Requests:
    """Random ones. Keys are pairs: the first, and the end of the range; None: one key."""

    def __init__(self, seed):
        self._random = random.Random(seed)
        self._granted = []
        self._by_http = False  # the present one
        self._deleted = []  # by the present one so far
        self.revision = 1  # the store's
        self.compacted = 1

    def next(self):
        """Kind, request, and whether it reaches cairn by HTTP: these may use all that etcd knows."""
        self._by_http = self._flag(0.5)
        self._deleted = []
        (kind,) = self._random.choices(list(KINDS), KINDS.values())
        if self._by_http and self._flag(FROM_OPERATORS):
            (kind,) = self._random.choices(list(OPERATORS), OPERATORS.values())
        return kind, getattr(self, f"_make_{kind}")(), self._by_http

    def _make_compact(self):
        # Most of the past is left for other requests. The last one is in the future.
        behind = self.compacted + self._random.randrange(-2, 30)
        return {"revision": self._random.choice([behind, behind, behind, self.revision + 1])}

    def _at(self, chance):
        """A revision to read at. The first ones may be compacted, the last one is in the future."""
        if not self._flag(chance):
            return {}
        return {"at": self._random.randrange(max(1, self.compacted - 20), self.revision + 2)}

    def _flag(self, chance):
        return self._random.random() < chance

    def _keys(self, single):
        key = self._random.choice(KEYS)
        if self._flag(single):
            return key, None
        ends = [end_of_prefix(key), TO_THE_END, *[other for other in KEYS if other > key]]
        return key, self._random.choice(KEYS if self._flag(0.1) else ends)  # some ranges are empty

    def _make_put(self, unknown=0.1):
        lease = self._random.choice(self._granted) if self._granted and self._flag(0.3) else 0
        if lease and self._flag(unknown):
            lease += 1
        key, value = self._random.choice(KEYS), self._random.choice(VALUES)
        put = {"keys": (key, None), "value": value, "lease": lease, "previous": self._flag(0.5)}
        # etcd 3.4 panics if a transaction deletes all keys from one on, and then keeps a part of one.
        if self._by_http and self._flag(0.2) and not any(covers(span, key) for span in self._deleted):
            # Now and then the value or the lease is there nevertheless, and both refuse it.
            keeps_value, keeps_lease = self._random.choice([(True, False), (False, True), (True, True)])
            put["value"] = b"" if keeps_value and self._flag(0.9) else value
            put["lease"] = 0 if keeps_lease and self._flag(0.9) else lease
            put.update(keeps_value=keeps_value, keeps_lease=keeps_lease)
        return put

    def _make_del(self):
        self._deleted.append(self._keys(single=0.8))
        return {"keys": self._deleted[-1], "previous": self._flag(0.5)}

    def _make_read(self):
        count = self._flag(0.15)
        limited = (self._by_http or not count) and self._flag(0.3)
        read = {"keys": self._keys(single=0.4), "limit": self._random.randrange(1, 6) if limited else 0,
                "count_only": count, "keys_only": not count and self._flag(0.2)}  # fmt: skip
        if self._by_http:
            read.update(self._at(0.2))
            read.update(self._sort_and_filter() if self._flag(0.2) else {})
        return read

    def _sort_and_filter(self):
        # So few keys that etcd, too, leaves those in their order that are equal.
        recent = max(1, self.revision - self._random.randrange(200))
        target = self._random.choice(["VERSION", "CREATE", "MOD", "VALUE"])
        least = self._random.choice(["min_mod", "max_mod", "min_create", "max_create"])
        return {"keys": (b"a", b"b\0"), "sort": target, "filter": {f"{least}_revision": recent}}

    def _make_get(self):
        read = self._make_read()
        read.update({} if self._by_http else self._at(0.3))
        return {**read, "descending": not read["count_only"] and self._flag(0.3)}

    def _make_compare(self):
        field = self._random.choice(["value", "version", "created", "revision", "lease"])
        recent = max(1, self.revision - self._random.randrange(40))
        operand = self._random.choice([0, 1, 2, 3, recent])
        if field == "value":
            operand = self._random.choice(VALUES)
        elif field == "lease":
            operand = self._random.choice([0, *self._granted])
        relation = self._random.choice(["=", "!=", "<", ">"])
        return {"keys": self._keys(single=0.7), "field": field, "is": relation, "operand": operand}

    def _make_branch(self, depth=0):
        if self._by_http:
            kinds = ["put", "del", "read"] + (["txn"] if depth < 3 else [])
            drawn = self._random.choices(kinds, k=self._random.randrange(4))
            return [(kind, self._make_step(kind, depth + 1)) for kind in drawn]
        branch, put, deleted = [], [], []
        for _ in range(self._random.randrange(5)):
            kind = self._random.choice(["put", "del", "read"])
            step = self._make_put(unknown=0) if kind == "put" else getattr(self, f"_make_{kind}")()
            if kind == "put":
                key = step["keys"][0]
                twice = key in put and not self._flag(0.1)  # else both refuse it
                if twice or any(covers(span, key) for span in deleted):
                    continue
                put.append(key)
            if kind == "del":
                if any(covers(step["keys"], key) for key in put):
                    continue
                deleted.append(step["keys"])
            branch.append((kind, step))
        return branch

    def _make_step(self, kind, depth):
        if kind == "txn":
            return self._make_txn(depth)
        return self._make_put(unknown=0) if kind == "put" else getattr(self, f"_make_{kind}")()

    def _make_txn(self, depth=0):
        compares = [self._make_compare() for _ in range(self._random.randrange(3))]
        branches = {name: self._make_branch(depth) for name in ("then", "else")}
        return {"compares": compares, **branches}

    def _make_grant(self):
        if not self._granted or not self._flag(0.1):  # else it exists
            self._granted.append(2 * self._random.randrange(1, 1 << 61))
        return {"lease": self._granted[-1]}

    def _make_revoke(self):
        if not self._granted or self._flag(0.1):
            return {"lease": 1}
        return {"lease": self._granted.pop(self._random.randrange(len(self._granted)))}

    def _make_leases(self):
        return {}

    _make_alarm = _make_defragment = _make_leases
