"""scripts/lint.py on tiny repositories, with the real tools."""

import importlib
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
lint = importlib.import_module("lint")

UNTYPED = "def twice(number):\n    return 2 * number\n"
OLD = "import os\n\n\ndef old(value):\n    return value\n\n\nWRONG: int = 'text'\n"
GO = 'package main\n\nimport "fmt"\n\nfunc main() { fmt.Printf("%d", VALUE) }\n'
PAGE = '<script type="module">\n@verifier@\nCALL();\n</script>\n'
VERIFIER = {"src/verifiers/verify.mjs": "export function verify() {}\n"}


class Lint(unittest.TestCase):
    def check(self, files):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(["git", "init", "--quiet"], cwd=root, check=True)
        for name, text in {"old.py": OLD, **VERIFIER, **files}.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text, "utf-8")
        return lint.check(root, exempt={"old.py"})

    def test_a_bad_file_of_each_kind_is_reported(self):
        bad = (
            ("flake8", "tests/long.py", f"A = '{'a' * 95}'\n"),
            ("flake8", "snake", "#!/usr/bin/env python3\nprint(nothing)\n"),
            ("mypy", "untyped.py", UNTYPED),
            ("shellcheck", "a b.sh", "#!/bin/sh\nls $2\n"),
            ("shellcheck", "shell", "#!/usr/bin/env bash\ncd there\n"),
            ("eslint", "bad.js", "nothing();\n"),
            ("eslint", "tests/bad.mjs", "const unused = 1;\n"),
            ("eslint", lint.PAGE, PAGE.replace("CALL", "missing")),
            ("go", "tests/load/main.go", GO.replace("VALUE", '"text"')),
            ("gofmt", "tests/wide/main.go", GO.replace("VALUE", "  1")),
        )
        complaints = self.check({name: text for _, name, text in bad})
        for tool, name, _ in bad:
            self.assertTrue(any(each.startswith(f"{tool}:") and name in each
                                for each in complaints), (tool, name, complaints))

    def test_good_files_pass_even_if_they_import_an_exempt_one(self):
        self.assertEqual(self.check({
            "good.py": f"import old\n\nold.old('{'a' * 89}')\n",
            "tests/untyped.py": UNTYPED,
            "good.sh": '#!/bin/sh\necho "$1"\n',
            "good.js": "export const title = document.title;\n",
            "good.mjs": 'import fs from "fs";\nconsole.log(fs, 1n);\n',
            lint.PAGE: PAGE.replace("CALL", "verify"),
            "tests/load/main.go": GO.replace("VALUE", "1"),
        }), [])


if __name__ == "__main__":
    unittest.main()
