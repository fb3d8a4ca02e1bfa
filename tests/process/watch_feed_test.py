"""Thousands of watches join and leave the etcd port's feed, and get exactly a model's events."""

import bisect
import concurrent.futures
import random
import threading
import urllib.request

from harness.case import ProcessTest
from harness.cluster import PATIENCE, wait_until
from harness.etcd_port import EtcdPort, b64
from harness.grpc_connection import GrpcConnection, field, fields_of

KEYS = [f"k/{number:03}" for number in range(200)]
LARGE_KEYS = KEYS[-4:]
STREAMS, ROUNDS, WATCHES_PER_ROUND = 12, 60, 4
PROGRESS_ID = 2**64 - 1
NO_PUT, NO_DELETE = 0, 1


class Model:
    """Writes through one node, and keeps the encoded events of each revision."""

    def __init__(self, port):
        self.port = port
        self.revision = 1
        self.entries = {}  # By key: the encoded KeyValue, its creation and its version.
        self.changes = []  # The revision, the key, whether it is a delete, the event, the previous.

    def put(self, values):
        puts = [{"request_put": {"key": b64(key), "value": b64(value)}} for key, value in values]
        self._advance(self.port.call("kv/txn", {"success": puts}))
        for key, value in values:
            previous, created, version = self.entries.get(key, (None, self.revision, 0))
            entry = (field(1, key.encode()) + field(2, created) + field(3, self.revision)
                     + field(4, version + 1) + field(5, value.encode()))
            self.entries[key] = entry, created, version + 1
            self.changes.append((self.revision, key, False, field(2, entry), previous))

    def delete(self, first, end):
        keys = sorted(key for key in self.entries if first <= key < end)
        if keys:
            self._advance(
                self.port.call("kv/deleterange", {"key": b64(first), "range_end": b64(end)}))
        for key in keys:
            event = field(1, 1) + field(2, field(1, key.encode()) + field(3, self.revision))
            self.changes.append((self.revision, key, True, event, self.entries.pop(key)[0]))

    def _advance(self, response):
        self.revision += 1
        assert response.get("header", {}).get("revision") == str(self.revision), response

    def events(self, watch):
        """Returns the revision and the encoding of all events that the watch should get."""
        first = bisect.bisect(self.changes, (watch.after + 1,))
        return [(revision, event + (field(3, previous) if previous and watch.previous else b""))
                for revision, key, is_delete, event, previous in self.changes[first:]
                if watch.first <= key < watch.end
                and watch.omits != (NO_DELETE if is_delete else NO_PUT)]


class Watch:
    def __init__(self, dice, revision):
        index = dice.randrange(len(KEYS))
        self.first = KEYS[index]
        self.end = KEYS[min(index + dice.choice((0, 0, 1, 5, 20)), len(KEYS) - 1)] + "\0"
        self.start = dice.choice((0, 0, 0, dice.randint(1, revision), revision + 3))
        self.previous = dice.random() < 0.4
        self.omits = dice.choice((None, None, None, NO_PUT, NO_DELETE))
        self.after = None  # Known once the watch is created.
        self.events = []
        self.reports = []  # The revision of each progress report, and the events until then.
        self.is_canceled = False

    def request(self, watch_id):
        return field(1, field(1, self.first.encode()) + field(2, self.end.encode())
                     + field(3, self.start) + (b"" if self.omits is None else field(5, self.omits))
                     + field(6, int(self.previous)) + field(7, watch_id))


class Stream:
    """One connection with one Watch call. It reads only while `may_read` is set."""

    def __init__(self, port):
        self.connection = GrpcConnection(port)
        self.stream = self.connection.send("Watch", service="Watch", is_last=False)
        self.watches = {}
        self.progress = 0
        self.may_read = threading.Event()

    def send(self, *requests):
        self.connection.send_more(self.stream, *requests)

    def read(self, is_done):
        open_watches = set()
        for message in self.connection.messages(self.stream):
            self.may_read.wait(PATIENCE)
            fields = fields_of(message)
            (revision,), (watch_id,) = fields_of(fields[1][0])[3], fields[2]
            if watch_id == PROGRESS_ID:
                for watch in open_watches:
                    watch.reports.append((revision, len(watch.events)))
                self.progress = revision
                if is_done(revision):
                    return
                continue
            watch = self.watches[watch_id]
            if fields[3]:
                watch.after = watch.start - 1 if watch.start else revision
                open_watches.add(watch)
            assert watch in open_watches, "a message follows its watch's last one"
            watch.events += fields[11]
            if fields[4]:
                assert watch.is_canceled, f"the node has ended a watch: {message}"
                open_watches.remove(watch)
        raise AssertionError("the node has ended a stream")


