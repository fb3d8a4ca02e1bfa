"""Random requests to cairn and to etcd 3.4 get the same answers.

Both run one node. Each request goes to both at the same time, and all that they answer is compared:
values, revisions, versions, leases, counts, errors. Half of the requests reach cairn as they reach etcd,
by HTTP and JSON, and the answers must be the same to the letter. The other half comes from cairn's own
client. At the end a watch has the same changes in both. Not sent, because the two differ on purpose:

  - a put with an unknown lease in a transaction: cairn refuses it, etcd 3.4 ends its process
  - by cairn's own client, a put of a key that the same transaction deletes: etcd refuses it, cairn runs
    both in their order
  - by cairn's own client, a limit beside count_only: etcd ignores it. It also counts beyond the limit of
    a range, so such counts are compared up to the limit

packages: etcd-server
"""

import argparse
import base64
import collections
import http.client
import json
import os
import pathlib
import secrets
import subprocess
import sys
import tempfile
import time

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path += [str(TESTS), str(TESTS / "bench" / "peers"), str(TESTS / "acceptance" / "etcd")]

from harness.cluster import PROGRAM, Cluster, die_with_the_tests  # noqa: E402
from etcd_system import Etcd  # noqa: E402
from random_requests import LEASE_SECONDS, Requests  # noqa: E402


class EtcdAnswers:
    """Asks etcd, or cairn as if it were etcd, by HTTP and JSON."""

    ERRORS = {
        "etcdserver: requested lease not found": "no_lease",
        "etcdserver: lease already exists": "condition_failed",
        "etcdserver: mvcc: required revision is a future revision": "future_revision",
        "etcdserver: mvcc: required revision has been compacted": "compacted",
        "etcdserver: duplicate key given in txn request": "usage",
    }
    TARGETS = {"value": ("VALUE", "value"), "version": ("VERSION", "version"),
               "created": ("CREATE", "create_revision"), "revision": ("MOD", "mod_revision"),
               "lease": ("LEASE", "lease")}  # fmt: skip
    RELATIONS = {"=": "EQUAL", "!=": "NOT_EQUAL", "<": "LESS", ">": "GREATER"}
    PATHS = {"put": "kv/put", "del": "kv/deleterange", "get": "kv/range", "txn": "kv/txn",
             "grant": "lease/grant", "revoke": "lease/revoke", "leases": "lease/leases",
             "compact": "kv/compaction", "alarm": "maintenance/alarm",
             "defragment": "maintenance/defragment"}  # fmt: skip

    def __init__(self, endpoint):
        self._connection = http.client.HTTPConnection(endpoint)

    @staticmethod
    def _text(data):
        return base64.b64encode(data).decode()

    def _span(self, keys):
        first, end = keys
        span = {"key": self._text(first)}
        return span if end is None else {**span, "range_end": self._text(end or b"\0")}

    def _body(self, kind, step):
        if kind == "put":
            return {**self._span(step["keys"]), "value": self._text(step["value"]),
                    "lease": step["lease"], "prev_kv": step["previous"],
                    "ignore_value": step.get("keeps_value", False),
                    "ignore_lease": step.get("keeps_lease", False)}  # fmt: skip
        if kind == "del":
            return {**self._span(step["keys"]), "prev_kv": step["previous"]}
        if kind in ("get", "read"):
            order = "DESCEND" if step.get("descending") else "NONE"
            return {**self._span(step["keys"]), "limit": step["limit"], "revision": step.get("at", 0),
                    "keys_only": step["keys_only"], "count_only": step["count_only"],
                    "sort_order": order, "sort_target": step.get("sort", "KEY"),
                    **step.get("filter", {})}  # fmt: skip
        if kind == "txn":
            return {"compare": [self._compare(compare) for compare in step["compares"]],
                    "success": self._branch(step["then"]), "failure": self._branch(step["else"])}  # fmt: skip
        if kind in ("compact", "alarm", "defragment"):
            return step
        return {"ID": step.get("lease", 0), **({"TTL": LEASE_SECONDS} if kind == "grant" else {})}

    def _compare(self, compare):
        target, field = self.TARGETS[compare["field"]]
        operand = compare["operand"]
        return {**self._span(compare["keys"]), "target": target, "result": self.RELATIONS[compare["is"]],
                field: self._text(operand) if isinstance(operand, bytes) else operand}  # fmt: skip

    def _branch(self, branch):
        names = {"put": "request_put", "del": "request_delete_range", "read": "request_range",
                 "txn": "request_txn"}  # fmt: skip
        return [{names[kind]: self._body(kind, step)} for kind, step in branch]

    @staticmethod
    def entry(kv):
        numbers = (int(kv.get(n, 0)) for n in ("create_revision", "mod_revision", "version", "lease"))
        return (*(base64.b64decode(kv.get(n, "")) for n in ("key", "value")), *numbers)

    def _part(self, answer, limit):
        """Count, whether there is more, and the entries."""
        found = answer.get("kvs") or answer.get("prev_kvs") or []
        found = [answer["prev_kv"]] if "prev_kv" in answer else found
        count = int(answer.get("count", answer.get("deleted", 0)))
        entries = [self.entry(kv) for kv in found]
        return min(count, limit or count), answer.get("more", False), entries

    def begin(self, kind, step):
        self._connection.request("POST", f"/v3/{self.PATHS[kind]}", json.dumps(self._body(kind, step)))

    def end(self):
        """The whole answer, but for what names the cluster."""
        answer = json.load(self._connection.getresponse())
        for name in ("cluster_id", "member_id", "raft_term"):
            answer.get("header", {}).pop(name, None)
        if "leases" in answer:
            answer["leases"].sort(key=lambda lease: int(lease["ID"]))
        return answer

    def shown(self, kind, step, answer):
        """The answer as cairn's own client gives it."""
        if "error" in answer:
            return {"error": self.ERRORS.get(answer["error"], answer["error"])}
        found = {"error": None, "revision": int(answer["header"]["revision"])}
        if kind in ("put", "del", "get"):
            found["parts"] = [self._part(answer, step.get("limit"))]
        elif kind == "txn":
            found["succeeded"] = answer.get("succeeded", False)
            steps = step["then" if found["succeeded"] else "else"]
            parts = [next(iter(part.values())) for part in answer.get("responses", [])]
            found["parts"] = [self._part(p, s.get("limit")) for p, (_, s) in zip(parts, steps)]
        elif kind == "leases":
            found["leases"] = sorted(int(lease["ID"]) for lease in answer.get("leases", []))
        return found

    def changes(self, first, last):
        """All from the first revision up to the last."""
        every = {"key": self._text(b"\0"), "range_end": self._text(b"\0"), "start_revision": first}
        self._connection.request("POST", "/v3/watch", json.dumps({"create_request": every}))
        answer = self._connection.getresponse()
        found = []
        while not found or found[-1][3] < last:
            for event in json.loads(answer.readline())["result"].get("events", []):
                found.append(self.entry(event["kv"]))
        return found


