"""A node's HTTP port: for machines that watch, and for strangers who mean no good."""

import contextlib
import json
import pathlib
import re
import signal
import socket
import urllib.error
import urllib.request

from harness.case import ProcessTest
from harness.cluster import wait_until
from harness.tools import require_permitted

MONITORING = pathlib.Path(__file__).resolve().parents[2] / "data" / "monitoring"
SLOW_CONNECTIONS = 600


class Http(ProcessTest):
    def setUp(self):
        self.cluster = self.make_cluster(3, http=True)
        self.open_manager("notify")
        variables = [f"NOTIFY_SOCKET={self.cluster.directory}/notify", "WATCHDOG_USEC=300000"]
        self.cluster.form(lambda n: ["env", "CAIRN_LOG=json", *(variables if n.id == 1 else [])])

    def open_manager(self, name):
        """Opens a new socket. A queue holds few datagrams, so two nodes must not share one."""
        self.manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.addCleanup(self.manager.close)
        self.manager.bind(str(self.cluster.directory / name))
        self.manager.settimeout(60)

    def ask(self, path, node=1, data=None):
        """Status and text."""
        url = f"http://127.0.0.1:{self.cluster.http_port(node)}{path}"
        try:
            with urllib.request.urlopen(url, data, timeout=60) as reply:
                return reply.status, reply.read().decode()
        except urllib.error.HTTPError as error:
            with error:
                return error.code, error.read().decode()

    def told(self, wanted):
        """Waits until the service manager has been told that."""
        wait_until(f"it is told {wanted}", lambda: self.manager.recv(4096).decode().startswith(wanted))

    def test_machines_learn_how_the_node_is(self):
        self.assertEqual(self.ask("/livez"), (200, "ok\n"))
        wait_until("the node is ready", lambda: self.ask("/readyz")[0] == 200)
        self.told("READY=1")
        self.told("WATCHDOG=1")

        self.assertEqual(self.ask("/put?key=a", data=b"1", node=2)[0], 200)
        self.assertEqual(self.cluster.get("a"), b"1")
        metrics = self.ask("/metrics")[1]
        known = set(re.findall(r"^# TYPE (\w+)", metrics, re.M))
        for file in ("dashboard.json", "alerts.yaml"):
            text = (MONITORING / file).read_text("utf-8")
            named = set(re.findall(r"\b(?:cairn|process)_[a-z_]+", text))
            self.assertGreater(len(named), 5)
            missing = {n for n in named if re.sub("_(bucket|sum|count)$", "", n) not in known}
            self.assertEqual(missing, set(), f"{file} names metrics that no node has")

        def measured(*samples):
            text = self.ask("/metrics")[1]
            return all(re.search(f"^{re.escape(s)} (?!0$)", text, re.M) for s in samples)

        wait_until("links are measured", lambda: measured(
            'cairn_peer_round_trip_seconds{peer="2"}', 'cairn_connections{port="peer"}',
            'cairn_received_bytes_total{port="client"}', 'cairn_sent_bytes_total{port="peer"}'))

        self.cluster.kill(2, 3)
        wait_until("it is not ready", lambda: "2 are needed" in self.ask("/readyz")[1])
        self.assertEqual(self.ask("/readyz")[0], 503)
        self.assertEqual(self.ask("/livez")[0], 200, "a node without a majority lives")
        self.told("STATUS=not ready: no majority")
        self.cluster[1].signal(signal.SIGTERM)
        self.told("STOPPING=1")
        self.cluster[1].wait_exit()
        for line in self.cluster[1].log().splitlines():
            self.assertEqual(json.loads(line)["node"], 1)

    def test_a_busy_service_manager_is_told_again(self):
        self.cluster.kill()
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as other:
            other.setblocking(False)
            self.manager.setblocking(False)
            with contextlib.suppress(BlockingIOError):
                while True:
                    self.manager.recv(4096)
            with contextlib.suppress(BlockingIOError):
                while True:
                    other.sendto(b"", self.manager.getsockname())
        self.manager.settimeout(60)
        self.cluster[1].start(["env", f"NOTIFY_SOCKET={self.manager.getsockname()}"])
        self.cluster[1].says("no majority")
        self.cluster.status()  # The turn in which it first tried is over.
        self.told("STATUS=not ready: no majority")

    def test_the_service_manager_learns_why_a_new_node_waits(self):
        self.open_manager("notify4")
        self.cluster.enlist(4).start(["env", f"NOTIFY_SOCKET={self.manager.getsockname()}"])
        self.told("STATUS=not ready: waiting to join")

    def test_the_watchdog_is_fed_while_a_start_says_nothing(self):
        self.cluster.enlist(4)
        self.cluster.kill()
        self.open_manager("notify4")
        self.cluster[4].start(["env", f"NOTIFY_SOCKET={self.manager.getsockname()}", "WATCHDOG_USEC=30000"])
        self.cluster[4].says("waiting to join")
        # Skip all that the queue can hold from before that line.
        for _ in range(int(pathlib.Path("/proc/sys/net/unix/max_dgram_qlen").read_text()) + 1):
            self.manager.recv(4096)
        wait_until("signs of life follow each other",
                   lambda: {self.manager.recv(4096) for _ in range(5)} == {b"WATCHDOG=1"})

    def test_the_service_manager_learns_how_a_reload_has_ended(self):
        answer = self.cluster.directory / "answer"
        self.cluster.kill(2)
        self.cluster[2].start(["env", f"CAIRN_RELOAD_ANSWER={answer}"])
        self.cluster[2].says("listens on")
        text = self.cluster.config.read_text("utf-8")
        for added, expected in (("nonsense\n", "failed\n"), ("", "ok\n")):
            answer.write_text("")
            self.cluster.config.write_text(text + added, "utf-8")
            self.cluster[2].signal(signal.SIGHUP)
            self.assertEqual(wait_until("it answers", answer.read_text), expected)

    def test_slow_connections_block_no_request_and_the_loop_reads_none_of_them(self):
        node, calls = self.cluster[1], self.cluster.directory / "strace"
        node.stop()
        node.start(wrap=[*require_permitted("strace", "-D"), "-f", "--seccomp-bpf", "-o", calls,
                         "-e", "trace=read,readv,recvfrom,recvmsg"])
        node.says("listens on")
        address = ("127.0.0.1", self.cluster.http_port(1))
        slow = [socket.create_connection(address) for _ in range(SLOW_CONNECTIONS)]
        for number, connection in enumerate(slow):
            self.addCleanup(connection.close)
            head = [b"GET /", b"GET / HTTP/1.1\r\nX: ", b"POST /put?key=a HTTP/1.1\r\nHost: a\r\n"
                    b"Content-Length: 900000\r\n\r\nbegin"][number % 3]
            try:
                connection.sendall(head)
            except OSError:
                pass  # it had to make room for another one
        self.assertEqual(self.ask("/livez"), (200, "ok\n"))
        self.cluster.put("b", "2", "--node", "1")
        wait_until("the node is ready", lambda: self.ask("/readyz")[0] == 200)
        readers = set(re.findall(r'(?m)^(\d+) .*"(?:GET|POST) /', calls.read_text("utf-8")))
        self.assertTrue(readers)
        # The loop runs on the main thread, whose id is the process id.
        self.assertNotIn(str(node.process.pid), readers)
