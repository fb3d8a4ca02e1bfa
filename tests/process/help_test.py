"""The help, the usage errors, the man pages and the completion, for all verbs of the program."""

import pathlib
import re
import shlex
import subprocess
import tempfile

from harness.case import ProcessTest
from harness.cluster import PATIENCE, clean_environment, run_cairn
from harness.commands import STOP, arguments, examples, helps, options

PARSER_WORDS = re.compile(
    r"\b(TEXT|U?INT|FLOAT|BOOLEAN|ENUM|REQUIRED|POSITIVE|NONNEGATIVE|SUBCOMMAND|[Ss]ubcommands?"
    r"|Positionals)\b|\b([A-Z]+) \2\b|Env:|Excludes:|Needs:| in \[|At (Most|least)|\d required"
    r"|is required|not expected|Run with --help|information and exit")


class Help(ProcessTest):
    def test_the_program_alone_and_both_ways_to_ask_print_the_same(self):
        done = run_cairn()
        self.assertEqual((done.code, done.text, done.err), (2, "", helps()[()]))
        for flag in ("--help", "-h"):
            done = run_cairn(flag)
            self.assertEqual((done.code, done.text), (0, helps()[()]))
        self.assertEqual([verb for verb, text in helps().items() if "Exit codes: 0" in text], [()])
        for words in (("lease", "grant", "--help"), ("--help", "lease", "grant")):
            self.assertEqual(run_cairn(*words).text, helps()["lease", "grant"])
        self.assertEqual(run_cairn("help", "delete").text, helps()["del",])
        self.assertEqual(run_cairn("version").text, run_cairn("--version").text)

    def test_every_verb_has_a_group_and_an_example_that_parses(self):
        self.assertNotIn("\nOther:\n", helps()[()])
        self.assertIn(("keys", "reload"), helps())
        for verb, text in helps().items():
            needs_verb = f"Usage: {' '.join(('cairn', *verb))} COMMAND " in text
            self.assertTrue(examples(text) or needs_verb,
                            f"{verb} needs an example in command_table.cc")
            for example in examples(text):
                words = arguments(example)
                self.assertEqual(tuple(words[:len(verb)]), verb)
                words.insert(words.index("--") if "--" in words else len(words), STOP)
                done = run_cairn(*words)
                said = done.json["message"] if "--json" in words else done.err.splitlines()[0]
                self.assertEqual(said.split(": ", 1)[-1], f'unknown option "{STOP}"', example)

    def test_neither_help_nor_errors_show_the_parsers_type_names(self):
        tried = set()
        for verb, text in helps().items():
            self.assertNotRegex(text, PARSER_WORDS)
            wrong = [[STOP], ["x", "x", "x", "x", STOP]]
            for name, value in set(options(text)) - tried:
                tried.add((name, value))
                wrong += [[STOP, f"{name}=x"], *([[STOP, name]] if value else [])]
            for words in wrong:
                done = run_cairn(*verb, *words)
                self.assertEqual(done.code, 2, done)
                self.assertRegex(done.err, "^cairn.*: .+")
                self.assertNotRegex(done.err, PARSER_WORDS)
        self.assertIn(("--log", "text|json"), tried)

    def test_aliases_durations_and_options_before_the_verb_work(self):
        cluster = self.make_cluster(1).form()

        def cairn(*words):
            done = run_cairn("--config", str(cluster.config), "--json", *words,
                             environment={**clean_environment(), "CAIRN_TIMEOUT": "1m"})
            self.assertEqual(done.code, 0, done)
            return done.json

        cairn("--timeout", "1m30s", "set", "help", "version", "--ttl", "10m")
        self.assertEqual(cairn("lease", "list")["seconds"], 600)
        self.assertEqual(cairn("lease", "grant", "1h30m")["seconds"], 5400)
        self.assertEqual(cairn("lease", "grant", "90")["seconds"], 90)
        self.assertEqual(cluster.cairn("get", "help").text, "version\n")
        cairn("delete", "help")
        self.assertEqual(cluster.cairn("get", "help").code, 3)

    def test_the_man_pages_have_every_verb_and_option(self):
        with tempfile.TemporaryDirectory() as folder:
            pages = pathlib.Path(folder, "man", "man1")
            self.assertEqual(run_cairn("help", "--man", str(pages)).code, 0)
            names = {"-".join(("cairn", *verb[:1])) + ".1" for verb in helps()}
            self.assertEqual({path.name for path in pages.iterdir()}, names)
            for verb, text in helps().items():
                page = (pages / ("-".join(("cairn", *verb[:1])) + ".1")).read_text("utf-8")
                self.assertNotRegex(page, PARSER_WORDS)
                self.assertLessEqual(page.count("A TIME is a number"), 1, verb)
                for word in (" ".join(verb), *(name for name, _ in options(text))):
                    self.assertIn(word.replace("-", "\\-"), page)
            done = run_cairn("help", "--man", str(pages / "cairn.1"))
            self.assertEqual(done.code, 1, done)
            self.assertIn("can't create the directory", done.err)

    def test_bash_completes_verbs_options_and_values(self):
        script = run_cairn("help", "--completion", "bash").text
        script += 'COMP_WORDS=(cairn "$@"); COMP_CWORD=$#; _cairn; printf "%s\\n" "${COMPREPLY[@]}"'
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder, "my file").touch()
            pathlib.Path(folder, "my folder").mkdir()

            def offered(*words):
                done = subprocess.run(["bash", "-s", "--", *words], input=script, cwd=folder,
                                      text=True, capture_output=True, timeout=PATIENCE, check=True)
                self.assertEqual(done.stderr, "")
                return sorted(filter(None, done.stdout.splitlines()))

            self.assertEqual(offered(""), sorted(verb[0] for verb in helps() if len(verb) == 1))
            self.assertEqual(offered("--config", "put", "--json", "lease", "g"), ["grant"])
            self.assertEqual(offered("help", "member", "rem"), ["remove"])
            self.assertEqual(offered("set", "k", "v", "--tt"), ["--ttl"])
            self.assertEqual(offered("put", ""), [])
            self.assertEqual(offered("server", "1", "--log", ""), ["json", "text"])
            self.assertEqual(offered("server", "1", "--log", "=", "j"), ["json"])
            self.assertEqual(offered("server", "1", "--data", "m"), ["my folder"])
            self.assertEqual(offered("backup", ""), ["my file", "my folder", "verify"])

    def test_the_completion_for_zsh_has_every_verb_and_option(self):
        script = run_cairn("help", "--completion", "zsh").text
        self.assertTrue(script.startswith("#compdef cairn\n"))
        for verb, text in helps().items():
            start = "\n_" + "_".join(("cairn", *verb)) + "() {\n"
            function = script.split(start)[1].split("\n}")[0]
            specs = " ".join(shlex.split(function))
            for name, _ in options(text):
                self.assertRegex(specs, name + r"=?\[")
