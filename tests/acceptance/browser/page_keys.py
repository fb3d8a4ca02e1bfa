"""The list of keys, the editor and Find. page.py runs these tests."""

import json
import re
import urllib.parse
import urllib.request

from page_case import AtThePage

DATE = r"\d{4}-\d\d-\d\d\s\d\d:\d\d:\d\d"
PUT = ".detail form button"
STATUS = ".detail form [role=status]"


class AtTheKeys(AtThePage):
    def setUp(self):
        super().setUp()
        self.leading, self.others = self.is_well()

    def put(self, key, value):
        port = self.ports[3 * self.leading - 1]
        url = f"http://127.0.0.1:{port}/put?key={urllib.parse.quote(key)}"
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, value) as reply:
            return json.load(reply)["slot"]

    def enter(self, selector, text):
        self.browser.run("document.querySelector(arguments[0]).value = ''", selector)
        self.browser.type(selector, text)

    def find(self, text):
        self.enter("#wanted", f"{text}\ue007")

    def open(self, key):
        self.find(key)
        self.reads(".detail h3", f"^{key}$")

    def texts(self, selector):
        return self.browser.run(
            "return [...document.querySelectorAll(arguments[0])].map((each) => each.textContent)",
            selector)

    def editor_has(self, value):
        self.browser.wait(f"the editor has {value}",
                          "return document.querySelector('#key-value').value === arguments[0]",
                          value)


