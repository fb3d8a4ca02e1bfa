"""Test cases for clusters with keys and TLS, whose clients have any kind of credential."""

import http.client
import json
import ssl
import subprocess

from harness.case import ProcessTest
from harness.cluster import PATIENCE, PROGRAM, clean_environment, die_with_the_tests, wait_until
from harness.etcd_port import b64

DENIED = 7
ACCEPTED = [200, 200]
UNKNOWN_CERTIFICATE = [401, 403]
UNKNOWN_TOKEN = [401, 401]
FORBIDDEN = [403, 403]


class UserTest(ProcessTest):
    """Commands run in the cluster's directory, so they create credentials there. A `certificate`
    is NAME for the files NAME.pem and NAME-key.pem."""

    maxDiff = None

    def form(self, size, tls=True):
        self.cluster = self.make_cluster(size, http=tls, etcd=tls)
        self.folder = self.cluster.directory
        self.must("keys", "init")
        if tls:
            self.must("keys", "certs")
        return self.cluster.form()

    def cairn(self, *words, **options):
        words = [word if isinstance(word, bytes) else str(word) for word in words]
        return self.cluster.cairn(*words, cwd=self.folder, **options)

    def must(self, *words, code=0, **options):
        done = self.cairn(*words, **options)
        self.assertEqual(done.code, code, done)
        return done

    def users(self):
        return {user["name"]: user for user in self.must("user", "list", "--json").json["users"]}

    def edit(self, old, new):
        text = self.cluster.config.read_text("utf-8")
        self.assertIn(old, text)
        self.cluster.config.write_text(text.replace(old, new, 1), "utf-8")

    def background(self, name, *words):
        """Starts a command. Returns the process, and the file with all its output."""
        path = self.folder / name
        with open(path, "wb") as out:
            return self.cluster.adopt(subprocess.Popen(
                [PROGRAM, *map(str, words)], cwd=self.folder, stdin=subprocess.DEVNULL, stdout=out,
                stderr=out, env=clean_environment(CAIRN_CONFIG=self.cluster.config),
                preexec_fn=die_with_the_tests)), path

    def await_text(self, path, text):
        wait_until(f"{path.name} has {text}", lambda: text in path.read_text("utf-8", "replace"))

    def request(self, port, path, body=None, token=None, certificate=None):
        """Returns the response before its body is read."""
        context = ssl.create_default_context(cafile=self.folder / "certs/ca.pem")
        if certificate:
            context.load_cert_chain(self.folder / f"{certificate}.pem",
                                    self.folder / f"{certificate}-key.pem")
        connection = http.client.HTTPSConnection("127.0.0.1", port, timeout=PATIENCE,
                                                 context=context)
        self.addCleanup(connection.close)
        connection.request("GET" if body is None else "POST", path, body,
                           {"Authorization": f"Bearer {token}"} if token else {})
        return connection.getresponse()

    def etcd(self, path, body, node=1, **credentials):
        return self.request(self.cluster.etcd_port(node), f"/v3/{path}", json.dumps(body),
                            **credentials)

    def puts(self, key, node=1, **credentials):
        """Returns the statuses of a put at `http_port` and at `etcd_port`."""
        return [self.request(self.cluster.http_port(node), f"/put?key={key}", "",
                             **credentials).status,
                self.etcd("kv/put", {"key": b64(key)}, node, **credentials).status]

    def log_in(self, name, password, node=1, **credentials):
        """Returns the token, or None if the login is refused."""
        reply = self.etcd("auth/authenticate", {"name": name, "password": password}, node,
                          **credentials)
        self.assertIn(reply.status, (200, 400, 403))
        return json.load(reply).get("token")

    def etcd_watch(self, key, node=1, **credentials):
        reply = self.etcd("watch", {"create_request": {"key": b64(key)}}, node, **credentials)
        self.assertIn(b"created", reply.readline())
        return reply

    def assert_ends_without_events(self, watch):
        """The stream may end, or only its watch."""
        try:
            line = watch.readline()
        except (http.client.IncompleteRead, ConnectionError):
            line = b""
        self.assertNotIn(b"events", line)
