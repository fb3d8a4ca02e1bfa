"""`cairn import`: a new cluster has the keys, revisions and leases of an export, and keeps them."""

import gzip
import json
import random
import shutil
import subprocess

from harness.case import ProcessTest, report_of
from harness.cluster import PROGRAM, clean_environment, run_cairn, wait_until
from process.inputs_test import commented_forms

REVISION = 5000
SAME_REVISION = ("--bump-revision", "0")
LEASE, SHORT_LEASE = "00000000000000ab", "00000000000000cd"


def key_line(key, value="v", **changes):
    return {"key": key, "value": value, "create_revision": 7, "mod_revision": 9, "version": 2,
            "lease": None} | changes


def export_of(*lines):
    return [{"cairn": 1, "revision": REVISION}, *lines,
            {"end": sum("key" in line for line in lines)}]


def text_of(lines):
    return "".join(json.dumps(line, ensure_ascii=False) + "\n" for line in lines)


# The large value stays in the checkpoint's file, and the small keys fill several of its parts.
GIVEN = export_of(
    {"lease": LEASE, "ttl": 3600},
    key_line("held", lease=LEASE),
    key_line("large", random.Random(1).randbytes(100_000).hex()),
    key_line("newest", "ä", mod_revision=REVISION),
    *(key_line(f"small/{number:04}", "x" * 100) for number in range(1500)),
)


class _ImportCase(ProcessTest):
    size = 3

    def setUp(self):
        self.cluster = self.make_cluster(self.size)
        self.out = self.cluster.directory / "imported"

    def ok(self, *words, **options):
        done = self.cluster.cairn(*words, **options)
        self.assertEqual(done.code, 0, done)
        return done

    def run_import(self, text, *words):
        given = text if isinstance(text, bytes) else text.encode()
        return self.cluster.cairn("import", "-", "--out", self.out, *words, stdin=given)

    def start_on_new_directories(self, *ids):
        self.cluster.kill()
        for node in self.cluster.nodes.values():
            shutil.rmtree(node.data, ignore_errors=True)
        self.cluster.take_directories(self.out)
        self.cluster.start(*ids)
        self.cluster.leader()

    def start_from(self, text, *words, ids=()):
        done = self.run_import(text, "--json", *words)
        self.assertEqual(done.code, 0, done)
        self.start_on_new_directories(*ids)
        return done.json

    def assert_compacted(self, *words):
        done = self.cluster.cairn(*words, "--json")
        self.assertEqual((done.code, done.json["error"]), (3, "compacted"), done)

    def first_change(self, key, revision):
        words = ("watch", key, "--from", str(revision), "--json", "--timeout", "60")
        watcher = self.cluster.start_client(*words, stdout=subprocess.PIPE)
        return json.loads(watcher.stdout.readline())


