"""The stores that kube-apiserver runs on: three nodes of cairn with mutual TLS, or one of etcd."""

import re
import shutil
import subprocess
import urllib.request

from harness.cluster import PATIENCE, Cluster, die_with_the_tests, wait_until
from harness.ports import Ports

CLIENT = "kube-apiserver-etcd-client"


class SecuredCluster(Cluster):
    def __init__(self):
        super().__init__(
            3, name="kubernetes", allow_faults=False, etcd=True, prefix="cairn-kubernetes-"
        )
        self.certs = self.directory / "certs"
        self.ok("keys", "init")
        self.ok("keys", "certs", CLIENT)

    def ok(self, *words, **options):
        done = self.cairn(*map(str, words), **options)
        assert done.code == 0, done
        return done

    def urls(self):
        return ",".join(f"https://{self.host}:{self.etcd_port(node_id)}" for node_id in self.nodes)

    def flags(self, urls=None):
        return [
            f"--etcd-servers={urls or self.urls()}",
            f"--etcd-cafile={self.certs}/ca.pem",
            f"--etcd-certfile={self.certs}/{CLIENT}.pem",
            f"--etcd-keyfile={self.certs}/{CLIENT}.key",
        ]

    def etcdctl(self, client, *words):
        """Asks node 1 with the certificate of `client`; None: without one."""
        own = (
            [f"--cert={self.certs}/{client}.pem", f"--key={self.certs}/{client}.key"]
            if client
            else []
        )
        return subprocess.run(
            [
                "etcdctl",
                f"--endpoints={self.urls().split(',')[0]}",
                f"--cacert={self.certs}/ca.pem",
                f"--command-timeout={PATIENCE}s",
                *own,
                *map(str, words),
            ],
            capture_output=True,
            text=True,
            check=False,
            timeout=2 * PATIENCE,
        )

    def report(self, node_id):
        return next(each for each in self.status()["nodes"] if each["id"] == node_id)

    def catch_up(self, node_id):
        """Waits until the node has applied what is decided now. Clients may go on writing."""
        decided = self.report(self.leader())["decided"] or 0
        wait_until(
            f"node {node_id} catches up",
            lambda: (self.report(node_id)["applied"] or 0) >= max(decided, 1),
        )

    def replace(self, node_id):
        """A machine with an empty disk and a new key takes a dead one's id and addresses."""
        self.pin_key()
        self.kill(node_id)
        shutil.rmtree(self[node_id].data)
        path = self.directory / f"keys/node{node_id}.key"
        path.unlink()
        key = self.ok("keys", "new", f"node{node_id}", "--out", path, "--json").json["key"]
        text, count = re.subn(
            rf'(?ms)(^id = {node_id}$[^\[]*?^key = ")[^"]*',
            lambda m: m[1] + key,
            self.config.read_text("utf-8"),
        )
        assert count == 1, text
        self._rewrite(text)
        self.leader(other_than=node_id)
        self.member("replace", node_id, "--no-wait")
        self.start(node_id)
        self.member("promote", node_id)
        wait_until(
            f"node {node_id} votes", lambda: self.member("list", "--json").json["bears"] == 1
        )
        self.catch_up(node_id)


class Etcd:
    """One member. It has TLS only if it takes over the certificates of the cluster `replaces`."""

    def __init__(self, program, folder, replaces=None):
        self._program, self._folder, self._ports = program, folder, Ports(3)
        self._url, self._peer, self._metrics = (f"http://127.0.0.1:{port}" for port in self._ports)
        self._replaces, self._tls = replaces, []
        if replaces:
            self._url = self._url.replace("http:", "https:")
            self._tls = [
                "--client-cert-auth",
                f"--trusted-ca-file={replaces.certs}/ca.pem",
                f"--cert-file={replaces.certs}/node1.pem",
                f"--key-file={replaces.certs}/node1.key",
            ]
        self._member = [
            "--name=one",
            f"--data-dir={folder}/data",
            f"--initial-cluster=one={self._peer}",
            f"--initial-advertise-peer-urls={self._peer}",
        ]
        self._process = None
        folder.mkdir()

    def flags(self):
        if self._replaces:
            return self._replaces.flags(self._url)
        return [f"--etcd-servers={self._url}"]

    def start(self):
        with open(self._folder / "etcd.log", "ab") as log:
            self._process = subprocess.Popen(
                [
                    self._program,
                    *self._member,
                    *self._tls,
                    f"--listen-metrics-urls={self._metrics}",
                    f"--listen-peer-urls={self._peer}",
                    f"--listen-client-urls={self._url}",
                    f"--advertise-client-urls={self._url}",
                ],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                preexec_fn=die_with_the_tests,
            )
        wait_until("etcd is healthy", self._is_healthy)

    def _is_healthy(self):
        assert self._process.poll() is None, (self._folder / "etcd.log").read_text()[-2000:]
        try:
            with urllib.request.urlopen(f"{self._metrics}/health", timeout=5) as reply:
                return reply.status == 200
        except OSError:
            return False

    def save(self, file):
        _run("etcdctl", f"--endpoints={self._url}", "snapshot", "save", file)

    def restore(self, file):
        """Since 3.5 that is the work of etcdutl."""
        tool = shutil.which("etcdutl", path=self._program.parent) or "etcdctl"
        _run(tool, "snapshot", "restore", file, *self._member)

    def close(self):
        if self._process:
            self._process.kill()
            self._process.wait()
        self._ports.release()


def _run(*words):
    done = subprocess.run(words, capture_output=True, text=True, check=False, timeout=PATIENCE)
    assert done.returncode == 0, f"{words}: {done.stderr}"
