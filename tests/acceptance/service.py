"""Nodes as services of a real systemd, which runs in namespaces of its own. data/systemd/cairn@.service
starts a node without keys, and starts it again however it ends. It also runs a cluster with keys and
certificates through reloads, a long start and a restore, and the backup timer. Needs root.
On a machine without systemd, it runs as the step `package` of debian.py.

packages: curl
"""

import argparse
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
# In the place of this folder, whose files have the names of packages.
sys.path[0] = str(HERE.parent)

from harness.cluster import PROGRAM  # noqa: E402

UNITS = HERE.parents[1] / "data" / "systemd"
BACKUP_SCRIPT = HERE.parents[1] / "scripts" / "cairn-backup.sh"
PATIENCE = 600  # seconds
WATCHDOG = 8  # seconds, in the place of the unit's minute

CLUSTER = """[cluster]
name = "service"
[[node]]
id = 1
host = "127.0.0.1"
client_port = 5001
peer_port = 5101
http_port = 8001
"""

STEPS_UNIT = """[Service]
Type=oneshot
ExecStart=/bin/bash /out/steps
StandardOutput=file:/out/said
StandardError=file:/out/complaints
"""

# Makes a root file system: that in $2, with everything that is written kept in memory. Then it
# becomes systemd. Of the machine's services only the log runs.
BOOT = r"""set -e
mount -t tmpfs tmpfs "$1/memory"
mkdir "$1"/memory/{upper,work,root}
mount -t overlay overlay -o "lowerdir=$2,upperdir=$1/memory/upper,workdir=$1/memory/work" "$1/memory/root"
cd "$1/memory/root"
mount -t proc proc proc
mount --bind proc/sys proc/sys
mount -o remount,bind,ro proc/sys
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
for place in dev run tmp; do mount -t tmpfs -o mode=755 tmpfs $place; done
for device in null zero full random urandom tty; do
  touch dev/$device
  mount --bind /dev/$device dev/$device
done
mkdir dev/{shm,pts}
mount -t devpts -o newinstance,ptmxmode=0666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
ln -s /proc/self/fd dev/fd
touch dev/console
mount --bind /dev/null dev/console
rm -rf etc/systemd/system/*
for unit in lib/systemd/system/{sysinit,sockets,local-fs}.target.wants/*; do
  [[ $unit == *journald* ]] || ln -sf /dev/null "etc/systemd/system/$(basename "$unit")"
done
: >etc/fstab
: >etc/machine-id
rm -rf etc/cairn var/lib/{,private/}cairn{,-backup}
mkdir -p out old
mount --bind "$1/out" out
[[ ! -e out/cairn ]] || cp out/cairn out/cairn-backup usr/local/bin/
[[ ! -e out/cairn-backup.timer ]] || cp out/cairn-backup.timer etc/systemd/system/
cp -r out/*.service out/*.service.d etc/systemd/system/
pivot_root . old
umount -l /old
mount --make-rshared / # as at a real boot: systemd mounts credentials from a child namespace
exec env -i container=other PATH="$PATH" /lib/systemd/systemd --unit=steps.service --log-target=journal \
  --show-status=false </dev/null
"""

PRELUDE = r"""end() {
  journalctl --unit 'cairn*' --output cat >/out/log
  systemctl poweroff --force --force
}
trap end EXIT
set -e
export HOME=/root CAIRN_CONFIG=/etc/cairn/cluster.toml CAIRN_TIMEOUT=60
of() { systemctl show "cairn@$1" --property "$2" --value; }
await() { # CONDITION
  local last=$((SECONDS + 120))
  until eval "$1"; do
    ((SECONDS < last)) || { echo "waited in vain: $1"; exit; }
    sleep 0.2
  done
}
reload() { if systemctl reload cairn@1; then echo "reload: ok"; else echo "reload: failed"; fi; }
"""

