"""Data directories of older versions: today's program goes on with them."""

import re
import shutil
import tarfile

from harness.case import ProcessTest, steady_leader
from harness.cluster import run_cairn, wait_until
from harness.etcd_port import EtcdPort, b64
from harness.samples import SAMPLES, extract, fields_of, outcome_of, unpack

ARCHIVES = sorted(SAMPLES.glob("*.tar.xz"))
CLUSTERS = sorted(SAMPLES.glob("clusters/*.xz"))
IN_TODAYS_FORMAT = "ed3ff7d.tar.xz"


def await_version(cluster, recorded=None):
    """The first leader raises a lower version to 5 without being asked, and never further."""
    version = (recorded or {}).get("cluster_version", 5)
    wait_until(f"all nodes are at cluster version {version}", lambda: {
        node["cluster_version"] for node in cluster.status()["nodes"]} == {version})


class Upgrade(ProcessTest):
    def test_a_node_goes_on_with_the_data_of_an_older_version(self):
        self.assertTrue(ARCHIVES)
        for archive in ARCHIVES:
            with self.subTest(archive.name):
                cluster = self.make_cluster(1, name="upgrade")
                with tarfile.open(archive) as files:
                    files.extractall(cluster.directory / "node1")
                verified = cluster.cairn("verify", str(cluster.directory / "node1"))
                self.assertEqual(verified.code, 0, verified)
                self.assertEqual("has the format of an older release" in verified.err,
                                 archive.name != IN_TODAYS_FORMAT, verified)
                cluster.start()
                await_version(cluster)
                self.assertEqual(cluster.get("key1"), b"new value")
                self.assertEqual(cluster.cairn("get", "key2").code, 3)
                self.assertTrue(cluster.get("key8").startswith(b"value 8"))
                self.assertEqual(cluster.cairn("get", "", "--prefix", "--count").text, "7\n")
                versions = cluster.cairn("history", "key1", "--json").lines
                self.assertEqual([v["value"] for v in versions], ["new value", "value 1"])
                cluster.put("key1", "newer value")
                # The old blocks can be proven, too.
                done = cluster.cairn("receipt", "--of", "key3", "-o", cluster.directory / "proof")
                self.assertEqual(done.code, 0, done)
                cluster.stop()
                verified = cluster.cairn("verify", str(cluster.directory / "node1"))
                self.assertEqual(verified.code, 0, verified)

    def test_a_cluster_goes_on_with_all_that_an_older_version_has_stored(self):
        self.assertTrue(CLUSTERS)
        for archive in CLUSTERS:
            with self.subTest(archive.name):
                cluster = self.make_cluster(3, name="upgrade")
                recorded = unpack(archive, cluster)
                self.assert_proves(cluster.directory / "contract.proof", recorded)
                cluster.verify_all()
                cluster.start()
                steady_leader(cluster)
                await_version(cluster, recorded)
                self.check_answers(cluster, recorded)
                self.check_leases(cluster, recorded)
                self.check_keys(cluster)
                self.check_members(cluster, recorded)
                self.check_pruning(cluster, recorded)
                self.check_replacing(cluster, recorded)
                self.assertEqual(cluster.stop(), [0, 0, 0])
                cluster.verify_all()
                self.assertEqual(list(cluster.directory.glob("node?/quarantine/*")), [])
                self.assertEqual(list(cluster.directory.rglob("*.blocks")), [])

    def test_the_backup_of_an_older_version_is_restored(self):
        restored = 0
        for archive in CLUSTERS:
            cluster = self.make_cluster(3, name="upgrade")
            recorded = unpack(archive, cluster)
            backup, out = cluster.directory / "backup.cairn", cluster.directory / "restored"
            if not backup.exists():
                continue
            for node in cluster.nodes.values():
                shutil.rmtree(node.data)
            series = [backup, *cluster.directory.glob("incremental.cairn")]
            done = cluster.cairn("restore", *series, "--out", out,
                                 "--cluster-key", recorded["cluster_key"], *recorded["accepted"])
            self.assertEqual(done.code, 0, done)
            cluster.take_directories(out)
            cluster.start()
            steady_leader(cluster)
            self.check_answers(cluster, recorded)
            cluster.put("restored", "yes")
            await_version(cluster, recorded)
            cluster.kill()
            restored += 1
        self.assertGreater(restored, 0)

    def ok(self, cluster, *words):
        done = cluster.cairn(*words, "--timeout", "30")
        self.assertEqual(done.code, 0, done)
        return done

    def assert_proves(self, receipt, recorded, *words):
        done = run_cairn("prove", "verify", receipt, "--cluster-key", recorded["cluster_key"],
                         "--key", "contract", *recorded.get("accepted", ()), *words)
        self.assertEqual(done.code, 0, done)

    def check_answers(self, cluster, recorded):
        """Entries, their past with its authors, and the chain with its transactions."""
        for answer in recorded["answers"]:
            lines = self.ok(cluster, *answer["words"], "--json").lines
            self.assertEqual(fields_of(answer["lines"], lines), answer["lines"], answer["words"])
        accounts = self.ok(cluster, "get", "account/", "--prefix", "--json").lines
        self.assertEqual([entry["value"] for entry in accounts], ["60", "40", "once"])
        large = cluster.get("large")
        self.assertGreater(len(large), 64 * 1024)
        cluster.settle()
        for node_id in cluster.nodes:
            self.assertEqual(cluster.get("large", "--stale", "--node", str(node_id)), large)

    def check_leases(self, cluster, recorded):
        """They are there however old the sample is: their time runs only while a node leads."""
        leases = self.ok(cluster, "lease", "list", "--json").lines
        self.assertEqual({lease["id"]: lease["seconds"] for lease in leases}, recorded["leases"])
        lease = self.ok(cluster, "get", "worker/1", "--json").json["entry"]["lease"]
        self.ok(cluster, "lease", "keep-alive", lease)
        self.ok(cluster, "lease", "revoke", lease)
        left = self.ok(cluster, "get", "worker/", "--prefix", "--json").lines
        self.assertEqual([entry["key"] for entry in left], ["worker/freed"])
        self.assertEqual(cluster.get("other"), b"up")

    def check_keys(self, cluster):
        billing = ("--key", cluster.directory / "keys/billing.key")
        self.assertEqual(cluster.cairn("put", "color", "blue", *billing).code, 7)
        cluster.put("billing/1", "refunded", *billing)
        versions = self.ok(cluster, "history", "billing/1", "--json").lines
        self.assertEqual([version["author"] for version in versions], ["billing", "billing"])

    def check_pruning(self, cluster, recorded):
        """The nodes agree on the digest of what an older version has stored, and start from it."""
        entries = self.ok(cluster, "get", "", "--prefix", "--json").lines
        steady_leader(cluster)
        base = self.ok(cluster, "prune", "--yes", "--json").json["base"]
        wait_until("all nodes have the base",
                   lambda: {node["base"] for node in cluster.status()["nodes"]} == {base})
        self.assertEqual(cluster.stop(), [0, 0, 0])
        for node in cluster.nodes.values():
            shutil.rmtree(node.data / "state")
        cluster.start()
        steady_leader(cluster)
        self.assertEqual(self.ok(cluster, "get", "", "--prefix", "--json").lines, entries)
        receipt = cluster.directory / "contract.proof"
        shutil.copy(receipt, cluster.directory / "released.proof")
        self.ok(cluster, "receipt", "refresh", receipt, *recorded.get("accepted", ()))
        self.assert_proves(receipt, recorded)

    def check_replacing(self, cluster, recorded):
        """A new node takes the place of an old one, and proofs keep their key."""
        self.assertEqual(cluster.members(), dict.fromkeys((1, 2, 3), "voter"))
        cluster.add(4)
        cluster.remove(1)
        self.assertEqual(cluster.get("large", "--stale", "--node", "4"), cluster.get("large"))
        receipt = cluster.directory / "replaced.proof"
        self.ok(cluster, "put", "contract", "renewed", "--receipt", receipt,
                *recorded.get("accepted", ()))
        self.assert_proves(receipt, recorded)
        self.assert_proves(cluster.directory / "released.proof", recorded, "--head", receipt)

    def check_members(self, cluster, recorded):
        """Node 3 votes and signs as who it was readmitted, and no node has forgotten since."""
        readmitted = re.findall(r"readmit: node (\d) is (\w+)", self.ok(cluster, "chain").text)
        self.assertEqual([node for node, _ in readmitted], ["3"])
        self.assertIn(readmitted[0][1], (cluster[3].data / "identity").read_text())
        self.assertEqual(cluster[1].stop(), 0)
        self.ok(cluster, "put", "color", "blue")
        self.ok(cluster, "receipt", "--of", "contract", "-o", cluster.directory / "new.proof",
                *recorded.get("accepted", ()))
        self.assert_proves(cluster.directory / "new.proof", recorded)
        cluster.start(1)
        cluster.settle()


