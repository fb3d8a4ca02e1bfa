"""The bench: it measures a cluster, and its report compares what was measured side by side."""

import contextlib
import io
import json
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import unittest
import xml.etree.ElementTree
from unittest import mock

PEERS = pathlib.Path(__file__).resolve().parents[1] / "bench" / "peers"
sys.path.insert(0, str(PEERS))

import bench  # noqa: E402
import disk_report  # noqa: E402
import loads  # noqa: E402
import parts  # noqa: E402
import plot  # noqa: E402
import report  # noqa: E402
import values  # noqa: E402
from harness.cluster import PROGRAM  # noqa: E402
from harness.tools import require  # noqa: E402
from results import Results  # noqa: E402
from system import BenchError, Running, System  # noqa: E402


def load(system, run, throughput, **changes):
    record = {"kind": "load", "system": system, "nodes": 5, "op": "put", "clients": 64, "run": run}
    figures = ("p50_us", "p99_us", "written_per_op_node", "cpu", "nodes_cpu", "others_cpu", "memory_mb")
    return {**record, **dict.fromkeys(figures, 1), "throughput": throughput, "errors": {}, **changes}


class _BenchCase(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))


class BenchReport(_BenchCase):
    def results(self, *records):
        path = self.directory / "results.jsonl"
        path.write_text("".join(json.dumps(record) + "\n" for record in records), encoding="utf-8")
        return Results(path)

    def report(self, *records, code=0):
        self.results(*records)
        with contextlib.redirect_stdout(io.StringIO()) as output:
            self.assertEqual(report.make(self.directory / "results.jsonl"), code, output.getvalue())
        return output.getvalue()

    def test_a_ratio_compares_the_same_run_of_two_systems(self):
        text = self.report(
            *(load("cairn", 1, 100), load("etcd", 1, 20), load("zookeeper", 1, 10)),
            *(load("cairn", 2, 300), load("etcd", 2, 10), load("zookeeper", 2, 0)),
            load("cairn", 3, 999),
        )
        self.assertRegex(text, r"cairn / etcd: ops/s .* 17.50 \(5.00–30.00\) \|")
        self.assertRegex(text, r"cairn / ZooKeeper: ops/s .* 10.00 \|")
        self.assertNotIn("other ratios", self.report(load("cairn", 1, 100)))

    def test_the_tables_show_the_tail(self):
        tail = {"p999_us": 41_000, "longest_gap_us": 67_000, "keys": 1}
        text = self.report(*(load("cairn", 1, 1, kind=kind, **tail) for kind in ("load", "door", "kubernetes-100k")))
        self.assertRegex(text, r"\| put .* 41.0 \| +67.0 \|")
        for case in ("64 clients", "kubernetes-100k"):
            self.assertRegex(text, rf"{case}: p99.9 .* 41.00 ms")
            self.assertRegex(text, rf"{case}: longest gap .* 67.00 ms")

    def test_nothing_is_written_to_the_port_of_another_process(self):
        with socket.create_server(("127.0.0.1", 0)) as listener:
            system = mock.Mock(port=lambda _: listener.getsockname()[1], pids=lambda: {1: os.getpid()}, ids=[1])
            system.running.return_value = [1]
            system.check_endpoints = lambda: System.check_endpoints(system)
            System.resume(system)
            system.put.assert_called_once()
            with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as node:
                system.pids = lambda: {1: node.pid}
                with self.assertRaisesRegex(BenchError, "does not belong to node 1"):
                    System.resume(system)
            system.put.assert_called_once()

    def test_each_load_has_a_ratio_and_the_median_omits_a_load_that_one_store_lacks(self) -> None:
        def timed(system, op, run, ms):
            return load(system, run, None, kind="loads", op=op, what="a load", clock="cpu", ms=ms,
                        peaks_mb=[run, 5, 9 - run])

        text = self.report(
            *(timed("cairn", op, run, ms * run) for op, ms in (("b", 8), ("a", 1), ("c", 2)) for run in (1, 2)),
            *(timed("etcd", op, run, 4) for op in "abc" for run in (1, 2)),
            timed("etcd", "refused", 1, 4),
        )
        self.assertRegex(text, r"\| b .* 12.00 \| +4.00 \| 3.00 \(2.00–4.00\) .* 2/5/8 \|\n\| a ")
        self.assertRegex(text, r"\| refused .* cpu +\| +\| +4.00 \| +\|")
        self.assertIn("The median of 3 ratios is 0.75.", text)

    def test_an_unknown_load_is_refused_with_the_names_of_all_loads(self) -> None:
        self.assertEqual(bench.parse(["--loads", "lock,mutex@far"]).loads, ["lock", "mutex@far"])
        with contextlib.redirect_stderr(io.StringIO()) as errors, self.assertRaises(SystemExit):
            bench.parse(["--loads", "locks"])
        self.assertIn("'locks' is none of resume, ", errors.getvalue())

    def test_each_limit_fails_a_single_run_of_cairn_and_none_of_a_peer(self):
        at_limits = {"node_peak_mb": 512, "max_us": 2_000_000, "gap_ms": 1, "disk_bytes": 1}
        for kind in ("load", "door", "failover", "stop", "kubernetes", "kubernetes-100k", "overwrite"):
            good = [load("cairn", run, 1, kind=kind, **at_limits) for run in (1, 2, 3)]
            for fault, message in (({"errors": {"unavailable": 1}}, "1 puts failed"),
                                   ({"node_peak_mb": 512.1}, "a node used 512.1 MB"),
                                   ({"max_us": 2_001_000}, "a put took 2.001 s")):  # fmt: skip
                with self.subTest(kind=kind, fault=fault), mock.patch("disk_report.draw", lambda _: None):
                    self.report(*good, {**good[1], **fault, "system": "etcd"})
                    text = self.report(*good, {**good[1], **fault}, code=1)
                    self.assertRegex(text, f"FAILED: {kind}, .*run 2: {message}")

    def test_a_second_attempt_does_not_hide_a_failed_put_of_cairn(self):
        for name, errors in (("cairn", {"unavailable": 1}), ("etcd", {})):
            system = mock.Mock()
            system.name = name
            attempts = [{"errors": {"unavailable": 1}}, {"errors": {}}]
            with mock.patch("parts._measured_load", side_effect=attempts):
                self.assertEqual(parts.load_of(mock.Mock(seconds=1), system, "put", 1)["errors"], errors)

    def test_a_run_of_large_values_whose_puts_fail_gives_no_rate(self):
        for name, attempts in (("etcd", parts.MOST_ATTEMPTS), ("cairn", 1)):
            system = mock.Mock(value_bytes=100_000)
            system.name = name
            system.pids.return_value = {1: os.getpid()}
            system.load.return_value = {"operations": 0, "throughput": 0, "errors": {"Unknown": 9}}
            with self.assertRaisesRegex(BenchError, "Unknown"):
                values._load(mock.Mock(seconds=1), system, "put")
            self.assertEqual(system.load.call_count, attempts)

    def test_slow_sync_delays_both_kinds_of_sync(self) -> None:
        script = (
            "import os, sys, time\n"
            "file = os.open(sys.argv[1], os.O_CREAT | os.O_WRONLY)\n"
            "for sync in (os.fsync, os.fdatasync):\n"
            "    began = time.monotonic()\n"
            "    sync(file)\n"
            "    print(time.monotonic() - began >= 0.1)\n"
        )
        command = [sys.executable, "-c", script, self.directory / "file"]
        # The output ends only when the process that delays the syncs has exited, too.
        output = subprocess.check_output(
            [sys.executable, PEERS / "slow_sync.py", "0.1", *command], text=True, timeout=60
        )
        self.assertEqual(output.split(), ["True", "True"])

    def test_the_path_of_etcd_must_be_a_program(self):
        self.assertEqual(bench.parse(["--etcd", sys.executable]).etcd, sys.executable)
        with contextlib.redirect_stderr(io.StringIO()) as said, self.assertRaises(SystemExit):
            bench.parse(["--etcd", str(self.directory)])
        self.assertIn("not an executable", said.getvalue())

    def test_what_is_measured_again_counts(self):
        results = self.results(load("cairn", 1, 100), load("cairn", 2, 200), load("cairn", 1, 300))
        self.assertEqual(sorted(results.values("throughput", "load", "cairn", 5, "put", 64)), [200, 300])

    def test_a_long_chain_is_compared_with_a_short_one_run_by_run(self):
        text = self.report(
            *(load("cairn", run, throughput, kind="flat", op=op, clients=256, memory_mb=100)
              for op, run, throughput in
              (("short", 1, 100), ("long", 1, 95), ("short", 2, 200), ("long", 2, 100),
               ("short", 3, 10), ("long", 3, 10)))
        )  # fmt: skip
        self.assertRegex(text, r"long chain / short chain: ops/s .* 0.95 \(0.50–1.00\)")

    def test_the_plot_is_sound_with_a_single_point(self):
        for records in ([load("cairn", 1, 100)], [load("cairn", 1, 100), load("etcd", 1, 100)]):
            picture = plot.draw(self.results(*records))
            self.assertEqual(xml.etree.ElementTree.fromstring(picture).tag.split("}")[1], "svg")
        self.assertIsNone(plot.draw(self.results()))

    def test_the_table_of_overwrites_shows_whether_a_disk_grows(self):
        results = self.results(
            *(load("cairn", run, 100 * run, kind="overwrite", op="retain all", clients=None, p99_us=1000, max_us=9000,
                   disk_bytes=run * 1e6, memory_mb=50, errors={"unavailable": 1}) for run in (1, 2, 3, 4))
        )  # fmt: skip
        self.assertEqual(list(disk_report.rows(results)),
                         [["cairn, retain all", "250", "1.0", "9", "2 MB", "4 MB", "50 MB", "50 MB", "4"]])

    def test_results_are_not_named_as_the_table_or_the_plot_beside_them(self):
        for option, name in (("--results", "r.md"), ("--report", "r.svg")):
            with contextlib.redirect_stderr(io.StringIO()) as said, self.assertRaises(SystemExit):
                bench.parse([option, name])
            self.assertIn(".jsonl", said.getvalue())

    def test_a_load_that_cannot_start_fails_with_its_reason(self):
        running = Running([PROGRAM, "bench", "--json", "--config", self.directory / "missing.toml"])
        with self.assertRaisesRegex(BenchError, "can't read the cluster file"):
            running.figures()


