"""The cluster file accepts forms that can mean only one thing."""

import re

from case import ProcessTest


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