class KeysOfOneNode(AtTheKeys):
    size = 1

    def is_well(self):
        return self.leader(), []

    def test_a_long_history_is_read_to_its_end_and_stays_open(self):
        for number in range(150):
            self.put("count", b"%d" % number)
        self.open("count")
        for size in (64, 128):
            self.reads(".detail", f"The newest {size} versions")
            self.browser.click(".detail .older")
        self.reads(".detail", "\\n150 versions")
        self.put("count", b"150")
        self.reads(".detail", "\\n151 versions")
        self.assertEqual(self.texts(".detail li .value"),
                         [str(number) for number in range(150, -1, -1)])
        self.assertEqual(self.texts(".detail .older:not([hidden])"), [])

        for letter in b"ab":
            self.put("big", bytes([letter]) * 300_000)
        self.open("big")
        self.browser.click(".detail .older")
        self.reads(".detail", "\\n2 versions")
        self.browser.click(".detail li:last-child .value button")
        self.assertEqual(self.texts(".detail li .value")[1], "a" * 300_000)

    def test_different_bytes_look_different(self):
        starts = (b"\xff" * 8, b"\xff" * 500, b"k" * 500, b"\0" * 7)
        for each in (start + end for start in starts for end in (b"\1", b"\2")):
            self.put(each, each)
        self.browser.run("document.querySelector('#keys').scrollIntoView()")
        self.browser.wait("all are listed",
                          "return document.querySelectorAll('#keys tbody tr').length === 8")
        for column in (self.texts("#keys tbody .key"), self.texts("#keys tbody .value")):
            self.assertEqual(len(set(column)), 8, column)
            self.assertIn("ff " * 8 + "02 (9 bytes, not text)", column)
            self.assertIn(r"\x00" * 7 + r"\x01", column)
        self.browser.click("#keys tbody tr:last-child .key")
        self.reads(".detail li", "ff 02 .501 bytes, not text")
        self.picture("binary")

    def test_an_open_key_follows_its_changes_and_keeps_a_draft(self):
        self.put("color", b"green")
        self.browser.run("document.querySelector('#keys').scrollIntoView()")
        self.reads("#keys tbody", "color")
        self.browser.click("#keys tbody .key")  # The pointer stays on the list.
        self.editor_has("green")
        self.put("color", b"red")
        self.editor_has("red")
        self.cairn("del", "color")
        self.reads(".detail", "3 versions[^]*deleted")
        self.enter("#key-value", "mine")
        self.put("color", b"theirs")
        self.reads(".detail", "has changed since you began[^]*theirs")
        self.browser.click(PUT)
        self.reads(STATUS, "nothing was written")
        self.assertEqual(self.cairn("get", "color").text, "theirs\n")
        self.picture("changed")
        self.browser.click(PUT)
        self.reads(STATUS, "Decided in block")
        self.assertEqual(self.cairn("get", "color").text, "mine\n")

    def test_an_edit_keeps_the_lease(self) -> None:
        self.cairn("put", "session", "1", "--ttl", "1h")
        [lease] = re.findall("[0-9a-f]{16}", self.cairn("lease", "list").text)
        self.open("session")
        self.enter("#key-value", "2")
        self.browser.click(PUT)
        self.reads(STATUS, "Decided in block")
        self.assertEqual(self.cairn("get", "session").text, "2\n")
        self.reads(".detail", f"ends with the lease {lease}")
        self.write("session", "3")
        self.reads("#replace[open]", f"{lease}; the new value ends with it")
        self.browser.click("#replace [value=replace]")
        self.reads("#written .good", "decided")
        self.cairn("lease", "revoke", lease)
        self.browser.locate(".detail")
        self.reads(".detail", "4 versions[^]*deleted")

    def test_a_block_shows_all_its_requests(self) -> None:
        self.cairn("fault", "slowDisk", "1", "200")
        self.cairn("batch", stdin=b"".join(b"put k%d x\n" % i for i in range(600)))
        block = max(self.cairn("chain", "--from", "1", "--json").lines,
                    key=lambda each: len(each["requests"]))
        self.assertGreater(len(block["requests"]), 100)
        self.find(block["slot"])
        self.reads("#block[open]", f"Block {block['slot']}")
        self.assertEqual(self.texts("#block .requests .key"),
                         [request["key"] for request in block["requests"]])

    def test_find_keeps_the_spaces_of_a_key(self):
        self.put("a", b"bare")
        self.put("a ", b"spaced")
        self.find("a ")
        self.reads(".detail", '^"a "[^]*spaced')
        self.browser.click(".detail li .prove")
        self.reads(".detail li .receipt", "Verified in this browser[^]*spaced")
        self.find(" a")
        self.reads("#found", 'no version of the key " a"')
        self.find(" 1 ")
        self.reads("#block[open]", "Block 1")

    def test_a_double_click_writes_once(self):
        def click_twice(selector, result):
            """The second click comes before the answer, and a third one after it."""
            click = """document.querySelector(arguments[0]).dispatchEvent(new MouseEvent('click',
                { detail: arguments[1], bubbles: true, cancelable: true }));"""
            self.browser.run(click * 2, selector, 1)
            self.reads(result, "ecided in block")
            self.browser.run(click, selector, 2)
            self.assertRegex(self.browser.text(result), "ecided in block")

        first = self.put("first", b"")
        self.enter("#key-name", "editor")
        click_twice(PUT, STATUS)
        self.enter("#write-key", "form")
        click_twice("#write button", "#written")
        self.browser.run("""for (const value of ['a', 'b']) {
            document.querySelector('#write-value').value = value;
            document.querySelector('#write').requestSubmit(); }""")
        self.reads("#written .good", f"block {first + 4}")
        self.assertEqual(self.cairn("get", "form").text, "b\n")
        self.assertEqual(self.texts("#replace[open]"), [])

    def test_a_transaction_is_shown_as_text_and_times_have_dates(self):
        transaction = {
            "compare": [{"key": "a", "version": 0},
                        {"key": "a", "to": "b", "revision": 9, "is": "<"}],
            "then": [{"put": "a", "value": 'say "1"', "previous": True},
                     {"txn": {"compare": [{"key": "c", "value": {"base64": "/w=="}}],
                              "else": [{"del": "c"}]}}],
            "else": [{"get": "a", "to": "c", "limit": 10, "keys_only": True}]}
        self.find(self.cairn("txn", "--json", stdin=json.dumps(transaction).encode()).json["slot"])
        self.reads("#block[open]", "txn")
        self.assertEqual(self.texts("#block .requests .value")[0].split("\n"), [
            'if   version("a") = 0',
            'and  revision("a" --to "b") < 9',
            'then put "a" "say \\"1\\"" --prev',
            '     if   value("c") = ff (1 byte, not text)',
            '     else del "c"',
            'else get "a" --to "c" --limit 10 --keys-only'])
        self.picture("transaction")
        self.browser.click("#block [aria-label=Close]")
        self.open("a")
        self.reads(".detail time", DATE)
        self.reads("#blocks li:last-child time", DATE)


class KeysUnderFaults(AtTheKeys):
    size = 3

    def test_a_failed_list_loads_after_the_healing(self):
        self.put("color", b"green")
        self.open("color")
        self.reads("#keys tbody", "green")
        links = (("1", "2"), ("1", "3"), ("2", "3"))
        for link in links:
            self.cairn("fault", "failLink", *link)
        self.sees("no majority")
        self.browser.type("#prefix", "c")
        self.reads("#keys .wide [role=status]", ".")
        for link in links:
            self.cairn("fault", "fixLink", *link)
        self.reads("#keys .wide [role=status]", "^$")

    def test_the_editor_reports_an_unknown_outcome(self):
        self.put("pay", b"none")
        self.open("pay")
        self.enter("#key-value", "100")
        self.cairn("fault", "crash", str(self.leading), "after")
        self.browser.click(PUT)
        self.reads(STATUS, f"^The outcome is unknown. Node {self.leading} did not answer")
        self.reads(".detail", "2 versions")
        self.assertRegex(self.browser.text(STATUS), "^The outcome is unknown")
        self.picture("unknown")
