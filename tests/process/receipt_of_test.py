"""The receipt of a key is that of the request that wrote it."""

import struct

from harness import raw_client as raw
from harness.case import ProcessTest


def counted(data):
    return struct.pack("<I", len(data)) + data


def cas(key, old, new):
    """A transaction, as src/api/transaction_format.h describes it."""
    compare = b"\x00" + counted(key) + b"\x01\x01" + counted(old)
    put = b"\x02" + counted(key) + bytes(9) + counted(new)
    return b"\x01" + struct.pack("<I", 1) + compare + struct.pack("<I", 1) + put + bytes(4)


class ReceiptOf(ProcessTest):
    def test_of_several_requests_in_one_block_it_proves_the_last_that_changed_the_key(self):
        cluster = self.make_cluster(1)
        header = raw.header_of(cluster)
        client = raw.RawClient(cluster.form().client_port(1), header)
        self.addCleanup(client.close)
        writes = [{"key": b"k", "value": b"old"}]
        writes += [{"op": 3, "key": b"", "value": cas(b"k", b"old", b"%d" % n)} for n in range(4)]
        writes += [{"key": b"plain", "value": value} for value in (b"1", b"2")]
        client.say(b"".join(raw.request(call_id=n, client=n, **write)
                            for n, write in enumerate(writes, 1)))
        slots = []
        while len(slots) < len(writes):
            slots += [dict(raw.fields_of(body))[3] for _, _, body in raw.replies_in(client.hear())]
        self.assertEqual(len(set(slots)), 1, "the calls of one frame share a block")
        self.assertEqual(cluster.get("k"), b"0")

        path = cluster.directory / "proof"
        cluster_key = cluster.cairn("key").text.strip()
        for key, index in (("k", 1), ("plain", 6)):
            path.unlink(missing_ok=True)
            done = cluster.cairn("receipt", "--of", key, "-o", path)
            self.assertEqual(done.code, 0, done)
            proven = cluster.cairn("prove", "verify", path, "--cluster-key", cluster_key, "--json")
            self.assertEqual((proven.json["slot"], proven.json["index"]), (slots[0], index))

        bare = cluster.cairn("receipt", str(slots[0]))
        self.assertEqual((bare.code, "has 7 requests" in str(bare)), (2, True), bare)

        newest = cluster.cairn("get", "plain", "--json").json["revision"]
        self.assertEqual(cluster.cairn("del", "--prefix", "p").code, 0)
        for key, at, slot, index in (
            ("k", newest - 3, slots[0], 0), ("plain", newest - 1, slots[0], 5),
            ("plain", newest, slots[0], 6), ("plain", newest + 1, slots[0] + 1, 0),
        ):
            path.unlink()
            done = cluster.cairn("receipt", "--of", key, "--at", str(at), "-o", path)
            self.assertEqual(done.code, 0, done)
            proven = cluster.cairn("prove", "verify", path, "--cluster-key", cluster_key, "--json")
            self.assertEqual((proven.json["slot"], proven.json["index"]), (slot, index), (key, at))
        for words, code in (("--of plain", 3), ("--of plain --at 0", 2), ("3 --at 2", 2)):
            self.assertEqual(cluster.cairn("receipt", *words.split()).code, code, words)

    def test_a_key_that_looks_like_an_option_gets_no_advice_about_archives(self):
        cluster = self.make_cluster(1).form()
        at = cluster.put("k", "v")["revision"]
        done = cluster.cairn("receipt", "--of", "a --archive", "--at", str(at))
        self.assertEqual(done.code, 3, done)
        self.assertIn("has no version", done.err)
        self.assertNotIn("SLOT:INDEX", done.err)
