"""`cairn export` of a range, and `cairn batch` with its lines."""

from harness.case import ProcessTest, SharedClusterTest


def ttls_of(export):
    return [line["ttl"] for line in export.lines if "ttl" in line]


class ExportRange(SharedClusterTest):
    size = 1

    def expect(self, code, *words, **options):
        done = self.cluster.cairn(*words, **options)
        self.assertEqual(done.code, code, done)
        return done

    def test_an_export_takes_the_ranges_of_get(self):
        for key in ("x", "y/1", "y/2", "z"):
            self.cluster.put(key, "value")
        for words, keys in ((["y/", "--prefix"], ["y/1", "y/2"]), (["x"], ["x"]), (["y"], []),
                            (["x", "--to", "y/2"], ["x", "y/1"]),
                            (["y/2", "--from-key"], ["y/2", "z"])):
            _, *lines, last = self.expect(0, "export", *words).lines
            self.assertEqual(([line["key"] for line in lines], last), (keys, {"end": len(keys)}))
        for words in (["--prefix"], ["", "--prefix"], ["--to", "x"], [""]):
            self.assertIn("KEY", self.expect(2, "export", *words).err)

    def test_a_batch_puts_an_old_range_back_and_leaves_other_keys(self):
        # Each byte of the large value takes six bytes in JSON.
        values = {"app/binary": b"\xff\0\n", "app/empty": b"", "app/large": b"\1" * 1_500_000}
        for key, value in values.items():
            self.expect(0, "put", key, "-", stdin=value)
        revision = self.cluster.put("apple", "old")["revision"]
        self.expect(0, "del", "app", "--prefix")
        for key in ("apple", "app/binary", "app/new"):
            self.cluster.put(key, "new")
        export = self.expect(0, "export", "app/", "--prefix", "--at", str(revision)).out
        self.assertEqual(self.expect(0, "batch", "--json", stdin=export).json["executed"], 3)
        for key, value in (values | {"apple": b"new", "app/new": b"new"}).items():
            self.assertTrue(self.cluster.get(key) == value, key)

    def test_a_key_keeps_its_lease_or_gets_a_new_one_if_the_lease_has_ended(self):
        for key in ("lock/ended", "lock/live", "other"):
            self.cluster.put(key, "holder", "--ttl", "3600")
        export = self.expect(0, "export", "lock/", "--prefix")
        ended, live = [line["lease"] for line in export.lines if "ttl" in line]
        self.expect(0, "lease", "revoke", ended)
        self.expect(0, "del", "lock/live")
        done = self.expect(0, "batch", "--json", stdin=export.out)
        self.assertEqual((done.json["executed"], done.json["lease_ended"]), (2, 1))
        again = self.expect(0, "export", "lock/", "--prefix").lines
        leases = {line["key"]: line["lease"] for line in again if "key" in line}
        self.assertEqual(leases["lock/live"], live)
        self.assertNotEqual(leases["lock/ended"], ended)
        self.assertIn({"lease": leases["lock/ended"], "ttl": 3600}, again)

    def test_picked_lines_are_accepted_and_a_cut_export_or_a_condition_is_not(self):
        self.cluster.put("picked", "old")
        first, key, last = self.expect(0, "export", "picked").out.splitlines(keepends=True)
        for given in (key, first + key + last, b'{"key":"picked","value":"old"}'):
            self.cluster.put("picked", "new")
            self.expect(0, "batch", stdin=given)
            self.assertEqual(self.cluster.get("picked"), b"old")
        for given, reason in ((first + key, "is incomplete"),
                              (first + first + last, "is incomplete"),
                              (first + key + key + last, "count differs"),
                              (key + last, "lost its first line"),
                              (b'{"cairn":2,"revision":1}', "newer release"),
                              (b'{"key":"picked","value":"new","version":7}', '"version"')):
            self.assertIn(reason, self.expect(2, "batch", stdin=given).err)
        self.assertEqual(self.cluster.get("picked"), b"old")


class ExportOfEndedLeases(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(1).form()

    def load(self, export):
        """Returns the results of batch and import."""
        return [self.cluster.cairn(*words, stdin=export)
                for words in (["batch"], ["import", "-", "--out", self.cluster.directory / "out"])]

    def end_leases(self):
        """Returns the arguments that export the last revision at which the leases existed."""
        revision = self.cluster.put("a", "plain")["revision"]
        for lease in self.cluster.cairn("lease", "list", "--json").lines:
            self.assertEqual(self.cluster.cairn("lease", "revoke", lease["id"]).code, 0)
        self.assertEqual(self.cluster.cairn("del", "a").code, 0)
        return "export", "--at", str(revision)

    def test_a_key_gets_the_granted_ttl(self):
        self.cluster.put("old", "v", "--ttl", "3600")
        # Each line gets a block, so the first grant is beyond the first page of the search.
        self.assertEqual(self.cluster.cairn("batch", stdin=b"put filler v\n" * 300).code, 0)
        self.cluster.put("new", "v", "--ttl", "7200")
        export = self.cluster.cairn(*self.end_leases())
        self.assertEqual((export.code, ttls_of(export)), (0, [7200, 3600]))
        self.assertEqual([done.code for done in self.load(export.out)], [0, 0])
        self.assertEqual(ttls_of(self.cluster.cairn("export", "new", "--from-key")), [7200, 3600])

    def test_a_pruned_grant_fails_the_export_and_its_load(self):
        self.cluster.put("old", "v", "--ttl", "3600")
        self.assertEqual(self.cluster.cairn("prune", "--yes").code, 0)
        self.cluster.put("new", "v", "--ttl", "7200")
        export = self.cluster.cairn(*self.end_leases())
        self.assertEqual((export.code, ttls_of(export)), (8, [7200, None]))
        self.assertIn('"ttl":null', export.err)
        for done in self.load(export.out):
            self.assertEqual((done.code, '"ttl"' in done.err), (2, True), done)
        self.assertIsNone(self.cluster.get("a"))
        repaired = export.out.replace(b'"ttl":null', b'"ttl":600')
        self.assertEqual([done.code for done in self.load(repaired)], [0, 0])


class ExportRangeWithKeys(ProcessTest):
    def test_a_client_with_a_prefix_puts_its_own_keys_back(self):
        cluster = self.make_cluster(1)
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        key = cluster.directory / "app.key"
        table = cluster.cairn("keys", "new", "app", "--out", key).text
        with cluster.config.open("a", encoding="utf-8") as file:
            file.write(f"{table}prefixes = ['app/']\n")
        cluster.form().put("app/session", "anna", "--ttl", "3600", "--key", key)
        export = cluster.cairn("export", "app/", "--prefix", "--key", key)
        self.assertEqual((export.code, export.lines[1]["ttl"]), (0, 3600), export)
        cluster.put("app/session", "wrong")
        self.assertEqual(cluster.cairn("batch", "--key", key, stdin=export.out).code, 0)
        self.assertEqual(cluster.get("app/session"), b"anna")
        self.assertEqual(cluster.cairn("export", "ap", "--prefix", "--key", key).code, 7)
        self.assertEqual(cluster.cairn("lease", "revoke", export.lines[1]["lease"]).code, 0)
        export = cluster.cairn("export", "app/", "--prefix", "--key", key,
                               "--at", str(export.lines[0]["revision"]))
        self.assertEqual((export.code, ttls_of(export)), (0, [3600]), export)
