"""etcd's Auth API: users and passwords, and how they affect watches, snapshots and members."""

import concurrent.futures
import contextlib
import json

from harness.case import ProcessTest
from harness.cluster import wait_until
from harness.etcd_port import EtcdPort, b64
from harness.etcd_state import connect
from harness.grpc_connection import GrpcConnection, field
from process.snapshot_save_test import file_of

DENIED = (7, "etcdserver: permission denied")
BAD_LOGIN = (3, "etcdserver: authentication failed, invalid user ID or password")
BAD_TOKEN = (16, "etcdserver: invalid auth token")
OK = (0, "")
MAX_WAITING_LOGINS = 64
KEY = {"key": b64("app/1")}
PREFIX = {"key": b64("app/"), "range_end": b64("app0")}


def outcome(answer):
    return answer.get("code", 0), answer.get("message", "")


class WithUsers:
    """Helpers for a cluster with keys, whose file client "admin" has a token."""

    def prepare(self, size, **options):
        """Makes a cluster that is not started, and directs the other helpers to it."""
        self.cluster = self.make_cluster(size, etcd=True, **options)
        self.ok("keys", "init")
        self.token = self.ok("keys", "token", "--add", "admin", "--json").json["token"]
        self.admin = self.port(self.token)
        return self.cluster

    def ok(self, *words):
        done = self.cluster.cairn(*words)
        self.assertEqual(done.code, 0, done)
        return done

    def port(self, token=None, node=1):
        return EtcdPort(self.cluster, node, **({"Authorization": token} if token else {}))

    def change(self, path, **request):
        answer = self.admin.call(path, request)
        self.assertEqual(outcome(answer), OK, path)
        return answer

    def ctl(self, *words):
        done = self.port().ctl("--user", f"admin:{self.token}", *words)
        self.assertEqual(done.returncode, 0, (words, done.stderr))
        return done.stdout

    def try_login(self, name, password, node=1):
        return self.port(node=node).call("auth/authenticate", {"name": name, "password": password})

    def login(self, name, password, node=1):
        answer = self.try_login(name, password, node)
        self.assertEqual(outcome(answer), OK)
        return answer["token"]

    def add_user(self, name, access="READWRITE", keys=None):
        """Adds a user and a role with this name, and returns a token. The password is "secret"."""
        self.change("auth/user/add", name=name, password="secret")
        self.change("auth/role/add", name=name)
        self.change("auth/role/grant", name=name, perm={"permType": access, **(keys or PREFIX)})
        self.change("auth/user/grant", user=name, role=name)
        return self.login(name, "secret")

    def stream(self, port, path, request):
        connection = connect(port.port)
        self.addCleanup(connection.close)
        connection.request("POST", "/v3/" + path, json.dumps(request), port.headers)
        return connection.getresponse()


