"""The port of `cairn dev` reaches all nodes through a tunnel, and serves no other web page.
tests/acceptance/browser/page_tunnel.py checks the same in a browser."""

import base64
import http.client
import json

from harness.case import ProcessTest
from harness.cluster import PATIENCE, run_cairn, wait_until
from harness.ports import Ports
from harness.slow_net import Proxy
from process.health_test import ask


class Channel:
    """The relay of `cairn dev`, used as its page does."""

    def __init__(self, port):
        self.port, self.calls = port, 0
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE)
        self.connection.request("POST", "/relay")
        reply = self.connection.getresponse()
        assert reply.status == 200, reply.read()
        self.events = (json.loads(line[6:]) for line in reply if line.strip())
        self.id = next(self.events)

    def close(self):
        self.connection.close()

    def send(self, node, line, body=b"", headers=""):
        """Returns the status and the text with which the relay answers."""
        self.calls += 1
        head = f"{line} HTTP/1.0\r\n{headers}Content-Length: {len(body)}\r\n\r\n"
        return ask(self.port, f"/relay?channel={self.id}&call={self.calls}&node={node}", "POST",
                   head.encode() + body, {"Origin": f"http://127.0.0.1:{self.port}"})

    def ask(self, *request, **options):
        """Returns the node's status and body, or None if it has sent nothing."""
        assert self.send(*request, **options)[0] == 200
        reply = b""
        for event in (each for each in self.events if each["call"] == self.calls):
            if "base64" not in event:
                break
            reply += base64.b64decode(event["base64"])
        return (int(reply.split()[1]), reply.split(b"\r\n\r\n", 1)[1]) if reply else None


class DevTunnel(ProcessTest):
    def start(self, cluster):
        done = run_cairn("dev", str(cluster.directory), "--background", "--json")
        self.addCleanup(cluster.cairn, "dev", "stop")
        self.assertEqual(done.code, 0, done)
        self.page = int(done.json["page"].rstrip("/").rsplit(":", 1)[1])
        ports = Ports(1)
        self.addCleanup(ports.release)
        self.tunnel = ports[0]
        Proxy(cluster, {self.tunnel: self.page})
        return cluster

    def channel(self):
        channel = Channel(self.tunnel)
        self.addCleanup(channel.close)
        return channel

    def test_one_port_reaches_all_nodes_while_node_1_is_down(self):
        cluster = self.start(self.make_cluster(3, http=True))
        channel = self.channel()
        value = bytes(range(256)) * 4096
        status, body = channel.ask(2, "POST /put?key=big", value)
        self.assertEqual((status, cluster.get("big")), (200, value))
        self.assertIn(value, channel.ask(2, f"GET /block?slot={json.loads(body)['slot']}")[1])
        self.assertEqual(ask(self.tunnel, "/kill?node=1", "POST")[0], 200)
        self.assertIsNone(channel.ask(1, "GET /status"))
        for node in (2, 3):
            self.assertEqual(json.loads(channel.ask(node, "GET /status")[1])["id"], node)

    def test_other_pages_and_foreign_names_are_refused(self):
        cluster = self.start(self.make_cluster(1, http=True))
        paths = [("GET", "/"), ("GET", "/disk?node=1"), ("POST", "/kill?node=1"),
                 ("POST", "/relay"), ("OPTIONS", "/relay"), ("POST", "/metrics"),
                 ("POST", f"/relay?channel={self.channel().id}&call=1&node=1")]
        for port, other in ((self.tunnel, self.page), (self.page, self.tunnel)):
            for name in ("127.0.0.1", "LocalHost", "[::1]"):
                own = {"Host": f"{name}:{port}", "Origin": f"http://{name}:{port}"}
                self.assertEqual(ask(port, "/cluster", headers=own)[0], 200, own)
            # At the other end of a tunnel, any application may have the port number of a node.
            origins = ["null", "http://other.example", f"http://127.0.0.1:{other}",
                       f"http://127.0.0.1:{cluster.http_port(1)}", f"https://127.0.0.1:{port}"]
            rebound = [{"Host": f"{name}:{port}", **origin}
                       for name in ("other.example", "localhost.other.example")
                       for origin in ({}, {"Origin": f"http://{name}:{port}"})]
            for headers in [{"Origin": origin} for origin in origins] + rebound:
                for method, path in paths:
                    status, text = ask(port, path, method, headers=headers)
                    self.assertEqual(status, 403, (path, headers))
                    self.assertNotIn("http_urls", text)
        self.assertEqual(ask(cluster.http_port(1), "/livez")[0], 200)

    def test_bad_calls_are_refused_and_open_calls_are_bounded(self):
        self.start(self.make_cluster(1, http=True))
        channel, other = self.channel(), self.channel()
        for node in (0, 2, "x", 2**32 + 1):
            self.assertEqual(channel.send(node, "GET /status")[0], 400, node)
        for query in ("channel=1&call=1&node=1", f"channel={channel.id}&call=x&node=1"):
            self.assertEqual(ask(self.tunnel, f"/relay?{query}", "POST")[0], 400, query)

        def hold(call):
            path = f"/relay?channel={channel.id}&call={call}&node=1"
            return ask(self.page, path, "POST", b"")[0]  # The node waits for a request.

        self.assertEqual([hold(call) for call in range(257)], [200] * 256 + [400])
        self.assertEqual(ask(self.page, f"/relay?channel={channel.id}&call=0", "POST")[0], 200)
        self.assertEqual([hold(1), hold(256), hold(257)], [400, 200, 400])
        channel.close()
        wait_until("the channel's calls have ended", lambda: other.send(1, "GET /livez")[0] == 200)

    def test_with_keys_the_node_checks_the_token(self):
        cluster = self.make_cluster(1, http=True)
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        made = cluster.cairn("keys", "token", "--json").json
        with cluster.config.open("a") as file:  # The admin's table is the last one.
            file.write(f'token_sha256 = "{made["token_sha256"]}"\n')
        self.start(cluster)
        channel = self.channel()
        self.assertEqual(channel.ask(1, "GET /keys")[0], 401)
        token = f"Authorization: Bearer {made['token']}\r\n"
        self.assertEqual(channel.ask(1, "GET /keys", headers=token)[0], 200)
        self.assertEqual(ask(self.tunnel, "/kill?node=1", "POST")[0], 401)
