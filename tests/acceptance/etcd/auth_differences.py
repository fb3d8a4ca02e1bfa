"""The answers in which cairn differs from etcd on purpose. None of them changes the state."""

from random_auth import is_empty

DENIED = "etcdserver: permission denied"
BAD_LOGIN = "etcdserver: authentication failed, invalid user ID or password"
ALL_KEYS = [{"permType": "READWRITE", "range_end": "AA=="}]


def find_difference(step, answer, expected):
    """Returns the name of the difference that explains cairn's `answer`, or None."""
    if answer.get("message") == BAD_LOGIN and "no password user" in expected.get("message", ""):
        return "a failed login does not reveal that the user has no password"
    if (step.path, step.request) == ("auth/role/get", {"role": "root"}):
        if answer == {**expected, "perm": ALL_KEYS}:
            return "the role root is shown with all keys, whatever it was granted"
    if step.path in ("kv/range", "kv/deleterange") and is_empty(step.request):
        if {each.get("message") for each in (answer, expected)} == {None, DENIED}:
            if not {"kvs", "count", "deleted", "prev_kvs"} & {*answer, *expected}:
                return "only one of the two denies an empty or swapped range, which has no keys"
    return None
