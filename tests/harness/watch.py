"""What a cluster did, as `cairn trace --json` tells it, and a judge of the order in which it did it.

An event is a line of the stream: see docs/use/data-model.md.
"""

import json
import subprocess

from harness.cluster import PROGRAM, clean_environment, die_with_the_tests, wait_until


class Watch:
    """`cairn trace` beside a cluster, from before its first start until the cluster is closed."""

    def __init__(self, cluster):
        self._out = cluster.directory / "trace.json"
        self._err = cluster.directory / "trace.err"
        self._read = 0
        self._events = []
        with open(self._out, "wb") as out, open(self._err, "wb") as err:
            cluster.adopt(
                subprocess.Popen(
                    [PROGRAM, "trace", "--json", "--timeout", "60"],
                    stdin=subprocess.DEVNULL,
                    stdout=out,
                    stderr=err,
                    env=clean_environment(CAIRN_CONFIG=cluster.config),
                    preexec_fn=die_with_the_tests,
                )
            )

    @property
    def events(self):
        """All that was told until now."""
        with open(self._out, "rb") as out:
            out.seek(self._read)
            new = out.read()
        whole = new[: new.rfind(b"\n") + 1]
        self._read += len(whole)
        self._events += [json.loads(line) for line in whole.splitlines()]
        return self._events

    def notes(self):
        return self._err.read_text("utf-8")

    def sees(self, since, *wanted):
        """Waits until events with all these fields have come in this order, behind the first `since`
        ones. A field may be a function that says whether it is right."""
        return wait_until(
            f"the trace has {wanted} in this order", lambda: in_order(self.events[since:], *wanted)
        )


def fits(event, wanted):
    return all(
        name in event and (want(event[name]) if callable(want) else event[name] == want)
        for name, want in wanted.items()
    )


def in_order(events, *wanted):
    """The events that fit, each the first one behind the one before; None if one is missing."""
    found = []
    events = iter(events)
    for want in wanted:
        event = next((event for event in events if fits(event, want)), None)
        if event is None:
            return None
        found.append(event)
    return found


def ballot_of(text):
    """(round, node)"""
    return tuple(int(part) for part in text.split("."))


class Judge:
    """Goes through the events of a cluster of `size` nodes, all of them since it began, and notes
    each breach of the order that the rules of agreement want (src/core/paxos/rules.h)."""

    def __init__(self, size):
        self.size = size
        self.quorum = size // 2 + 1
        self.breaches = []
        self._durable = {}  # node -> what its last sync said
        self._promises = {}  # ballot -> who has promised it, as its candidate knows
        self._accepted = {}  # (ballot, node) -> tip, as its leader knows
        self._decided = 0  # by any leader

    def hear(self, event):
        rule = getattr(self, "on_" + event["event"].lower(), None)
        breach = rule(event) if rule else None
        if breach:
            self.breaches.append(f"node {event['node']}: {event['text']}: {breach}")

    def _has_synced(self, node, ballot, tip):
        durable = self._durable.get(node)
        return durable and durable.get("accepted") == ballot and durable["tip"] >= tip

    def _has_promised(self, event):
        durable = self._durable.get(event["node"])
        return durable and ballot_of(durable["promised"]) >= ballot_of(event["ballot"])

    def on_synced(self, event):
        self._durable[event["node"]] = event

    def on_prepare(self, event):
        if "to" in event and not self._has_promised(event):
            return "R1: its own promise was not yet durable"
        return None

    def on_promise(self, event):
        if "from" in event:
            self._promises.setdefault(event["ballot"], set()).add(event["from"])
        elif not self._has_promised(event):
            return "R6: it left before it was durable"
        return None

    def on_acceptsync(self, event):
        return self.on_accept(event)

    def on_accept(self, event):
        promised = len(self._promises.get(event["ballot"], ())) + 1
        if "to" in event and promised < self.quorum:
            return f"R3: with the promises of {promised} nodes"
        return None

    def on_accepted(self, event):
        if "from" in event:
            known = (event["ballot"], event["from"])
            self._accepted[known] = max(self._accepted.get(known, 0), event["tip"])
        elif not self._has_synced(event["node"], event["ballot"], event["tip"]):
            return "R6: it left before the block was durable"
        return None

    def on_decided(self, event):
        slot = event["slot"]
        if "by" not in event:
            return None if slot <= self._decided else "R5: no leader has counted a quorum for it"
        self._decided = max(self._decided, slot)
        if len(event["by"]) < (self.size if slot == 1 else self.quorum):
            return f"R5: only {len(event['by'])} nodes have it"
        for node in event["by"]:
            if node == event["node"]:
                if not self._has_synced(node, event["ballot"], slot):
                    return "R5: it is not on the leader's own disk"
            elif self._accepted.get((event["ballot"], node), 0) < slot:
                return f"R5: node {node} has not said that it accepted it"
        return None

    def on_more(self, _event):
        return "the trace is not whole: too much happened"


def judge(events, size):
    """The breaches, as sentences."""
    court = Judge(size)
    for event in sorted(events, key=lambda event: event["time"]):
        court.hear(event)
    return court.breaches
