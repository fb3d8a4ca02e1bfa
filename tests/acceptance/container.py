"""The image of scripts/container runs the commands of docs/use/install.md.

    tests/acceptance/container.py                part of scripts/acceptance.sh
    tests/acceptance/container.py --keep-image   tests the image of the last run, and builds none
    tests/acceptance/container.py --package DEB  installs this package instead of compiling cairn

Builds the Dockerfile with buildah, on a base from debootstrap. No container engine runs: each
container is the image's root in its own namespaces, on a private bridge, and socat publishes its
ports. It needs root, and a network for the build, which takes ten minutes on two cores.

packages: buildah debootstrap docker-compose etcd-client iproute2 python3-yaml socat tmux
"""

import json
import os
import pathlib
import re
import shlex
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
import urllib.request

import yaml

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[0] = str(ROOT / "tests")

from harness.cluster import PATIENCE, wait_until  # noqa: E402
from process.readme_test import EXERCISES, steps_of, words_alone  # noqa: E402
from process.tour_test import Terminal  # noqa: E402

WORK = ROOT / "build" / "container"
FILES = ROOT / "scripts" / "container"
NODES = ("node1", "node2", "node3")
BUILDAH = (
    "buildah",
    "--root",
    WORK / "images",
    "--runroot",
    WORK / "run",
    "--storage-driver",
    "vfs",
)
# An unpacked buildah has no policy file in /etc.
POLICY_FILE = ROOT / "build/tools/buildah/etc/containers/policy.json"
POLICY = ("--signature-policy", POLICY_FILE) if POLICY_FILE.exists() else ()
# Arguments: the image's root, the hosts file, the user, the working directory, volumes as
# SOURCE:TARGET, then -- and the command. A new volume takes the owner of its mount point.
ENTER = """
root=$1 hosts=$2 user=$3 directory=$4; shift 4
mount --bind "$root" "$root"; mount -t proc proc "$root/proc"; mount --rbind /dev "$root/dev"
mount --bind "$hosts" "$root/etc/hosts"
for volume; do
  shift; [ "$volume" != -- ] || break
  source=${volume%:*} target=$root${volume#*:}
  [ -e "$source" ] || cp -a "$target" "$source"
  mount --bind "$source" "$target"
done
exec chroot --userspec="$user" "$root" env -i --chdir="$directory" "$@"
"""


def run(*words, **options):
    return subprocess.run(
        [str(word) for word in words], check=True, text=True, stdout=subprocess.PIPE, **options
    ).stdout.strip()


def documented(start):
    """Returns the words of each command of the manual that begins like this."""
    page = (ROOT / "docs/use/install.md").read_text("utf-8")
    return [shlex.split(line) for line in re.findall(f"(?m)^    ({start} .*)", page)]


def build_image(package):
    base = WORK / "base"
    if not (base / "etc/debian_version").exists() or (base / "debootstrap").exists():
        print("debootstrap ...", flush=True)
        WORK.mkdir(parents=True, exist_ok=True)
        run("unshare", "--mount", "debootstrap", "--variant=minbase", "bookworm", base)
        run("chroot", base, "apt-get", "clean")
    run(*BUILDAH, "rm", "--all")
    run(*BUILDAH, "rmi", "--all", "--force")
    scratch = run(*BUILDAH, "from", "scratch")
    run(*BUILDAH, "add", scratch, base, "/")
    run(*BUILDAH, "commit", *POLICY, "--quiet", "--rm", scratch, "debian-base")
    words = documented("docker build")[0][2:]
    if package:
        scratch = run(*BUILDAH, "from", "scratch")
        run(*BUILDAH, "copy", scratch, package, "/src/build/cairn_ready.deb")
        run(*BUILDAH, "commit", *POLICY, "--quiet", "--rm", scratch, "package")
        head, _, final_stage = (FILES / "Dockerfile").read_text().split("\nFROM ")
        parts = (head, "localhost/package AS build", final_stage)
        (WORK / "Dockerfile").write_text("\nFROM ".join(parts))
        words[words.index("-f") + 1] = WORK / "Dockerfile"
    subprocess.run(
        [
            *BUILDAH,
            "build",
            *POLICY,
            "--isolation",
            "chroot",
            "--pull-never",
            "--build-arg",
            "BASE=localhost/debian-base",
            *words,
        ],
        cwd=ROOT,
        check=True,
    )