class StoredUsers(ProcessTest):
    def test_the_credentials_rights_and_names_of_version_6_stay(self):
        for name in ("version-6", "0.8.0"):
            with self.subTest(name):
                self.check(SAMPLES / f"clusters/{name}.tar.xz")

    def check(self, archive):
        cluster = self.make_cluster(3, name="upgrade", etcd=True)
        secrets = unpack(archive, cluster)["secrets"]
        cluster.config.write_text(cluster.config.read_text().replace(
            "id = 1\n", f"id = 1\netcd_port = {cluster.etcd_port(1)}\n"))
        shutil.rmtree(cluster[1].data / "state")  # Node 1 loads the base, and replays the blocks.
        cluster.start()
        cluster.settle()
        for node_id in cluster.nodes:
            codes = [cluster.cairn("put", key, "", "--key", cluster.directory / f"keys/{user}.key",
                                   "--node", str(node_id)).code
                     for user, key in (("team", "team/1"), ("team", "revoked/1"),
                                       ("removed", "team/1"))]
            self.assertEqual(codes, [0, 7, 7])
        for name, secret in secrets.items():
            login = EtcdPort(cluster, 1).call("auth/authenticate",
                                              {"name": name, "password": secret})
            port = EtcdPort(cluster, 1, Authorization=login["token"])
            self.assertEqual(["header" in port.call("kv/put", {"key": b64(key)})
                              for key in ("team/1", "revoked/1")], [True, name == "root"])
        members = cluster.member("list", "--json").json["members"]
        self.assertEqual([member["name"] for member in members], ["node1", "db2", "node3"])