class Import(_ImportCase):
    def test_export_import_and_export_are_equal(self):
        source = self.make_cluster(1, name="source").form()
        lease = source.cairn("lease", "grant", "3600", "--json").json["id"]
        source.cairn("lease", "grant", "7200")
        source.put("twice", "1")
        source.put("twice", "2", "--lease", lease)
        source.put("empty", "")
        source.put("gone", "1")
        source.cairn("del", "gone")
        for key, value in ((b"\xff", b"\xfe\n"), ("zeros", bytes(1536 << 10))):
            done = source.cairn("put", key, "-", "--timeout", "60", stdin=value)
            self.assertEqual(done.code, 0, done)
        exported = source.cairn("export")
        self.assertEqual(exported.lines[-1], {"end": 4})
        made = self.start_from(exported.out, *SAME_REVISION)
        self.assertEqual((made["keys"], made["leases"]), (4, 2))
        self.assertEqual(self.ok("export").out, exported.out)

    def test_revisions_watches_leases_and_receipts_go_on(self):
        cluster = self.cluster
        short = [{"lease": SHORT_LEASE, "ttl": 1}, key_line("brief", lease=SHORT_LEASE)]
        # The chain names all signers, so a majority suffices for receipts.
        made = self.start_from(text_of(export_of(*GIVEN[1:5], *short)), *SAME_REVISION, ids=(1, 2))
        key = ("--cluster-key", made["cluster_key"])
        self.assertEqual(self.ok("key").text.strip(), made["cluster_key"])
        self.assertEqual(self.first_change("brief", REVISION + 1)["revision"], REVISION + 1)
        self.assertIsNone(cluster.get("brief"))

        receipt = cluster.directory / "receipt"
        self.ok("put", "newest", "later", "--receipt", receipt, *key)
        self.ok("prove", "verify", receipt, *key)
        self.assertIn(key_line("newest", "later", mod_revision=REVISION + 2, version=3),
                      self.ok("export").lines)
        self.assertEqual(cluster.get("newest", "--at", str(REVISION)), "ä".encode())
        versions = self.ok("history", "newest", "--json").lines
        self.assertCountEqual([each["value"] for each in versions], ["later", "ä"])
        self.assertIn("slot 2  (time unknown)", self.ok("history", "newest").text)
        self.assert_compacted("get", "newest", "--at", str(REVISION - 1))
        self.assert_compacted("watch", "newest", "--from", str(REVISION))
        self.assert_compacted("receipt", "--of", "large")

        self.ok("lease", "revoke", LEASE)
        self.assertIsNone(cluster.get("held"))

    def test_a_skip_leaves_out_what_the_source_may_have_given_out(self):
        made = self.start_from(text_of(export_of(key_line("k"))))
        self.assertTrue(10**9 < made["new_revision"] < 10**14, made)
        self.assertEqual(self.cluster.put("k", "new")["revision"], made["new_revision"] + 1)
        self.assertEqual(self.first_change("k", REVISION + 1)["value"], "new")
        self.assertEqual(self.cluster.get("k", "--at", str(REVISION)), b"v")
        self.assert_compacted("get", "k", "--at", str(REVISION + 1))
        self.assert_compacted("watch", "k", "--from", str(REVISION + 2))
        self.ok("backup", self.cluster.directory / "backup", "--cluster-key", made["cluster_key"])


class TooManyLeases(_ImportCase):
    size = 1

    def test_the_refusal_of_one_more_lease_is_about_leases(self):
        leases = ({"lease": f"{number:016x}", "ttl": 3600} for number in range(1, 100_001))
        self.start_from(text_of(export_of(*leases)))
        refused = self.cluster.cairn("lease", "grant", "60")
        self.assertEqual(refused.code, 2, refused)
        self.assertIn("may have 100000 leases", refused.err)
        self.assertNotRegex(refused.err, "transaction|upgrade")


class ImportedCluster(_ImportCase):
    def setUp(self):
        super().setUp()
        self.made = self.start_from(text_of(GIVEN))

    def assert_keys(self, *ids):
        for node_id in ids:
            self.assertEqual(self.ok("export", "--node", str(node_id)).lines[1:], GIVEN[1:])

    def test_it_survives_deleted_states_a_wiped_node_and_pruning(self):
        cluster = self.cluster
        cluster.kill()
        for node in cluster.nodes.values():
            for name in ("state", "versions"):
                shutil.rmtree(node.data / name, ignore_errors=True)
        shutil.rmtree(cluster[3].data)
        cluster.start()
        wait_until("a block readmits node 3",
                   lambda: "readmit: node 3" in cluster.cairn("chain").text)
        cluster.settle()
        self.assertEqual(report_of(cluster, 3)["base"], 2)
        self.assert_keys(1, 2, 3)
        self.ok("verify", "--cluster", "--full")
        self.assertGreater(self.ok("prune", "--yes", "--json", "--timeout", "60").json["base"], 3)
        self.assert_keys(3)
        cluster.settle()
        cluster.stop()
        cluster.verify_all()

    def test_it_is_backed_up_restored_and_recovered(self):
        cluster = self.cluster
        key = ("--cluster-key", self.made["cluster_key"])
        backup = cluster.directory / "backup"
        self.ok("backup", backup, *key)
        verified = self.ok("backup", "verify", backup, *key, "--json").json
        self.assertEqual(verified["revision"], self.made["new_revision"])
        restored = self.ok("restore", backup, "--out", self.out, *key, "--json").json
        self.assertEqual((restored["revision"], restored["cluster_key"]),
                         (self.made["new_revision"], key[1]))
        self.start_on_new_directories()
        self.assert_keys(1)
        cluster.settle()
        cluster.stop()
        self.ok("recover", cluster[1].data, "--out", self.out, stdin=f"{cluster.name}\n".encode())
        self.start_on_new_directories()
        self.assert_keys(2)
        cluster.settle()
        cluster.stop()
        cluster.verify_all()