class EtcdAuth(WithUsers, ProcessTest):
    def test_etcdctl_manages_users_and_roles(self):
        self.prepare(1).form()
        self.ctl("user", "add", "web:secret")
        self.ctl("user", "add", "system:node:worker7", "--no-password")
        self.ctl("role", "add", "team")
        self.ctl("role", "grant-permission", "team", "readwrite", "app/", "--prefix")
        self.ctl("user", "grant-role", "web", "team")
        self.assertEqual(self.ctl("user", "list").split(), ["admin", "system:node:worker7", "web"])
        self.assertEqual(self.ctl("role", "list").split(), ["team"])
        self.assertIn("Roles: team", self.ctl("user", "get", "web"))
        self.assertEqual(self.ctl("role", "get", "team").count("[app/, app0)"), 2)
        user = ("--user", "web:secret")
        self.assertEqual(self.port().ctl(*user, "put", "app/1", "v").stdout, "OK\n")
        self.assertIn(DENIED[1], self.port().ctl(*user, "get", "other").stderr)

        self.ctl("auth", "enable")
        self.assertEqual(self.admin.call("auth/disable", {})["code"], 9)
        self.assertTrue(self.port().call("auth/status", {})["enabled"])
        self.assertIn("code", self.port().call("kv/range", KEY))

        web = self.port(self.login("web", "secret"))
        self.assertEqual(web.call("auth/user/get", {"name": "web"})["roles"], ["team"])
        for path, request in (("enable", {}), ("disable", {}), ("user/list", {}), ("role/list", {}),
                              ("user/get", {"name": "admin"}), ("role/add", {"name": "mine"}),
                              ("user/changepw", {"name": "web", "password": "mine"}),
                              ("user/grant", {"user": "web", "role": "root"})):
            self.assertEqual(outcome(web.call("auth/" + path, request)), DENIED, path)

        self.ctl("role", "revoke-permission", "team", "app/", "--prefix")
        self.assertEqual(outcome(web.call("kv/range", KEY)), DENIED)
        self.ctl("user", "revoke-role", "web", "team")
        self.ctl("role", "delete", "team")
        self.ctl("user", "delete", "web")
        self.assertEqual(outcome(web.call("kv/range", KEY)), BAD_TOKEN)

    def test_bad_passwords_and_changes_of_a_file_client_change_nothing(self):
        self.prepare(1).form()
        longest = "x" * 72
        self.change("auth/user/add", name="web", password=longest)
        revision = self.change("auth/status")["authRevision"]
        for password in ("", "a\0b", longest + "x"):
            for path, name in (("add", "new"), ("changepw", "web")):
                answer = self.admin.call("auth/user/" + path, {"name": name, "password": password})
                self.assertEqual(answer["code"], 3, answer)
                self.assertIn("1 to 72 bytes", answer["message"])
        for path, request in (("changepw", {"password": "p"}), ("delete", {}),
                              ("revoke", {"role": "root"})):
            answer = self.admin.call("auth/user/" + path, {"name": "admin", **request})
            self.assertIn("is in the cluster file", answer["message"])
        self.assertEqual(self.change("auth/status")["authRevision"], revision)
        for name, password in (("web", ""), ("web", longest[1:]), ("web", longest + "\0"),
                               ("new", "a"), ("admin", "p")):
            self.assertEqual(outcome(self.try_login(name, password)), BAD_LOGIN, password)
        self.login("web", longest)

    def test_a_flood_of_logins_is_bounded_and_other_calls_overtake_it(self):
        self.prepare(1).form()
        web = self.port(self.add_user("web"))
        wrong_login = field(1, b"web") + field(2, b"wrong")

        def logins(code):
            """Returns how many logins over gRPC have ended with this code."""
            with contextlib.closing(connect(web.port)) as connection:
                connection.request("GET", "/metrics")
                lines = connection.getresponse().read().decode().splitlines()
            return sum(float(line.split()[-1]) for line in lines
                       if f'grpc_code="{code}"' in line and '"Authenticate"' in line)

        def is_overtaken():
            """Returns false if the machine was so slow that the queue has drained meanwhile."""
            rejected, hashed = logins("ResourceExhausted"), logins("InvalidArgument")
            with contextlib.closing(GrpcConnection(web.port)) as flood:
                for _ in range(500):
                    flood.send("Authenticate", wrong_login, service="Auth")
                wait_until("the queue is full", lambda: logins("ResourceExhausted") > rejected)
                self.assertEqual(outcome(web.call("kv/put", KEY)), OK)
                self.login("admin", self.token)
                self.change("auth/role/grant", name="web", perm=KEY)
                return logins("InvalidArgument") - hashed < MAX_WAITING_LOGINS

        wait_until("other calls end before the waiting logins", is_overtaken)
        wait_until("users log in again", lambda: "token" in self.try_login("web", "secret"))

    def test_a_snapshot_needs_the_backup_role_and_carries_the_users_into_an_import(self):
        self.prepare(1).form()
        old_token = self.add_user("web")
        self.change("kv/put", **KEY)
        everything = {"key": b64("\0"), "range_end": b64("\0")}
        saver = self.port(self.add_user("saver", keys=everything))
        self.assertEqual(self.stream(saver, "maintenance/snapshot", {}).status, 403)
        file = self.cluster.directory / "snapshot"
        self.change("auth/user/grant", user="saver", role="root")
        self.assertEqual(self.stream(saver, "maintenance/snapshot", {}).status, 200)
        self.change("auth/user/revoke", name="saver", role="root")
        self.change("auth/user/revoke", name="saver", role="saver")
        self.change("auth/user/grant", user="saver", role="cairn:backup")
        file.write_bytes(file_of(self.stream(saver, "maintenance/snapshot", {})))

        without_keys = self.make_cluster(1, name="open")
        done = without_keys.cairn("import", file, "--out", without_keys.directory / "out", "--json")
        self.assertEqual((done.code, done.json["users"]), (0, 0), done)
        self.assertIn("the cluster file has no keys", done.err)

        cluster = self.prepare(1, name="other")
        done = self.ok("import", file, "--out", cluster.directory / "out", "--json")
        self.assertEqual(done.json["snapshot"]["users_left_out"], ["admin"])
        cluster.take_directories(cluster.directory / "out")
        cluster.start()
        cluster.leader()
        wait_until("the node admits users",
                   lambda: outcome(self.port(old_token).call("kv/range", KEY)) == BAD_TOKEN)
        for _ in ("the first login", "a later login"):
            self.assertEqual(outcome(self.try_login("web", "wrong")), BAD_LOGIN)
            web = self.port(self.login("web", "secret"))
            self.assertEqual(web.call("kv/range", KEY)["count"], "1")
            self.assertEqual(outcome(web.call("kv/put", {"key": b64("other")})), DENIED)

    def test_only_the_token_that_saves_a_snapshot_becomes_a_password(self):
        self.prepare(1).form()
        tokens = {name: self.ok("user", "add", name, "--role", "admin", "--with", "token",
                                "--json").json["token"] for name in ("direct", "login")}
        savers = {"direct": tokens["direct"], "login": self.login("login", tokens["login"])}
        files = {name: file_of(self.stream(self.port(token), "maintenance/snapshot", {}))
                 for name, token in savers.items()}
        for saver, content in files.items():
            cluster = self.prepare(1, name=saver)
            (cluster.directory / "snapshot").write_bytes(content)
            self.ok("import", cluster.directory / "snapshot", "--out", cluster.directory / "out")
            cluster.take_directories(cluster.directory / "out")
            cluster.start()
            cluster.leader()
            wait_until("the saver logs in",
                       lambda name=saver: "token" in self.try_login(name, tokens[name]))
            for other in tokens.keys() - {saver}:
                self.assertEqual(outcome(self.try_login(other, tokens[other])), BAD_LOGIN)

    def test_a_cluster_without_keys_refuses_users_and_names_the_apis_that_it_lacks(self):
        self.cluster = self.make_cluster(1, etcd=True).form()
        for path, request in (("user/add", {"name": "web", "password": "secret"}),
                              ("role/add", {"name": "team"}), ("enable", {})):
            answer = self.port().call("auth/" + path, request)
            self.assertEqual(answer["code"], 9, answer)
            self.assertIn("cairn keys init", answer["message"])
        self.assertEqual(outcome(self.port().call("auth/disable", {})), OK)
        self.assertNotIn("enabled", self.port().call("auth/status", {}))
        self.assertEqual(outcome(self.try_login("web", "secret")),
                         (9, "etcdserver: authentication is not enabled"))

        self.assertIn("API v2 is not served", self.port().call("/v2/keys/a")["message"])
        with contextlib.closing(connect(self.cluster.etcd_port(1))) as connection:
            connection.request("GET", "/v3/watch", headers={
                "Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
                "Sec-WebSocket-Key": b64("sixteen bytes...")})
            answer = json.load(connection.getresponse())
        self.assertIn("WebSockets are not served", answer["message"])


