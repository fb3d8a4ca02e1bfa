"""The HTTP port behaves alike over HTTP/1.1 and over HTTP/2, which curl chooses under TLS."""

import json
import subprocess

from harness.case import ProcessTest
from process.tokens_test import WithTokens
from harness.tools import require


class Http2(WithTokens, ProcessTest):
    def command(self, path, who, *options):
        token = ["--header", f"Authorization: bearer {self.tokens[who]}"] if who else []
        return [require("curl"), "--silent", "--show-error", "--noproxy", "*", "--max-time", "60",
                "--cacert", self.cluster.directory / "http.pem", *token, *options,
                f"https://127.0.0.1:{self.cluster.http_port(1)}{path}"]

    def curl(self, path, who=None, *options):
        """Version, status, headers without those of the transport, and body."""
        done = subprocess.run(self.command(path, who, "--include", *options),
                              capture_output=True, check=True)
        head, body = done.stdout.split(b"\r\n\r\n", 1)
        first, *lines = head.decode().split("\r\n")
        headers = {name.lower(): value for name, value in (line.split(": ", 1) for line in lines)}
        for name in ("date", "connection", "keep-alive"):
            headers.pop(name, None)
        return first.split()[0], int(first.split()[1]), headers, body

    def test_the_documented_curl_prints_the_status(self):
        version, status, _, body = self.curl("/status", "admin")
        self.assertEqual((version, status), ("HTTP/2", 200))
        self.assertEqual(json.loads(body)["id"], 1)

    def test_both_versions_give_the_same_status_headers_and_body(self):
        self.cluster.put("billing/1", "2")
        page = f"Origin: https://127.0.0.1:{self.cluster.http_port(1)}"
        for wanted, path, who, *options in (
                (200, "/", None),
                (200, "/livez", None, "--header", "Host: balancer.example"),
                (200, "/main.js", None, "--head"),
                (200, "/cluster", "admin", "--header", page),
                (200, "/block?slot=0", "admin"),
                (204, "/keys", None, "--request", "OPTIONS", "--header", page),
                (400, "/put?key=a&revison=1", "admin", "--data", "x"),
                (401, "/keys", None, "--header", page),
                (403, "/keys", "billing"),
                (403, "/events", "billing"),
                (403, "/cluster", "admin", "--header", "Host: foreign.example"),
                (403, "/cluster", "admin", "--header", "Origin: https://foreign.example"),
                (404, "/nothing", "admin"),
                (405, "/put", "admin"),
                (412, "/put?key=billing/1", "admin", "-d", "x", "--header", "If-None-Match: *")):
            with self.subTest(path=path, options=options):
                old = self.curl(path, who, "--http1.1", *options)
                new = self.curl(path, who, *options)
                self.assertEqual((old[:2], new[0]), (("HTTP/1.1", wanted), "HTTP/2"))
                self.assertEqual(new[1:], old[1:])
                self.assertEqual(new[2]["x-content-type-options"], "nosniff")
                self.assertEqual("access-control-allow-origin" in new[2], page in options)
        self.assertIn(b"\ncairn_ready ", self.curl("/metrics")[3])

    def test_the_largest_values_are_written_and_read_page_by_page(self):
        file = self.cluster.directory / "value"
        file.write_text("v" * 2**20)
        keys = [f"billing/{number}" for number in range(3)]
        for key in keys:
            reply = self.curl(f"/put?key={key}", "billing", "--data-binary", f"@{file}")
            self.assertEqual(reply[:2], ("HTTP/2", 200))
        for key, following in zip(keys, [*keys[1:], None]):
            page = json.loads(self.curl(f"/keys?prefix=billing/&from={key}", "billing")[3])
            self.assertEqual({e["key"]: e["value"] for e in page["entries"]}, {key: "v" * 2**20})
            self.assertEqual(page["next"], following)
        beyond = json.loads(self.curl("/keys?prefix=billing/&from=z", "admin")[3])
        self.assertEqual((beyond["entries"], beyond["next"]), ([], None))
        file.write_text("v" * ((1552 << 10) + 1))
        self.assertEqual(self.curl("/put?key=a", "admin", "--data-binary", f"@{file}")[1], 400)

    def test_events_are_streamed_until_the_clients_are_reloaded(self):
        with subprocess.Popen(self.command("/events", "admin", "--no-buffer", "--include"),
                              stdout=subprocess.PIPE, text=True) as viewer:
            self.addCleanup(viewer.kill)
            self.assertEqual(viewer.stdout.readline().split(), ["HTTP/2", "200"])
            event = next(line for line in viewer.stdout if line.startswith("data: "))
            self.assertEqual(list(json.loads(event[6:])),
                             ["node", "blocks", "trace", "log", "undecided", "earlier"])
            self.assertEqual(self.cluster.cairn("keys", "reload").code, 0)
            viewer.stdout.read()
        self.assertEqual(viewer.returncode, 0)