class WatchFeed(ProcessTest):
    def test_watches_that_come_and_go_under_faults_get_exactly_the_events_of_a_model(self):
        cluster = self.make_cluster(3, etcd=True)
        cluster.form().lead(3)
        dice = random.Random(1)
        model = Model(EtcdPort(cluster, 1))
        streams = [Stream(cluster.etcd_port(1 + i % 2)) for i in range(STREAMS)]
        last = []
        faults = {10: lambda: cluster.kill(3), 20: lambda: cluster.start(3),
                  30: lambda: cluster.lead(3), 35: lambda: cluster.lead(2),
                  45: lambda: cluster.cairn("keys", "reload")}
        with concurrent.futures.ThreadPoolExecutor(STREAMS) as readers:
            reads = [readers.submit(stream.read, lambda revision: last and revision >= last[0])
                     for stream in streams]
            try:
                for number in range(ROUNDS):
                    faults.get(number, lambda: None)()
                    for stream in streams:
                        self.stir(stream, dice, model)
                        self.write(model, dice)
                for _ in range(4):  # Some watches start three revisions ahead.
                    model.put([(KEYS[0], "last")])
                last.append(model.revision)
                for node in (1, 2):
                    EtcdPort(cluster, node).call("kv/range", {"key": b64(KEYS[0])})
                for stream in streams:
                    stream.may_read.set()
                    stream.send(field(3, b""))
                for read in reads:
                    read.result(PATIENCE)
            finally:
                for stream in streams:
                    stream.may_read.set()
                    stream.connection.cancel(stream.stream)
                    stream.connection.close()
                cluster.stop()
        watches = [watch for stream in streams for watch in stream.watches.values()]
        self.assertGreater(sum(len(watch.events) for watch in watches), 10 * len(watches))
        for watch in watches:
            self.check(watch, model)

    def stir(self, stream, dice, model):
        """Creates and cancels watches, asks for progress, and stops or resumes reading."""
        requests = []
        for _ in range(WATCHES_PER_ROUND):
            watch_id = len(stream.watches) + 1
            stream.watches[watch_id] = Watch(dice, model.revision)
            requests.append(stream.watches[watch_id].request(watch_id))
        for watch_id in dice.sample(sorted(stream.watches), 2):
            stream.watches[watch_id].is_canceled = True
            requests.append(field(2, field(1, watch_id)))
        stream.send(*requests, *[field(3, b"")] * (dice.random() < 0.3))
        if dice.random() < 0.3:
            stream.may_read.set()
        elif dice.random() < 0.2:
            stream.may_read.clear()

    def write(self, model, dice):
        kind, value = dice.random(), str(model.revision)
        if kind < 0.02:  # With previous values, such a revision does not fit into one batch.
            model.put([(key, value * (300_000 // len(value))) for key in LARGE_KEYS])
        elif kind < 0.1:
            first = dice.randrange(len(KEYS))
            model.delete(KEYS[first], KEYS[min(first + 30, len(KEYS) - 1)] + "\0")
        else:
            model.put([(key, value * dice.choice((1, 1, 1, 500)))
                       for key in dice.sample(KEYS, dice.choice((1, 1, 2, 20)))])

    def check(self, watch, model):
        expected = model.events(watch)
        self.assertTrue(watch.events == [event for _, event in expected[:len(watch.events)]],
                        f"wrong events of {watch.first} after revision {watch.after}")
        revisions = [revision for revision, _ in expected]
        for revision, count in watch.reports:
            self.assertGreaterEqual(revision, watch.after)
            self.assertEqual(count, bisect.bisect(revisions, revision), "progress is wrong")
        if not watch.is_canceled:
            self.assertEqual(len(watch.events), len(expected))

    def test_the_metric_counts_each_watch_of_the_feed(self):
        cluster = self.make_cluster(1, etcd=True, http=True)
        cluster.form()
        connection = GrpcConnection(cluster.etcd_port(1))
        self.addCleanup(connection.close)
        connection.send("Watch", *[field(1, field(1, b"key"))] * 7, service="Watch")

        def metrics():
            with urllib.request.urlopen(f"http://127.0.0.1:{cluster.http_port(1)}/metrics") as page:
                return page.read().decode().splitlines()

        wait_until("the node counts the watches", lambda: "cairn_watches 7" in metrics())
