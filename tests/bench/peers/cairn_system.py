"""cairn itself, loaded by its own `cairn bench`, which goes to the leader as cairn's clients do."""

import json
import os
import socket
import subprocess
import time

from system import MOST_CONNECTIONS, PATIENCE, BenchError, Running, System, run, wait_until
from harness.cluster import PROGRAM, Cluster, clean_environment  # found because of the line above
from harness.load import Shell

# What a request and a block take beside key and value: see src/core/chain/record.h and block.h.
HEADER_BYTES = 100
REQUEST_BYTES = 4 + 42
# As the generators of the others.
POLL_SECONDS = 0.003
# A poll that a starting node does not answer adds up to this time to the measurement.
POLL_TIMEOUT_SECONDS = 0.01


class Cairn(System):
    name = "cairn"
    title = "cairn"

    def __init__(self, size, _generators=None):
        super().__init__(size)
        self._cluster = Cluster(size, allow_faults=False, prefix="cairn-bench-cairn-")

    @classmethod
    def version(cls):
        return "as CAIRN_PROGRAM" if "CAIRN_PROGRAM" in os.environ else "this commit"

    def start(self):
        self._cluster.form()
        self.settle()

    def close(self):
        self._cluster.close()

    def serves(self):
        status = self._cluster.status()
        up = [node["id"] for node in status["nodes"] if node["reachable"]]
        return status["quorum"] and status["leader"] and set(self.running()) <= set(up)

    def leader(self):
        return self._cluster.status()["leader"]

    def restart(self, *ids):
        if ids:  # of none, it would start all
            self._cluster.start(*ids)

    def process_of(self, node_id):
        return self._cluster[node_id].process

    def port(self, node_id):
        return self._cluster.client_port(node_id)

    def directory_of(self, node_id):
        return self._cluster[node_id].data

    def _bench(self, *words):
        return Running(
            [PROGRAM, "bench", "--json", "--keep", "--warmup", 0, "--value-size", self.value_bytes,
             *words],
            clean_environment(CAIRN_CONFIG=self._cluster.config),
        )

    def fill(self, keys):
        """With a moment of gets: there is no filling alone."""
        words = ["--fill", "--op", "get", "--clients", 1, "--seconds", 0.01, "--keys", keys]
        if self._bench(*words).figures().get("not_found"):
            raise BenchError("cairn bench --fill left keys out")

    def begin_load(self, op, clients, keys, seconds=None, operations=None, hasty=False, rate=0):
        """Its clients are always hasty in the way of an ordinary client of cairn."""
        assert not operations, "see load"
        connections = min(clients, MOST_CONNECTIONS)
        return self._bench(
            *("--op", op, "--clients", clients, "--connections", connections),
            *("--keys", keys, "--seconds", seconds),
            *(("--rate", rate) if rate else ()),
        )

    def load(self, op, clients, keys, seconds=None, operations=None):
        if not operations:
            return super().load(op, clients, keys, seconds)
        # Every key once: so many operations, and no more. Only puts are asked for by number.
        connections = min(clients, MOST_CONNECTIONS)
        return self._bench(
            *("--fill", "--op", "get", "--clients", 1, "--seconds", 0.01, "--keys", operations),
            *("--connections", connections),
        ).figures()

    def _verb(self, *words):
        return [PROGRAM, *words, "--config", self._cluster.config]

    def client_words(self, command, *words):
        return [*self._verb(command), *words]

    def backup_words(self, file):
        return self._verb("backup", file)

    def restore_commands(self, file):
        """One command writes the directories of all nodes."""
        return [self._verb("restore", file, "--out", self._cluster.directory / "restored")]

    def take_restored(self):
        self._cluster.take_directories(self._cluster.directory / "restored")

    def give_space_back(self):
        run(self._verb("retain", "compacted"), "setting the policy of cairn")

    def compact(self):
        revision = self._cluster.put("compacted", "now", "--timeout", str(PATIENCE))["revision"]
        run(self._verb("compact", revision, "--timeout", PATIENCE), "compacting cairn")

    def prune_words(self):
        """The command ends when all nodes have moved their base."""
        return self._verb("prune", "--yes", "--timeout", PATIENCE)

    def expect_empty(self, node_id):
        """The others readmit the node by themselves."""

    def delete_words(self, prefix):
        return self._verb("del", prefix, "--prefix", "--timeout", PATIENCE)

    def count(self, prefix):
        words = self._verb("get", prefix, "--prefix", "--count", "--timeout", PATIENCE)
        return int(run(words, "counting the keys of cairn"))

    def longest_turn(self):
        """Microseconds, of all nodes since their start."""
        return max(report["longest_turn_us"] for report in self._cluster.settle())

    def put(self, key, value):
        def done():
            return self._cluster.cairn("put", "--json", "--", key, value).code == 0

        wait_until(f"a put of {key} to cairn", done)

    def wait_value(self, node_id, key, value, local):
        """Its followers send readers to the leader, so a linearizable read alone would say nothing
        of this node: it must have the value itself, too."""
        self._wait_open(node_id)
        shell = Shell(self._cluster, node_id, timeout=POLL_TIMEOUT_SECONDS)
        try:
            self._ask_until(shell, f"get {key} --stale --node {node_id}", value)
            if not local:
                self._ask_until(shell, f"Operation(get, {key})", value)
        finally:
            shell.close()

    def _wait_open(self, node_id):
        """Until somebody listens, nothing is asked of a client: it would wait longer and longer
        between its attempts."""
        address = ("127.0.0.1", self._cluster.client_port(node_id))

        def is_open():
            with socket.socket() as probe:
                return probe.connect_ex(address) == 0

        wait_until(f"node {node_id} of cairn listens", is_open, patience=PATIENCE)

    @staticmethod
    def _ask_until(shell, line, value):
        deadline = time.monotonic() + PATIENCE
        while shell.ask(line)["value"] != value:
            if time.monotonic() > deadline:
                raise BenchError(f"cairn does not answer '{line}' with {value} in {PATIENCE} s")
            time.sleep(POLL_SECONDS)

    def stop_and_weigh(self):
        """Stops the nodes, verifies node 1, and returns what its blocks take by themselves: the bytes
        that agreement is about, without any store around them."""
        self._cluster.stop()
        done = subprocess.run(
            [PROGRAM, "verify", "--json", str(self.directory_of(1))],
            capture_output=True,
            env=clean_environment(CAIRN_CONFIG=self._cluster.config),
            check=False,
        )
        report = json.loads(done.stdout)
        if not report["ok"]:
            raise BenchError(f"the chain of node 1 does not verify: {report['message']}")
        one = REQUEST_BYTES + len("bench-0123456789") + self.value_bytes
        return report["blocks"] * HEADER_BYTES + report["requests"] * one
