"""etcd: that of Debian's package, unless the bench is given another program."""

import json
import pathlib
import shutil
import urllib.error
import urllib.request

from system import PATIENCE, BenchError, Peer, run, wait_until

# The largest quota that etcd recommends. A fast disk fills the default of 2 GiB with large values.
QUOTA_BYTES = 8 << 30


class Etcd(Peer):
    name = "etcd"
    title = "etcd"
    generator = "etcd-load"
    program = shutil.which("etcd") or "etcd"
    _defragments = False
    _state = "new"

    @classmethod
    def version(cls):
        return run([cls.program, "--version"], "etcd").splitlines()[0].removeprefix("etcd Version: ")

    def command_of(self, node_id):
        client = f"http://{self.endpoint(node_id)}"
        return [
            self.program,
            *self._member_words(node_id),
            *("--listen-client-urls", client, "--advertise-client-urls", client),
            *("--listen-peer-urls", f"http://127.0.0.1:{self.port(node_id, 1)}"),
            *("--initial-cluster-state", self._state),
            *("--quota-backend-bytes", str(QUOTA_BYTES)),
        ]

    def _member_words(self, node_id):
        members = ",".join(f"node{i}={self._peer(i)}" for i in self.ids)
        return [
            *("--name", f"node{node_id}"),
            *("--data-dir", str(self.directory_of(node_id))),
            *("--initial-advertise-peer-urls", self._peer(node_id)),
            *("--initial-cluster", members, "--initial-cluster-token", self.directory.name),
        ]

    def _peer(self, node_id):
        return f"http://127.0.0.1:{self.port(node_id, 1)}"

    def serves(self):
        return bool(self.leader()) and all(map(self._healthy, self.running()))

    def _healthy(self, node_id):
        # A node answers so only after a linearizable read.
        answer = _ask(f"http://{self.endpoint(node_id)}/health")
        return answer is not None and answer.get("health") == "true"

    def leader(self):
        for node_id in self.running():
            answer = self._status(node_id)
            if answer and answer.get("leader") == answer["header"]["member_id"]:
                return node_id
        return None

    def _status(self, node_id):
        return _ask(f"http://{self.endpoint(node_id)}/v3/maintenance/status", b"{}")

    def _etcdctl(self, node_id, *words):
        """Prefers the etcdctl of the server's release."""
        beside = pathlib.Path(self.program).with_name("etcdctl")
        return [beside if beside.exists() else "etcdctl", "--endpoints", self.endpoint(node_id),
                f"--command-timeout={PATIENCE}s", *words]  # fmt: skip

    def client_words(self, *words):
        """Uses the leader, as cairn's commands do."""
        return self._etcdctl(self.leader(), *words)

    def backup_words(self, file):
        """From a follower, as cairn's."""
        leader = self.leader()
        return self._etcdctl(next(i for i in self.ids if i != leader), "snapshot", "save", file)

    def restore_commands(self, file):
        """One for each member. Since 3.5 that is the work of etcdutl."""
        etcdutl = pathlib.Path(self.program).with_name("etcdutl")
        tool = etcdutl if etcdutl.exists() else "etcdctl"
        return [[tool, "snapshot", "restore", file, *self._member_words(i)] for i in self.ids]

    def take_restored(self):
        """The directories are in their places already."""

    def give_space_back(self):
        self._defragments = True

    def compact(self):
        """Defragments one member after the other, as etcd's manual advises."""
        answer = run(self._etcdctl(1, "put", "compacted", "now", "-w", "json"), "a put to etcd")
        revision = json.loads(answer)["header"]["revision"]
        run(self._etcdctl(1, "compact", "--physical", revision), "compacting etcd")
        for node_id in self.ids if self._defragments else ():
            run(self._etcdctl(node_id, "defrag"), "defragmenting etcd")

    def expect_empty(self, node_id):
        """The member is removed and added again. etcd refuses both until its other members have
        been linked for five seconds."""
        other = next(each for each in self.running() if each != node_id)
        listed = run(self._etcdctl(other, "member", "list", "-w", "json"), "listing etcd's members")
        (member,) = (each["ID"] for each in json.loads(listed)["members"]
                     if each["peerURLs"] == [self._peer(node_id)])
        for words in (("remove", f"{member:x}"),
                      ("add", f"node{node_id}", "--peer-urls", self._peer(node_id))):
            wait_until(f"etcd takes 'member {words[0]}'",
                       lambda words=words: _succeeds(self._etcdctl(other, "member", *words)))
        self._state = "existing"

    def delete_words(self, prefix):
        return self._etcdctl(self.leader(), "del", prefix, "--prefix")

    def count(self, prefix):
        words = self._etcdctl(self.leader(), "get", prefix, "--prefix", "--limit=1", "-w", "json")
        return json.loads(run(words, "counting the keys of etcd")).get("count", 0)

    def longest_turn(self):
        """It has no such loop."""
        return None

    def hasty_words(self):
        # Long enough for a put on a busy machine, short enough not to hide when puts work again.
        return ["--try-timeout", 0.4]


def _succeeds(words):
    try:
        run(words, "etcdctl")
    except BenchError:
        return False
    return True


def _ask(url, data=None):
    """The JSON object that is answered, or None."""
    try:
        with urllib.request.urlopen(url, data, timeout=2) as answer:
            return json.load(answer)
    except (OSError, ValueError, urllib.error.URLError):
        return None
