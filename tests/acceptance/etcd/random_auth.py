"""Seeded random Auth calls and requests for etcd_auth.py. Few names and keys make them collide.

These steps are left out, because cairn and etcd would have different states afterwards:

  - a repeated grant, if the role has another range with the same first key: etcd may keep both the
    old and the new grant, and cairn replaces the old one
  - a password for a user without one: etcd keeps refusing its logins
  - a new password that is empty, has a NUL byte or has more than 72 bytes: cairn refuses it
  - an empty or swapped range in a transaction: see auth_differences.py
  - for etcd 3.4, which accepts both: a grant of an empty or swapped range, and a put in a
    transaction that returns a previous value that the user may not read
"""

import base64
import collections
import random

from harness.etcd_state import encoded

ROOT_PASSWORD = "first password"
USERS = ("ann", "bob", "system:node:worker7", "zoë m.")
CERTIFICATE_USER = "no-password"
ROLES = ("r1", "r2", "r3", "system:nodes")
PASSWORDS = ("p", "second password", "pässword", "x" * 72)
KEYS = (b"\0", b"a", b"a\0", b"a/", b"a/1", b"a0", b"b", b"c", b"d", b"\xff")

# `caller` is the user whose last token is sent, or None.
Step = collections.namedtuple("Step", "caller path request")


def span_of(request):
    return {name: request[name] for name in ("key", "range_end") if name in request}


def is_empty(span):
    """Returns true if no key is in the range."""
    first, end = (base64.b64decode(span.get(name, "")) for name in ("key", "range_end"))
    return end not in (b"", b"\0") and end <= first


class AuthSteps:
    def __init__(self, seed, is_etcd_3_4):
        self._is_etcd_3_4 = is_etcd_3_4
        self._random = random.Random(seed)
        self._passwords = {"root": ROOT_PASSWORD}
        self._needs_login = set()
        self._grants = collections.defaultdict(list)  # The ranges of each role.

    def next(self, logged_in):
        """Returns the next step. `logged_in` names the users that have a token, valid or not."""
        if "root" in self._needs_login:
            return self._login("root")
        if self._needs_login and self._chance(0.1):
            return self._login(self._random.choice(sorted(self._needs_login)))
        if self._chance(0.01):
            return self._login(self._user(), is_right=self._chance(0.4))
        caller = self._random.choice(logged_in)
        if self._chance(0.65):
            return Step(caller, *self._request())
        return Step("root" if self._chance(0.8) else caller, *self._auth_call())

    def record(self, step, succeeded):
        """Tracks passwords and grants, so that most logins and revocations succeed."""
        if not succeeded:
            return
        name, role = step.request.get("name"), step.request.get("role")
        if step.path == "auth/role/grant":
            span = span_of(step.request["perm"])
            self._grants[name] += [span] * (span not in self._grants[name])
        elif step.path == "auth/role/revoke":
            self._grants[role].remove(span_of(step.request))
        elif step.path == "auth/role/delete":
            self._grants.pop(role, None)
        elif step.path == "auth/authenticate":
            self._needs_login.discard(name)
        elif step.path == "auth/user/delete":
            self._passwords.pop(name, None)
            self._needs_login.discard(name)
        elif "password" in step.request:
            self._passwords[name] = step.request["password"]
            self._needs_login.add(name)

    def _chance(self, probability):
        return self._random.random() < probability

    def _user(self):
        return self._random.choice(USERS if self._chance(0.8) else ("", "root", CERTIFICATE_USER))

    def _role(self):
        return self._random.choice(ROLES if self._chance(0.93) else ("", "root"))

    def _login(self, name, is_right=True):
        password = self._random.choice(("", "wrong", *PASSWORDS))
        password = self._passwords.get(name, password) if is_right else password
        return Step(None, "auth/authenticate", {"name": name, "password": password})

    def _span(self, single, may_be_empty):
        """Returns a single key, or a range that may be open."""
        first, end = self._random.choices(KEYS, k=2)
        if self._chance(single):
            return {"key": encoded(first)}
        if self._chance(0.85):
            first, end = sorted((first, end))
        span = {"key": encoded(first), "range_end": encoded(b"\0" if self._chance(0.15) else end)}
        return span if may_be_empty or not is_empty(span) else self._span(single, may_be_empty)

    def _grant_span(self, role, repeat):
        if self._grants[role] and self._chance(repeat):
            return self._random.choice(self._grants[role])
        span = self._span(single=0.3, may_be_empty=not self._is_etcd_3_4)
        return {**span, "key": ""} if not self._is_etcd_3_4 and self._chance(0.03) else span

    def _auth_call(self):
        weights = {"user/add": 4, "user/delete": 1, "user/changepw": 1, "user/grant": 10,
                   "user/revoke": 8, "user/get": 6, "user/list": 2, "role/add": 8, "role/delete": 3,
                   "role/grant": 25, "role/revoke": 20, "role/get": 10, "role/list": 2, "enable": 1}
        call = self._random.choices(list(weights), list(weights.values()))[0]
        user, role = self._user(), self._role()
        secret = {"password": self._random.choice(PASSWORDS)}
        if user == CERTIFICATE_USER:
            call = "user/add" if call == "user/changepw" else call
            secret = {"options": {"no_password": True}}
        if call == "role/grant":
            span, held = self._grant_span(role, repeat=0.2), self._grants[role]
            if span in held and [each["key"] for each in held].count(span["key"]) > 1:
                return self._auth_call()
            access = self._random.choice(("READ", "WRITE", "READWRITE"))
            return "auth/" + call, {"name": role, "perm": {"permType": access, **span}}
        requests = {
            "user/add": {"name": user, **secret}, "user/changepw": {"name": user, **secret},
            "user/delete": {"name": user}, "user/get": {"name": user},
            "user/grant": {"user": user, "role": role}, "user/revoke": {"name": user, "role": role},
            "role/add": {"name": role}, "role/delete": {"role": role}, "role/get": {"role": role},
            "role/revoke": {"role": role, **self._grant_span(role, repeat=0.7)}}
        return "auth/" + call, requests.get(call, {})

    def _put(self, in_txn=False):
        return {"key": encoded(self._random.choice(KEYS)),
                "value": encoded(self._random.choice("xyz")),
                "prev_kv": self._chance(0.3) and not (in_txn and self._is_etcd_3_4)}

    def _delete(self, in_txn=False):
        return {**self._span(single=0.7, may_be_empty=not in_txn), "prev_kv": self._chance(0.3)}

    def _range(self, in_txn=False):
        return {**self._span(single=0.5, may_be_empty=not in_txn), "count_only": self._chance(0.1),
                "keys_only": self._chance(0.1), "serializable": self._chance(0.2)}

    def _branch(self):
        """Has at most one write, because a repeated key is refused before rights are checked."""
        reads = [{"request_range": self._range(in_txn=True)}] * self._random.randrange(2)
        return reads + self._random.choice(([], [{"request_put": self._put(in_txn=True)}],
                                            [{"request_delete_range": self._delete(in_txn=True)}]))

    def _txn(self):
        compares = [{**self._span(single=0.8, may_be_empty=False), "target": "VERSION",
                     "result": "GREATER", "version": self._random.randrange(2)}
                    for _ in range(self._random.randrange(2))]
        return {"compare": compares, "success": self._branch(),
                "failure": self._branch() if self._chance(0.4) else []}

    def _request(self):
        path, make = self._random.choice((("put", self._put), ("range", self._range),
                                          ("deleterange", self._delete), ("txn", self._txn)))
        return "kv/" + path, make()
