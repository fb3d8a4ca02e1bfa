"""Many operations from standard input."""

import subprocess
import threading

from harness.case import ProcessTest
from harness.cluster import wait_until


class Batch(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(3).form()

    def batch(self, text, *words):
        return self.cluster.cairn("batch", *words, stdin=text.encode())

    def test_a_load_goes_on_when_the_leader_dies_and_each_key_has_its_last_value(self):
        lines = [f"put k{number % 30000} {number}" for number in range(90000)]
        leader = self.cluster.leader()
        done = []
        load = threading.Thread(target=lambda: done.append(self.batch("\n".join(lines), "--json")))
        load.start()
        wait_until("it is under way", lambda: self.cluster.cairn("get", "k9999").code == 0)
        self.cluster.kill(leader)
        load.join()
        self.assertEqual(done[0].code, 0, done[0])
        self.assertEqual(done[0].json["executed"], 90000)
        entries = self.cluster.cairn("get", "k", "--prefix", "--json").lines
        values = {entry["key"]: entry["value"] for entry in entries}
        self.assertEqual(values, {f"k{number}": str(60000 + number) for number in range(30000)})

    def test_lines_are_operations_or_transactions_in_text_or_json(self):
        done = self.batch(
            'put a "1 2"\n\nget a\n{"put": "then", "value": "x"}\nget t --prefix\n'
            '{"compare": [{"key": "a", "value": "1 2"}], "then": [{"del": "b"}]}\n'
            'del nothing\nget a'
        )
        self.assertEqual(done.text, '"a" = "1 2"\n"then" = "x"\n"a" = "1 2"\n')
        self.assertIn("7 lines executed", done.err)
        self.assertEqual(done.code, 0, done)

    def test_it_ends_at_the_first_line_that_is_wrong_and_names_it(self):
        done = self.batch("put a 1\nput b\nput c 3")
        self.assertEqual(done.code, 2)
        self.assertIn("line 2, column 6: ", done.err)
        self.assertEqual(self.cluster.cairn("get", "a").text, "1\n")
        self.assertEqual(self.cluster.cairn("get", "c").code, 3)

    def test_a_line_of_a_slow_pipe_is_executed_before_the_next_one_comes(self):
        batch = self.cluster.start_client("batch", stdin=subprocess.PIPE)
        with batch.stdin as lines:
            lines.write(b"put a 1\nput b ")
            lines.flush()
            wait_until("the first line is executed", lambda: self.cluster.get("a") == b"1")
            lines.write(b"2")
        self.assertEqual((batch.wait(60), self.cluster.get("b")), (0, b"2"))
