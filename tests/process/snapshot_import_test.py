"""`cairn import` reads real snapshots of etcd, and refuses damaged ones.

The files in snapshots/ are what etcd 3.4 and 3.5 saved, and what they answered at that moment.
They were made by
`scripts/acceptance.sh etcd_snapshot --etcd PATH --keep tests/process/snapshots`.
"""

import fcntl
import hashlib
import json
import lzma
import pathlib
import struct

from harness.case import ProcessTest
from harness.etcd_state import EVERYTHING, post, put, state_of

SAMPLES = pathlib.Path(__file__).with_name("snapshots")
PAGE = 4096


def sample(version):
    """The snapshot, and the state that it has."""
    snapshot, state = (lzma.decompress((SAMPLES / f"etcd-{version}.{kind}.xz").read_bytes())
                       for kind in ("snapshot", "json"))
    return snapshot, json.loads(state)


def in_a_circle(snapshot):
    """Each branch is its own first child, and the checksum is right."""
    pages = bytearray(snapshot[:-32])
    for at in range(0, len(pages), PAGE):
        if struct.unpack_from("<QH", pages, at) == (at // PAGE, 1):
            struct.pack_into("<Q", pages, at + 24, at // PAGE)
    return bytes(pages) + hashlib.sha256(pages).digest()


class SnapshotImport(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(1, etcd=True)
        self.port = self.cluster.etcd_port(1)
        self.file = self.cluster.directory / "given"
        self.out = self.cluster.directory / "imported"

    def run_import(self, data, *words):
        self.file.write_bytes(data)
        return self.cluster.cairn("import", self.file, "--out", self.out, *words)

    def start(self, done):
        self.assertEqual(done.code, 0, done)
        self.cluster.take_directories(self.out)
        self.cluster.start()
        self.cluster.leader()

    def assert_past_begins_at(self, revision):
        self.assertEqual(post(self.port, "kv/range", **EVERYTHING, revision=revision)[0], 200)
        _, refusal = post(self.port, "kv/range", **EVERYTHING, revision=revision - 1)
        self.assertIn("compacted", refusal["message"])
        self.assertEqual(put(self.port, "next", "v"), revision + 1)

    def test_a_snapshot_of_3_4_gives_what_etcd_had(self):
        snapshot, state = sample("3.4")
        done = self.run_import(snapshot, "--bump-revision", "0")
        self.start(done)
        self.assertEqual(state_of(self.port), state)
        self.assert_past_begins_at(state["revision"])
        left_out = "of etcd are left out, because the snapshot has authentication disabled"
        self.assertIn(f'users {left_out}: "root" and "web"', done.err)
        self.assertIn(f'roles {left_out}: "reader"', done.err)
        self.assertNotIn("checksum", done.err)

    def test_a_bare_file_of_3_5_through_a_pipe_with_a_margin(self):
        snapshot, state = sample("3.5")
        done = self.cluster.cairn("import", "-", "--out", self.out, "--bump-revision", "1000",
                                  "--json", "--skip-hash-check",
                                  stdin=snapshot[:-32] + bytes(4 * PAGE))
        self.start(done)
        self.assertEqual(state_of(self.port), state | {"revision": state["revision"] + 1000})
        self.assert_past_begins_at(state["revision"] + 1000)
        self.assertEqual(done.json["snapshot"],
                         {"checksum": False, "users_left_out": ["root", "web"],
                          "roles_left_out": ["reader"], "passwords_left_out": [],
                          "keys_without_their_lease": []})

    def test_a_damaged_snapshot_is_refused_and_nothing_is_written(self):
        snapshot, _ = sample("3.5")
        for data, why in ((snapshot[:30], "is cut off"), (snapshot[:5 * PAGE], "is cut off"),
                          (snapshot[:5 * PAGE + 32], "is cut off"), (snapshot[:-1], "was cut off"),
                          (snapshot.replace(b"second life", b"Second life"), "SHA-256"),
                          (snapshot[:-32], "--skip-hash-check"),
                          (in_a_circle(snapshot), "point in a circle")):
            with self.subTest(why=why, size=len(data)):
                done = self.run_import(data)
                self.assertEqual(done.code, 6, done)
                self.assertIn(why, done.err)
                self.assertEqual(list(self.cluster.directory.glob("imported*")), [])

    def test_a_wrong_checksum_is_refused_with_any_option(self):
        snapshot, _ = sample("3.5")
        done = self.run_import(snapshot.replace(b"second life", b"Second life"),
                               "--skip-hash-check")
        self.assertEqual((done.code, "SHA-256" in done.err), (6, True), done)

    def test_the_file_of_a_running_etcd_and_a_margin_beyond_the_limit_are_refused(self):
        snapshot, _ = sample("3.4")
        done = self.run_import(snapshot, "--bump-revision", str(1 << 52))
        self.assertEqual(done.code, 2, done)
        self.assertIn("at most", done.err)
        with open(self.file, "rb") as held:
            fcntl.flock(held, fcntl.LOCK_EX)
            done = self.run_import(snapshot)
        self.assertEqual(done.code, 2, done)
        self.assertIn("running etcd", done.err)
