"""The page of a cluster with keys. page.py runs this test."""

import unittest

from harness.cluster import Cluster
from harness.ports import Ports
from webdriver import Browser


class PageOfAClusterWithKeys(unittest.TestCase):
    def test_the_token_is_asked_for_once(self):
        cluster = Cluster(3, http=True)
        self.addCleanup(cluster.close)
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        made = cluster.cairn("keys", "token", "--json").json
        with cluster.config.open("a") as file:
            # The admin's table is the last one.
            file.write(f'token_sha256 = "{made["token_sha256"]}"\n')
        cluster.form()
        cluster.put("color", "green")
        ports = Ports(1)
        self.addCleanup(ports.release)
        with Browser(ports[0]) as browser:
            browser.open(f"http://127.0.0.1:{cluster.http_port(1)}/")
            for token, reply in (("wrong", "No client has this token"), (made["token"], "")):
                browser.wait("it asks", "return document.querySelector('#token').open")
                browser.type("#secret", token + "\ue007")
                browser.wait(
                    "it goes on",
                    "return document.querySelector('#token').innerText.includes(arguments[0])",
                    reply)
            up = "return /all 3 nodes are up/.test(document.querySelector('#situation').innerText)"
            browser.wait("all nodes tell of themselves", up)
            browser.wait("the chain is there",
                         "return document.querySelectorAll('#blocks li').length > 1")
            browser.open(f"http://127.0.0.1:{cluster.http_port(1)}/")
            browser.wait("it remembers the token", up)
            self.assertFalse(browser.run("return document.querySelector('#token').open"))