class BenchRun(_BenchCase):
    def test_each_load_gives_a_figure(self) -> None:
        if not pathlib.Path("/usr/share/gocode/src/go.etcd.io/etcd/clientv3").is_dir():
            self.skipTest("golang-etcd-server-dev is not installed")
        subprocess.run([require("go"), "build", "-o", self.directory / "etcd-load", "."],
                       cwd=PEERS / "etcd_load", check=True,
                       env={**os.environ, "GO111MODULE": "off", "GOPATH": "/usr/share/gocode", "GOFLAGS": ""})
        words = ["--only", "loads", "--runs", "1", "--keys", "2000", "--results", f"{self.directory}/r.jsonl"]
        with mock.patch("bench.RESULTS", self.directory), mock.patch("signal.signal"):
            with contextlib.redirect_stdout(io.StringIO()) as output:
                self.assertEqual(bench.main(words), 0, output.getvalue())
        larger = [f"{name}-10x" for name in loads.NAMES if name.endswith(("@tls", "@library"))]
        self.assertEqual({name for _, name, _ in Results(words[-1]).cases("loads")},
                         {*loads.NAMES, *larger, "resume-get"})

    def test_a_real_node_above_the_memory_limit_fails_the_benchmark(self):
        words = ["--only", "stop", "--nodes", "3", "--trials", "1", "--results", f"{self.directory}/r.jsonl"]
        with mock.patch("limits.MAX_NODE_MB", 1), mock.patch("signal.signal"):
            with contextlib.redirect_stdout(io.StringIO()) as output:
                self.assertEqual(bench.main(words), 1)
        self.assertIn("FAILED: stop, 3 nodes, run 1: a node used", output.getvalue())
        self.assertTrue(Results(words[-1]).values("max_us", "stop", "cairn", 3))

    def test_the_bench_measures_a_cluster_and_leaves_nothing_behind(self):
        path = self.directory / "new.jsonl"
        words = ["--only", "put,get,recovery,flat,bulk,disk,wiped,members", "--nodes", "3", "--clients", "2", "--seconds", "1"]
        words += ["--runs", "1", "--trials", "1", "--keys", "500", "--duration", "1", "--results", path]
        scratch = self.directory / "scratch"
        scratch.mkdir()
        done = subprocess.run(
            [sys.executable, "-B", PEERS / "bench.py", *words],
            capture_output=True,
            text=True,
            env={**__import__("os").environ, "TMPDIR": str(scratch)},
            check=False,
        )
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual(list(scratch.iterdir()), [])
        results = Results(path)
        for kind in ("load", "filled", "restart", "restart_all", "catch_up", "disk", "flat",
                     "backup", "beside_backup", "restore", "delete", "overwrite", "checkpoint", "wiped",
                     "members"):
            self.assertEqual(results.systems(kind), ["cairn"], kind)
        for op in ("put", "get"):
            self.assertGreater(results.median("throughput", "load", "cairn", 3, op, 2), 0)
            self.assertIsNotNone(results.median("nodes_us_per_op", "load", "cairn", 3, op, 2))
