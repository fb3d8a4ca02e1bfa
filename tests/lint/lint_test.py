"""scripts/lint.py on tiny repositories, with the real tools."""

import importlib
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
lint = importlib.import_module("lint")

UNTYPED = "def twice(number):\n    return 2 * number\n"
OLD = "import os\n\n\ndef old(value):\n    return value\n\n\nWRONG: int = 'text'\n"


class Lint(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = self.folder / "tree"
        self.write({"old.py": OLD, "old.sh": "#!/bin/sh\necho $1 old\n"})
        lint.git(self.root, "init", "--quiet")
        self.base = self.commit()

    def write(self, files):
        for name, text in files.items():
            (self.root / name).parent.mkdir(exist_ok=True)
            (self.root / name).write_text(text, "utf-8")

    def commit(self):
        lint.git(self.root, "add", "--all")
        lint.git(self.root, "-c", "user.name=test", "-c", "user.email=test@example.invalid",
                 "-c", "commit.gpgsign=false", "commit", "--quiet", "--message=step")
        return lint.git(self.root, "rev-parse", "HEAD")[0].strip()

    def red(self):
        return set(lint.check(self.root, self.base))

    def test_a_new_bad_file_of_each_kind_is_red_committed_or_not(self):
        self.write({"tests/long.py": f"A = '{'a' * 95}'\n", "a b.sh": "#!/bin/sh\nls $2\n"})
        self.commit()
        self.write({
            "untyped.py": UNTYPED,
            "snake": "#!/usr/bin/env python3\nprint(nothing)\n",
            "shell": "#!/usr/bin/env bash\ncd there\n",
            "bad.js": "nothing();\n",
            "tests/bad.mjs": "const unused = 1;\n",
        })
        self.assertEqual(self.red(), {
            ("flake8", "tests/long.py"), ("shellcheck", "a b.sh"), ("mypy", "untyped.py"),
            ("flake8", "snake"), ("mypy", "snake"), ("shellcheck", "shell"),
            ("eslint", "bad.js"), ("eslint", "tests/bad.mjs"),
        })

    def test_good_files_are_green_even_if_they_import_an_exempt_one(self):
        self.write({
            "good.py": f"import old\n\nold.old('{'a' * 89}')\n",
            "tests/untyped.py": UNTYPED,
            "good.sh": '#!/bin/sh\necho "$1"\n',
            "good.js": "export const title = document.title;\n",
            "good.mjs": 'import fs from "fs";\nconsole.log(fs, 1n);\n',
        })
        self.assertEqual(lint.check(self.root, self.base), {})

    def test_a_moved_file_stays_exempt_and_its_old_name_does_not(self):
        (self.root / "old.sh").rename(self.root / "moved.sh")
        self.assertEqual(self.red(), set())
        self.commit()
        self.write({"moved.sh": "#!/bin/bash\ncd there\n", "old.sh": "#!/bin/dash\nls $3\n"})
        self.assertEqual(self.red(), {("shellcheck", "old.sh")})

    def test_a_shallow_clone_checks_what_it_adds_and_an_archive_nothing(self):
        self.write({"second.sh": "#!/bin/sh\nls $2\n"})
        self.commit()
        lint.git(self.folder, "clone", "--quiet", "--depth=1", self.root.as_uri(), "shallow")
        self.root = self.folder / "shallow"
        self.write({"new.sh": "#!/bin/bash\ncd there\n"})
        self.assertEqual(self.red(), {("shellcheck", "new.sh")})
        shutil.rmtree(self.root / ".git")
        self.assertEqual(self.red(), set())


if __name__ == "__main__":
    unittest.main()
