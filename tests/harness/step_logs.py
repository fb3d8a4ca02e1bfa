"""Compares the sentences of the page's timeline with the nodes' own logs, for harness/walk.py."""

import re
import unittest

NODES = r"nodes? (?P<to>\d(?:(?:, | and )\d)*)"
BALLOT = r"(?P<ballot>\d+\.\d)"
SLOTS = r"(?P<slots>slots? \d+(?: to \d+)?)"
UP_TO = r"up to slot (?P<tip>\d+)"

# Each pair has a part of a sentence, and the line that the node must have logged. `{to}` stands
# for each receiver. A node logs these lines only while its console has `trace on`.
TRACED = [
    (rf"asks {NODES} to promise ballot {BALLOT}", "Prepare {ballot} -> {to}"),
    (rf"promises {NODES} to reject ballots below {BALLOT}, and reports its log {UP_TO}",
     r"Promise {ballot} -> {to}.*tip {tip}\b"),
    (rf"refuses {NODES}, because it has promised ballot {BALLOT}",
     r"Refuse -> {to}, promised {ballot}"),
    (rf"asks {NODES} to take over", "TakeOver .*-> {to}"),
    (rf"leads in ballot {BALLOT}, and asks {NODES} to accept its whole log {UP_TO}",
     r"AcceptSync {ballot} -> {to}.*tip {tip}\b"),
    (rf"asks {NODES} to accept .* (?P<slot>\d+) in ballot {BALLOT}",
     r"Accept {ballot} -> {to}, slot {slot}\b"),
    (rf"reports to {NODES} that its disk holds the log of ballot {BALLOT} {UP_TO}",
     r"Accepted {ballot} -> {to}.*tip {tip}\b"),
    (rf"forwards a client's write to {NODES}", "ForwardWrite -> {to}"),
    (rf"reports to {NODES} that it needs the log of ballot {BALLOT}", "Behind {ballot} -> {to}"),
    (rf"asks {NODES} for {SLOTS}", r"Fetch -> {to}, {slots}\b"),
    (rf"sends {NODES} the decided {SLOTS}", r"Blocks -> {to}, {slots}\b"),
    (rf"has no blocks for {NODES}", "Blocks -> {to}$"),
    (r"rejects node (?P<peer>\d)'s (?P<message>\w+) by rule (?P<rule>R\d+)",
     "{message} .*<- {peer}.*refused by {rule}"),
    (r"receives (?P<message>\w+) from node (?P<peer>\d)", "{message} .*<- {peer}"),
    (rf"syncs its disk, so the promise for ballot {BALLOT} and its log {UP_TO}",
     "synced in .*, promised {ballot}, tip {tip}$"),
    (rf"syncs its disk, so .*its log {UP_TO}", "synced in .*, tip {tip}$"),
    (rf"decides {SLOTS}, which a majority has on disk: (?P<voters>[^.]*)",
     r"{slots} (is|are) decided \(accepted by {voters}\)"),
    (rf"learns from node (?P<peer>\d) of the decision for {SLOTS}",
     r"{slots} (is|are) decided \(from node {peer}\)"),
    (rf"learns of the decision for {SLOTS}", "{slots} (is|are) decided$"),
    # One decision may also cover the new leader's next blocks.
    (r"lots? (?P<first>\d+)(?: to \d+)?.* survived",
     r"lots? {first}( to \d+)? (is|are) decided \(accepted by"),
    (r"(replaces|drops) its block in slot", "synced in"),
]
# A node always logs these lines.
ALWAYS = [
    (rf"finds on its disk the promise for ballot {BALLOT} and its log {UP_TO}",
     r"RocksDB held promised ballot {ballot}, .* {tip}\)"),
    (r"starts with an empty log", " 0 blocks verified"),
    (r"loads its keys from (?P<source>.* slot \d+)", r"replayed .* onto {source}\b"),
    (r"rebuilds its keys from the decided blocks", "replayed .* onto an empty state"),
    (r"replays (?P<count>\d+) decided .*, which gives (?P<keys>\d+)",
     r"replayed {count} block.*, which gives {keys} key"),
    (r"stops cleanly", "stops cleanly"),
    (r"crashes just (?P<when>before|after)", "dies now, right {when} a commit"),
    (r"loses its disk", "injected fault: it moves all its data aside"),
    (r"is paused", "injected fault: it is paused"),
    (r"is resumed", "injected fault: it goes on"),
    (r"gets an injected fault", "injected fault: "),
]
# No line of the log states these reliably. walk.py compares them with its actions and results.
NOT_LOGGED = (
    "the client|the write|is killed|stops answering|has its link|lost contact|hears node"
    "|stops leading|has a vote|change of the members|no longer has the injected|may have had"
    "|had events here|records slot|restarts itself"
)
CRASH = "crashes|is killed|stops answering|loses its disk|restarts itself"


def find_missing_lines(sentence: str, log: str, table: list[tuple[str, str]]) -> list[str] | None:
    """Returns None if the table has no row for the sentence."""
    rows = [(found.groupdict(), line) for part, line in table
            if (found := re.search(part, sentence))]
    lines = [line.format(**{**fields, "to": to}) for fields, line in rows
             for to in re.findall(r"\d", fields.get("to", "0"))]
    return [line for line in lines if not re.search(line, log, re.M)] if rows else None


def check_run(test: unittest.TestCase, steps: list[tuple[str, bool]], log: str) -> None:
    """Each step is a sentence, and whether the node's console had `trace on` by then."""
    missing = []
    for sentence, is_traced in steps:
        always, traced = (find_missing_lines(sentence, log, table) for table in (ALWAYS, TRACED))
        test.assertFalse(always, f"{sentence}\n{log}")
        if always is None and traced is None:
            test.assertRegex(sentence, NOT_LOGGED)
        if is_traced and traced is not None:
            missing.append(traced and [sentence, *traced])
    # A node logs its trace at the end of each turn, so the turn of a crash is missing.
    while missing and missing[-1] and re.search(CRASH, steps[-1][0]):
        missing.pop()
    test.assertEqual([lines for lines in missing if lines], [], log)


def check_sentences(test: unittest.TestCase, sentences: list[str], logs: dict[int, str]) -> None:
    """Compares each node's last process runs with the last runs in its log. Requires: after each
    start, the console got `trace on` before the next write."""
    runs: dict[int, list[list[tuple[str, bool]]]] = {node: [[]] for node in logs}
    untraced: set[int] = set()
    for sentence in sentences:
        if sentence.startswith("The client sends a write"):
            untraced.clear()
        elif not sentence.startswith("The client"):
            node = int(re.findall(r"[Nn]ode (\d)", sentence)[0])
            if sentence.startswith(f"Node {node} starts"):
                runs[node].append([])
                untraced.add(node)
            runs[node][-1].append((sentence, node not in untraced))
    for node, log in logs.items():
        logged = [run for run in log.split(" (genesis ") if "listens on" in run]
        for steps, run in zip(runs[node][::-1], [*logged[::-1], *[""] * len(runs[node])]):
            check_run(test, steps, run)