class EtcdAuthOnSeveralNodes(WithUsers, ProcessTest):
    def test_a_revocation_holds_at_every_node_and_needs_a_majority(self):
        cluster = self.prepare(2).form()
        token = self.add_user("web")
        watches = [self.stream(self.port(token, node), "watch", {"create_request": PREFIX})
                   for node in cluster.nodes]
        for watch in watches:
            self.assertTrue(json.loads(watch.readline())["result"]["created"])
        self.change("kv/put", **KEY)
        for watch in watches:
            self.assertIn("events", json.loads(watch.readline())["result"])
        self.change("auth/user/revoke", name="web", role="web")
        self.change("kv/put", **KEY)
        for watch in watches:
            self.assertEqual([json.loads(line)["error"]["message"] for line in watch], [DENIED[1]])

        self.change("auth/user/grant", user="web", role="web")
        self.change("auth/user/changepw", name="web", password="secret")
        for node in cluster.nodes:
            self.assertEqual(outcome(self.port(token, node).call("kv/range", KEY)), BAD_TOKEN)
        web = self.port(self.login("web", "secret", node=2))
        self.assertEqual(outcome(web.call("kv/put", KEY)), OK)

        cluster.kill(2)
        strict = EtcdPort(cluster, 1, **self.admin.headers, **{"Grpc-Metadata-hasleader": "true"})
        stale = {**KEY, "serializable": True}
        wait_until("the node has no leader", lambda: "code" in strict.call("kv/range", stale))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            calls = (pool.submit(self.admin.call, "auth/user/delete", {"name": "web"}),
                     pool.submit(self.try_login, "web", "secret"))
        self.assertEqual([call.result()["code"] for call in calls], [14, 14])
        self.assertEqual(web.call("kv/range", stale)["count"], "1")
        self.login("admin", self.token)
        cluster.start(2)
        cluster.leader()
        self.assertEqual(self.change("auth/user/get", name="web")["roles"], ["web"])

    def test_cairn_completes_a_member_that_etcdctl_has_reserved(self):
        cluster = self.prepare(1).form()
        token = self.add_user("web")
        cluster.pin_key()
        # The running node keeps the file that it has loaded, so the new node gets another file.
        old_file, cluster.config = cluster.config, cluster.copy_of_file("new.toml")
        old_text = old_file.read_text()
        node = cluster.enlist(2)
        url = f"http://127.0.0.1:{cluster.peer_port(2)}"
        wait_until("the member is reserved", lambda: self.port().ctl(
            "--user", f"admin:{self.token}", "member", "add", "second", "--peer-urls", url,
        ).returncode == 0)
        self.assertIn(f"unstarted, , {url}", self.ctl("member", "list"))

        cluster.member("add", 2, "--name", "second", "--no-wait")
        node.start()
        wait_until("the node votes", lambda: cluster.members() == {1: "voter", 2: "voter"})
        self.assertIn(f"started, second, {url}", self.ctl("member", "list"))
        wait_until("the node admits the user",
                   lambda: outcome(self.port(token, 2).call("kv/put", KEY)) == OK)
        self.assertEqual(old_file.read_text(), old_text)
