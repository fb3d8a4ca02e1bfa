"""The crash test's one node imitates a node of three. The same client runs against both, and must
observe the same codes, messages, waits and effects."""

import concurrent.futures
import json
import pathlib
import shlex
import signal
import subprocess
import sys

from harness.cluster import PATIENCE, PROGRAM, wait_until
from harness.crashtest_case import CrashtestCase
from harness.fault_client import NEEDS_LEADER, TRIGGER, WRITES
from harness.tools import require

TESTS = pathlib.Path(__file__).resolve().parents[1]
NO_LEADER = "HTTP 503, code 14, etcdserver: no leader"
TIMED_OUT = "HTTP 503, code 14, etcdserver: request timed out"
# A leader has at most this many undecided blocks, and refuses further writes as "no leader".
BLOCKS_IN_FLIGHT = 4
CONCURRENT_CLIENTS = 6


def endpoints_of(cluster, *nodes):
    return ",".join(f"http://127.0.0.1:{cluster.etcd_port(node)}" for node in nodes)


class CrashtestFidelity(CrashtestCase):
    def setUp(self):
        super().setUp()
        require("curl")
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(CONCURRENT_CLIENTS))
        self.runs = 0

    def record(self, prefix, *words, **variables):
        """Starts harness/fault_client.py, and returns the future of its record."""
        self.runs += 1
        file = self.folder / f"record-{self.runs}.json"
        environment = {**self.environment, "PYTHONPATH": str(TESTS), **variables}

        def run():
            done = subprocess.run(
                [*prefix, sys.executable, "-m", "harness.fault_client", file, *words], text=True,
                env=environment, cwd=self.folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                timeout=5 * PATIENCE, check=False)
            self.assertEqual(done.returncode, 0, done.stdout)
            return json.loads(file.read_text())

        return self.pool.submit(run)

    def record_imitation(self, options, *words):
        prefix = [PROGRAM, "crashtest", "--mark", "1", "--timeout", "4m", *shlex.split(options)]
        return self.record([*prefix, "--"], "cairn crashtest --begin", "cairn crashtest --end",
                           *words)

    def record_cut_off_node(self, has_other_endpoints):
        cluster = self.make_cluster(3, etcd=True).form()
        nodes = (1, 2, 3) if has_other_endpoints else (1,)
        return self.record((), "cairn fault partition 1", "cairn fault heal", "outage",
                           CAIRN_CONFIG=str(cluster.config),
                           ETCDCTL_ENDPOINTS=endpoints_of(cluster, *nodes))

    def record_paused_majority(self, writes):
        """A leader refuses the writes that arrive after it has noticed the pause. So the followers
        first hold back only their votes, and pause once the leader has proposed all writes."""
        cluster = self.make_cluster(3, etcd=True).form()
        leader = cluster.leader()
        followers = [node for node in cluster.nodes.values() if node.id != leader]
        hold = " && ".join(f"cairn fault hold {node.id} accepted" for node in followers)
        pids = " ".join(str(node.process.pid) for node in followers)
        run = self.record((), hold, f"kill -CONT {pids} && cairn fault heal", "timeout", *writes,
                          CAIRN_CONFIG=str(cluster.config),
                          ETCDCTL_ENDPOINTS=endpoints_of(cluster, leader))

        def count_undecided():
            blocks = cluster.chain(leader)
            decided = cluster.status()["nodes"][leader - 1]["decided"]
            return sum(len(block["requests"]) for block in blocks if block["slot"] > decided)

        wait_until("the leader has proposed all writes", lambda: count_undecided() >= len(writes))
        for node in followers:
            node.process.send_signal(signal.SIGSTOP)
        return run

    def assert_same(self, imitated, real):
        differences = [f"{name}\n  real:     {real[name]}\n  imitated: {imitated[name]}"
                       for name in real if imitated[name] != real[name]]
        self.assertFalse(bool(differences), "\n" + "\n".join(differences))

    def test_an_outage_answers_as_a_node_that_is_cut_off(self):
        point = f"""--point 1:outage --call 'get "{TRIGGER}"'"""
        runs = {count: (self.record_imitation(f"{point} --endpoints {count} --outage 5m", "outage"),
                        self.record_cut_off_node(has_other_endpoints=count > 1))
                for count in (1, 3)}
        for count, (imitated, real) in runs.items():
            with self.subTest(endpoints=count):
                # The record must tell the calls apart, or the comparison would prove nothing.
                record = real.result()
                self.assertEqual(record["put"], [f"after a wait: {NO_LEADER}", "not applied"])
                self.assertEqual(record["range" + NEEDS_LEADER], [f"at once: {NO_LEADER}"])
                self.assertEqual(record["serializable range"], ["at once: HTTP 200, ok, value old"])
                self.assert_same(imitated.result(), record)

    def test_a_timeout_answers_as_a_leader_whose_majority_is_paused(self):
        groups = [self.record_paused_majority(WRITES[first:][:BLOCKS_IN_FLIGHT])
                  for first in range(0, len(WRITES), BLOCKS_IN_FLIGHT)]
        real = {write: seen for group in groups for write, seen in group.result().items()}
        self.assertCountEqual(real, WRITES)
        self.assertEqual(real["put"], [f"after a wait: {TIMED_OUT}", "applied"])
        runs = {write: self.record_imitation("--point 1:timeout", "timeout", write)
                for write in WRITES}
        self.assert_same({write: run.result()[write] for write, run in runs.items()}, real)
