"""Clusters with encrypted links and with credentials, for the part `loads`.

Both stores get the same kind of certificates, and two clients that may use only their own prefix:
`app` has a certificate, and `tenant` has a password. etcd_load/credentials.go reads their files.
"""

import json
import pathlib
from typing import Any

import machine
from door import CairnByDoor
from etcd_system import Etcd
from harness.cluster import PROGRAM, Cluster
from system import BenchError, Generated, run

LIBRARY_LOAD = "cairn-library-load"


def _create_credentials(cluster: Cluster) -> pathlib.Path:
    """Enters the keys and clients into the cluster file, and returns the certificates' folder."""
    def keys(*words: Any) -> str:
        return run([PROGRAM, "keys", *words, "--config", cluster.config], "creating credentials")

    folder = cluster.directory / "certs"
    keys("init")
    keys("new", "app", "--add", "--prefix", "app/", "--out", cluster.directory / "app.key")
    keys("certs", "app", "root")
    made = json.loads(keys("token", "--add", "tenant", "--prefix", "tenant/", "--json"))
    (folder / "tenant.password").write_text(made["token"], encoding="utf-8")
    return folder


class _WithCredentials(Generated):
    _certs: pathlib.Path

    def _words(self, verb: str, ids: list[int]) -> list[Any]:
        return [*super()._words(verb, ids), "--certs", self._certs]

    def put(self, key: str, value: str) -> None:
        super().put(f"app/{key}", value)


class SecuredCairn(_WithCredentials, CairnByDoor):
    def start(self) -> None:
        self._certs = _create_credentials(self._cluster)
        super().start()


class CairnByLibrary(SecuredCairn):
    """Runs the loads of tests/bench/library_main.cc, with the key of `app`."""

    title = "cairn's C++ library"

    def generator_words(self, verb: str, ids: list[int] | None = None) -> list[Any]:
        for folder in (pathlib.Path(PROGRAM).parent, machine.ROOT / "build"):
            if (folder / LIBRARY_LOAD).exists():
                return [folder / LIBRARY_LOAD, "--config", self._cluster.config,
                        "--key", self._cluster.directory / "app.key"]
        raise BenchError(f"{LIBRARY_LOAD} is missing; run "
                         f"`cmake --build build --target {LIBRARY_LOAD}`")


class SecuredEtcd(_WithCredentials, Etcd):
    """The members encrypt their links too, as cairn's nodes do once they have keys."""

    ports_per_node = 3

    def __init__(self, size: int, generators: pathlib.Path) -> None:
        super().__init__(size, generators)
        self._issuer = Cluster(size, etcd=True, prefix="cairn-bench-certs-")  # It never starts.

    def start(self) -> None:
        self._certs = _create_credentials(self._issuer)
        super().start()
        password = (self._certs / "tenant.password").read_text("utf-8")
        commands = ["user add root --no-password", "user add app --no-password",
                    f"user add tenant:{password}"]
        for name in ("root", "app", "tenant"):
            commands += [f"role add {name}", f"user grant-role {name} {name}",
                         f"role grant-permission {name} readwrite {name}/ --prefix"]
        for command in (*commands, "auth enable"):
            run(self._etcdctl(1, *command.split()), "creating etcd's users")

    def close(self) -> None:
        super().close()
        self._issuer.close()

    def command_of(self, node_id: int) -> list[Any]:
        words = [word.replace("http://", "https://") for word in super().command_of(node_id)]
        # etcd recommends a separate port for HTTP. Otherwise gRPC over TLS uses a slower server.
        if tuple(map(int, self.version().split("-")[0].split("."))) >= (3, 5, 8):
            words += ["--listen-client-http-urls", f"https://127.0.0.1:{self.port(node_id, 2)}"]
        return [*words, "--peer-auto-tls", "--client-cert-auth",
                "--trusted-ca-file", self._certs / "ca.pem",
                "--cert-file", self._certs / f"node{node_id}.pem",
                "--key-file", self._certs / f"node{node_id}.key"]

    def _etcdctl(self, node_id: int, *words: Any) -> list[Any]:
        return super()._etcdctl(node_id, "--cacert", self._certs / "ca.pem",
                                "--cert", self._certs / "root.pem",
                                "--key", self._certs / "root.key", *words)

    def _status(self, node_id: int) -> Any:
        """Uses etcdctl, because etcd's JSON gateway rejects certificates with a common name."""
        try:
            words = self._etcdctl(node_id, "endpoint", "status", "-wjson", "--command-timeout=2s")
            return json.loads(run(words, "etcdctl"))[0]["Status"]
        except BenchError:
            return None

    def _healthy(self, node_id: int) -> bool:
        return bool((self._status(node_id) or {}).get("leader"))