WITHOUT_KEYS = r"""install -D -m 644 /out/cluster.toml /etc/cairn/cluster.toml
systemctl start cairn@1 # returns when the node is ready
echo "started: $(of 1 ActiveState), $(of 1 StatusText)"
cairn put key value
grep -E '^(NoNewPrivs|CapEff)' "/proc/$(of 1 MainPID)/status"
reload
kill -KILL "$(of 1 MainPID)"
await '[[ $(of 1 NRestarts) == 1 && $(of 1 ActiveState) == active ]]'
echo "after a kill: $(cairn get key)"
kill -STOP "$(of 1 MainPID)"
await '[[ $(of 1 NRestarts) == 2 && $(of 1 ActiveState) == active ]]'
echo "after a hang: $(cairn get key)"
journalctl --unit cairn@1 --output cat --grep 'Watchdog timeout'

# By default systemd gives up after five starts in ten seconds.
echo nonsense >>/etc/cairn/cluster.toml
kill -KILL "$(of 1 MainPID)"
await '(($(of 1 NRestarts) >= 9))'
cp /out/cluster.toml /etc/cairn/
await '[[ $(of 1 ActiveState) == active ]]'
echo "after many failures: $(cairn get key)"
systemctl stop cairn@1
echo "stopped: $(of 1 Result)"
"""

WITH_KEYS = r"""cd /root
{
  cairn init /etc/cairn --nodes 3 --keys
  cairn keys certs app
} >&2
certs=/etc/cairn/certs
stat -c '%U %a' /etc/cairn/keys/node1.key $certs/node1.key
systemctl start cairn@{1,2,3}
cairn put key value
nsenter --target "$(of 1 MainPID)" --mount --setuid "$(of 1 UID)" --setgid "$(of 1 GID)" \
  test -r /etc/cairn/keys/client.key || echo "the node can't read the admin's key"

port=$(sed -n 's/^http_port = //p' $CAIRN_CONFIG | head -n 1)
ask() { curl -sS --cacert $certs/ca.pem --cert $certs/app.pem --key $certs/app.key "$@"; }
serves_its_certificate() {
  ask -o /dev/null -w '%{certs}' "https://127.0.0.1:$port/livez" | grep -qF "$(tail -n 3 $certs/node1.pem | head -n 1)"
}
echo "over TLS: $(ask "https://127.0.0.1:$port/keys?prefix=key" | grep -o '"value": *"value"' | tr -d " ")"

pid=$(of 1 MainPID)
cp $CAIRN_CONFIG good.toml
cairn keys new late >>$CAIRN_CONFIG
reload
echo "a new client: $(cairn get key --key late.key --stale --node 1)"
echo nonsense >>$CAIRN_CONFIG
reload
cp good.toml $CAIRN_CONFIG
cp $certs/node1.pem old.pem
cairn keys certs --renew >&2
cmp -s $certs/node1.pem old.pem || echo "the certificate is renewed"
for _ in $(seq 60); do serves_its_certificate && break; sleep 0.5; done
serves_its_certificate && echo "the node serves it"
reload
rm $certs/node1.{key,pem}
cairn keys certs >&2
reload
journalctl --sync
journalctl --unit cairn@1 --output cat | grep -om 1 'restart the service'
[[ $(of 1 MainPID) == "$pid" ]] && echo "no reload has ended the node"
systemctl restart cairn@1
serves_its_certificate && echo "a restart takes the new private key"

# A node with an empty directory waits for the others.
cairn backup backup.cairn >&2
key=$(cairn key)
systemctl stop cairn@{1,2,3}
rm -r /var/lib/cairn/node{1,2,3}
sed -i "/^\[cluster\]/a key = \"$key\"" $CAIRN_CONFIG
systemctl start --no-block cairn@3
await '[[ $(of 3 StatusText) == *"waiting to join"* ]]'
await '(($(of 3 WatchdogTimestampMonotonic) - $(of 3 ExecMainStartTimestampMonotonic) > WATCHDOG * 1200000))'
echo "a long start: $(of 3 ActiveState), $(of 3 NRestarts) restarts"
systemctl stop cairn@3

rm -r /var/lib/cairn/node3
cairn restore backup.cairn --out restored --cluster-key "$key" >&2
cp -r restored/node{1,2,3} /var/lib/cairn/
systemctl start cairn@{1,2,3}
echo "restored: $(cairn get key)"

mv /etc/cairn/keys/node1.key .
systemctl restart cairn@1 || echo "no start without its key"
await 'journalctl --unit cairn@1 --output cat | grep -om 1 "LoadCredential=[^,]*"'
"""

