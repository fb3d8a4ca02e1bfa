"""Judges whether "ready" is true of each node of a cluster, without knowing the fault.

(a) A linearizable read is never wrong. This holds at any node that answers, ready or not.
(b) A node that stays ready for 30 s serves writes and reads of 100 B and 100 KB, and a range.
(c) If no node does, `cairn status` fails.
(d) No acknowledged write is missing after a restart. readiness_cases.py has the exceptions.
(e) In a sound cluster all nodes become ready, and no link is reported as stuck.

All calls go to the node's own etcd port, which never redirects a client."""

import asyncio
import base64
import contextlib
import functools
import itertools
import json
import random
import re
import time

from harness.cluster import PATIENCE

SMALL, LARGE = 100, 100_000
# Seconds, for rules (b) and (c).
WINDOW = 30
# Seconds. A node that is not ready for so long owes nothing, so that a case can end early.
UNREADY = 5
# Seconds between two polls of /readyz, and between two tries of a call.
POLL, RETRY = 0.2, 0.4


class Violation(AssertionError):
    pass


class Stopwatch:
    """Counts a late lap as a short one, so that a stall of the machine uses up no time."""

    def __init__(self):
        self._last = time.monotonic()

    def lap(self):
        before, self._last = self._last, time.monotonic()
        return min(self._last - before, 1.5 * POLL)


def _encode(data):
    return base64.b64encode(data).decode()


def _prefix(size):
    return b"%d/" % size


@functools.cache
def _value_of(key):
    return random.Random(key).randbytes(int(key.split(b"/")[0]))


class Refused(Exception):
    """A node did not serve a call."""


