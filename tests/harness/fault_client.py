"""Makes each kind of call of etcd's API under a fault, and records what a client can observe. The
same client runs against real nodes, and as the command of a crash test.

    python3 -m harness.fault_client FILE BEGIN END outage
    python3 -m harness.fault_client FILE BEGIN END timeout CALL...

BEGIN and END are shell commands that start and heal the fault. The calls go to the first endpoint
in $ETCDCTL_ENDPOINTS. FILE gets a JSON object with the responses to each call. Each response names
its phase. A phase ends after a number of round trips, so it lasts longer if the node stalls.
"""

import base64
import contextlib
import http.client
import json
import os
import pathlib
import re
import subprocess
import sys
import threading
import time
import urllib.parse

from harness.cluster import PATIENCE, wait_until
from harness.etcd_port import b64
from harness.grpc_connection import field

NEEDS_LEADER = ", requiring a leader"
TRIGGER = "trigger"  # The crash test begins its outage at the read of this key.
PROBES = ("/health", "/health?serializable=true", "/livez", "/readyz", "/readyz?verbose",
          "/readyz/linearizable_read", "/readyz/serializable_read", "/version")
LEASE, RIVAL_LEASE = 1, 2
# A call that waits is answered after 5 s, which is well inside the second phase.
TICK, TICKS_AT_ONCE, TICKS_OF_A_WAIT = 0.1, 15, 60


def connect(endpoint):
    connection = http.client.HTTPConnection(urllib.parse.urlsplit(endpoint).netloc,
                                            timeout=2 * PATIENCE)
    connection.connect()
    return connection


def ask(endpoint, path, **request):
    """Repeats the call until it succeeds, and returns its response."""

    def attempt():
        with contextlib.closing(connect(endpoint)) as connection:
            connection.request("POST", f"/v3/{path}", json.dumps(request))
            response = connection.getresponse()
            return response.status == 200 and json.load(response)

    return wait_until(f"{path} succeeds", attempt)


def text_of(entry, name):
    return base64.b64decode(entry.get(name, "")).decode()


def summary(message):
    """Describes a response of the JSON gateway without its ids, revisions and sizes."""
    if "error" in message:
        error = message["error"] if isinstance(message["error"], dict) else message
        return f"code {error.get('code', error.get('grpc_code'))}, {error['message']}"
    message = message.get("result", message)
    entries = [each["kv"] for each in (message, *message.get("events", [])) if "kv" in each]
    for read in (message, *(op.get("response_range", {}) for op in message.get("responses", []))):
        entries += read.get("kvs", [])
    parts = [f"value {text_of(entry, 'value')}" for entry in entries]
    parts += [name for name in ("created", "canceled", "succeeded", "TTL") if name in message]
    if "dbSize" in message:
        parts += ["a leader" if "leader" in message else "leader 0", *message.get("errors", [])]
    return ", ".join(["ok", *parts])


