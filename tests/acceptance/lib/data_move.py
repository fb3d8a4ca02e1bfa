"""Checks that data directories and proofs move between two builds of cairn, in both directions."""

import contextlib
import json
import os
import pathlib
import random
import subprocess
import sys
import tempfile

from lib.roots import ENVIRONMENT, REPOSITORY, Failure, run

sys.path.append(str(REPOSITORY / "tests"))

from harness.ports import Ports  # noqa: E402

# Each start and stop leaves a table, and RocksDB compacts three or four.
MAX_RESTARTS = 12


class Build:
    """A command that runs cairn, and the path at which it sees the cluster's folder."""

    def __init__(self, command, folder):
        self.command = [str(word) for word in command]
        self.folder = folder
        self.environment = {**ENVIRONMENT, "CAIRN_CONFIG": str(folder / "cluster.toml"),
                            "CAIRN_TIMEOUT": "120", "XDG_STATE_HOME": str(folder)}

    def cairn(self, *words, given=b""):
        return run(*self.command, *words, env=self.environment, input=given)


class MovingCluster:
    """A cluster whose directories stay in place while the binary changes."""

    def __init__(self, folder, ports):
        self.folder = folder
        self.ids = range(1, len(ports) // 2 + 1)
        self.random = random.Random(len(ports))
        self.small = {}
        self.large = {}
        self.proofs = []
        self.key = None
        # Under qemu-user, a node can't identify local users.
        text = '[cluster]\nname = "moving"\ninsecure = true\n'
        for node, client, peer in zip(self.ids, ports[::2], ports[1::2]):
            text += (f'[[node]]\nid = {node}\nhost = "127.0.0.1"\n'
                     f"client_port = {client}\npeer_port = {peer}\n")
        (folder / "cluster.toml").write_text(text)

    @contextlib.contextmanager
    def running(self, build, end=subprocess.Popen.terminate):
        with open(self.folder / "log", "wb") as log:
            nodes = [subprocess.Popen([*build.command, "server", str(node)], env=build.environment,
                                      stdin=subprocess.DEVNULL, stdout=log, stderr=log)
                     for node in self.ids]
        try:
            yield
            build.cairn("wait", "--same-tip")
            if any(node.poll() is not None for node in nodes):
                raise Failure("a node has exited")
            # A node repairs what it can't open, which would hide the failure.
            if damaged := list(self.folder.glob("node*/quarantine/*")):
                raise Failure(f"a node has quarantined files: {damaged}")
        except Failure as failure:
            log = (self.folder / "log").read_text(errors="replace")[-3000:]
            raise Failure(f"with {' '.join(build.command)}: {failure}\n{log}") from None
        finally:
            for node in nodes:
                end(node)
            for node in nodes:
                node.wait()

    def write(self, build):
        small = {f"small/{self.random.randrange(5000)}": self.random.randbytes(50).hex()
                 for _ in range(2000)}
        lines = "".join(f"put {key} {value}\n" for key, value in small.items())
        build.cairn("batch", given=lines.encode())
        self.small.update(small)
        for size, repeats in ((5000, 1), (1 << 20, 1), (100, 1000)):  # RocksDB compresses the last.
            key = f"large/{len(self.large)}"
            self.large[key] = self.random.randbytes(size) * repeats
            build.cairn("put", key, "-", given=self.large[key])
        build.cairn("history", next(iter(small)))  # This creates the version index.

    def read(self, build):
        found = map(json.loads, build.cairn("get", "small/", "--prefix", "--json").splitlines())
        if {entry["key"]: entry["value"] for entry in found} != self.small:
            raise Failure("the small values are not those that were written")
        for key, value in self.large.items():
            if build.cairn("get", key, "--raw") != value:
                raise Failure(f"{key} is not what was written")

    def save_proofs(self, build):
        self.key = self.key or build.cairn("key").decode().strip()
        for words in (("put", "proven", "value", "--receipt"), ("get", "large/1", "--proof"),
                      ("get", "small/1", "--prefix", "--proof")):
            self.proofs.append(f"{len(self.proofs)}.proof")
            build.cairn(*words, build.folder / self.proofs[-1])

    def tables(self):
        return {table for name in ("ledger", "state")
                for table in self.folder.glob(f"node*/{name}/*.sst")}

    def use(self, build):
        """Leaves a checkpoint, compacted tables, blob files, proofs and a killed node's log."""
        before = self.tables()
        with self.running(build):
            self.read(build)
            self.write(build)
            build.cairn("prune", "--yes")
        created = self.tables() - before
        for _ in range(MAX_RESTARTS):
            with self.running(build):
                self.write(build)
            created |= self.tables() - before
            if len({table.parent for table in created - self.tables()}) == 2 * len(self.ids):
                break
        else:
            raise Failure("not every database has compacted its tables")
        with self.running(build, subprocess.Popen.kill):
            self.write(build)
            self.read(build)
            self.save_proofs(build)
        if not any(self.folder.glob("node1/state/*.blob")):
            raise Failure("the large values are in no blob file")

    def verify(self, build):
        for node in self.ids:
            build.cairn("verify", build.folder / f"node{node}")
        for proof in self.proofs:
            build.cairn("verify", build.folder / proof, "--cluster-key", self.key)


def move_data(first, second, folder=None, seen_as=None, nodes=3):
    """Runs one cluster with `first`, `second` and `first` again. Raises Failure.

    Both are command prefixes that exec cairn and keep the environment. The data is created in
    `folder`. `seen_as` is that folder's path in a chroot, or a pair with a path or None for each.
    """
    views = [seen_as] * 2 if isinstance(seen_as, (str, os.PathLike, type(None))) else seen_as
    with contextlib.ExitStack() as stack:
        path = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=folder)))
        ports = Ports(2 * nodes)
        stack.callback(ports.release)
        one, other = (Build(command, pathlib.Path(view or path.parent, path.name))
                      for command, view in zip((first, second), views))
        cluster = MovingCluster(path, ports)
        for writer, reader in ((one, other), (other, one), (one, other)):
            cluster.use(writer)
            cluster.verify(reader)
