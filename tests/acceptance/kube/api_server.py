"""A real kube-apiserver on loopback, and clients of it."""

import http.client
import json
import re
import secrets
import ssl
import subprocess
import threading
import time

from harness.cluster import die_with_the_tests, wait_until
from harness.ports import Ports

DEFAULT = "/api/v1/namespaces/default"
# Seconds: a start takes a minute on a busy machine.
PATIENCE = 180
BROKEN = (OSError, http.client.HTTPException)


def config_map(name, value="value"):
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": name},
        "data": {"key": value},
    }


def versions(objects):
    """Name -> resource version."""
    return {each["metadata"]["name"]: each["metadata"]["resourceVersion"] for each in objects}


class ApiServer:
    def __init__(self, programs, folder):
        self._programs, self._folder, self._ports = programs, folder, Ports(1)
        self._token = secrets.token_hex(16)
        self._authority = folder / "apiserver.crt"
        self._process = None
        self.log = folder / "apiserver.log"
        folder.mkdir()
        (folder / "tokens.csv").write_text(f"{self._token},admin,1,system:masters\n")
        subprocess.run(
            ["openssl", "genrsa", "-out", folder / "accounts.key", "2048"],
            check=True,
            capture_output=True,
        )

    def start(self, store, *flags):
        with open(self.log, "wb") as log:
            self._process = subprocess.Popen(
                [
                    self._programs["kube-apiserver"],
                    *store.flags(),
                    "--bind-address=127.0.0.1",
                    "--advertise-address=127.0.0.1",
                    f"--secure-port={self._ports[0]}",
                    "--permit-address-sharing",
                    "--endpoint-reconciler-type=none",
                    "--cert-dir=.",
                    "--token-auth-file=tokens.csv",
                    "--authorization-mode=RBAC",
                    "--service-cluster-ip-range=10.0.0.0/24",
                    "--service-account-issuer=https://127.0.0.1",
                    "--service-account-key-file=accounts.key",
                    "--service-account-signing-key-file=accounts.key",
                    *flags,
                ],
                cwd=self._folder,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                preexec_fn=die_with_the_tests,
            )
        self.until("kube-apiserver is ready", lambda: self.ask("GET", "/readyz")[0] == 200)
        self.until("it has its namespace", lambda: self.ask("GET", DEFAULT)[0] == 200)

    def until(self, what, holds):
        """As wait_until; a broken connection counts as "not yet"."""

        def tried():
            assert (
                self._process.poll() is None
            ), f"kube-apiserver has ended: {self.log.read_text()[-2000:]}"
            try:
                return holds() or time.sleep(0.2)
            except BROKEN:
                return time.sleep(0.2)

        return wait_until(what, tried, PATIENCE)

    def kill(self):
        if self._process:
            self._process.kill()
            self._process.wait()

    def close(self):
        self.kill()
        self._ports.release()

    def send(self, method, path, body=None, timeout=60):
        """Returns the connection, whose response is still to be read."""
        connection = http.client.HTTPSConnection(
            "127.0.0.1",
            self._ports[0],
            timeout=timeout,
            context=ssl.create_default_context(cafile=self._authority),
        )
        connection.request(
            method,
            path,
            body and json.dumps(body),
            {"Authorization": f"Bearer {self._token}", "Content-Type": "application/json"},
        )
        return connection

    def ask(self, method, path, body=None):
        connection = self.send(method, path, body)
        try:
            reply = connection.getresponse()
            text = reply.read().decode(errors="replace")
        finally:
            connection.close()
        return reply.status, json.loads(text) if text.startswith("{") else text

    def must(self, method, path, body=None):
        status, reply = self.ask(method, path, body)
        assert status < 300, f"{method} {path}: {status} {str(reply)[:500]}"
        return reply

    def metric(self, pattern):
        return sum(map(float, re.findall(rf"(?m)^{pattern} (\S+)$", self.must("GET", "/metrics"))))

    def kubectl(self, *words):
        done = subprocess.run(
            [
                self._programs["kubectl"],
                f"--server=https://127.0.0.1:{self._ports[0]}",
                f"--token={self._token}",
                f"--certificate-authority={self._authority}",
                *words,
            ],
            env={"HOME": str(self._folder)},
            capture_output=True,
            text=True,
            check=False,
            timeout=PATIENCE,
        )
        assert done.returncode == 0, f"kubectl {words}: {done.stderr}"
        return done.stdout


class Watch:
    """Collects events behind a resource version, and resumes as Kubernetes' own clients do."""

    def __init__(self, server, path, version=None):
        self.events = []
        self.error = None
        self._over = threading.Event()
        version = version or server.must("GET", f"{path}?limit=1")["metadata"]["resourceVersion"]
        threading.Thread(target=self._follow, args=(server, path, version), daemon=True).start()

    def _follow(self, server, path, version):
        while not self._over.wait(0.1):
            try:
                connection = server.send(
                    "GET", f"{path}?watch=1&resourceVersion={version}", timeout=None
                )
                for event in map(json.loads, connection.getresponse()):
                    if event.get("type", "ERROR") == "ERROR":
                        self.error = event
                        return
                    self.events.append(event)
                    version = event["object"]["metadata"]["resourceVersion"]
            except (*BROKEN, ValueError):
                pass

    def names(self, kind):
        assert not self.error, f"the watch has ended: {self.error}"
        return [
            each["object"]["metadata"]["name"] for each in list(self.events) if each["type"] == kind
        ]

    def close(self):
        self._over.set()


class Writers:
    """Creates ConfigMaps while the `with` lasts. At its end, a list must have each acknowledged one
    with its resource version, and a watch must have seen it once."""

    PATH = f"{DEFAULT}/configmaps"

    def __init__(self, server, count=3):
        self._server, self._over = server, threading.Event()
        self._threads = [threading.Thread(target=self._write, daemon=True) for _ in range(count)]
        self._watch = Watch(server, self.PATH)
        self.acknowledged = {}
        self.failed = 0

    def __enter__(self):
        for thread in self._threads:
            thread.start()
        self.go_on()
        return self

    def _write(self):
        while not self._over.wait(0.05):
            try:
                status, made = self._server.ask(
                    "POST", self.PATH, config_map(f"load-{secrets.token_hex(8)}")
                )
            except BROKEN:
                status = None
            if status == 201:
                self.acknowledged.update(versions([made]))
            else:
                self.failed += 1

    def go_on(self, count=20):
        wanted = len(self.acknowledged) + count
        self._server.until("writes go on", lambda: len(self.acknowledged) >= wanted)

    def __exit__(self, error, *_):
        self._over.set()
        try:
            if not error:
                self._check()
        finally:
            self._watch.close()

    def _check(self):
        for thread in self._threads:
            thread.join()
        listed = versions(self._server.must("GET", self.PATH)["items"])
        lost = self.acknowledged.items() - listed.items()
        assert not lost, f"acknowledged objects are lost or changed: {sorted(lost)[:10]}"
        self._server.until(
            "the watch has seen all",
            lambda: set(self.acknowledged) <= set(self._watch.names("ADDED")),
        )
        seen = self._watch.names("ADDED")
        assert len(seen) == len(set(seen)), "the watch has seen an object twice"
