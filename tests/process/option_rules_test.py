"""Every option and argument of every command means what was typed."""

import os
import re
import subprocess
import tempfile
import unittest

from harness.case import ProcessTest
from harness.cluster import PATIENCE, PROGRAM, clean_environment, run_cairn
from harness.commands import STOP, arguments, examples, helps, options, positionals

MAY_BE_EMPTY = {
    "put VALUE", "put --if-value", "cas OLD", "cas NEW", "elect VALUE", "get KEY", "del KEY",
    "watch KEY", "history KEY", "lock COMMAND", "crashtest COMMAND", "crashtest --prefix",
    "verify --prefix"}
# The parser checks the values first, so these errors show that it has accepted them.
ACCEPTED = re.compile(f'"{STOP}"| requires | missing| must be specified')
CONTROLS = "\x1b]0;title\x07\x9b\u202e"


def distinct_options():
    """The command, name and type of each option. One that several commands share comes once."""
    rows = {}
    for verb, text in helps().items():
        for row in re.findall(r"(?m)^  -.*(?:\n   .*)*", text) if verb else []:
            rows.setdefault(" ".join(row.split()), (verb, *options(row)[0]))
    return rows.values()


def places():
    """The name of each option and argument that has a value, and the words before the value."""
    for verb, name, value in distinct_options():
        if value:
            yield " ".join((*verb, name)), (*verb, STOP, name)
    for verb, text in helps().items():
        for index, name in enumerate(positionals(text)):
            yield " ".join((*verb, name)), (*verb, STOP, *["1"] * index)


def error_of(*words, cwd=None, **variables):
    done = run_cairn(*words, cwd=cwd, environment=clean_environment(**variables))
    assert done.code == 2, done
    return done.err.splitlines()[0] if done.err else done.json["message"]


def accepts(*words):
    return bool(ACCEPTED.search(error_of(*words)))


def on_terminal(*words, **settings):
    """What the command shows on a terminal."""
    screen, terminal = os.openpty()
    with subprocess.Popen([PROGRAM, *words], stdin=subprocess.DEVNULL, stdout=terminal,
                          stderr=terminal, **settings) as process, open(screen, "rb", 0) as output:
        os.close(terminal)
        shown = b""
        try:
            while chunk := output.read(65536):
                shown += chunk
        except OSError:  # Linux reports the end of a terminal's output as EIO.
            process.wait(PATIENCE)
    return shown.decode()


class OptionRules(unittest.TestCase):
    maxDiff = None

    def test_an_empty_value_is_refused_unless_it_means_something(self):
        accepted = {name for name, words in places() if "empty" not in error_of(*words, "")}
        self.assertEqual(accepted, MAY_BE_EMPTY)

    def test_an_empty_value_after_an_equals_sign_neither_takes_a_word_nor_sets_a_flag(self):
        accepted = {" ".join((*verb, name)) for verb, name, _ in distinct_options()
                    if "empty" not in error_of(*verb, STOP, f"{name}=", "1")}
        self.assertEqual(accepted, {name for name in MAY_BE_EMPTY if "--" in name})

    def test_an_option_is_not_the_value_of_another(self):
        accepted = {name for name, words in places()
                    if "--" in name and "needs a value" not in error_of(*words, words[-1])}
        self.assertEqual(accepted, {name for name in MAY_BE_EMPTY if "--" in name})

    def test_numbers_are_decimal_and_lists_have_no_gaps(self):
        wrong, seen = [], set()
        for name, words in places():
            if accepts(*words, "1x"):
                continue
            valid = next((n for n in (8, 1, 4, 1024) if accepts(*words, str(n))), None)
            if valid is None:
                continue
            seen.add(name)
            wrong += [(name, f"0{valid}")] * (not accepts(*words, f"0{valid}"))
            wrong += [(name, word) for word in (hex(valid), "-1", "inf", str(2**64), f"[{valid}]",
                                                f"{valid},,{valid}", "[]")
                      if not (word == "-1" and "--" not in name) and accepts(*words, word)]
        # `failLink 1 3` and `failLink 1,3` count their nodes themselves.
        self.assertEqual([each for each in wrong if not each[0].endswith("Link A")], [])
        self.assertLessEqual({"restore --at", "lease grant TIME", "dev kill N", "server ID"}, seen)
        self.assertIn("empty item", error_of("init", STOP, "--hosts", "db1,,db3"))
        self.assertIn("empty item", error_of("dev", "kill", STOP, "1,"))
        self.assertTrue(accepts("dev", "kill", STOP, "1,", "2"))

    def test_a_word_that_looks_like_a_subcommand_names_no_new_file(self):
        parents = [verb for verb, text in helps().items()
                   if "\nCommands:" in text and positionals(text)]
        self.assertIn(("backup",), parents)
        for verb in parents:
            for word in ("list", "help", "show"):
                self.assertIn(f"write ./{word}", error_of(*verb, STOP, word))
                self.assertTrue(accepts(*verb, STOP, f"./{word}"))
            for word in (verb[-1], "snapshot", "dump", "run"):
                self.assertTrue(accepts(*verb, STOP, word))


