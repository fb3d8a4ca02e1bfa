"""Without keys and without `insecure`, a cluster serves only the user of its nodes, and root."""

import contextlib
import os
import pathlib
import platform
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

from harness.case import ProcessTest
from harness.cluster import (COMMAND_TIMEOUT, PATIENCE, PROGRAM, clean_environment, run_cairn,
                             wait_until)
from harness.tools import require, require_permitted

ROOT, OWNER, OTHER, NOBODY = 0, 60001, 60002, 65534
ZMTP_GREETING = b"\xff" + bytes(8) + b"\x7f\3\1NULL".ljust(55, b"\0")
# Installs a seccomp filter under which socket(AF_NETLINK, ...) fails with EPROTONOSUPPORT, and
# runs the command. The first argument is the number of that system call.
WITHOUT_NETLINK = """
import ctypes, os, struct, sys
steps = [(0x20, 0, 0, 0), (0x15, 0, 3, int(sys.argv[1])), (0x20, 0, 0, 16), (0x15, 0, 1, 16),
         (6, 0, 0, 0x50000 + 93), (6, 0, 0, 0x7FFF0000)]
code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
assert ctypes.CDLL(None).prctl(22, 2, struct.pack("HP", len(steps), ctypes.addressof(code))) == 0
os.execvp(sys.argv[2], sys.argv[2:])
"""
# Greets like an SSH server, and keeps each connection open. The arguments are a port and a user.
BANNER_SERVER = """
import os, socket, sys
listener, connections = socket.create_server(("127.0.0.1", int(sys.argv[1]))), []
os.setuid(int(sys.argv[2]))
print("listening", flush=True)
while True:
    connections.append(listener.accept()[0])
    connections[-1].sendall(b"SSH-2.0-OpenSSH_9.2\\r\\n")
"""


def as_user(user):
    return ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups", "--pdeathsig=KILL"]


def has_ipv6():
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        return False
    return True


def without_sock_diag():
    """Returns a prefix for commands."""
    number = {"x86_64": "41", "aarch64": "198"}.get(platform.machine())
    if number is None:
        raise unittest.SkipTest("the test knows no system calls of this processor")
    return [sys.executable, "-c", WITHOUT_NETLINK, number]


def zmtp_handshake(socket_type):
    return ZMTP_GREETING + b"\4\x1c\5READY\x0bSocket-Type\0\0\0\6" + socket_type