class CairnAnswers:
    """Asks cairn through its own client (ask_main.cc)."""

    def __init__(self, cluster):
        program = pathlib.Path(PROGRAM).parent / "cairn-ask"
        self._process = cluster.adopt(
            subprocess.Popen([program, cluster.config], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                             preexec_fn=die_with_the_tests)  # fmt: skip
        )

    @staticmethod
    def _text(data):
        return {"base64": base64.b64encode(data).decode()}

    @staticmethod
    def _bytes(text):
        return text.encode() if isinstance(text, str) else base64.b64decode(text["base64"])

    def _span(self, name, keys):
        first, end = keys
        rest = {} if end is None else {"to": self._text(end)} if end else {"from_key": True}
        return {name: self._text(first), **rest}

    def _step(self, kind, step):
        if kind == "put":
            lease = {"lease": f"{step['lease']:016x}"} if step["lease"] else {}
            made = {"value": self._text(step["value"]), "previous": step["previous"], **lease}
        elif kind == "del":
            made = {"previous": step["previous"]}
        else:
            made = {name: step[name] for name in ("limit", "keys_only", "count_only")}
        return {**self._span("get" if kind == "read" else kind, step["keys"]), **made}

    def _request(self, kind, step):
        if kind == "txn":
            compares = [
                {**self._span("key", c["keys"]), "is": c["is"],
                 c["field"]: self._text(c["operand"]) if c["field"] == "value" else c["operand"]}
                for c in step["compares"]
            ]  # fmt: skip
            branches = {n: [self._step(*each) for each in step[n]] for n in ("then", "else")}
            return {"txn": {"compare": compares, **branches}}
        if kind in ("put", "del"):
            # The short records of plain puts and deletes are tried, too.
            plain = step["keys"][1] is None and not step["previous"] and not step.get("lease")
            made = self._step(kind, step)
            return made if plain else {"txn": {"then": [made]}}
        if kind == "get":
            first, end = step["keys"]
            made = self._step("read", {**step, "keys": (first, first + b"\0" if end is None else end)})
            return {**made, "descending": step["descending"], **({"at": step["at"]} if "at" in step else {})}
        if kind == "leases":
            return {"leases": True}
        name = "lease" if kind == "grant" else "revoke"
        return {name: f"{step['lease']:016x}", "seconds": LEASE_SECONDS}

    def entry(self, json_entry):
        numbers = (json_entry[name] for name in ("created", "revision", "version"))
        texts = (self._bytes(json_entry[name]) for name in ("key", "value"))
        return (*texts, *numbers, int(json_entry["lease"] or "0", 16))

    def send(self, request):
        self._process.stdin.write(json.dumps(request).encode() + b"\n")
        self._process.stdin.flush()

    def receive(self):
        line = self._process.stdout.readline()
        assert line, f"cairn-ask ended with exit code {self._process.wait()}"
        return json.loads(line)

    def begin(self, kind, step):
        self.send(self._request(kind, step))

    def end(self, kind, step):
        answer = self.receive()
        error = answer["error"]
        if "results" in answer or (kind == "del" and error == "not_found"):
            error = None  # A failed condition and a missing key are answers.
        if error:
            return {"error": error}
        found = {"error": None, "revision": answer["revision"]}
        if kind == "get":
            entries = [self.entry(entry) for entry in answer.get("entries", [])]
            found["parts"] = [(answer.get("count", len(entries)), None, entries)]
        elif "results" in answer:
            found["parts"] = [
                (part["count"], part["more"], [self.entry(entry) for entry in part["entries"]])
                for part in answer["results"]
            ]
            if kind == "txn":
                found["succeeded"] = answer["succeeded"]
        elif kind in ("put", "del"):
            found["parts"] = [(int(kind == "del" and not answer["error"]), False, [])]
        elif kind == "leases":
            found["leases"] = sorted(int(lease, 16) for lease in answer["leases"])
        return found

    def changes(self, first):
        self.send({"changes": first - 1})
        return [self.entry(entry) for entry in self.receive()["entries"]]


