"""`cairn crashtest` finds the planted bug of each application in tests/crashtest, and each correct
twin passes all faults. Two JUnit readers understand its reports, and the guide's job for GitHub
Actions passes actionlint.

It needs npm for the readers and for the client in JavaScript. It takes actionlint from the path, or
installs it with micromamba into build/actionlint.

packages: etcd-client nodejs golang-go golang-etcd-server-dev
"""

import argparse
import collections
import concurrent.futures
import json
import pathlib
import re
import signal
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))

from harness.cluster import PATIENCE, PROGRAM, clean_environment, wait_until  # noqa: E402
from harness.crash_corpus import CORPUS, FOLDER  # noqa: E402
from harness.tools import processes_in  # noqa: E402
from lib import conda  # noqa: E402

GUIDE = HERE.parents[1] / "docs" / "use" / "recovery-tests.md"
NPM_CLIENT = "etcd3@1.1.2"
NPM_READERS = ("junit2json@4.0.0", "test-results-parser@0.4.6")
GO_SETTINGS = {"GO111MODULE": "off", "GOPATH": "/usr/share/gocode", "GOFLAGS": ""}


def environment_in(folder):
    environment = clean_environment(TMPDIR=folder, NODE_PATH=folder / "node_modules",
                                    CAIRN_CONFIG=folder / "none.toml", PYTHONDONTWRITEBYTECODE=1)
    environment["PATH"] = f"{pathlib.Path(PROGRAM).parent}:{environment['PATH']}"
    return environment


def npm_install(folder, *packages):
    subprocess.run(["npm", "install", "--silent", "--prefix", folder, *packages], check=True)


def report(name, is_right, summary, details):
    print(f"{name}: as expected: {summary}" if is_right else f"{name}: WRONG:\n{details}",
          flush=True)
    return is_right


def prepare(application, folder):
    """Builds the application or installs its library, and returns its command."""
    source = FOLDER / application.file
    if application.tool == "go":
        subprocess.run(["go", "build", "-o", folder / source.name, "."], cwd=source,
                       env=clean_environment(**GO_SETTINGS), check=True)
        return [str(folder / source.name)]
    if application.tool == "npm":
        npm_install(folder, NPM_CLIENT)
        return ["node", str(source)]
    return [str(source)]


def is_judged_rightly(application, mode, command, folder):
    faults = application.fault if mode == "buggy" else f"all,{application.fault}"
    words = application.words(mode, "--json", "--faults", faults, "--jobs", "4", command=command)
    done = subprocess.run([PROGRAM, "crashtest", *words], env=environment_in(folder), text=True,
                          capture_output=True, check=False)
    points = json.loads(done.stdout or "{}").get("points", [])
    results = collections.Counter(point["result"] for point in points)
    if mode == "correct":
        is_right = done.returncode == 0
    else:
        is_right = done.returncode == 3 and any(map(application.is_exposed_by, points))
    summary = ", ".join(f"{count} {result}" for result, count in results.items())
    return report(f"{application.file} {mode}", is_right, summary, done.stdout + done.stderr)


def check_corpus(applications, arguments, folder):
    commands = {application: prepare(application, folder) for application in applications}
    with concurrent.futures.ThreadPoolExecutor(arguments.jobs) as pool:
        runs = [pool.submit(is_judged_rightly, application, mode, command, folder)
                for mode in ["buggy"] + arguments.runs * ["correct"]
                for application, command in commands.items()]
    return [run.result() for run in runs]


def write_junit(folder, script, ending):
    """Runs a crash test of the script. `ending` is a signal, which it gets once the script has made
    the file `hangs`."""
    work = pathlib.Path(tempfile.mkdtemp(dir=folder))
    with subprocess.Popen(
            ["env", "--default-signal", PROGRAM, "crashtest", "--faults", "before,after", "--junit",
             "report.xml", "--", "sh", "-c", script], cwd=work, env=environment_in(folder),
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            if ending:
                wait_until("the script hangs", (work / "hangs").exists)
                process.send_signal(ending)
            process.wait(PATIENCE)
        finally:
            process.terminate()
    wait_until("the crash test's processes have ended", lambda: not processes_in(work))
    return work / "report.xml"


def check_junit(folder):
    npm_install(folder, *NPM_READERS)
    put = "etcdctl put '<k&>' v"
    retry = f"until {put}; do sleep 0.2; done"
    # The first point is `before`. Only under `after` does the failed put leave its key.
    hang = f"""{put} || {{ until n=$(etcdctl get '<k&>'); do sleep 0.2; done
               test -z "$n" || {{ touch hangs; sleep 600; }}; }}"""
    jobs = {  # The script, the signal that ends the job, and whether each case passes.
        "a job that passes": (retry, None, [True, True]),
        "a job that fails": (rf"{put} || ! printf ']]> \033[31m \377\n'", None, [False, False]),
        "a command that fails without a fault": ("exit 1", None, [False]),
        "an interrupted job": (hang, signal.SIGINT, [True, False]),
        "a cancelled job": (hang, signal.SIGTERM, [True, False]),
        "a killed job": (hang, signal.SIGKILL, [True, False]),
    }
    outcomes, suite_names = [], {}
    for job, (script, ending, expected) in jobs.items():
        file = write_junit(folder, script, ending)
        output = subprocess.check_output(["node", HERE / "lib/read_junit.mjs", file], cwd=folder)
        for reader, found in json.loads(output).items():
            [suite] = found["suites"]
            suite_names[script] = suite["name"]
            is_right = (found["passes"] == all(expected) and suite["seconds"] is not None
                        and [case["passes"] for case in suite["cases"]] == expected
                        and all(case["passes"] or case["text"] for case in suite["cases"]))
            outcomes.append(report(f"{reader} reads {job}", is_right, f"{len(expected)} cases",
                                   f"{found}\n{file.read_text()}"))
    are_distinct = len(set(suite_names.values())) == len(suite_names)
    return [*outcomes, report("the suites' names", are_distinct, "they differ", suite_names)]


def check_workflow():
    actionlint = conda.find("actionlint", ["actionlint"], ["actionlint=1.7"])["actionlint"]
    [workflow] = [block for block in re.findall(r"(?s)```yaml\n(.*?)```", GUIDE.read_text("utf-8"))
                  if "runs-on" in block]
    done = subprocess.run([actionlint, "-"], input=workflow, text=True, check=False,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return [report("the guide's workflow", done.returncode == 0, "actionlint passes", done.stdout)]


def main():
    parts = ["junit", "workflow", *(application.file for application in CORPUS)]
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n", maxsplit=1)[0])
    parser.add_argument("--only", action="append", choices=parts)
    parser.add_argument("--runs", type=int, default=1, help="test each correct twin this often")
    parser.add_argument("--jobs", type=int, default=2, help="run this many crash tests at once")
    arguments = parser.parse_args()
    parts = arguments.only or parts
    with tempfile.TemporaryDirectory(prefix="cairn-corpus-") as name:
        folder = pathlib.Path(name)
        outcomes = check_corpus([each for each in CORPUS if each.file in parts], arguments, folder)
        outcomes += check_junit(folder) if "junit" in parts else []
    outcomes += check_workflow() if "workflow" in parts else []
    return 0 if all(outcomes) else 1


if __name__ == "__main__":
    sys.exit(main())
