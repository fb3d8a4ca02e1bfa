"""Ranges of the past that need several parts."""

from case import ProcessTest


class LongPast(ProcessTest):
    def test_a_range_of_the_past_is_answered_after_some_and_after_all_of_its_keys_are_deleted(self):
        cluster = self.make_cluster(1).form()
        keys = [f"k/{number:05}" for number in range(2_049)]
        done = cluster.cairn("batch", stdin="".join(f"put {key} v\n" for key in keys).encode())
        self.assertEqual(done.code, 0, done)
        full = str(cluster.put("other", "v")["revision"])
        for deleted in (["k/00007"], ["k/", "--prefix"]):
            self.assertEqual(cluster.cairn("del", *deleted).code, 0)
            done = cluster.cairn("get", "k/", "--prefix", "--at", full, "--keys-only")
            self.assertTrue(done.code == 0 and done.text.replace('"', "").split() == keys, done)
            done = cluster.cairn("get", "k/", "--prefix", "--at", full, "--count")
            self.assertEqual(done.text.split()[0], "2049")