class Recorder:
    """Runs calls at one endpoint, each in its own thread."""

    def __init__(self, endpoint):
        self.endpoint = endpoint
        self.phase = "before"
        self.responses = {}
        self.threads = {}

    def start(self, name, read_responses):
        def record():
            for response in read_responses():
                self.responses[name].append(f"{self.phase}: {response}")

        self.responses[name] = []
        self.threads[name] = threading.Thread(target=record, daemon=True)
        self.threads[name].start()

    def post(self, name, path, request):
        connection = connect(self.endpoint)
        headers = {"Grpc-Metadata-Hasleader": "true"} if name.endswith(NEEDS_LEADER) else {}
        connection.request("POST", f"/v3/{path}", json.dumps(request), headers)

        def read_responses():
            with contextlib.closing(connection), connection.getresponse() as response:
                for line in filter(bytes.strip, response):
                    yield f"HTTP {response.status}, {summary(json.loads(line))}"

        self.start(name, read_responses)

    def grpc(self, name, method, request):
        def read_responses():
            headers = ["content-type: application/grpc", "te: trailers", "grpc-timeout: 100S"]
            headers += ["hasleader: true"] * name.endswith(NEEDS_LEADER)
            done = subprocess.run(
                ["curl", "--silent", "--http2-prior-knowledge", "--noproxy", "*", "--data-binary",
                 "@-", "--dump-header", "/dev/stderr", *(f"-H{header}" for header in headers),
                 f"{self.endpoint}/{method}"],
                input=len(request).to_bytes(5, "big") + request, capture_output=True, check=False)
            status = re.findall(r"(?m)^grpc-(?:status|message): (.*)\r", done.stderr.decode())
            serving = ["serving"] * done.stdout.endswith(b"\0\2" + field(1, 1))
            yield "code " + ", ".join([*map(urllib.parse.unquote, status), *serving])

        self.start(name, read_responses)

    def probe(self, path):
        def read_responses():
            with contextlib.closing(connect(self.endpoint)) as connection:
                connection.request("GET", path)
                response = connection.getresponse()
                # The reason of a failed check counts the nodes, of which a crash test has one.
                body = re.sub(r" failed: .*", " failed", response.read().decode())
                yield f"HTTP {response.status}, {' '.join(body.split())}"

        self.start(path, read_responses)

    def run_phase(self, phase, ticks, is_over=lambda: False):
        """The phase lasts for that many round trips, or until `is_over`."""
        self.phase = phase
        for _ in range(ticks):
            if is_over():
                return
            time.sleep(TICK)
            ask(self.endpoint, "maintenance/status")

    def is_open(self, name):
        return self.threads[name].is_alive()

    def await_answers(self):
        """Separates the calls that are answered at once from those that wait."""
        self.run_phase("at once", TICKS_AT_ONCE)
        self.run_phase("after a wait", TICKS_OF_A_WAIT,
                       lambda: not any(map(self.is_open, self.threads)))

    def await_healing(self):
        """Waits until each open call has ended or, if it is a stream, has shown the last write."""

        def has_recovered(name):
            return not self.is_open(name) or "value healed" in "".join(self.responses[name])

        self.run_phase(self.phase, 3 * TICKS_OF_A_WAIT,
                       lambda: all(map(has_recovered, self.threads)))


def both_ways(calls):
    """Yields the name and the arguments of each call, without and with "require a leader"."""
    for name, arguments in calls.items():
        yield name, arguments
        yield name + NEEDS_LEADER, arguments


def prepare_write(endpoint, name):
    """Creates what the write needs, and returns its path and its request. Each write has its own
    key, which is its name, and its own lease."""
    kind, key, lease = name.removesuffix(NEEDS_LEADER), b64(name + "/"), lease_of(name)
    if kind != "grant":
        ask(endpoint, "lease/grant", ID=lease, TTL=600)
    if kind in ("delete", "unlock"):
        ask(endpoint, "kv/put", key=key, lease=lease)
    return {
        "put": ("kv/put", {"key": key}),
        "delete": ("kv/deleterange", {"key": key}),
        "txn": ("kv/txn", {"compare": [{"key": key, "target": "VERSION", "version": 0}],
                           "success": [{"request_put": {"key": key}}]}),
        "grant": ("lease/grant", {"ID": lease, "TTL": 600}),
        "revoke": ("lease/revoke", {"ID": lease}),
        "lock": ("lock/lock", {"name": key, "lease": lease}),
        "unlock": ("lock/unlock", {"key": key}),
        "campaign": ("election/campaign", {"name": key, "lease": lease}),
    }[kind]


WRITES = [name for name, _ in both_ways(dict.fromkeys(
    ("put", "delete", "txn", "grant", "revoke", "lock", "unlock", "campaign")))]


def lease_of(write):
    return 100 + WRITES.index(write)


def state_of(endpoint, write):
    keys = ask(endpoint, "kv/range", key=b64(write + "/"), range_end=b64(write + "0"))
    lease = ask(endpoint, "lease/timetolive", ID=lease_of(write))
    return keys.get("count"), "grantedTTL" in lease


@contextlib.contextmanager
def recording_effects(recorder, writes):
    """Adds to the responses of each write whether it has changed the store."""
    before = {name: state_of(recorder.endpoint, name) for name in writes}
    yield
    for name in writes:
        is_applied = state_of(recorder.endpoint, name) != before[name]
        recorder.responses[name].append("applied" if is_applied else "not applied")


def record_timeout(recorder, begin, end, names):
    writes = {name: prepare_write(recorder.endpoint, name) for name in names}
    with recording_effects(recorder, writes):
        begin()
        recorder.phase = "at once"
        for name, write in writes.items():
            recorder.post(name, *write)
        recorder.await_answers()
        recorder.phase = "after the healing"
        end()
        recorder.await_healing()