class Container:
    """Runs one command after the other, at one address of the test's bridge."""

    def __init__(self, case, name, volumes):
        self.case, self.volumes = case, volumes
        self.namespace = f"{case.folder.name}-{name}"
        number = len(case.hosts.read_text().splitlines()) + 1
        self.address = f"192.0.2.{number}"
        with case.hosts.open("a") as hosts:
            print(self.address, name, file=hosts)
        run("ip", "netns", "add", self.namespace)
        case.addCleanup(run, "ip", "netns", "delete", self.namespace)
        link = case.folder.name[-8:] + str(number)
        run(
            "ip",
            "link",
            "add",
            link,
            "up",
            "master",
            "br0",
            "type",
            "veth",
            "peer",
            "name",
            "eth0",
            "netns",
            self.namespace,
        )
        for words in (
            f"address add {self.address}/24 dev eth0",
            "link set eth0 up",
            "link set lo up",
        ):
            run("ip", "-n", self.namespace, *words.split())

    def words(self, command, entrypoint=None):
        config, folder = self.case.config, self.case.folder
        return [
            "nsenter",
            f"--net=/run/netns/{self.namespace}",
            "unshare",
            "--mount",
            "--pid",
            "--fork",
            "sh",
            "-ec",
            ENTER,
            "sh",
            self.case.root,
            str(self.case.hosts),
            config["User"],
            config["WorkingDir"],
            *(str(folder / each) for each in self.volumes),
            "--",
            *config["Env"],
            *(entrypoint or config["Entrypoint"]),
            *command,
        ]

    def start(self, command):
        self.log = self.case.folder / f"{self.namespace}.log"
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                self.words(command), stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )
        self.case.addCleanup(lambda: self.process.poll() is None and self.signal(signal.SIGKILL))

    def signal(self, number):
        """Signals process 1 of the container, and returns its exit code."""
        pid = self.process.pid
        os.kill(int(pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text()), number)
        return self.process.wait(PATIENCE)


class Compose:
    """Runs the services of compose.yaml."""

    def __init__(self, case):
        path = FILES / "compose.yaml"
        checked = run("docker-compose", "--file", path, "--profile", "tools", "config")
        self.case = case
        self.file = yaml.safe_load(path.read_text().replace("$$", "$"))
        self.services = self.file["services"]
        case.assertCountEqual(yaml.safe_load(checked)["services"], self.services)
        self.containers = {
            name: Container(case, name, each["volumes"]) for name, each in self.services.items()
        }
        self.put, self.get, self.add_user = (
            words[5:] for words in documented("docker compose run --rm cairn")
        )

    def cairn(self, *words):
        entrypoint = ["env", "CAIRN_TIMEOUT=30", *self.case.config["Entrypoint"]]
        return run(*self.containers["cairn"].words(words, entrypoint))

    def etcdctl(self, node, *words):
        (port,) = self.services[node]["expose"]
        return run("etcdctl", "--endpoints", f"{self.containers[node].address}:{port}", *words)

    def setup(self, *variables):
        service = self.services["setup"]
        entrypoint = ["env", *variables, *service["entrypoint"]]
        run(*self.containers["setup"].words(service["command"], entrypoint))

    def is_healthy(self, node):
        form, *command = self.services[node]["healthcheck"]["test"]
        self.case.assertEqual(form, "CMD")
        return subprocess.run(self.containers[node].words([], command)).returncode == 0

    def start(self, *nodes):
        for node in nodes:
            self.containers[node].start(self.services[node]["command"])
        wait_until("all nodes are healthy", lambda: all(map(self.is_healthy, NODES)))

    def up(self):
        self.setup()
        self.start(*NODES)

    def down(self):
        for node in NODES:
            self.case.assertEqual(self.containers[node].signal(signal.SIGTERM), 0)

    def add_client(self):
        """Adds the manual's user, and returns its option for etcdctl."""
        return f"--user=app:{self.cairn(*self.add_user)}"