# The steps of "Scheduled backups" in docs/operate/backup.md.
BACKUP_KEY = r"""cairn init /etc/cairn --nodes 1 --keys >&2
systemctl start cairn@1
cairn keys new backup --role reader --out /etc/cairn/keys/backup.key --add
cairn keys reload >&2
"""

NO_BACKUP_KEY = r"""install -D -m 644 /out/cluster.toml /etc/cairn/cluster.toml
mkdir /etc/systemd/system/cairn-backup.service.d
printf '[Service]\nUser=cairn\n' >/etc/systemd/system/cairn-backup.service.d/user.conf
systemctl daemon-reload
systemctl start cairn@1
"""

# All instances of the unit must run as one user, or they would refuse each other.
TWO_WITHOUT_KEYS = r"""cairn init /etc/cairn --nodes 2 >&2
systemctl start cairn@{1,2}
cairn put key value
echo "root: $(cairn get key)"
setpriv --reuid=65534 --regid=65534 --clear-groups cairn get key || echo "another user: exit code $?"
"""

# The volume and the cluster key of docs/operate/deploy.md. A bind mount plays the volume.
VOLUME = r"""mkdir -m 700 /volume
echo "/volume /var/lib/private/cairn none bind 0 0" >/etc/fstab
systemctl daemon-reload
cairn init /etc/cairn --nodes 2 --keys >&2
systemctl start cairn@{1,2}
cairn put key value
echo "on the volume:" $(ls /volume)
key=$(cairn key) && sed -i "/^\[cluster\]/a key = \"$key\"" /etc/cairn/cluster.toml
reload
systemctl stop cairn@{1,2} var-lib-private-cairn.mount

echo "missing /var/lib/private/cairn nosuchfs defaults 0 0" >/etc/fstab
systemctl daemon-reload
timeout 20 systemctl start cairn@1 || echo "if the mount fails: $(of 1 ActiveState)"

: >/etc/fstab
systemctl daemon-reload
systemctl start --no-block cairn@{1,2}
await '[[ $(of 1 StatusText) == *"waiting to join"* && $(of 2 StatusText) == *"waiting to join"* ]]'
systemctl stop cairn@{1,2}

echo "/volume /var/lib/private/cairn none bind 0 0" >/etc/fstab
systemctl daemon-reload
systemctl start cairn@{1,2}
echo "mounted again: $(cairn get key)"
"""

BACKUPS = r"""cd /root
cairn put key first
systemctl enable --now cairn-backup.timer
echo "timer: $(systemctl is-active cairn-backup.timer)"
systemctl start cairn-backup.service
cairn put key second
systemctl start cairn-backup.service
echo "backup: $(systemctl show cairn-backup.service --property Result --value)"
key=$(cairn key)
systemctl stop cairn@1
cairn restore /var/lib/cairn-backup/current/*.cairn --out restored --cluster-key "$key" >&2
rm -r /var/lib/cairn/node1
cp -r restored/node1 /var/lib/cairn/
systemctl start cairn@1
echo "restored: $(cairn get key)"
"""


