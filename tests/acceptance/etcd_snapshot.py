"""A store moves from a real etcd to cairn and back, with its keys, revisions, leases and users.

In: cairn imports a snapshot of etcd, and the file of its stopped member. Out: etcd restores a
snapshot of cairn, and takes writes and a compaction on it. The tools beside the program `etcd` save
and restore.

packages: etcd-server etcd-client
"""

import argparse
import contextlib
import json
import lzma
import pathlib
import shutil
import subprocess
import sys
import tempfile

# In the place of this folder, whose files have the names of packages.
sys.path[0] = str(pathlib.Path(__file__).resolve().parents[1])

from harness.cluster import Cluster, die_with_the_tests, wait_until  # noqa: E402
from harness.etcd_state import (  # noqa: E402
    EVERYTHING, ask, connect, encoded, etcdctl, fill, post, put, state_of)
from harness.ports import Ports  # noqa: E402


class Etcd:
    """The programs of one release, and the settings of a cluster of one member."""

    def __init__(self, program, folder):
        self.program, self.folder = program, folder
        self.client = shutil.which("etcdctl", path=program.parent) or "etcdctl"
        self.utility = shutil.which("etcdutl", path=program.parent) or self.client
        self.ports = Ports(2)
        self.port = self.ports[0]
        self.peer = f"http://127.0.0.1:{self.ports[1]}"

    def member_words(self, name):
        return ["--name", "one", "--data-dir", str(self.folder / name),
                "--initial-advertise-peer-urls", self.peer, "--initial-cluster", f"one={self.peer}"]

    def serves(self):
        with contextlib.suppress(OSError):
            status, body = post(self.port, "kv/range", key=encoded("any"))
            return status == 200 or "user name is empty" in body.get("message", "")
        return False

    @contextlib.contextmanager
    def running(self, name):
        url = f"http://127.0.0.1:{self.port}"
        words = [self.program, *self.member_words(name), "--listen-peer-urls", self.peer,
                 "--listen-client-urls", url, "--advertise-client-urls", url]
        path = self.folder / f"{name}.log"
        with open(path, "ab") as log, subprocess.Popen(
                words, stdout=log, stderr=log, preexec_fn=die_with_the_tests) as process:
            try:
                wait_until("etcd serves", lambda: process.poll() is not None or self.serves())
                yield self.port
            except Exception:
                print(path.read_text(errors="replace")[-3000:])
                raise
            finally:
                process.terminate()

    def save(self, port, name, *options):
        etcdctl(port, "snapshot", "save", self.folder / name, *options, program=self.client)
        return self.folder / name

    def restore(self, file, name, *words):
        """Returns the revision that the file's status names."""
        status = etcdctl(None, "snapshot", "status", file, "-w", "json", program=self.utility)
        etcdctl(None, "snapshot", "restore", file, *self.member_words(name), *words,
                program=self.utility)
        return json.loads(status)["revision"]


@contextlib.contextmanager
def cairn_from(file, size=1, options=(), has_keys=False):
    """The etcd port of a follower, if there is one. Without a file the cluster is empty."""
    with contextlib.closing(Cluster(size, etcd=True, prefix="cairn-etcd-snapshot-")) as cluster:
        if has_keys:
            assert cluster.cairn("keys", "init").code == 0
        if file:
            done = cluster.cairn("import", file, "--out", cluster.directory / "imported",
                                 "--bump-revision", "0", *options)
            assert done.code == 0, done
            cluster.take_directories(cluster.directory / "imported")
        cluster.form()
        yield cluster.etcd_port(cluster.follower() if size > 1 else 1)


def check(what, port, state):
    """The store has the state, and no past."""
    found = state_of(port)
    different = [name for name in state if found[name] != state[name]]
    assert not different, f"{what}: {different} differ"
    if state["revision"] > 1:
        _, refusal = post(port, "kv/range", **EVERYTHING, revision=state["revision"] - 1)
        assert "compacted" in refusal.get("message", ""), f"{what}: its past is not compacted"
    print(f"ok: {what}: {len(state['kvs'])} keys and {len(state['leases'])} leases at revision "
          f"{state['revision']}", flush=True)


def move_in(etcd, keep):
    """Returns the snapshot and its state."""
    with etcd.running("source") as port:
        fill(port)
        for user in ("root", "web"):
            ask(port, "auth/user/add", name=user, options={"no_password": True})
        ask(port, "auth/role/add", name="reader")
        state, file = state_of(port), etcd.save(port, "of-etcd")
        version = ask(port, "maintenance/status")["version"].rsplit(".", 1)[0]
    if keep:
        for kind, data in (("snapshot", file.read_bytes()), ("json", json.dumps(state).encode())):
            (keep / f"etcd-{version}.{kind}.xz").write_bytes(lzma.compress(data))
    with cairn_from(etcd.folder / "source/member/snap/db", options=["--skip-hash-check"]) as port:
        check(f"cairn on the member's file of etcd {version}", port, state)
    return file, state


def write_many(port):
    """So many that the tree of their snapshot has two levels of branches."""
    for start in range(20):
        ask(port, "kv/txn", success=[
            {"request_put": {"key": encoded(f"more/{n:04}"), "value": encoded(f"{n:04}" * 500)}}
            for n in range(start, 2400, 20)])
    ask(port, "kv/deleterange", key=encoded("empty"))