class ImportInput(_ImportCase):
    size = 1

    def assert_nothing_is_made(self, done, *words):
        self.assertEqual(done.code, 2, done)
        for word in words:
            self.assertIn(word, done.err)
        self.assertEqual(list(self.out.parent.glob("imported*")), [])

    def test_bad_input_leaves_nothing(self):
        whole = text_of(GIVEN)
        self.assert_nothing_is_made(self.run_import(whole[:-30]), "line 1505", "cut off")
        self.assert_nothing_is_made(self.run_import(text_of(GIVEN[:-1])), "is incomplete")
        self.assert_nothing_is_made(self.run_import(text_of(GIVEN[:4] + GIVEN[5:])), '{"end":1502}')
        self.assert_nothing_is_made(self.run_import(gzip.compress(whole.encode())), "unpack a")
        beyond = export_of(key_line("k" * 4097), key_line("fine"), key_line("big", "v" * (2 << 20)))
        self.assert_nothing_is_made(self.run_import(text_of(beyond)),
                                    'line 2: key "kkk', 'line 4: key "big"', "2 keys or leases")
        done = self.cluster.cairn("import", "missing.jsonl", "--out", self.out)
        self.assert_nothing_is_made(done, "missing.jsonl", "`cairn export`")
        (self.out / "node1").mkdir(parents=True)
        self.assertIn("already exists", self.run_import(whole, "--json").json["message"])

    def test_a_killed_import_leaves_no_directory_and_the_next_one_clears_its_files(self):
        scratch = self.cluster.directory / "scratch"
        scratch.mkdir()
        environment = clean_environment(CAIRN_CONFIG=self.cluster.config, TMPDIR=scratch)
        words = ("import", "-", "--out", self.out)
        first = self.cluster.adopt(subprocess.Popen([PROGRAM, *words], env=environment,
                                                    stdin=subprocess.PIPE))
        first.stdin.write(text_of(GIVEN[:1]).encode())  # The first bytes tell the format.
        first.stdin.flush()
        wait_until("the import sorts", lambda: list(scratch.glob("*/replay")))
        self.assertIn("another command", self.run_import(text_of(GIVEN)).err)
        first.kill()
        first.wait()
        self.assertFalse(self.out.exists())
        done = run_cairn(*words, stdin=text_of(GIVEN).encode(), environment=environment)
        self.assertEqual(done.code, 0, done)
        self.assertEqual(list(scratch.iterdir()), [])
        self.assertEqual(list(self.out.parent.glob("imported*")), [self.out])

    def test_every_saved_form_gives_the_same_rows(self):
        text = text_of(export_of({"lease": LEASE, "ttl": 9}, key_line("ä", "ö", lease=LEASE)))
        for form, given in commented_forms(text).items():
            with self.subTest(form):
                done = self.run_import(given)
                self.assertIn("imported 1 key and 1 lease at revision 5000", done.text, done)
                rows = (self.out / "node1/checkpoints/2").read_bytes()
                self.assertTrue("kä".encode() in rows and "\2\0\0\0ö".encode() in rows)
                shutil.rmtree(self.out)
