"""A cluster whose nodes run two releases, and clients of the older release that write to it."""

import random
import subprocess
import threading

from harness.cluster import Cluster, clean_environment
from harness.load import Shell


class MixedCluster(Cluster):
    """Three nodes, each of the kind "old" or "new". Nodes that come later are new. Commands other
    than `member` use the old binary."""

    def __init__(self, programs):
        super().__init__(3, prefix="cairn-upgrade-")
        self.programs = programs
        self.kinds = dict.fromkeys(self.nodes, "old")
        # The shell puts the node's program in the place of the one that Node.start names.
        self.wrap_of = lambda node: (
            "sh", "-c", 'shift; exec "$0" "$@"', programs[self.kinds.setdefault(node.id, "new")])

    def cairn(self, *words, kind=None, **options):
        kind = kind or ("new" if words[0] == "member" else "old")
        return super().cairn(*words, program=self.programs[kind], **options)

    def ok(self, *words, **options):
        done = self.cairn(*words, **options)
        assert done.code == 0, done
        return done

    def named(self, node_id):
        return f"node {node_id} ({self.kinds[node_id]})"


class OldShell(Shell):
    """A console of the old program."""

    def __init__(self, cluster, node_id):
        self.process = cluster.adopt(subprocess.Popen(
            [cluster.programs["old"], "client", str(node_id), "--json", "--timeout", "30"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            env=clean_environment(CAIRN_CONFIG=cluster.config)))


class Client(threading.Thread):
    """Puts new keys, and after each put reads one of its keys. It ends at the first fault."""

    def __init__(self, cluster, name, node_id, size, rest):
        super().__init__(daemon=True)
        self.prefix = f"{name}/{size}/"
        self.shell = OldShell(cluster, node_id)
        self.size = size
        self.rest = rest
        self.acknowledged = []
        self.error = None
        self.told_to_stop = threading.Event()
        self.start()

    def value_of(self, key):
        return random.Random(key).randbytes(self.size // 2).hex()

    def ask(self, verb, key, value=""):
        answer = self.shell.ask(f"{verb} {key} {value}")
        assert answer["ok"], f"{verb} {key} failed: {answer['error']}: {answer.get('message')}"
        return answer

    def run(self):
        try:
            while not self.told_to_stop.wait(self.rest):
                key = f"{self.prefix}{len(self.acknowledged)}"
                self.ask("put", key, self.value_of(key))
                self.acknowledged.append(key)
                key = random.choice(self.acknowledged)
                assert self.ask("get", key)["value"] == self.value_of(key), f"{key} has changed"
        except Exception as error:
            self.error = error

    def count(self):
        """Of the acknowledged puts; fails if the client has."""
        assert self.error is None, f"a client: {self.error}"
        return len(self.acknowledged)