class Image(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        run("mount", "-t", "tmpfs", "none", "/run")
        for words in (
            "link set lo up",
            "link add br0 up type bridge",
            "address add 192.0.2.1/24 dev br0",
        ):
            run("ip", *words.split())
        cls.config = json.loads(run(*BUILDAH, "inspect", "--type", "image", "cairn"))["OCIv1"][
            "config"
        ]
        name = run(*BUILDAH, "from", *POLICY, "--pull-never", "cairn")
        cls.addClassCleanup(run, *BUILDAH, "rm", name)
        cls.root = run(*BUILDAH, "mount", name)
        pathlib.Path(cls.root, "etc/hosts").touch()
        print("The image takes", run("du", "-shx", cls.root).split()[0], flush=True)

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.hosts = self.folder / "hosts"
        self.hosts.write_text("127.0.0.1 localhost\n")

    def end_later(self, process):
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

    def publish(self, container, option):
        host, outer, inner = option.split(":")
        self.assertEqual((host, outer), ("127.0.0.1", inner))
        bounds = [int(port) for port in outer.split("-")]
        for port in range(bounds[0], bounds[-1] + 1):
            self.end_later(
                subprocess.Popen(
                    [
                        "socat",
                        f"TCP-LISTEN:{port},bind={host},fork,reuseaddr",
                        f"TCP:{container.address}:{port}",
                    ],
                    stderr=subprocess.DEVNULL,
                )
            )

    def start_dev(self, command):
        container = Container(self, "dev", ["data:/data"])
        container.start(command)
        wait_until(
            "the cluster is ready", lambda: "The cluster is ready" in container.log.read_text()
        )
        return container

    def test_the_command_for_a_class_serves_the_host_and_stops_at_ctrl_c(self):
        (words,) = documented("docker run")
        container = self.start_dev(words[words.index("dev"):])
        for option in (words[at + 1] for at, word in enumerate(words) if word == "-p"):
            self.publish(container, option)
        self.assertIn("without keys", container.log.read_text())

        def cairn(*words):
            return run(*container.words(map(str, words)))

        def get(url):
            request = urllib.request.Request(url, headers={"Origin": "http://127.0.0.1:8000"})
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                request
            ) as reply:
                return reply.read()

        for words in documented("docker exec cairn"):
            cairn(*words[4:])
        self.assertIn(b"<html", get("http://127.0.0.1:8000/"))
        nodes = json.loads(get("http://127.0.0.1:8000/cluster"))["nodes"]
        self.assertEqual(
            [json.loads(get(node["url"] + "/status"))["id"] for node in nodes], [1, 2, 3, 4, 5]
        )

        cairn("dev", "kill", 1)
        cairn("put", "color", "red", "--receipt", "color.proof", "--timeout", 30)
        cairn("dev", "start", 1)
        cairn("wait", "--same-tip")
        self.assertEqual(
            run("etcdctl", "--endpoints", "127.0.0.1:2379", "get", "color"), "color\nred"
        )
        self.assertIn("holds", cairn("verify", "color.proof", "--cluster-key", cairn("key")))
        self.assertEqual(container.signal(signal.SIGINT), 0)
        self.assertEqual(container.log.read_text().count("ended with exit code 0"), 5)
        self.assertNotEqual((self.folder / "data/cairn-dev/node1").stat().st_uid, 0)

    def test_the_shell_has_what_the_exercises_need(self):
        container = self.start_dev(["dev"])
        shell = container.words([], documented("docker exec -it")[0][4:])

        def typed(command):
            return run(*shell, input=command, stderr=subprocess.STDOUT)

        steps = steps_of(EXERCISES.read_text("utf-8"), "## Exercises")
        for command, expected in steps[1:3]:
            self.assertEqual(words_alone(typed(command)), words_alone("\n".join(expected)))
            typed("cairn wait --same-tip")
        # readme_test.py plays all exercises. Only their tools and paths depend on the image.
        for tool in {tool for command, _ in steps for tool in re.findall(r" \| (\w+)", command)}:
            typed(f"command -v {tool}")
        roles = typed(f"{steps[0][0]}; roles; echo $L $A $B $C $D")
        self.assertCountEqual(roles.split(), "12345")
        typed("cairn dev kill 5")
        inspect = next(command for command, _ in steps if command.startswith("cairn inspect"))
        self.assertIn("promised ballot", typed("L=5; " + inspect.split(" | ")[0]))

    def test_the_tour_plays_to_its_end(self):
        container = Container(self, "tour", [])

        def command(directory):
            os.chmod(directory, 0o777)
            container.volumes = [f"{directory}:/tmp"]  # The test needs the socket of tmux.
            return container.words(documented("docker exec -it")[1][4:], ["env", "TERM=xterm"])

        terminal = Terminal(100, 30, command)
        self.addCleanup(terminal.directory.cleanup)
        self.addCleanup(os.close, terminal.fd)
        for chapter in range(1, 8):
            terminal.shows(0, "Press a key to go on")
            terminal.press()
            terminal.shows(0, f"{chapter} of 7")
        terminal.shows(0, "The end.")
        terminal.press()
        self.assertEqual(terminal.ended(), 0)

    def test_no_port_is_open_beyond_loopback_without_listen(self):
        container = self.start_dev(["dev", "--nodes", "1"])
        for port in (8000, 8001, 2379, 5001, 5101):
            with self.assertRaises(ConnectionRefusedError):
                socket.create_connection((container.address, port)).close()
        self.assertEqual(container.signal(signal.SIGTERM), 0)

    def test_the_compose_file_keeps_a_write_through_a_kill_and_a_restart(self):
        compose = Compose(self)
        compose.up()
        compose.cairn(*compose.put)
        user = compose.add_client()
        self.assertEqual(compose.cairn(*compose.get, "--key", "app.key"), "green")
        self.assertEqual(compose.etcdctl("node2", user, "get", "color"), "color\ngreen")
        with self.assertRaises(subprocess.CalledProcessError):
            compose.etcdctl("node2", "get", "color")

        killed = documented("docker compose kill")[0][-1]
        compose.containers[killed].signal(signal.SIGKILL)
        self.assertEqual(compose.cairn(*compose.get), "green")
        self.assertEqual([node for node in NODES if not compose.is_healthy(node)], [killed])
        compose.start(documented("docker compose start")[0][-1])
        compose.down()
        compose.up()
        self.assertEqual(compose.cairn(*compose.get), "green")
        for node in NODES:
            self.assertIn("links have keys", compose.containers[node].log.read_text())
            self.assertIn("without TLS", compose.containers[node].log.read_text())
            self.assertEqual(os.listdir(self.folder / node / "keys"), [f"{node}.key"])

    def test_old_volumes_are_healthy_and_get_the_etcd_port_only_on_request(self):
        compose = Compose(self)
        # The compose file of release 0.4 ran this command, and had these volumes.
        compose.cairn("init", "--hosts", ",".join(NODES))
        self.assertEqual(compose.file["volumes"], dict.fromkeys(("admin", *NODES)))
        self.assertNotIn("name", compose.file)
        compose.up()
        compose.cairn(*compose.put)
        user = compose.add_client()
        with self.assertRaises(ConnectionRefusedError):
            socket.create_connection((compose.containers["node1"].address, 2379)).close()

        compose.setup(documented("docker compose run --rm -e")[0][-2])
        compose.down()
        compose.up()
        for node in "123":
            compose.cairn("member", "update", node)
        self.assertEqual(compose.etcdctl("node1", user, "get", "color"), "color\ngreen")
        self.assertIn("http://node3:2379", compose.etcdctl("node1", user, "member", "list"))


if __name__ == "__main__":
    if sys.argv[1:] == ["--inside"]:
        unittest.main(argv=sys.argv[:1], verbosity=2)
    match sys.argv[1:]:
        case []:
            build_image(None)
        case ["--package", package]:
            build_image(package)
        case ["--keep-image"]:
            pass
        case _:
            sys.exit(__doc__)
    os.execvp(
        "unshare", ["unshare", "--net", "--mount", sys.executable, "-B", __file__, "--inside"]
    )