class Service(unittest.TestCase):
    maxDiff = None
    root = None  # a system that has the package; None: this one, with the program and the unit of the tree

    def test_systemd_starts_watches_and_ends_a_node_without_keys(self):
        self.check(WITHOUT_KEYS, [
            "started: active, ready: node 1 leads",
            "CapEff:\t0000000000000000",
            "NoNewPrivs:\t1",
            "reload: ok",
            "after a kill: value",
            "after a hang: value",
            f"cairn@1.service: Watchdog timeout (limit {WATCHDOG}s)!",
            "after many failures: value",
            "stopped: success",
        ])

    def test_nodes_without_keys_serve_each_other_and_root(self):
        self.check(TWO_WITHOUT_KEYS, ["root: value", "another user: exit code 7"])

    def test_systemd_runs_a_cluster_with_keys_and_certificates(self):
        self.check(WITH_KEYS, [
            "root 600",
            "root 600",
            "the node can't read the admin's key",
            'over TLS: "value":"value"',
            "reload: ok",
            "a new client: value",
            "reload: failed",
            "the certificate is renewed",
            "the node serves it",
            "reload: ok",
            "reload: failed",
            "restart the service",
            "no reload has ended the node",
            "a restart takes the new private key",
            "a long start: activating, 0 restarts",
            "restored: value",
            "no start without its key",
            "LoadCredential=node.key:/etc/cairn/keys/node1.key",
        ])

    def test_nodes_without_their_volume_form_no_new_cluster(self):
        self.check(VOLUME, ["on the volume: node1 node2", "reload: ok",
                            "if the mount fails: inactive", "mounted again: value"])

    def test_the_backup_service_makes_backups_that_restore(self):
        for setup in (BACKUP_KEY, NO_BACKUP_KEY):
            with self.subTest(keys=setup == BACKUP_KEY):
                self.check(setup + BACKUPS, ["timer: active", "backup: success", "restored: second"])

    def check(self, steps, expected):
        """Boots a system that runs the steps, and compares what they print."""
        folder = pathlib.Path(tempfile.mkdtemp(prefix="cairn-service-"))
        self.addCleanup(shutil.rmtree, folder, ignore_errors=True)
        out = folder / "out"
        (out / "cairn@.service.d").mkdir(parents=True)
        (folder / "memory").mkdir()
        if not self.root:
            shutil.copy(PROGRAM, out / "cairn")
            shutil.copy(BACKUP_SCRIPT, out / "cairn-backup")
            for unit in UNITS.glob("cairn*"):
                shutil.copy(unit, out)
        for name, text in (("cluster.toml", CLUSTER), ("steps", f"WATCHDOG={WATCHDOG}\n{PRELUDE}{steps}"),
                           ("steps.service", STEPS_UNIT), ("boot", BOOT),
                           ("cairn@.service.d/quick.conf", f"[Service]\nWatchdogSec={WATCHDOG}\n")):
            (out / name).write_text(text, "utf-8")
        # A control group of its own, or systemd would tidy up the one that this test is in.
        where = subprocess.run(["findmnt", "-t", "cgroup2", "-no", "TARGET"], check=True,
                               capture_output=True, text=True).stdout.split()[0]
        group = pathlib.Path(where) / folder.name
        group.mkdir()
        self.addCleanup(self.remove, group)
        subprocess.run(
            ["bash", "-c", 'echo $$ >"$0/cgroup.procs"; exec unshare --cgroup --pid --fork --kill-child --mount '
             '--uts --ipc --net --propagation private bash "$1/out/boot" "$1" "$2"', group, folder,
             self.root or "/"],
            timeout=PATIENCE, check=False)
        log = (out / "log").read_text("utf-8") if (out / "log").exists() else ""
        self.assertEqual((out / "said").read_text("utf-8").splitlines(), expected,
                         log + (out / "complaints").read_text("utf-8"))

    @staticmethod
    def remove(group):
        for each in sorted(group.rglob("*"), reverse=True):
            if each.is_dir():
                each.rmdir()
        group.rmdir()


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--root", type=pathlib.Path, metavar="DIR",
                        help="boot the system in DIR, which has the packages cairn, systemd and curl")
    options, rest = parser.parse_known_args()
    if not options.root and not pathlib.Path("/lib/systemd/systemd").exists():
        print("systemd is not installed, so this test runs in a new Debian root.", flush=True)
        script = pathlib.Path(__file__).resolve().parents[2] / "scripts/acceptance.sh"
        sys.exit(subprocess.call([script, "debian", "--system", "bookworm", "--steps", "package"]))
    Service.root = options.root
    unittest.main(argv=[sys.argv[0], *rest])