def open_streams(recorder):
    """Returns the key of the held lock, for which the open Lock calls wait."""
    endpoint = recorder.endpoint
    held = ask(endpoint, "lock/lock", name=b64("held"), lease=LEASE)["key"]
    streams = {"open watch": ("watch", {"create_request": {"key": b64("k")}}),
               "open observe": ("election/observe", {"name": b64("election")})}
    for name, stream in both_ways(streams):
        recorder.post(name, *stream)
        wait_until(f"the {name} is established", lambda name=name: recorder.responses[name])
    for lease, name in enumerate(("waiting lock", "waiting lock" + NEEDS_LEADER), RIVAL_LEASE):
        ask(endpoint, "lease/grant", ID=lease, TTL=600)
        recorder.post(name, "lock/lock", {"name": b64("held"), "lease": lease})
        wait_until(f"the {name} is queued", lambda lease=lease: "kvs" in ask(
            endpoint, "kv/range", key=b64(f"held/{lease:x}")))
    return held


def start_reads(recorder):
    key, serializable = {"key": b64("k")}, {"key": b64("k"), "serializable": True}
    for name, call in both_ways({
        "range": ("kv/range", key),
        "serializable range": ("kv/range", serializable),
        "txn that reads": ("kv/txn", {"success": [{"request_range": key}]}),
        "serializable txn": ("kv/txn", {"success": [{"request_range": serializable}]}),
        "compaction": ("kv/compaction", {"revision": 1}),
        "keep-alive": ("lease/keepalive", {"ID": LEASE}),
        "time to live": ("lease/timetolive", {"ID": LEASE}),
        "list of leases": ("lease/leases", {}),
        "new watch": ("watch", {"create_request": key}),
        "new watch of the past": ("watch", {"create_request": {**key, "start_revision": 2}}),
        "leader of an election": ("election/leader", {"name": b64("election")}),
        "status": ("maintenance/status", {}),
        "alarms": ("maintenance/alarm", {}),
        "hash": ("maintenance/hashkv", {}),
        "member list": ("cluster/member/list", {}),
        "linearizable member list": ("cluster/member/list", {"linearizable": True}),
        "auth status": ("auth/status", {}),
    }):
        recorder.post(name, *call)
    for name, call in both_ways({
        "gRPC range": ("etcdserverpb.KV/Range", field(1, b"k")),
        "gRPC put": ("etcdserverpb.KV/Put", field(1, b"other")),
        "gRPC health": ("grpc.health.v1.Health/Check", b""),
    }):
        recorder.grpc(name, *call)
    for path in PROBES:
        recorder.probe(path)


def record_outage(recorder, begin, end, other_endpoints):
    endpoint = recorder.endpoint
    ask(endpoint, "kv/put", key=b64("k"), value=b64("old"))
    ask(endpoint, "lease/grant", ID=LEASE, TTL=600)
    leader = ask(endpoint, "election/campaign", name=b64("election"), lease=LEASE)["leader"]
    writes = {name: prepare_write(endpoint, name) for name in WRITES}
    held = open_streams(recorder)
    with recording_effects(recorder, writes):
        recorder.phase = "at the cut"
        begin()
        # A real node answers this first call in one of two ways, so it is not recorded.
        Recorder(endpoint).post(TRIGGER, "kv/range", {"key": b64(TRIGGER)})
        ending = [name for name in recorder.threads if name.endswith(NEEDS_LEADER)]
        recorder.run_phase("at the cut", 3 * TICKS_OF_A_WAIT,
                           lambda: not any(map(recorder.is_open, ending)))
        if other_endpoints:
            ask(other_endpoints[0], "kv/put", key=b64("k"), value=b64("elsewhere"))
        recorder.phase = "at once"
        start_reads(recorder)
        for name, write in writes.items():
            recorder.post(name, *write)
        recorder.await_answers()
        recorder.phase = "after the healing"
        end()
        ask(endpoint, "kv/range", key=b64("k"))
        ask(endpoint, "kv/put", key=b64("k"), value=b64("healed"))
        ask(endpoint, "election/proclaim", leader=leader, value=b64("healed"))
        ask(endpoint, "lock/unlock", key=held)
        recorder.await_healing()


def main(file, begin, end, fault, *writes):
    endpoint, *others = os.environ["ETCDCTL_ENDPOINTS"].split(",")
    recorder = Recorder(endpoint)
    commands = [lambda command=command: subprocess.run(command, shell=True, check=True)
                for command in (begin, end)]
    if fault == "outage":
        record_outage(recorder, *commands, others)
    else:
        record_timeout(recorder, *commands, writes)
    pathlib.Path(file).write_text(json.dumps(recorder.responses, indent=1))


if __name__ == "__main__":
    main(*sys.argv[1:])