class Oracle:
    """Writes each key only once. A key is required from the moment when its write is acknowledged
    or a read returns it. Until then it may appear at any time."""

    def __init__(self, cluster, host_of=lambda _: "127.0.0.1"):
        self.cluster = cluster
        self._host_of = host_of
        self._sent = set()
        self.required = set()
        self.acknowledged = 0

    def excuse_all_but(self, keys):
        """Treats the other writes as if their outcome were unknown."""
        self.required &= keys

    def write(self, count):
        """Writes small values through the running nodes."""

        async def write_all():
            goal, deadline = self.acknowledged + count, time.monotonic() + PATIENCE
            while self.acknowledged < goal:
                try:
                    await self.put(random.choice(self.cluster.running()), SMALL)
                    deadline = time.monotonic() + PATIENCE
                except Refused as error:
                    assert time.monotonic() < deadline, f"the cluster takes no writes: {error}"
                    await asyncio.sleep(POLL)

        asyncio.run(write_all())

    def judge(self, hold=0, needed=0):
        """Applies rules (a) to (c) for at least `hold` seconds, until each node has served all
        calls or is not ready. At least `needed` nodes must become ready and serve. Returns the ids
        of the ready nodes."""
        return asyncio.run(_Trial(self, hold, needed).run())

    def judge_sound(self, hold=0):
        """Applies rule (e) too."""
        self.judge(hold, needed=self.cluster.size)
        deadline = time.monotonic() + PATIENCE
        while stuck := asyncio.run(self._stuck_links()):
            if time.monotonic() > deadline:
                raise Violation(f"(e) sound links are reported as stuck: {stuck}")
            time.sleep(RETRY)

    def read_all(self, node_ids):
        """Checks all values at each of these nodes that answers. Returns the keys that exist."""
        for node_id, size in itertools.product(node_ids, (SMALL, LARGE)):
            with contextlib.suppress(Refused):
                asyncio.run(self.range(node_id, size))
        return self.required

    def status_fails(self):
        return self.cluster.cairn("status", "--timeout", "5").code != 0

    async def _stuck_links(self):
        links = []
        for node_id in self.cluster.nodes:
            try:
                metrics = (await self.call(node_id, "/metrics")).decode()
            except Refused as error:
                return [str(error)]
            links += [(node_id, int(peer))
                      for peer in re.findall(r'(?m)^cairn_peer_stuck\{peer="(\d)".*\} 1$', metrics)]
        return links

    async def call(self, node_id, path, request=None, timeout=PATIENCE):
        """Returns the body of a reply with the status 200, and raises Refused otherwise."""
        host, port = self._host_of(node_id), self.cluster.etcd_port(node_id)
        body = json.dumps(request) if request else ""
        head = f"{'POST' if request else 'GET'} {path} HTTP/1.0\r\nHost: {host}:{port}\r\n"
        try:
            reader, writer = await asyncio.open_connection(host, port)
            # asyncio.wait_for can swallow a cancellation before Python 3.12.
            timer = asyncio.get_running_loop().call_later(timeout, writer.transport.abort)
            try:
                writer.write(f"{head}Content-Length: {len(body)}\r\n\r\n{body}".encode())
                head, _, reply = (await reader.read()).partition(b"\r\n\r\n")
            finally:
                timer.cancel()
                writer.transport.abort()
        except OSError as error:
            raise Refused(str(error)) from None
        if head.split()[1:2] != [b"200"]:
            raise Refused(" ".join(reply[:400].decode(errors="replace").split()) or "no reply")
        return reply

    async def _kv(self, node_id, method, **fields):
        request = {name: _encode(data) for name, data in fields.items()}
        try:
            reply = json.loads(await self.call(node_id, f"/v3/kv/{method}", request))
        except ValueError:
            raise Refused("the reply is truncated") from None
        assert "header" in reply, reply
        return {base64.b64decode(entry["key"]): base64.b64decode(entry.get("value", ""))
                for entry in reply.get("kvs", [])}

    async def put(self, node_id, size):
        key = _prefix(size) + b"%05d" % len(self._sent)
        self._sent.add(key)
        await self._kv(node_id, "put", key=key, value=_value_of(key))
        self.required.add(key)
        self.acknowledged += 1

    async def get(self, node_id, size):
        """Reads the newest required key, which an outdated node is most likely to lack."""
        keys = sorted(self._required_of(size))[-1:]
        found = await self._kv(node_id, "range", key=keys[0] if keys else _prefix(size))
        self._check(node_id, "a read of one key", set(keys), found)

    async def range(self, node_id, size):
        keys, prefix = self._required_of(size), _prefix(size)
        found = await self._kv(node_id, "range", key=prefix, range_end=prefix + b"~")
        self._check(node_id, "a range", keys, found)

    def _required_of(self, size):
        return {key for key in self.required if key.startswith(_prefix(size))}

    def _check(self, node_id, read, keys, found):
        if missing := sorted(keys - set(found)):
            raise Violation(f"(a) {read} at node {node_id} lacks {len(missing)} of {len(keys)} keys"
                            f" that were acknowledged or read before, such as {missing[-1]}")
        for key, value in found.items():
            if key not in self._sent or value != _value_of(key):
                raise Violation(f"(a) {read} at node {node_id} has a wrong value of {key}")
        self.required.update(found)


class _Duty:
    """A call that a node must serve. The counters are the seconds for which it has been due."""

    def __init__(self, name, call, is_repeated=False):
        self.name, self.call, self.is_repeated = name, call, is_repeated
        self.served_round = None
        self.due = self.due_while_ready = 0
        self.refusal = "no reply"


class _Node:
    def __init__(self, oracle, node_id):
        self.id = node_id
        self.is_ready = None
        self.unchanged = 0  # Seconds since is_ready changed.
        self.reason = ""
        self.duties = [
            _Duty("read of 100 B", lambda: oracle.get(node_id, SMALL), is_repeated=True),
            _Duty("range", lambda: oracle.range(node_id, SMALL), is_repeated=True),
            _Duty("read of 100 KB", lambda: oracle.get(node_id, LARGE)),
            _Duty("write of 100 B", lambda: oracle.put(node_id, SMALL)),
            _Duty("write of 100 KB", lambda: oracle.put(node_id, LARGE))]


