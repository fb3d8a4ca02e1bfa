"""Runs proof files through `cairn prove verify`, cairn_verify.py and verify.mjs."""

import json
import pathlib
import subprocess
import tempfile
from typing import Any

from harness.cluster import PROGRAM, clean_environment
from harness.tools import python_with, require

ROOT = pathlib.Path(__file__).resolve().parents[2]
_CALL_MAIN = """
import contextlib, io, json, sys
sys.path.insert(0, sys.argv[1])
import cairn_verify
results = []
for arguments in json.load(sys.stdin):
    sys.argv[1:] = arguments
    with contextlib.redirect_stdout(io.StringIO()) as out, contextlib.redirect_stderr(out):
        try:
            code = cairn_verify.main()
        except SystemExit as stop:
            code = stop.code
    results.append((code, out.getvalue()))
print(json.dumps(results))
"""


def python_verifier():
    return [python_with("cryptography"), "-B", ROOT / "src/verifiers/cairn_verify.py"]


def _verdicts(command, count, has_code=True):
    environment = clean_environment()
    # Node parses these certificates at each start, which takes longer than verifying a proof.
    environment.pop("NODE_EXTRA_CA_CERTS", None)
    done = subprocess.run(command, capture_output=True, env=environment, timeout=300)
    verdicts = [json.loads(line) for line in done.stdout.splitlines()]
    code = 6 if has_code and not all(verdict["ok"] for verdict in verdicts) else 0
    assert (len(verdicts), done.returncode) == (count, code), (command[0], done.stderr)
    return verdicts


def _facts(verdict):
    digest = (verdict.get("request") or {}).get("value_sha256")
    names = "ok slot index block size members parts abandoned retired".split()
    return digest, *map(verdict.get, names)


def judge(files, cluster_key, recoveries=(), head=None):
    """Returns the Python verifier's JSON for each file, and asserts that all three agree."""
    with tempfile.TemporaryDirectory() as folder:
        paths = [pathlib.Path(folder) / str(number) for number in range(len(files))]
        for path, file in zip(paths, files):
            path.write_bytes(file)
        words = ["--json", "--cluster-key", cluster_key, *paths]
        words += [f"--accept-recovery={name}" for name in recoveries]
        words += ["--head", head] if head else []
        native = _verdicts([PROGRAM, "prove", "verify", *words], len(files))
        python = _verdicts([*python_verifier(), *words], len(files))
        script = [require("node"), ROOT / "tests/proofs/run_verify.mjs", cluster_key, head or ""]
        node = _verdicts([*script, *recoveries, "--", *paths], len(files), has_code=False)
    for file, *three in zip(files, native, python, node):
        assert len(set(map(_facts, three))) == 1, (str(three)[:3000], file[:5000])
        # The commands print the same JSON, and the standalone verifiers the same lines.
        for name, (one, other) in (("outcome", three[:2]), ("entries", three[:2]),
                                   ("changes", three[:2]), ("lines", three[1:])):
            assert one.get(name) == other.get(name), str((one.get(name), other.get(name)))[:3000]
    return python


def exit_code(*words):
    """Returns the exit code of both commands, and asserts that they agree."""
    codes = [subprocess.run([*command, *words], capture_output=True, env=clean_environment())
             for command in ([PROGRAM, "prove", "verify"], python_verifier())]
    assert codes[0].returncode == codes[1].returncode, codes
    return codes[0].returncode


def python_results(commands, **options):
    """Returns the exit code and output of cairn_verify.py for each list of arguments, from one
    interpreter, whose start takes far longer than a verification."""
    *python, script = python_verifier()
    done = subprocess.run([*python, "-c", _CALL_MAIN, script.parent], capture_output=True,
                          input=json.dumps(commands).encode(), **options)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout.splitlines()[-1])


def javascript_results(commands: list[list[str]], **options: Any) -> Any:
    """The same for verify.mjs."""
    return json.loads(subprocess.check_output(
        [require("node"), ROOT / "tests/proofs/run_demands.mjs"],
        input=json.dumps(commands).encode(), timeout=300, **options))


def results_of_all(words: list[str], cluster_key: str, folder: pathlib.Path) -> list[Any]:
    """Returns the exit code and output of each of the three verifiers."""
    options: Any = {"cwd": folder, "env": clean_environment(CAIRN_CLUSTER_KEY=cluster_key)}
    done = subprocess.run([PROGRAM, "prove", "verify", *words], capture_output=True, text=True,
                          **options)
    return [(done.returncode, done.stdout + done.stderr), *python_results([words], **options),
            *javascript_results([words], **options)]


def holds(file, cluster_key, recoveries=()):
    return judge([file], cluster_key, recoveries)[0]["ok"]