class OptionValues(ProcessTest):
    def test_an_empty_variable_is_refused_unless_its_option_is_given(self):
        cluster = self.make_cluster(1).form()
        cluster.put("k", "v")
        named = {(verb, name) for verb in (("server",), ("get",))
                 for name in re.findall(r"\$(CAIRN_\w+)", helps()[verb])}
        self.assertLessEqual({"CAIRN_KEY", "CAIRN_ARCHIVE"}, {name for _, name in named})
        for verb, name in sorted(named):
            words = ["1"] if verb == ("server",) else ["k", "--proof", cluster.directory / "proof"]
            with self.subTest(verb=verb, name=name):
                error = error_of(*verb, *words, cwd=cluster.directory,
                                 **{"CAIRN_CONFIG": cluster.config, name: ""})
                self.assertIn(f"{name} is empty", error)
        done = run_cairn("get", "k", "--config", cluster.config, "--timeout", "010",
                         environment=clean_environment(CAIRN_CONFIG="", CAIRN_TIMEOUT=""))
        self.assertEqual((done.code, done.text), (0, "v\n"), done)

    def test_values_reach_the_command_as_typed(self):
        cluster = self.make_cluster(1).form()
        self.assertEqual(cluster.cairn("lease", "grant", "010", "--json").json["seconds"], 10)
        for words in (("put", "[k]", ""), ("put", "--if-value=", "[k]", "--", "--json="),
                      ("put", "[k]", "[]", "--if-value", "--json=")):
            self.assertEqual(cluster.cairn(*words).code, 0, words)
        self.assertEqual(cluster.cairn("get", "[k]").text, "[]\n")

    def test_no_path_or_value_controls_the_terminal(self):
        cluster = self.make_cluster(1).form()
        cluster.put(CONTROLS, CONTROLS)
        lines = [("get", CONTROLS), ("get", CONTROLS, "--json"), ("get", "", "--prefix"),
                 ("chain",), ("backup", CONTROLS), ("verify", CONTROLS), ("init", f"{CONTROLS}d")]
        for verb, text in helps().items():
            if verb and verb[0] != "dev" and "--config" in dict(options(text)):
                lines += [(*arguments(line), "--config", f"{CONTROLS}/x")
                          for line in examples(text)[:1] if "--config" not in line
                          and " -- " not in line]
        with tempfile.TemporaryDirectory() as folder:
            def shown(*words):
                return on_terminal(*words, cwd=folder,
                                   env=clean_environment(CAIRN_CONFIG=cluster.config))

            raw = [line for line in lines if re.search("\x1b]|[\x07\x9b\u202e]", shown(*line))]
            self.assertEqual(raw, [])
            self.assertIn(r'"value":"\u001b]0;title\u0007\u009b\u202e"', shown(*lines[1]))
            self.assertEqual(shown("get", CONTROLS, "--raw"), CONTROLS)
