"""Plays writes and faults on `cairn dev`, and checks each claim of the page's timeline against the
clients' results, `cairn status`, `cairn inspect`, the chain and the nodes' logs. The live page,
Save and `cairn trace --html` must give the same steps."""

import itertools
import json
import pathlib
import random
import re
import subprocess
import tempfile
import time
import unittest
import urllib.parse

from harness.cluster import (
    COMMAND_TIMEOUT,
    PATIENCE,
    PROGRAM,
    NotServed,
    clean_environment,
    die_with_the_tests,
    run_cairn,
    wait_until,
)
from harness.page import HeadlessPage, Recorder, scripts_in
from harness.ports import Ports
from harness.slow_net import Proxy
from harness.step_logs import check_sentences
from harness.walk_http import post_write

# All values begin alike, so that no label that is cut short identifies a write.
PREFIX = "the-first-39-characters-are-all-the-same-"
PORTS = ("native", "console", "http", "etcd")
LIVE_BADGES = {
    "leader",
    "follower",
    "no leader",
    "no majority",
    "cut off",
    "candidate",
    "old leader",
}


class Walk(unittest.TestCase):
    """Call begin, then actions, then end. Each action waits until the page shows its effect."""

    def open_page(self):
        return HeadlessPage(self, self.folder)

    def begin(self, size=3, down=()):
        self.folder = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory(prefix="cairn-walk-"))
        )
        self.config = self.folder / "cluster.toml"
        log = self.folder / "dev.out"
        self.dev = self.enterContext(
            subprocess.Popen(
                [PROGRAM, "dev", self.folder, "--nodes", str(size), "--free-ports"],
                stdin=subprocess.PIPE,
                stdout=self.enterContext(log.open("wb")),
                stderr=subprocess.STDOUT,
                env=clean_environment(),
                preexec_fn=die_with_the_tests,
            )
        )
        self.addCleanup(self.dev.terminate)
        url = wait_until(
            "the page is served",
            lambda: re.search(r"The page is at (\S+/)", log.read_text("utf-8")),
        )[1]
        self.voters, self.down, self.paused, self.cuts = (
            set(range(1, size + 1)),
            set(),
            set(),
            set(),
        )
        self.results = {}  # what the client got, by the write's label
        self.sent_once = set()  # the labels of the writes whose clients never retry
        self.moments = {}  # what the write's first step must show, by its label
        self.ends = []  # the processes that have ended, in order
        self.numbers = itertools.count(1)
        self.cairn("put", "owner", "deleted-before-the-recording")
        self.cairn("put", "owner", "written-before-the-recording")
        self.cairn("wait", "--same-tip")
        for node in down:
            self.cairn("dev", "kill", str(node))
            self.down.add(node)
        self.log_messages(*self.active)
        ports = Ports(1)
        self.addCleanup(ports.release)
        self.forwarded = {ports[0]: urllib.parse.urlsplit(url).port}
        self.tunnel = Proxy(self, self.forwarded).process
        self.page = self.open_page()
        self.page.open(f"http://127.0.0.1:{ports[0]}/")
        self.recorder = Recorder(self, self.config)
        self.agree()
        self.first = self.write()

    def adopt(self, process):
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def log_messages(self, *nodes):
        """Makes the nodes write their traces to their logs."""

        def confirmations():
            return (self.folder / "dev.out").read_text("utf-8").count("the trace goes to the log")

        expected = confirmations() + len(nodes)
        self.dev.stdin.write("".join(f"{node} trace on\n" for node in nodes).encode())
        self.dev.stdin.flush()
        wait_until("the nodes log their messages", lambda: confirmations() == expected)

    def attempt(self, *words, **options):
        environment = clean_environment(
            CAIRN_CONFIG=self.config, CAIRN_TIMEOUT=str(COMMAND_TIMEOUT)
        )
        return run_cairn(*map(str, words), environment=environment, **options)

    def cairn(self, *words, **options):
        done = self.attempt(*words, **options)
        self.assertEqual(done.code, 0, done)
        return done

    # The state of the cluster.

    @property
    def active(self):
        return sorted(self.voters - self.down - self.paused)

    @property
    def has_majority(self):
        return any(
            sum(tuple(sorted((a, b))) not in self.cuts for b in self.active) > len(self.voters) // 2
            for a in self.active
        )

    @property
    def is_healthy(self):
        return not (self.down or self.paused or self.cuts)

    def status(self):
        return self.attempt("status", "--json").json

    def leader(self):
        return wait_until("a node leads", lambda: self.status()["leader"])

    def inspect(self, node):
        return wait_until(
            f"node {node} has ended",
            lambda: (done := self.attempt("inspect", self.folder / f"node{node}", "--json")).code
            == 0
            and done.json,
        )

    def moment(self):
        return {
            "voters": set(self.voters),
            "paused": set(self.paused),
            "cuts": set(self.cuts),
            "has_majority": self.has_majority,
            "stored": {node: self.inspect(node) for node in self.down},
        }

    def check_moment(self, step, moment):
        """Checks what only the test's own actions can change."""
        voters, stored = moment["voters"], moment["stored"]
        badges = {int(node): word for node, word in step["badges"].items()}
        self.assertEqual({node for node, word in badges.items() if word != "removed"}, voters)
        for node in voters:
            self.assertIn(
                badges[node],
                {"down"}
                if node in stored
                else {"paused"}
                if node in moment["paused"]
                else LIVE_BADGES,
            )
        self.assertEqual({tuple(cut) for cut in step["cuts"]}, moment["cuts"])
        self.assertIn(f"A majority is {len(voters) // 2 + 1} of {len(voters)}.", step["reason"])
        self.assertEqual(
            step["words"].startswith("There is no majority"),
            not moment["has_majority"],
            step["words"],
        )
        self.assertEqual(step["kind"] == "bad", not moment["has_majority"])
        if stored or moment["paused"] or moment["cuts"]:
            self.assertNotEqual(step["kind"], "good")
        for node, disk in stored.items():
            self.check_disk(step, node, disk)
            blocks = {block["slot"]: block for block in disk["blocks"]}
            for slot, cell in step["disks"][str(node)]["cells"].items():
                if block := blocks.get(int(slot)):
                    self.assertEqual(
                        cell["state"], "decided" if block["decided"] else "accepted", (node, slot)
                    )
                    self.assertTrue(block["hash"].startswith(cell["hash"] or ""), (node, slot))

    def check_disk(self, step, node, facts):
        disk = step["disks"][str(node)]
        self.assertEqual(
            disk["ballots"], [facts["promised"] or "–", facts["accepted"] or "–"], node
        )
        for slot, cell in disk["cells"].items():
            self.assertIn(
                cell["state"],
                ("empty",) if int(slot) > facts["tip"] else ("accepted", "decided"),
                (node, slot),
            )
            if int(slot) == facts["tip"]:
                self.assertEqual(cell["hash"], facts["tip_hash"][:12], (node, slot))

    def agree(self):
        """Waits until the last step shows what `cairn status` and `cairn inspect` report."""
        moment = self.moment()

        def agrees():
            time.sleep(0.2)  # The nodes report four times a second.
            step = self.page.last_step()
            try:
                self.assertIsNotNone(step)
                self.check_moment(step, moment)
                status = self.status()
                self.assertEqual(
                    {each["id"] for each in status["members"] if each["role"] == "voter"},
                    self.voters,
                )
                for report in status["nodes"]:
                    if report["id"] in self.voters - self.down:
                        self.assertTrue(report["reachable"])
                        self.check_disk(step, report["id"], report)
                        self.assertEqual(
                            step["badges"][str(report["id"])] == "leader",
                            report["role"] == "leader",
                        )
                self.assertEqual(bool(status["leader"]), self.has_majority)
                if status["leader"]:
                    self.assertRegex(step["words"], f"^Node {status['leader']} leads")
                if self.is_healthy:
                    self.assertEqual(step["kind"], "good")
                    self.assertEqual(
                        len({(each["tip"], each["decided"]) for each in status["nodes"]}), 1
                    )
            except AssertionError as error:
                raise NotServed(f"{error}\n{step}") from None
            return True

        wait_until("the page's last step shows the state of the cluster", agrees)

    # Writes.

    def send(self, port, node, value, fails, seconds):
        """Returns the client's result: "ok", "failed" or "none", and the slot if it has one."""
        if port == "native":
            words = (
                ("cas", "owner", "nobody", value)
                if fails
                else ("put", "owner", value, "--node", node)
            )
            done = self.attempt(*words, "--timeout", seconds, "--json")
            return {0: "ok", 3: "failed", 4: "none", 5: "none"}[done.code], done.json["slot"]
        if port == "console":  # It stays connected after the write.
            console = self.enterContext(
                subprocess.Popen(
                    [PROGRAM, "client", str(node), "--json", "--timeout", str(seconds)],
                    stdin=subprocess.PIPE,
                    stdout=subprocess.PIPE,
                    stderr=subprocess.DEVNULL,
                    encoding="utf-8",
                    env=clean_environment(CAIRN_CONFIG=self.config),
                    preexec_fn=die_with_the_tests,
                )
            )
            print(
                f"cas owner nobody {value}" if fails else f"put owner {value}",
                file=console.stdin,
                flush=True,
            )
            got = json.loads(console.stdout.readline())
            return (
                "ok" if got["ok"] else "failed" if got["error"] == "condition_failed" else "none",
                got["slot"],
            )
        [member] = [each for each in self.status()["members"] if each["id"] == node]
        return post_write(port, member[f"{port}_port"], value, fails, seconds)

    def write(self, port="native", fails=False, node=None, is_blocked=False, then=None):
        """Returns the write's label. A blocked write gets a short timeout. `then` runs after the
        client has returned."""
        value = f"{PREFIX}{next(self.numbers)}"
        label = f"owner={value}"
        self.moments[label] = self.moment()
        if port in ("http", "etcd"):
            self.sent_once.add(label)
        seconds = 2 if is_blocked or not self.has_majority else PATIENCE - 15
        self.results[label] = self.send(port, node or self.active[0], value, fails, seconds)
        if then:
            then()
        self.agree()
        return label

    def write_without_votes(self, port="native"):
        """The client gives up, and the write is decided later."""
        leader = self.leader()

        def release():
            wait_until(
                "the page shows the held votes",
                lambda: "writes wait" in self.page.last_step()["words"],
            )
            self.cairn("fault", "heal")

        for node in self.voters - {leader}:
            self.cairn("fault", "hold", node, "accepted")
        return self.write(port, node=leader, is_blocked=True, then=release)

    def crash_in_a_write(self, when="after", loses=False, port="http"):
        """`loses`: the block reaches only the leader's disk. A native client then retries."""
        leader = self.leader()

        def cancel():  # On a busy machine another node may have taken over.
            if self.attempt("fault", "crash", leader, "off", "--timeout", 1).code == 0:
                self.cairn("fault", "failProcess", leader)
            self.note_end(leader)

        self.cairn("fault", "delay", leader, 100 if loses else 0)
        self.cairn("fault", "crash", leader, when)
        return self.write(port, node=leader, then=cancel)

    # Faults and members.

    def note_end(self, node, verb="crash"):
        self.inspect(node)
        self.down.add(node)
        self.cuts = {cut for cut in self.cuts if not set(cut) <= self.down}
        self.ends.append((node, verb))

    def fail_processes(self, *nodes):
        for node in nodes:
            self.cairn("fault", "failProcess", node)
        for node in nodes:
            self.note_end(node)
        self.agree()

    def kill(self, node):
        self.cairn("dev", "kill", node)
        self.note_end(node, "unreported")
        self.agree()

    def stop(self, node):
        self.cairn("dev", "stop", node)
        self.note_end(node, "stop")
        self.agree()

    def restart(self, node):
        answers = self.recorder.count(f"node {node} answers")
        self.cairn("dev", "restart", node)
        self.ends.append((node, "stop"))
        self.recorder.logs(f"node {node} answers", answers + 1)
        self.log_messages(node)
        self.agree()

    def drop_connection(self):
        """The page shows a gap meanwhile. The recorder keeps the nodes' traces on, so the page
        gets all events afterwards."""

        def shows_gap():
            step = self.page.last_step()
            return all(step["badges"][str(node)] == "unknown" for node in running) and step

        running = self.voters - self.down
        self.tunnel.kill()
        step = wait_until("the page shows that it knows nothing of the nodes", shows_gap)
        self.assertIn("no longer answers the recorder", step["sentence"])
        self.assertEqual(step["kind"] == "bad", len(running) <= len(self.voters) // 2, step)
        self.tunnel.wait()
        self.tunnel = Proxy(self, self.forwarded).process
        self.agree()

    def start(self, *nodes):
        for node in nodes:
            answers = self.recorder.count(f"node {node} answers")
            self.cairn("dev", "start", node)
            self.recorder.logs(f"node {node} answers", answers + 1)
            self.down.remove(node)
            self.log_messages(node)
        self.agree()

    def wipe(self, node):
        answers = self.recorder.count(f"node {node} answers")
        self.cairn("fault", "wipe", node)
        self.ends.append((node, "wipe"))
        self.recorder.logs(f"node {node} answers", answers + 1)
        self.log_messages(node)
        self.agree()

    def cut(self, *links):
        for link in links:
            self.cairn("fault", "failLink", *link)
            self.cuts.add(tuple(sorted(link)))
        self.agree()

    def pause(self, node):
        self.cairn("fault", "pause", node)
        self.paused.add(node)
        self.agree()

    def heal(self):
        self.cairn("fault", "heal")
        self.cuts, self.paused = set(), set()
        self.start(*sorted(self.down))

    def add(self):
        self.cairn("dev", "add")
        [node] = {each["id"] for each in self.status()["members"]} - self.voters
        self.recorder.logs(f"node {node} answers")
        self.voters.add(node)
        self.log_messages(node)
        self.agree()

    def remove(self, node):
        self.cairn("member", "remove", node)
        self.voters.remove(node)
        self.agree()

    def possible_actions(self, dice):
        """Returns tuples of a method and its arguments."""
        node, port = dice.choice(self.active), dice.choice(PORTS)
        links = list(itertools.combinations(self.active, 2))
        actions = [(self.drop_connection,)] + [(self.heal,)] * 3 * (not self.is_healthy)
        if len(self.active) > 1:
            actions += [
                (self.cut, *dice.sample(links, dice.randint(1, len(links)))),
                (self.pause, node),
            ]
        # A cut ends with the process that has it, so processes end only while no link is cut.
        if len(self.active) > 1 and not self.cuts:
            victims = dice.sample(self.active, dice.randint(1, len(self.active) - 1))
            actions += [(self.fail_processes, *victims), (self.kill, node), (self.stop, node)]
        if self.is_healthy:
            actions += [
                (self.crash_in_a_write, dice.choice(("before", "after")), False, port),
                (self.wipe, node),
                (self.restart, node),
                (self.crash_in_a_write, "after", True, port),
                (self.write_without_votes, port),
                (self.remove, node) if len(self.voters) > 3 else (self.add,),
            ]
        return actions

    def play(self, seed, length):
        """Plays a random sequence of actions, each followed by a write."""
        dice = random.Random(seed)
        self.begin(dice.choice((3, 5)))
        for _ in range(length):
            action, *arguments = dice.choice(self.possible_actions(dice))
            print(f"seed {seed}: {action.__name__}{tuple(arguments)}", flush=True)
            action(*arguments)
            self.write(
                dice.choice(PORTS) if self.is_healthy else "native",
                dice.random() < 0.3,
                dice.choice(self.active),
            )
        self.heal()
        return self.end()

    # The checks of the whole recording.

    def end(self):
        """Returns the live page's steps from the first write to the last one."""
        last = self.write()
        traced = self.recorder.end()
        live, saved = self.page.steps_and_save()
        steps = self.span(live, last)
        chain = self.cairn("chain", "--node", self.leader(), "--from", 1, "--json").lines
        self.check_writes(steps, chain)
        self.check_ends(steps)
        logs = {int(node): self.cairn("dev", "logs", node).text
                for node in {node for step in steps for node in step["badges"]}}
        check_sentences(self, [step["sentence"] for step in steps], logs)
        for file in (saved, traced):
            shown = self.page.steps_of(file)
            self.check_same(steps, self.span(shown, last))
            sentences = "\n".join(step["sentence"] for step in shown)
            for value in re.findall(rf"{PREFIX}\d+|\w+-before-the-recording", scripts_in(file)[0]):
                self.assertIn(
                    f"={value})", sentences, "the file contains a value that no step shows"
                )
        return steps

    def span(self, steps, last):
        begin, end = (
            [f"({label})" in step["sentence"] for step in steps].index(True)
            for label in (self.first, last)
        )
        return steps[begin:end + 1]

    def check_same(self, steps, others):
        self.maxDiff = 4000
        self.assertEqual(
            [step["sentence"] for step in steps], [step["sentence"] for step in others]
        )
        for step, other in zip(steps, others):
            self.assertEqual({**step, "disks": None}, {**other, "disks": None})
            for node, disk in step["disks"].items():
                twin = other["disks"][node]
                self.assertEqual(disk["ballots"], twin["ballots"], step["sentence"])
                # The grid's width depends on the page, and the live page knows older blocks.
                for slot in disk["cells"].keys() & twin["cells"].keys():
                    fields = (
                        ("state", "hash", "label", "unchanged")
                        if PREFIX in str(disk["cells"][slot])
                        else ("state",)
                    )
                    self.assertEqual(
                        *(
                            [each["cells"][slot][field] for field in fields]
                            for each in (disk, twin)
                        ),
                        step["sentence"],
                    )

    def check_writes(self, steps, chain):
        hashes = {block["slot"]: block["hash"][:12] for block in chain}
        slots = {
            label: [
                block["slot"]
                for block in chain
                if f'"{label[6:]}"' in json.dumps(block["requests"])
            ]
            for label in self.results
        }
        for label, (result, slot) in list(self.results.items())[:-1]:
            about = [step for step in steps if f"({label})" in step["sentence"]]
            with self.subTest(label, result=result):
                claims = "\n".join(step["sentence"] for step in about)
                self.assertTrue(about or result == "none")
                if about:
                    self.assertRegex(about[0]["sentence"], "^The client sends a write")
                    self.check_moment(about[0], self.moments[label])
                self.assertEqual("acknowledges the write" in claims, result == "ok", claims)
                if label in self.sent_once:
                    self.assertNotRegex(claims, "sends the same|answers the client .* unknown")
                self.assertEqual(
                    bool(re.search(r"answers the client .* changed nothing, because", claims)),
                    result == "failed",
                    claims,
                )
                for named in re.findall(
                    r"(?:decided in slot|block of slot|^Slot) (\d+)", claims, re.M
                ):
                    self.assertIn(int(named), slots[label], claims)
                if slot and result != "none":
                    self.assertIn(f"decided in slot {slot}", claims)
        decided = 0
        for step in steps:
            if found := re.search(
                r"(?:decides slots?|^Slots?) (?:\d+ to )?(\d+)", step["sentence"]
            ):
                decided = max(decided, int(found[1]))
            if found := re.search(r"acknowledges .* decided in slot (\d+)", step["sentence"]):
                self.assertLessEqual(int(found[1]), decided, "an ok comes before its decision")
            if lost := re.search(
                rf"its block in slot (\d+) \((owner={PREFIX}\d+)\)", step["sentence"]
            ):
                self.assertEqual(
                    "not lost" in step["sentence"], bool(slots[lost[2]]), step["sentence"]
                )
            for slot, cell in (
                each for disk in step["disks"].values() for each in disk["cells"].items()
            ):
                if cell["state"] == "decided" and cell["hash"]:
                    self.assertEqual(cell["hash"], hashes[int(slot)], step["sentence"])
                    if self.results.get(cell["label"], ("none",))[0] != "none":
                        self.assertIn(int(slot), slots[cell["label"]])
                        self.assertEqual(
                            cell["unchanged"],
                            self.results[cell["label"]][0] == "failed",
                            step["sentence"],
                        )

    def check_ends(self, steps):
        verbs = {
            "crashes": "crash",
            "is killed": "crash",
            "stops answering": "unreported",
            "stops cleanly": "stop",
            "loses its disk": "wipe",
            "may have had events": "gap",
        }
        found = (re.match(rf"Node (\d) ({'|'.join(verbs)})", step["sentence"]) for step in steps)
        self.assertEqual([(int(each[1]), verbs[each[2]]) for each in found if each], self.ends)
