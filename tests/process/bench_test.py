"""`cairn bench` against real nodes."""

from harness.case import ProcessTest


class Bench(ProcessTest):
    def bench(self, *words, code=0):
        done = self.cluster.cairn("bench", "--warmup", "0", "--seconds", "0.5", *words)
        self.assertEqual(done.code, code, done)
        return done

    def test_people_get_a_table_and_machines_an_object_for_each_run(self):
        self.cluster = self.make_cluster(1).form()
        table = self.bench("--clients", "2,4", "--runs", "2").text
        self.assertEqual((table.count("\n"), table.count("median")), (1 + 2 * 3, 2), table)
        self.assertIn("p99.9 ms", table)

        runs = self.bench("--clients", "1,12", "--value-size", "7", "--json", "--keep",
                          "--keys", "1").lines
        self.assertEqual([(run["clients"], run["connections"]) for run in runs], [(1, 1), (12, 10)])
        for run in runs:
            self.assertEqual([run[name] for name in ("op", "nodes", "rate", "errors", "run")],
                             ["put", [1], None, {}, 1])
            self.assertGreater(run["throughput"], 0)
            self.assertEqual(sorted(times := [run[f"{name}_us"] for name in ("p50", "p99", "max")]),
                             times)
        self.assertEqual(len(self.cluster.get("bench-0000000000")), 7)

        self.assertIn("put 300 keys", self.bench("--op", "get", "--fill", "--keys", "300",
                                                 "--keep").err)
        self.assertEqual(self.cluster.cairn("get", "bench-", "--prefix", "--count").text, "300\n")

    def test_it_uses_the_named_nodes_that_answer_and_reports_errors_by_kind(self):
        self.cluster = cluster = self.make_cluster(3).form()
        run = self.bench("--json").json
        self.assertEqual(len(run["nodes"]), 1)
        self.assertEqual(self.bench("--node", "2,3", "--op", "get", "--json").json["nodes"], [2, 3])
        cluster.kill(3)
        cluster.leader()
        run = self.bench("--node", "all", "--connections", "3", "--json").json
        self.assertEqual((run["nodes"], run["connections"], run["errors"]), ([1, 2, 3], 2, {}))
        cluster.kill(2)
        done = self.bench("--node", "1", "--op", "get", "--clients", "2", "--json",
                          "--timeout", "2", code=4)
        self.assertEqual((done.json["errors"], done.json["operations"]), ({"unavailable": 2}, 0))
