"""What people send over HTTP is done as it is meant, or refused."""

import json
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from harness.case import ProcessTest, SharedClusterTest
from process.health_test import ask
from harness.tools import require

PAGE = pathlib.Path(__file__).resolve().parents[2] / "src/node/ports/http/page"


class HttpInput(SharedClusterTest):
    size = 1
    options = {"http": True}

    def post(self, path, body=b"new", headers=None):
        return ask(self.cluster.http_port(1), path, "POST", body, headers)

    def test_a_condition_in_a_header_is_kept_or_refused(self):
        absent, present = {"If-None-Match": "*"}, {"If-Match": "*"}
        self.assertEqual(self.post("/put?key=a", headers=present)[0], 412)
        self.assertEqual(self.post("/put?key=a", b"old", absent)[0], 200)
        self.assertEqual(self.post("/put?key=a", headers=absent)[0], 412)
        self.assertEqual(self.post("/del?key=a", b"", absent)[0], 412)
        for headers in ({"If-Match": '"7"'}, {"If-Non-Match": "*"}):
            status, text = self.post("/put?key=a", headers=headers)
            self.assertEqual(status, 400)
            self.assertIn("revision=N", text)
        self.assertEqual(self.cluster.get("a"), b"old")
        self.assertEqual(self.post("/put?key=a", headers=present)[0], 200)

    def test_conditions_on_dates_and_ranges_are_ignored(self):
        for name in ("If-Modified-Since", "If-Unmodified-Since", "If-Range"):
            headers = {name: "Sat, 01 Jan 2000 00:00:00 GMT"}
            self.assertEqual(self.post("/put?key=d", name.encode(), headers)[0], 200)
            self.assertEqual(self.cluster.get("d"), name.encode())
            absent = {**headers, "If-None-Match": "*"}
            self.assertEqual(self.post("/put?key=d", headers=absent)[0], 412)
            self.assertEqual(self.post("/del?key=d", b"", headers)[0], 200)

    def test_a_mistyped_parameter_is_refused_and_nothing_is_written(self):
        self.cluster.put("b", "old")
        for path, body, words in (
                ("/put?key=b&revison=0", b"new", "did you mean revision"),
                ("/put?key=b&value=new", b"", "no parameter"),
                ("/put?key=b&key=c", b"new", "more than once"),
                ("/del?key=b&Revision=1", b"", "did you mean revision"),
                ("/del?key=b", b"revision=1", "value"),
                ("/fault?do=slowDisk&millis=5", b"", "no parameter")):
            status, text = self.post(path, body)
            self.assertEqual(status, 400, path)
            self.assertIn(words, text)
        self.assertEqual(self.cluster.get("b"), b"old")
        self.assertEqual(ask(self.cluster.http_port(1), "/keys?prefix=b&nocache=17")[0], 200)

    def test_a_query_has_as_many_parameters_as_fit_into_the_head(self):
        self.cluster.put("last", "found")
        port = self.cluster.http_port(1)
        for filler in ("&" * 15_000, "a=1&" * 3000, "".join(f"{n}&" for n in range(3000))):
            status, text = ask(port, f"/history?{filler}key=last")
            self.assertEqual((status, "found" in text), (200, True), text)
        status, text = self.post("/put?" + "key=c&" * 200)
        self.assertEqual((status, "more than once" in text), (400, True), text)


class Proxy(ProcessTest):
    def test_the_page_is_served_under_the_urls_of_its_proxies(self):
        cluster = self.make_cluster(1, http=True)
        text = cluster.file_text()
        for wrong in ('"https://a"', '["a"]', '["https://"]', '["http://a:x"]', '["http://a/?b"]',
                      '["http://a b"]', '[""]', "[1]"):
            cluster.config.write_text(f"{text}http_urls = {wrong}\n")
            done = cluster.cairn("status")
            self.assertEqual(done.code, 2, done)
            self.assertIn("write http_urls = [", done.err)
        cluster.config.write_text(
            text + 'http_urls = ["HTTPS://Cairn.example:443/One/", "http://[::1]:81"]\n')
        port = cluster.form().http_port(1)
        page = {"Origin": "https://cairn.example"}
        self.assertEqual(ask(port, "/main.js", headers=page)[0], 200)
        status, text = ask(port, "/cluster", headers={**page, "Host": "cairn.example"})
        self.assertEqual(status, 200)
        self.assertEqual(json.loads(text)["nodes"][0]["proxy_urls"],
                         ["https://cairn.example/One", "http://[::1]:81"])
        status, text = ask(port, "/main.js", headers={"Origin": "http://cairn.example"})
        self.assertEqual(status, 403)
        self.assertIn("http_urls", text)


class PageLines(unittest.TestCase):
    def test_line_ends_come_back_as_they_were_or_the_text_is_not_offered(self):
        with tempfile.TemporaryDirectory() as folder:
            shutil.copy(PAGE / "lines.js", f"{folder}/lines.mjs")
            script = r"""import { detectLineEnds, restoreLineEnds } from './lines.mjs';
                const box = (text) => text.replace(/\r\n?/g, '\n');
                console.log(JSON.stringify(JSON.parse(process.argv[1]).map((text) =>
                  detectLineEnds(text) === 'mixed' ? null
                    : restoreLineEnds(box(text), detectLineEnds(text) === 'crlf'))));"""
            kept = ["", "a\nb\n", "a\r\n\r\nb\r\n"]
            mixed = ["a\r\nb\n", "a\rb", "a\r\r\n"]
            done = subprocess.run(
                [require("node"), "--input-type=module", "-e", script, json.dumps(kept + mixed)],
                cwd=folder, capture_output=True, check=True, timeout=60)
        self.assertEqual(json.loads(done.stdout), kept + [None] * len(mixed))