@unittest.skipUnless(os.geteuid() == 0, "only root can run commands as other users")
class OtherUsers(ProcessTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # Other users may be unable to enter $TMPDIR or the build directory.
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(dir="/tmp")))
        folder.chmod(0o755)
        cls.program = shutil.copy(PROGRAM, folder)
        os.chmod(cls.program, 0o755)
        cls.enterClassContext(unittest.mock.patch("harness.cluster.PROGRAM", cls.program))
        cls.enterClassContext(unittest.mock.patch("tempfile.tempdir", str(folder)))

    def cluster_of(self, user, size=1, **options):
        """Returns a cluster that is not started."""
        cluster = self.make_cluster(size, http=True, etcd=True, **options)
        os.chown(cluster.directory, user, user)
        cluster.directory.chmod(0o755)
        cluster.config.chmod(0o644)
        cluster.wrap_of = lambda _node: as_user(user)
        return cluster

    def cairn(self, user, cluster, *words):
        return cluster.cairn(*words, program=self.program, wrap=as_user(user), cwd="/")

    def curl(self, user, port, path, *words, host="127.0.0.1"):
        """Returns the status and the body."""
        done = subprocess.run(
            [*as_user(user), require("curl"), "-qsS", "--noproxy", "*", "-w", "%{http_code}",
             *words, f"http://{host}:{port}{path}"],
            capture_output=True, text=True, timeout=PATIENCE, check=True)
        return int(done.stdout[-3:]), done.stdout[:-3]

    def assert_names_the_ways_in(self, message):
        self.assertIn("insecure = true", message)
        self.assertIn("cairn keys init", message)

    def assert_served(self, user, cluster, host="127.0.0.1"):
        self.assertEqual(self.cairn(user, cluster, "put", "k", "mine").code, 0)
        status, body = self.curl(user, cluster.http_port(1), "/keys", host=host)
        self.assertEqual((status, "mine" in body), (200, True), body)
        self.assertEqual(self.curl(user, cluster.etcd_port(1), "/v3/kv/range", "-d",
                                   '{"key": "aw=="}', host=host)[0], 200)

    def trusting_file(self, cluster):
        """Returns a cluster file whose clients connect to any user, so that the node decides."""
        path = cluster.copy_of_file("trusting.toml")
        path.write_text(cluster.file_text().replace("[cluster]", "[cluster]\ninsecure = true"))
        return path

    def assert_refused(self, user, cluster, host="127.0.0.1"):
        for words in (["put", "k", "theirs"], ["get", "k"], ["fault", "wipe", "1"]):
            done = self.cairn(user, cluster, *words, "--config", self.trusting_file(cluster))
            self.assertEqual((done.code, done.out), (7, b""), done)
            self.assertIn("this cluster serves only", done.err)
            self.assert_names_the_ways_in(done.err)
        http, etcd = cluster.http_port(1), cluster.etcd_port(1)
        for request in ([http, "/"], [http, "/keys"], [http, "/put?key=k", "-d", "theirs"],
                        [http, "/log", "--http2-prior-knowledge"],
                        [http, "/fault?do=wipe", "-d", ""], [etcd, "/proof?key=k"],
                        [etcd, "/v3/kv/put", "-d", '{"key": "aw=="}']):
            status, body = self.curl(user, *request, host=host)
            self.assertEqual(status, 403, request)
            self.assert_names_the_ways_in(body)
        self.assertEqual(cluster.get("k"), b"mine")

    def test_the_nodes_of_a_user_serve_only_that_user_and_root(self):
        cluster = self.cluster_of(OWNER, 2).form()
        for user in (OWNER, ROOT):
            self.assert_served(user, cluster)
        self.assert_refused(OTHER, cluster)
        for words in (["status"], ["chain"], ["watch", "k"], ["member", "list"],
                      ["wait", "--leader"], ["verify", "--cluster"]):
            done = self.cairn(OTHER, cluster, *words)
            self.assertEqual(done.code, 7, done)
            self.assert_names_the_ways_in(done.text + done.err)

    def test_the_nodes_of_root_serve_only_probes_and_metrics_to_other_users(self):
        cluster = self.cluster_of(ROOT).form()
        self.assert_served(ROOT, cluster)
        self.assert_refused(NOBODY, cluster)
        for port, more in ((cluster.http_port(1), []),
                           (cluster.etcd_port(1), ["/health", "/version"])):
            for path in ("/livez", "/readyz", "/metrics", *more):
                self.assertEqual(self.curl(NOBODY, port, path)[0], 200, path)

    def test_grpc_answers_permission_denied(self):
        cluster = self.cluster_of(OWNER).form()

        def call(user, method):
            return self.curl(user, cluster.etcd_port(1), method, "--http2-prior-knowledge", "-i",
                             "-H", "content-type: application/grpc", "-d", "")[1]

        for method in ("/etcdserverpb.KV/Range", "/etcdserverpb.Watch/Watch"):
            self.assertIn("grpc-status: 7", call(OTHER, method))
            self.assert_names_the_ways_in(call(OTHER, method))
        self.assertNotIn("grpc-status: 7", call(OWNER, "/etcdserverpb.KV/Range"))
        self.assertNotIn("grpc-status: 7", call(OTHER, "/grpc.health.v1.Health/Check"))

    def test_other_users_are_refused_over_ipv6(self):
        if not has_ipv6():
            self.skipTest("this machine has no IPv6")
        cluster = self.cluster_of(OWNER, 2, host="::1").form()
        self.assert_served(OWNER, cluster, "[::1]")
        self.assert_refused(OTHER, cluster, "[::1]")

    def test_insecure_admits_all_users_after_a_restart(self):
        cluster = self.cluster_of(OWNER).form()
        cluster.insecure = True
        cluster.config.write_text(cluster.file_text())
        done = cluster.cairn("keys", "reload")
        self.assertEqual((done.code, "restart this node" in done.text + done.err), (2, True), done)
        cluster.stop()
        cluster.start()
        self.assert_served(OTHER, cluster)

    def test_plain_links_admit_other_users_only_with_a_key(self):
        cluster = self.cluster_of(ROOT)
        without_keys = cluster.copy_of_file()
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        text = cluster.config.read_text()
        cluster.config.write_text(text.replace("[cluster]", "[cluster]\nplain_links = true"))
        key = shutil.copy(cluster.directory / "keys/client.key", cluster.directory)
        os.chown(key, OTHER, OTHER)
        cluster.form()
        for user, words, code in ((OTHER, ["--config", without_keys], 7),
                                  (OTHER, ["--key", key], 0),
                                  (ROOT, ["--config", without_keys], 0)):
            done = self.cairn(user, cluster, "put", "k", "v", *words)
            self.assertEqual(done.code, code, done)

    def test_the_peer_port_completes_no_handshake_with_another_user(self):
        cluster = self.cluster_of(OWNER, 2).form()

        def is_admitted(user):
            with socket.socket() as connection, contextlib.suppress(ConnectionError):
                os.fchown(connection.fileno(), user, user)
                connection.settimeout(PATIENCE)
                connection.connect(("127.0.0.1", cluster.peer_port(1)))
                connection.sendall(zmtp_handshake(b"DEALER"))
                with connection.makefile("rb") as reply:
                    return b"READY" in reply.read(len(ZMTP_GREETING) + 8)
            return False

        self.assertTrue(is_admitted(OWNER))
        self.assertEqual([attempt for attempt in range(200) if is_admitted(OTHER)], [])
        self.assert_names_the_ways_in(cluster[1].says("refused a connection to the peer port.*")[0])
        cluster.kill(2)
        cluster.start(2)
        cluster.put("k", "a restarted peer is admitted")

    def test_a_node_sends_nothing_to_another_user_who_listens_at_the_port_of_a_peer(self):
        cluster = self.cluster_of(OWNER, 2)
        listener = self.enterContext(socket.create_server(("127.0.0.1", cluster.peer_port(2))))
        listener.settimeout(PATIENCE)
        cluster.start(1)
        for _lane in range(2):
            with listener.accept()[0] as connection, connection.makefile("rb") as received:
                os.fchown(connection.fileno(), OTHER, OTHER)
                connection.settimeout(PATIENCE)
                connection.sendall(zmtp_handshake(b"ROUTER"))
                ready_bytes = received.read(len(ZMTP_GREETING) + 2)[-1]
                received.read(ready_bytes)
                self.assertEqual(received.read(1), b"")
        cluster[1].says(f"no link to node 2: .* belongs to user {OTHER}")

    def replace_by_a_node_of(self, user, cluster):
        """Kills node 1, and starts a node of `user` that serves everybody at the same ports."""
        cluster.kill(1)
        cluster.config.write_text(self.trusting_file(cluster).read_text())
        for path in cluster.directory.rglob("*"):
            os.chown(path, user, user)
        os.chown(cluster.directory, user, user)
        cluster.wrap_of = lambda _node: as_user(user)
        cluster.start(1)

    def test_a_command_sends_nothing_to_another_user_at_the_port_of_a_node(self):
        cluster = self.cluster_of(OWNER).form()
        own_file = cluster.copy_of_file()
        self.replace_by_a_node_of(OTHER, cluster)
        done = self.cairn(OWNER, cluster, "put", "k", "secret", "--config", own_file)
        self.assertEqual((done.code, "belongs to another user" in done.err), (7, True), done)
        self.assert_names_the_ways_in(done.err)
        self.assertEqual(cluster.cairn("get", "k").code, 3)

    def test_root_sends_data_only_to_the_user_who_has_the_cluster_file_or_the_data(self):
        cluster = self.cluster_of(OTHER).form()
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        own_file, data = pathlib.Path(shutil.copy(cluster.config, folder)), folder / "node1"
        data.mkdir()

        def put(value):
            return cluster.cairn("put", "k", value, "--config", own_file)

        done = put("secret")
        self.assertEqual((done.code, "belongs to another user" in done.err), (7, True), done)
        self.assertIsNone(cluster.get("k"))
        for path in (folder, own_file, data):
            for user, code in ((OWNER, 7), (OTHER, 0), (ROOT, 7)):
                os.chown(path, user, user)
                self.assertEqual(put("v").code, code, (path, user))
        # Anybody can create a node's directory in a folder such as /tmp.
        os.chown(data, OTHER, OTHER)
        folder.chmod(0o1777)
        self.assertEqual(put("secret").code, 7)

    def test_root_reaches_the_user_of_the_service(self):
        cluster = self.cluster_of(OWNER).form()
        own_file = shutil.copy(cluster.config, self.enterContext(tempfile.TemporaryDirectory()))
        for path, code in (("/run/cairn-node1", 0), ("/var/lib/cairn", 0), ("/run/other", 7)):
            script = ("mount -t tmpfs none /run; mount -t tmpfs none /var/lib;"
                      f'install -d -o {OWNER} {path}; exec "$@"')
            wrap = [*require_permitted("unshare", "--mount"), "sh", "-ec", script, "sh"]
            done = cluster.cairn("put", "k", "v", "--config", own_file, wrap=wrap)
            self.assertEqual(done.code, code, (path, done))

    def test_a_command_refuses_another_users_server_that_speaks_another_protocol(self):
        cluster = self.cluster_of(OWNER)
        with subprocess.Popen([sys.executable, "-c", BANNER_SERVER, str(cluster.client_port(1)),
                               str(OTHER)], stdout=subprocess.PIPE) as server:
            try:
                server.stdout.readline()
                done = self.cairn(OWNER, cluster, "put", "k", "secret")
            finally:
                server.kill()
        self.assertEqual((done.code, "belongs to another user" in done.err), (7, True), done)

    def test_a_client_that_reconnects_checks_the_owner_again(self):
        cluster = self.cluster_of(OWNER).form()
        command = [*as_user(OWNER), self.program, "client", "1", "--config", cluster.copy_of_file()]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, cwd="/",
                              stderr=subprocess.STDOUT, text=True,
                              env=clean_environment(CAIRN_TIMEOUT=COMMAND_TIMEOUT)) as client:
            print("put k mine", file=client.stdin, flush=True)
            wait_until("the first put", lambda: cluster.cairn("get", "k").code == 0)
            self.replace_by_a_node_of(OTHER, cluster)
            self.assertEqual(cluster.get("k"), b"mine")
            output = client.communicate("put k secret\n", PATIENCE)[0]
        self.assertIn("belongs to another user", output)
        self.assertEqual(cluster.get("k"), b"mine")

    def test_the_page_of_dev_serves_only_its_user_and_root(self):
        cluster = self.cluster_of(OWNER)
        done = self.cairn(OWNER, cluster, "dev", cluster.directory, "--background", "--json")
        self.addCleanup(self.cairn, OWNER, cluster, "dev", "stop")
        self.assertEqual(done.code, 0, done)
        page = done.json["page"].rstrip("/").rsplit(":", 1)[1]
        self.assert_served(OWNER, cluster)
        for request in (["/kill?node=1", "-d", ""], ["/metrics", "-d", ""], ["/disk?node=1"],
                        ["/"], ["/relay", "-d", ""], ["/", "-H", "Host: localhost:1"]):
            status, body = self.curl(OTHER, page, *request)
            self.assertEqual(status, 403, request)
            self.assert_names_the_ways_in(body)
        self.assert_refused(OTHER, cluster)
        self.assertEqual(self.curl(ROOT, page, "/")[0], 200)
        self.assertEqual(self.curl(OWNER, page, "/kill?node=1", "-d", "")[0], 200)

    def test_dev_relays_nothing_for_other_users_after_insecure_is_removed(self):
        cluster = self.cluster_of(OWNER, insecure=True)
        done = self.cairn(OWNER, cluster, "dev", cluster.directory, "--background", "--json")
        self.addCleanup(self.cairn, OWNER, cluster, "dev", "stop")
        page = done.json["page"].rstrip("/").rsplit(":", 1)[1]
        self.assertEqual(self.curl(OTHER, page, "/")[0], 200)
        cluster.insecure = False
        for text in (cluster.file_text(), "[invalid"):
            cluster.config.write_text(text, "utf-8")
            status, body = self.curl(OTHER, page, "/relay", "-d", "")
            self.assertEqual((status, "restart `cairn dev`" in body), (403, True), body)
        cluster.config.write_text(cluster.file_text(), "utf-8")

    def test_the_cluster_of_crashtest_serves_an_application_that_changes_its_user(self):
        put = [*as_user(OTHER), require("curl"), "-qsf", "--noproxy", "'*'", "-d", "v",
               '"$CAIRN_HTTP_URL/put?key=k"']
        done = run_cairn("crashtest", "--faults", "before", "--setup", " ".join(put),
                         "--", PROGRAM, "put", "k", "w",
                         environment=clean_environment(CAIRN_CONFIG=self.cluster_of(ROOT).config))
        self.assertEqual(done.code, 0, done)

    def test_a_node_in_a_user_namespace_refuses_the_users_outside(self):
        prefix = require_permitted(*as_user(OWNER), "unshare", "--map-root-user")
        cluster = self.cluster_of(OWNER)
        cluster[1].start(prefix)
        cluster[1].says("the cluster key is")
        self.assert_served(OWNER, cluster)
        done = self.cairn(OTHER, cluster, "get", "k", "--config", self.trusting_file(cluster))
        self.assertEqual((done.code, "user namespace" in done.err), (7, True), done)

    def assert_starts_only_if_insecure(self, prefix, reason):
        cluster = self.cluster_of(ROOT)
        cluster[1].start(prefix)
        message = cluster[1].says("cairn: .*\n|listens on")[0]
        self.assertIn(reason, message)
        self.assert_names_the_ways_in(message)
        self.assertEqual(cluster[1].wait_exit(), 1)
        self.addCleanup(cluster.cairn, "dev", "stop")
        done = run_cairn("dev", cluster.directory, "--background", wrap=prefix,
                         environment=clean_environment(CAIRN_CONFIG=cluster.config,
                                                       CAIRN_TIMEOUT=COMMAND_TIMEOUT))
        self.assertEqual(done.code, 1, done)
        self.assert_names_the_ways_in(done.err)
        self.assertIn("cairn dev --insecure", done.err)
        cluster.insecure = True
        cluster.config.write_text(cluster.file_text())
        cluster[1].start(prefix)
        cluster.put("k", "v")

    def test_a_node_that_has_the_id_of_all_unmapped_users_does_not_start(self):
        prefix = require_permitted("unshare", f"--map-user={NOBODY}", f"--map-group={NOBODY}")
        self.assert_starts_only_if_insecure(prefix, "user namespace")

    def test_a_node_without_sock_diag_and_socket_tables_does_not_start(self):
        script = 'mount -t tmpfs none /proc; exec "$@"'
        prefix = require_permitted("unshare", "--mount", "sh", "-ec", script, "sh")
        self.assert_starts_only_if_insecure([*prefix, *without_sock_diag()], "sock_diag")

    def test_without_sock_diag_other_users_are_still_refused(self):
        for host, in_url in (("127.0.0.1", "127.0.0.1"), ("::1", "[::1]")):
            if host == "::1" and not has_ipv6():
                self.skipTest("this machine has no IPv6")
            cluster = self.cluster_of(OWNER, 2, host=host)
            cluster.wrap_of = lambda _node: [*without_sock_diag(), *as_user(OWNER)]
            cluster.client_wrap = without_sock_diag()
            cluster.form().put("k", "root's")
            self.assert_served(OWNER, cluster, in_url)
            self.assert_refused(OTHER, cluster, in_url)

    def test_dev_insecure_admits_all_users_and_changes_only_its_own_file(self):
        cluster = self.cluster_of(OWNER)
        words = ("dev", cluster.directory, "--background", "--insecure")
        self.addCleanup(self.cairn, OWNER, cluster, "dev", "stop")
        done = self.cairn(OWNER, cluster, *words)
        self.assertEqual((done.code, cluster.config.read_text()), (2, cluster.file_text()), done)
        cluster.config.write_text("# Written by `cairn dev`.\n" + cluster.file_text())
        done = self.cairn(OWNER, cluster, *words)
        self.assertEqual((done.code, "every user of this machine" in done.err), (0, True), done)
        self.assert_served(OTHER, cluster)
