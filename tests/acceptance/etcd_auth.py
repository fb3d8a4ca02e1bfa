"""Random Auth calls, and requests by their users, get the same answers from cairn and from etcd.

Both run one node, etcd with authentication enabled and cairn with keys. Each step goes to both as
JSON, and the HTTP status, code, text and body must be equal. etcd/auth_differences.py lists the
exceptions, and etcd/random_auth.py the steps that are not sent.

packages: etcd-server
"""

import argparse
import collections
import contextlib
import json
import os
import pathlib
import secrets
import shutil
import sys
import tempfile

# Replaces this folder, whose files have the names of packages.
sys.path[0] = str(pathlib.Path(__file__).resolve().parents[1])
sys.path.append(str(pathlib.Path(__file__).resolve().parent / "etcd"))

from acceptance.etcd_snapshot import Etcd  # noqa: E402
from auth_differences import find_difference  # noqa: E402
from harness.cluster import Cluster  # noqa: E402
from harness.etcd_state import ask, connect  # noqa: E402
from random_auth import ROOT_PASSWORD, AuthSteps  # noqa: E402

SHOWN_STEPS = 12


class Server:
    """One etcd port, and the token of each user's last successful login."""

    def __init__(self, port):
        self._connection = connect(port)
        self.tokens = {}

    def call(self, caller, path, request):
        """Returns the answer with its HTTP status, without tokens and the cluster's identity."""
        headers = {"Authorization": self.tokens[caller]} if caller else {}
        self._connection.request("POST", "/v3/" + path, json.dumps(request), headers)
        reply = self._connection.getresponse()
        # Unlike cairn and etcd 3.4, newer builds of etcd send 400 for 412, and no field "error".
        answer = {"status": 400 if reply.status == 412 else reply.status, **json.load(reply)}
        answer.pop("error", None)
        if "perm" in answer:  # etcd's order of ranges with the same first key is arbitrary.
            answer["perm"].sort(key=lambda each: (each.get("key", ""), each.get("range_end", "")))
        for name in ("cluster_id", "member_id", "raft_term"):
            answer.get("header", {}).pop(name, None)
        if "token" in answer:
            self.tokens[request["name"]] = answer.pop("token")
        return answer

    def require(self, caller, path, **request):
        answer = self.call(caller, path, request)
        assert answer["status"] == 200, (path, answer)

    def enable_auth(self, caller):
        self.require(caller, "auth/user/add", name="root", password=ROOT_PASSWORD)
        self.require(caller, "auth/role/add", name="root")
        self.require(caller, "auth/user/grant", user="root", role="root")
        self.require(caller, "auth/enable")
        self.require(None, "auth/authenticate", name="root", password=ROOT_PASSWORD)


def compare(options, ours, theirs, version):
    steps = AuthSteps(options.seed, is_etcd_3_4=version.startswith("3.4."))
    history = collections.deque(maxlen=SHOWN_STEPS)
    outcomes, differences = collections.Counter(), collections.Counter()
    for number in range(1, options.steps + 1):
        step = steps.next(sorted(theirs.tokens))
        answer, expected = ours.call(*step), theirs.call(*step)
        history.append(f"  {step}: {expected.get('message', 'ok')}")
        if answer == expected:
            outcomes[expected.get("message", "ok")] += 1
        elif difference := find_difference(step, answer, expected):
            differences[difference] += 1
        else:
            print(f"step {number} of seed {options.seed} differs. The last steps at etcd:",
                  *history, f"cairn: {answer}", f"etcd:  {expected}", sep="\n")
            return 1
        steps.record(step, succeeded=expected["status"] == 200)
    print(f"{options.steps:,} steps of seed {options.seed} against etcd {version}")
    for title, counts in (("equal", outcomes), ("listed difference", differences)):
        for text, count in counts.most_common():
            print(f"{count:7} {title}: {text}")
    return 0


def main():
    parser = argparse.ArgumentParser(prog="scripts/acceptance.sh etcd_auth",
                                     description=__doc__.splitlines()[0])
    parser.add_argument("--steps", type=int, default=10_000, help="how many (10000)")
    parser.add_argument("--seed", type=int, default=secrets.randbelow(10**6), help="(a random one)")
    parser.add_argument("--etcd", type=pathlib.Path, default=shutil.which("etcd"), metavar="PATH",
                        help="the etcd binary, of release 3.4 or 3.5")
    options = parser.parse_args()
    if not options.etcd:
        parser.error("etcd is not on PATH; pass --etcd, or run scripts/acceptance.sh etcd_auth")
    if os.access("/dev/shm", os.W_OK):
        tempfile.tempdir = "/dev/shm"  # This test is not about disks.
    with contextlib.closing(Cluster(1, etcd=True)) as cluster, \
            Etcd(options.etcd.resolve(), cluster.directory).running("etcd") as port:
        assert cluster.cairn("keys", "init").code == 0
        token = cluster.cairn("keys", "token", "--add", "admin", "--json").json["token"]
        cluster.form()
        ours, theirs = Server(cluster.etcd_port(1)), Server(port)
        version = ask(port, "maintenance/status")["version"]
        # cairn lists its file client as a user, so etcd gets the same one.
        theirs.require(None, "auth/user/add", name="admin", options={"no_password": True})
        theirs.require(None, "auth/user/grant", user="admin", role="root")
        theirs.enable_auth(None)
        ours.tokens["admin"] = token
        ours.enable_auth("admin")
        return compare(options, ours, theirs, version)


if __name__ == "__main__":
    sys.exit(main())