class RulesOfVersion1(ProcessTest):
    """A replay of old blocks must give the outcomes, revisions and digest that 0.6.0 recorded."""

    def setUp(self):
        self.cluster = self.make_cluster(1, name="upgrade")
        self.sample, self.data = self.cluster.directory, self.cluster[1].data
        self.recorded = extract(SAMPLES / "rules/version-1.tar.xz", self.sample)

    def start_on(self, name, without=()):
        """`cairn verify` compares each row of the stored state with a replay."""
        (self.sample / name).rename(self.data)
        self.cluster.verify_all()
        for folder in without:
            shutil.rmtree(self.data / folder)
        self.cluster.start()
        self.cluster.leader()

    def restore(self, *words):
        """Returns the options that accept the restore."""
        out = self.sample / "restored"
        done = self.cluster.cairn("restore", *words, "--out", out)
        self.assertEqual(done.code, 0, done)
        self.cluster.take_directories(out)
        self.cluster.start()
        self.cluster.leader()
        return re.search(r"--accept-recovery \d+:[0-9a-f]+", done.text + done.err)[0].split()

    def assert_keys(self):
        count, *answers = (each for each in self.recorded["answers"] if each["words"][0] == "get")
        self.assertEqual(self.cluster.cairn(*count["words"], "--json").json["count"],
                         count["lines"][0]["count"])
        self.assert_answers(answers)

    def assert_answers(self, answers):
        for answer in answers:
            lines = self.cluster.cairn(*answer["words"], "--json").lines
            self.assertEqual(fields_of(answer["lines"], lines), answer["lines"], answer["words"])

    def assert_history(self, *trust):
        self.assert_answers(each for each in self.recorded["answers"]
                            if each["words"][0] == "history")
        for name, then in self.recorded["outcomes"].items():
            now = outcome_of(self.cluster, then["slot"], *trust)
            self.assertEqual(fields_of(then["outcome"], now), then["outcome"], name)

    def assert_takes_a_write_under_present_rules(self):
        """Version 1 would refuse this transaction, which deletes more than 4,096 keys."""
        await_version(self.cluster)
        done = self.cluster.cairn("txn", stdin=b'{"then": [{"del": "held/", "prefix": true}]}')
        self.assertEqual(done.code, 0, done)
        self.assertIsNone(self.cluster.get("held/extra"))
        self.assertEqual(self.cluster.stop(), [0])
        self.cluster.verify_all()
        self.assertEqual(list(self.data.glob("quarantine/*")), [])

    def test_the_stored_state_has_the_recorded_outcomes(self):
        self.start_on("version-1")
        self.assert_keys()
        self.assert_history()
        self.assert_takes_a_write_under_present_rules()

    def test_a_rebuilt_state_has_the_recorded_outcomes(self):
        self.start_on("version-1", without=("state", "versions"))
        self.assert_keys()
        self.assert_history()
        self.assert_takes_a_write_under_present_rules()

    def test_a_restored_backup_has_the_recorded_outcomes(self):
        trust = self.restore(self.sample / "version-1.cairn")
        self.assert_keys()
        self.assert_history(*trust)
        self.assert_takes_a_write_under_present_rules()

    def test_a_restored_archive_has_the_recorded_outcomes(self):
        """The restore ends before the block that raised the version."""
        trust = self.restore(self.sample / "archive", self.sample / "pruned.cairn",
                             "--at", str(self.recorded["prune"]["slot"] - 2))
        self.assert_keys()
        self.assert_history(*trust)
        self.assert_takes_a_write_under_present_rules()

    def test_a_replay_writes_the_checkpoint_with_the_recorded_digest(self):
        """This directory has no state. Its last block is undecided, and orders the checkpoint."""
        self.start_on("ordered")
        prune = self.recorded["prune"]
        wait_until("the node has pruned",
                   lambda: self.cluster.status()["nodes"][0]["base"] == prune["slot"])
        self.assertEqual([request["value"]["digest"] for block in self.cluster.chain(1)
                          for request in block["requests"] if request["op"] == "prune"],
                         [prune["digest"]])
        self.assert_keys()
        self.assert_takes_a_write_under_present_rules()

    def test_the_pruned_directory_starts_from_its_checkpoint(self):
        self.start_on("pruned", without=("state",))
        self.assert_keys()
        self.assert_takes_a_write_under_present_rules()