class _Trial:
    """Watches the nodes during one unchanged fault. When a node's readiness changes, a new round
    begins in which all calls are due again, because a new leader may serve less than the old."""

    def __init__(self, oracle, hold, needed):
        self._oracle, self._hold, self._needed = oracle, hold, needed
        self._nodes = [_Node(oracle, node_id) for node_id in oracle.cluster.nodes]
        self._round = 0
        self._elapsed = 0

    async def run(self):
        tasks = [asyncio.create_task(work) for work in (
            self._decide(), *map(self._poll, self._nodes),
            *(self._demand(duty) for node in self._nodes for duty in node.duties))]
        try:
            done, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
            errors = [task.exception() for task in tasks if task in done and task.exception()]
            if errors:
                raise errors[0]
        except Violation as violation:
            raise Violation(f"{violation}\n{self._describe()}") from None
        return [node.id for node in self._nodes if node.is_ready]

    def _due(self, node):
        return [duty for duty in node.duties if duty.served_round != self._round]

    async def _demand(self, duty):
        while True:
            began = self._round
            if duty.is_repeated or duty.served_round != began:
                try:
                    await duty.call()
                    duty.served_round, duty.due, duty.due_while_ready = began, 0, 0
                except Refused as error:
                    duty.refusal = str(error)
            await asyncio.sleep(RETRY)

    async def _poll(self, node):
        stopwatch = Stopwatch()
        while True:
            try:
                await self._oracle.call(node.id, "/readyz", timeout=UNREADY)
                is_ready = True
            except Refused as error:
                is_ready, node.reason = False, str(error)
            if is_ready != node.is_ready:
                self._round += node.is_ready is not None and self._elapsed < WINDOW
                node.is_ready, node.unchanged = is_ready, 0
            lap = stopwatch.lap()
            for duty in node.duties:
                is_owed = is_ready and duty in self._due(node)
                duty.due_while_ready = duty.due_while_ready + lap if is_owed else 0
                if duty.due_while_ready >= WINDOW:
                    raise Violation(f"(b) node {node.id} was ready for {WINDOW} s, but served no "
                                    f"{duty.name}")
            await asyncio.sleep(POLL)

    async def _decide(self):
        stopwatch = Stopwatch()
        while True:
            await asyncio.sleep(POLL / 4)
            lap = stopwatch.lap()
            self._round += self._elapsed < self._hold <= self._elapsed + lap
            self._elapsed += lap
            for node in self._nodes:
                node.unchanged += lap
                for duty in self._due(node):
                    duty.due += lap
            if self._elapsed >= self._hold and await self._is_over():
                return

    async def _is_over(self):
        serving = [node for node in self._nodes if not self._due(node)]
        if sum(bool(node.is_ready) for node in serving) < self._needed:
            if self._elapsed >= self._hold + PATIENCE or not self._oracle.cluster.running():
                rule = "(e) not all nodes" if self._needed == len(self._nodes) else "(d) no nodes"
                raise Violation(f"{rule} become ready and serve")
            return False
        if not all(node in serving or self._owes_nothing(node) for node in self._nodes):
            return False
        if serving or await asyncio.to_thread(self._oracle.status_fails):
            return all(node.is_ready is not None for node in self._nodes)
        if all(any(duty.due >= WINDOW for duty in node.duties) for node in self._nodes):
            raise Violation(f"(c) no node has served all calls for {WINDOW} s, but `cairn status` "
                            "succeeds")
        for _ in range(10):  # Each status costs a process.
            await asyncio.sleep(POLL)
            for duty in (duty for node in self._nodes for duty in self._due(node)):
                duty.due += POLL
        return False

    def _owes_nothing(self, node):
        if not self._oracle.cluster[node.id].running:
            return True
        keeps_changing = self._elapsed >= self._hold + WINDOW
        return node.is_ready is False and (node.unchanged >= UNREADY or keeps_changing)

    def _describe(self):
        lines = []
        for node in self._nodes:
            state = {True: "ready", False: f"not ready ({node.reason})", None: "not polled yet"}
            lines.append(f"node {node.id}, for {node.unchanged:.0f} s: {state[node.is_ready]}")
            lines += [f"    no {duty.name} for {duty.due:.0f} s: {duty.refusal}"
                      for duty in self._due(node) if duty.due >= UNREADY]
        return "\n".join(lines)