def move_out(etcd, file, state):
    assert etcd.restore(file, "restored") == state["revision"]
    with etcd.running("restored") as port:
        check("etcd on the snapshot of cairn", port, state)
        assert put(port, "twice", "4") == state["revision"] + 1
        ask(port, "lease/revoke", ID="7")
        assert "kvs" not in ask(port, "kv/range", key=encoded("again")), "a key has lost its lease"
        # This makes bbolt rebalance the trees that cairn has written.
        gone = ask(port, "kv/deleterange", key=encoded("more/0010"), range_end=encoded("more0"))
        ask(port, "kv/compaction", revision=gone["header"]["revision"], physical=True)
        state = state_of(port)
    with etcd.running("restored") as port:
        check("etcd after writes, a compaction and a restart", port, state)
        again = etcd.save(port, "of-etcd-again")
    etcd.restore(again, "again")
    with cairn_from(again) as port:
        check("cairn on a snapshot of that etcd", port, state)


def move_bumped(etcd, file, state):
    etcd.restore(file, "bumped", "--bump-revision", 1000, "--mark-compacted")
    state = state | {"revision": state["revision"] + 1000}
    with etcd.running("bumped") as port:
        check("etcd on the snapshot of cairn, with a margin", port, state)
        again = etcd.save(port, "of-bumped")
    with cairn_from(again) as port:
        check("cairn on a snapshot of that etcd", port, state)


def move_nothing(etcd):
    with cairn_from(None) as port:
        state, file = state_of(port), etcd.save(port, "empty")
    etcd.restore(file, "restored-empty")
    with etcd.running("restored-empty") as port:
        check("etcd on the snapshot of an empty cairn", port, state)


def rights_at(port):
    """Returns, for each login, None if it fails, and else whether each request is allowed."""
    rights = {}
    for name in ("root", "web", "logs", "dormant"):
        for password in (f"{name} pässword", "wrong"):
            token = post(port, "auth/authenticate", name=name, password=password)[1].get("token")
            rights[name, password] = token and [
                is_allowed(port, token, path, key)
                for path in ("kv/put", "kv/range") for key in ("web/1", "logs/1")]
    return rights


def is_allowed(port, token, path, key):
    with contextlib.closing(connect(port)) as connection:
        connection.request("POST", "/v3/" + path, json.dumps({"key": encoded(key)}),
                           {"Authorization": token})
        status = connection.getresponse().status
    assert status in (200, 403), (path, key, status)
    return status == 200


def move_users(etcd):
    root = "root:root pässword"
    with etcd.running("users") as port:
        for name, access in (("root", "READ"), ("web", "READWRITE"), ("logs", "WRITE")):
            ask(port, "auth/user/add", name=name, password=f"{name} pässword")
            ask(port, "auth/role/add", name=name)
            ask(port, "auth/role/grant", name=name, perm={
                "permType": access, "key": encoded(name + "/"), "range_end": encoded(name + "0")})
            ask(port, "auth/user/grant", user=name, role=name)
        # etcd 3.4 stores this password, but never accepts it.
        ask(port, "auth/user/add", name="dormant", options={"no_password": True})
        ask(port, "auth/user/changepw", name="dormant", password="dormant pässword")
        ask(port, "auth/enable")
        expected, file = rights_at(port), etcd.save(port, "users-of-etcd", "--user", root)
    assert sum(map(bool, expected.values())) == 3, expected
    with cairn_from(file, has_keys=True) as port:
        assert (found := rights_at(port)) == expected, f"cairn gives other rights: {found}"
        file = etcd.save(port, "users-of-cairn", "--user", root)
    etcd.restore(file, "restored-users")
    with etcd.running("restored-users") as port:
        assert (found := rights_at(port)) == expected, f"etcd gives other rights: {found}"
    print("ok: users keep their passwords and rights, in cairn and back in etcd", flush=True)


def move_admins_token(etcd):
    with contextlib.closing(Cluster(1, etcd=True, prefix="cairn-etcd-snapshot-")) as cluster:
        assert cluster.cairn("keys", "init").code == 0
        token = cluster.cairn("keys", "token", "--add", "admin", "--json").json["token"]
        file = etcd.save(cluster.form().etcd_port(1), "by-token", "--user", f"admin:{token}")
    etcd.restore(file, "restored-by-token")
    with etcd.running("restored-by-token") as port:
        login = post(port, "auth/authenticate", name="admin", password=token)[1]
        assert is_allowed(port, login["token"], "kv/put", "any"), login
        assert "token" not in post(port, "auth/authenticate", name="admin", password="wrong")[1]
    print("ok: the admin that saved a snapshot logs in to etcd with its token", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--etcd", type=pathlib.Path, default=shutil.which("etcd"), metavar="PATH",
                        help="the program etcd, of release 3.4 or later")
    parser.add_argument("--keep", type=pathlib.Path, metavar="DIR",
                        help="write etcd's snapshot and its state there, as samples for tests")
    options = parser.parse_args()
    if not options.etcd:
        parser.error("etcd is not on PATH; pass --etcd, or run scripts/acceptance.sh etcd_snapshot")
    with tempfile.TemporaryDirectory(prefix="cairn-etcd-snapshot-") as folder:
        etcd = Etcd(options.etcd.resolve(), pathlib.Path(folder))
        file, state = move_in(etcd, options.keep)
        with cairn_from(file, size=3) as port:
            check("cairn on the snapshot of etcd", port, state)
            write_many(port)
            state, file = state_of(port), etcd.save(port, "of-cairn")
        move_out(etcd, file, state)
        if etcd.utility != etcd.client:  # Only etcdutl has a margin.
            move_bumped(etcd, file, state)
        move_nothing(etcd)
        move_users(etcd)
        move_admins_token(etcd)


if __name__ == "__main__":
    main()
