"""Text as people type and save it, at every verb that reads text."""

import base64
import os
import pathlib
import pty
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "proofs"))

from harness import verifiers  # noqa: E402
from harness.case import ProcessTest, SharedClusterTest  # noqa: E402
from chain import Chain  # noqa: E402
from harness.cluster import PATIENCE, run_cairn  # noqa: E402


def saved_forms(text):
    """The text as editors and mail programs hand it on."""
    crlf = text.replace("\n", "\r\n")
    return {
        "CR LF": crlf.encode(),
        "a mark": crlf.encode("utf-8-sig"),
        "no last newline": text[:-1].encode(),
        "empty lines at the end": (text + "\n\n").encode(),
        "an empty line first": ("\n" + text).encode(),
        "indented, and spaces behind": "".join(f"  {x}\t\n" for x in text.splitlines()).encode(),
    }


def commented_forms(text):
    return saved_forms(text) | {"comments": f"# first\n{text}  # last\n".encode()}


class TypedCommands(SharedClusterTest):
    size = 1

    def feed(self, text, *words):
        return self.cluster.cairn(*words, stdin=text if isinstance(text, bytes) else text.encode())

    def setUp(self):
        self.feed('del ! --from-key\nput color green\nput billing 1\nput "annual report" 1',
                  "batch")
        self.before = self.store()

    def store(self):
        entries = self.cluster.cairn("get", "", "--prefix", "--json").lines
        return {entry["key"]: entry["value"] for entry in entries}

    def assert_refused(self, done, *words):
        self.assertEqual((done.code, self.store()), (2, self.before), done)
        for word in words:
            self.assertIn(word, done.err + done.text)

    def test_every_verb_bears_every_form(self):
        for words, text in (
            (["batch"], 'put a N\n{"put": "b", "value": "ä"}\n'),
            (["txn"], 'value("color")="green"\n\nput a N\nput b ä\n'),
            (["txn"], '{"then": [{"put": "a", "value": "N"},\n{"put": "b", "value": "ä"}]}\n'),
            (["client", "1"], "Operation(put, a, N)\nput b ä\n"),
        ):
            for number, form in enumerate(commented_forms(text)):
                value = f"{words[0]}{len(text)}.{number}"
                with self.subTest(words=words, form=form):
                    done = self.feed(commented_forms(text.replace("N", value))[form], *words)
                    self.assertEqual(done.code, 0, done)
                    self.assertEqual(self.store(), self.before | {"a": value, "b": "ä"})

    def test_utf_16_and_lines_that_end_in_cr_are_refused_with_a_command_that_converts_them(self):
        text = "# first\n\nput a 1\n"
        for words in (["batch"], ["txn"], ["client", "1"]):
            for encoding in ("utf-16", "utf-16-le", "utf-16-be", "utf-32"):
                self.assert_refused(self.feed(text.encode(encoding), *words), "iconv -f UTF-16")
            self.assert_refused(self.feed(text.replace("\n", "\r"), *words), "tr '\\r' '\\n'")

    def test_a_range_in_a_batch_needs_an_option_and_the_summary_counts_its_keys(self):
        done = self.feed("del annual report\n", "batch")
        self.assert_refused(done, "line 1, column 12: ", 'quotes: "annual report"', "--to END")
        self.assertIn("3 keys deleted", self.feed("del annual --to c\ndel color", "batch").err)

    def test_a_second_empty_line_does_not_move_a_put_into_the_else_branch(self):
        for text in ('value("color") = "red"\n\n\nput a 1\n', "\nput a 1\n\nput b 2\n"):
            self.assert_refused(self.feed(text, "txn"), "line 4, ", "remove an empty line")

    def test_a_range_in_a_transaction_needs_an_option(self):
        self.assert_refused(self.feed("\ndel annual report", "txn"), '"annual report"', "--to END")
        self.assertIn("3 keys deleted", self.feed("\ndel annual --to report", "txn").err)

    def test_a_delete_from_the_empty_key_needs_a_word_of_its_own(self):
        for option in ("--prefix", "--from-key", "--to=z"):
            self.assert_refused(self.feed("", "del", "", option), "--all")
            for command in ("txn", "batch"):
                self.assert_refused(self.feed(f'\ndel "" {option}', command), "--all")
        self.assert_refused(self.feed('{"del": "", "prefix": true}', "batch"), '"all": true')
        self.assert_refused(self.feed("", "del", "color", "--all"), "--all is only for")
        for text, *words in (("", "del", "", "--prefix", "--all"),
                             ('del "" --prefix --all', "batch"),
                             ('{"del": "", "prefix": true, "all": true}', "batch")):
            self.cluster.put("k", "v")
            self.assertEqual((self.feed(text, *words).code, self.store()), (0, {}))

    def test_what_word_processors_write_is_refused_by_name(self):
        for words, text, cause in (
            (["txn"], "version(“color”) = 0\n\nput color red", "curly quote"),
            (["txn"], "value(color) != ‘green’\n\nput color red", "curly quote"),
            (["txn"], "\ndel annual –prefix", "typographic dash"),
            (["batch"], "put a “x”", "curly quote"),
            (["batch"], "put a “x”".encode("cp1252"), "curly quote"),
            (["batch"], "put a {“x”: 1}", "curly quote"),
            (["batch"], "put a x\u00a0", "no-break space"),
            (["batch"], "put\u00a0a x", "put\\xc2\\xa0a"),
            (["batch"], "del a --to=“b”", "straight quotes"),
            (["client", "1"], "Operation(put, a, „x“)", "curly quote"),
        ):
            with self.subTest(text):
                self.assert_refused(self.feed(text, *words), cause)
        self.feed('put a "“x”"\n{"put": "b", "value": "“x”"}\nput c it’s', "batch")
        self.assertEqual(self.store(), self.before | {"a": "“x”", "b": "“x”", "c": "it’s"})

    def test_a_mistake_is_shown_in_its_line(self):
        done = self.feed("# cities\nput city New York\n", "batch")
        self.assert_refused(done, "line 2, column 14: ", f"\n    put city New York\n{'^':>18}")
        done = self.feed('{"then":[\n{"put":"a","value":"1"},\n]}\n', "txn")
        self.assert_refused(done, "line 3, column 1: ", "\n    ]}\n")
        self.assert_refused(self.feed('\nput a "1', "client", "1"), "line 2, column 7: ")
        self.assert_refused(self.feed("value(color)>=a\n\nput a 1", "txn"), "line 1, column 13: ")
        deep = '{"then":' + "[" * 400000 + "]" * 400000 + "}"
        self.assert_refused(self.feed(deep, "txn"), "levels deep")

    def test_a_piped_console_refuses_a_line_without_end(self):
        done = self.feed(b"get color\n" + b" " * (9 << 20) + b"put a 1\n", "client", "1")
        self.assert_refused(done, "green", "line 2 is longer than any operation")

    def on_terminal(self, *words, typed=b""):
        person, terminal = pty.openpty()
        self.addCleanup(os.close, person)
        client = self.cluster.start_client(*words, stdout=terminal, stdin=subprocess.PIPE)
        os.close(terminal)
        client.communicate(typed, PATIENCE)
        return os.read(person, 1 << 16)

    def test_a_value_gives_no_orders_to_a_terminal(self):
        value = "x\x1b[2J\u009b2J"
        self.cluster.cairn("put", "k", value)
        for words in (["client", "1"], ["client", "1", "--json"], ["batch"]):
            shown = self.on_terminal(*words, typed=b"get k\n")
            self.assertIn(b"2J", shown)
            self.assertNotRegex(shown, b"\x1b|\xc2\x9b")
        self.assertEqual(self.feed("get k", "client", "1").text, value + "\n")
        self.assertEqual(self.feed("get k", "client", "1", "--json").json["value"], value)
        self.cluster[1].answers("x\x1b[2J", "there is no command")
        self.assertNotIn("\x1b", self.cluster[1].output())


