"""The cluster file accepts forms that can mean only one thing."""

import re

from harness.case import ProcessTest


class ClusterFileForms(ProcessTest):
    def test_quoted_numbers_and_flags_and_a_role_in_capitals_are_read(self):
        cluster = self.make_cluster(1, http=True)
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        text = re.sub(r"(?m)= (\d+|true)$", r'= "\1"', cluster.config.read_text("utf-8"))
        text = text.replace('role = "admin"', 'role = "ADMIN"')
        for form in ('id = "1"', 'allow_faults = "true"', 'role = "ADMIN"'):
            self.assertIn(form, text)
        cluster.config.write_text(text, "utf-8")
        done = cluster.cairn("keys", "certs")
        self.assertEqual(done.code, 0, done)
        self.assertIn("http_cert", cluster.config.read_text("utf-8").split("[[node]]")[1])
        done = cluster.form().cairn("keys", "reload")  # Only an admin may reload.
        self.assertEqual(done.code, 0, done)

    def test_keys_init_finds_a_quoted_id(self):
        cluster = self.make_cluster(2)
        text = cluster.file_text().replace("id = 1", 'id = "1"').replace("id = 2", "id = '2'")
        cluster.config.write_text(text, "utf-8")
        done = cluster.cairn("keys", "init")
        self.assertEqual(done.code, 0, done)
        for line in ('id = "1"', "id = '2'"):
            self.assertIn(line + "\nkey = ", cluster.config.read_text("utf-8"))

    def test_other_text_in_quotes_is_no_number(self):
        cluster = self.make_cluster(1)
        for given in ("", "1st", "1 2", "1.5", "-1", "10", "9" * 30):
            text = cluster.file_text().replace("id = 1", f'id = "{given}"')
            cluster.config.write_text(text, "utf-8")
            done = cluster.cairn("status")
            self.assertEqual((done.code, "a whole number" in done.err), (2, True), done)

    def test_an_edit_replaces_only_the_value(self):
        cluster = self.make_cluster(1)
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        head = cluster.config.read_bytes().decode()
        for old in ('"%s"', "'%s'", '"""\n%s"""'):
            for end, comment in (("\n", ' # für "#1"'), ("\r\n", "#x"), ("\n", "")):
                def text(value):
                    return f"{head}\ttoken_sha256  ={value}{comment}\n".replace("\n", end).encode()

                cluster.config.write_bytes(text(old % ("1" * 64)))
                new = cluster.cairn("keys", "token", "--add", "admin", "--json").json
                self.assertEqual(cluster.config.read_bytes(), text(f'"{new["token_sha256"]}"'))

    def test_commands_keep_a_users_file_beside_the_one_that_they_write(self):
        cluster = self.make_cluster(1).form()
        proof = cluster.directory / "proof"
        for name, words in (
            ("proof.tmp", ("head", "-o", proof)),
            ("proof.tmp", ("put", "a", "1", "--receipt", proof)),
            ("cluster.toml.new", ("keys", "init")),
        ):
            with self.subTest(words[0]):
                proof.unlink(missing_ok=True)
                (cluster.directory / name).write_text("mine")
                done = cluster.cairn(*words)
                self.assertEqual(done.code, 0, done)
                self.assertEqual((cluster.directory / name).read_text(), "mine")
        self.assertEqual(list(cluster.directory.glob("*.tmp?*")), [])

    def test_a_wildcard_in_a_prefix_gets_a_warning_at_the_start_and_at_a_reload(self):
        cluster = self.make_cluster(1)
        for words in (("init",), ("token", "--add", "app")):
            self.assertEqual(cluster.cairn("keys", *words).code, 0)
        with cluster.config.open("a") as file:
            file.write('prefixes = ["/other/", "/app/*"]\n')
        warning = 'no wildcards: "/app/" allows'
        done = cluster.form().cairn("keys", "reload")
        self.assertEqual((done.code, warning in done.text + done.err), (0, True), done)
        cluster[1].says(r"(?m)^(?!.*reloaded).*" + warning)