def same(kind, ours, theirs):
    """The client of cairn reads ranges in parts: it does not say whether there is more behind a limit,
    and at which revision the store is."""
    if kind == "get" and not ours["error"] and not theirs["error"]:
        return ours["parts"][0][::2] == theirs["parts"][0][::2]
    return ours == theirs


def without_details(changes):
    """etcd says nothing but key and revision of a deletion."""
    return [c if c[4] else (c[0], b"", 0, c[3], 0, 0) for c in changes]


def compare(options, cluster, etcd):
    requests, ours, theirs = Requests(options.seed), CairnAnswers(cluster), EtcdAnswers(etcd.endpoint(1))
    door = EtcdAnswers(f"127.0.0.1:{cluster.etcd_port(1)}")
    seen, errors = collections.Counter(), collections.Counter()
    began = time.monotonic()
    for number in range(1, options.requests + 1):
        kind, step, by_http = requests.next()
        (door if by_http else ours).begin(kind, step)
        theirs.begin(kind, step)
        expected = theirs.end()
        revision = int(expected.get("header", {}).get("revision", 0))
        expected = expected if by_http else theirs.shown(kind, step, expected)
        if kind == "alarm":  # etcd 3.4 sends no header here; cairn does, as etcd 3.6.
            expected = {"header": {"revision": str(requests.revision)}, **expected}
        answer = door.end() if by_http else ours.end(kind, step)
        if answer != expected if by_http else not same(kind, answer, expected):
            print(f"request {number} of seed {options.seed}: {kind} {step}\n"
                  f"  cairn: {answer}\n  etcd:  {expected}")  # fmt: skip
            return 1
        seen[kind] += 1
        errors[expected.get("error")] += 1
        requests.revision = max(requests.revision, revision)
        if kind == "compact" and "error" not in expected:
            requests.compacted = step["revision"]
    took = time.monotonic() - began
    first = requests.compacted + 1
    changes = without_details(ours.changes(first))
    if changes != without_details(theirs.changes(first, requests.revision)):
        print(f"the watches of seed {options.seed} differ")
        return 1
    del errors[None]
    print(f"{options.requests:,} requests of seed {options.seed} have equal answers in cairn and etcd"
          f" ({took:.0f} s): {dict(seen)}; refused by both: {dict(errors)}; both end at revision"
          f" {requests.revision:,}, and their watches have the same {len(changes):,} changes")  # fmt: skip
    return 0


def main(words):
    parser = argparse.ArgumentParser(prog="scripts/acceptance.sh etcd", description=__doc__.splitlines()[0])
    parser.add_argument("--requests", type=int, default=100_000, help="how many (100000)")
    parser.add_argument("--seed", type=int, default=secrets.randbelow(10**6), help="(a random one)")
    options = parser.parse_args(words)
    if os.access("/dev/shm", os.W_OK):
        tempfile.tempdir = "/dev/shm"  # This test is not about disks.
    cluster, etcd = Cluster(1, etcd=True), Etcd(1, "")
    try:
        etcd.start()
        cluster.form()
        return compare(options, cluster, etcd)
    finally:
        etcd.close()
        cluster.close()


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