class SavedFiles(ProcessTest):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.chain = Chain()
        self.proof = self.chain.early()

    def keep(self, name, content):
        path = self.folder / name
        path.parent.mkdir(exist_ok=True)
        path.write_bytes(content if isinstance(content, bytes) else content.encode())
        path.chmod(0o600)
        return path

    def verify(self, path):
        return run_cairn("prove", "verify", path, "--cluster-key", f"\ufeff{self.chain.origin}\r")

    def test_a_cluster_file_in_any_form_gets_keys(self):
        for form, content in commented_forms(self.make_cluster(2).file_text()).items():
            with self.subTest(form):
                path = self.keep(f"{form}/cluster.toml", content)
                done = run_cairn("keys", "init", "--config", path)
                self.assertEqual(done.code, 0, done)
                text = path.read_bytes()
                self.assertEqual(text.count(b"\nkey = "), 3)
                self.assertEqual(text.count(b"\r\n"), text.count(b"\n") if b"\r" in content else 0)

    def test_a_cluster_file_or_a_key_file_in_utf_16_is_refused_with_a_next_step(self):
        for text, *words in (("[cluster]\n", "keys", "init", "--config"),
                             ("cairn-key 1\n", "keys", "show")):
            done = run_cairn(*words, self.keep("file", text.encode("utf-16")))
            self.assertEqual((done.code, "iconv -f UTF-16" in done.err), (2, True), done)

    def test_a_mistake_in_a_cluster_file_is_shown_in_its_line(self):
        path = self.keep("cluster.toml", "[cluster]\r\nname = “x”\r\n")
        done = run_cairn("keys", "init", "--config", path)
        self.assertRegex(done.err, r"toml:2: invalid TOML.*\n    name = “x”\n +\^ column 8")

    def test_a_key_file_in_any_form_is_the_same_key_and_no_message_shows_its_lines(self):
        path = self.keep("cluster.toml", self.make_cluster(1).file_text())
        run_cairn("keys", "init", "--config", path)
        key = self.folder / "keys" / "client.key"
        text, shown = key.read_text(), run_cairn("keys", "show", key).text
        for form, content in commented_forms(text).items():
            done = run_cairn("keys", "show", self.keep("keys/client.key", content))
            self.assertEqual((done.code, done.text), (0, shown), form)
        secret = text.splitlines()[3].split()[1]
        done = run_cairn("keys", "show", self.keep("bad.key", text.replace(secret, secret + "x")))
        self.assertIn("damaged in line 4", done.err)
        self.assertNotIn(secret[:8], done.err)

    def test_a_receipt_in_any_form_proves_the_same_and_a_forgery_nothing(self):
        good = self.verify(self.keep("p", self.proof))
        self.assertEqual(good.code, 0, good)
        for form, content in saved_forms(self.proof).items():
            self.assertEqual(self.verify(self.keep("p", content)).text, good.text, form)
        for old, new in (("\n40\n", "\n41\n"), ("\n40\n", "\n4 0\n"), ("\n40\n", "\n# 9\n40\n")):
            for form, content in saved_forms(self.proof.replace(old, new)).items():
                self.assertEqual(self.verify(self.keep("p", content)).code, 6, form)
        line = self.proof.count("\n") + 1
        done = self.verify(self.keep("p", self.proof + "Regards\n"))
        self.assertRegex(done.err, f"line {line}, column 1: .*\n    Regards\n")

    def test_cosignatures_and_evidence_are_read_in_any_form(self):
        line = "— example.org/witness AAAAAAECAwQ=\n"
        heads = [self.chain.head_file(40), Chain(color=b"black").head_file(40)]
        key, evidence = ("--cluster-key", self.chain.origin), self.folder / "evidence"
        run_cairn("head", "check", *map(self.keep, "ab", heads), "-o", evidence, *key)
        for form, content in saved_forms(evidence.read_text()).items():
            self.assertEqual(run_cairn("head", "evidence", self.keep("e", content), *key).code, 0)
            path = self.keep("p", saved_forms(self.proof)[form])
            done = run_cairn("head", "join", path, self.keep("l", saved_forms(line)[form]))
            self.assertEqual((done.code, path.read_bytes()), (0, (self.proof + line).encode()))

    def test_a_head_takes_sixteen_large_cosignatures_and_no_join_spoils_a_file(self):
        def line(number, size=5000):
            return f"— witness{number} {base64.b64encode(bytes(size)).decode()}\n"

        path = self.keep("p", self.proof)
        for number in range(16):
            done = run_cairn("head", "join", path, self.keep("l", line(number)))
            self.assertEqual(done.code, 0, done)
        good = path.read_bytes()
        self.assertEqual(self.verify(path).code, 0)
        self.assertTrue(verifiers.holds(good, self.chain.origin))
        forged = self.chain.line(40, 5, "5", mangle=lambda signature: signature[::-1])
        for lines in (line(16, 150000), forged, "", "<html>\n"):
            done = run_cairn("head", "join", path, self.keep("l", lines))
            self.assertIn("was not changed", done.err)
            self.assertEqual((done.code != 0, path.read_bytes()), (True, good))

    def test_a_server_closes_its_console_at_a_line_without_end_and_serves_on(self):
        cluster = self.make_cluster(1).form()
        cluster[1].answers("x" * ((8 << 20) + 1), "the console is closed: line 1 is longer")
        self.assertEqual(cluster.cairn("put", "a", "1").code, 0)

    def test_a_wrong_value_in_a_cluster_file_is_shown_in_its_line(self):
        path = self.keep("cluster.toml", self.make_cluster(1).file_text(allow_faults=1))
        done = run_cairn("keys", "init", "--config", path)
        self.assertRegex(done.err, r"toml:3: .*\n    allow_faults = 1\n +\^ column 16")
