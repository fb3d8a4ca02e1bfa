"""Calls to a node's etcd port, as JSON and through etcdctl."""

import base64
import http.client
import json
import os
import subprocess

from harness.cluster import PATIENCE
from harness.tools import require


def b64(text):
    return base64.b64encode(text.encode()).decode()


class EtcdPort:
    def __init__(self, cluster, node, **headers):
        self.port = cluster.etcd_port(node)
        self.headers = headers

    def call(self, path, request=None):
        """Returns the first JSON document of the response. Without a request, it sends a GET."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE)
        try:
            if request is None:
                connection.request("GET", path)
            else:
                connection.request("POST", "/v3/" + path, json.dumps(request), self.headers)
            return json.loads(connection.getresponse().readline())
        finally:
            connection.close()

    def ctl(self, *words):
        return subprocess.run(
            [require("etcdctl"), "--endpoints", f"127.0.0.1:{self.port}", "--dial-timeout=60s",
             "--command-timeout=60s", *words],
            env={**os.environ, "ETCDCTL_API": "3"}, capture_output=True, text=True, timeout=120,
            check=False)
