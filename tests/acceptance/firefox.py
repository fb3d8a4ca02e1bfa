"""The two files that people open without cairn work in Firefox: a recording, and verify.html.

    tests/acceptance/firefox.py                  part of scripts/acceptance.sh
    tests/acceptance/firefox.py --pictures DIR   also leaves screenshots in the folder

packages: firefox-esr python3-websocket
"""

import pathlib
import signal
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE / "browser"), str(HERE.parent), str(HERE.parent / "proofs")]

import verifier_case  # noqa: E402
from bidi import firefox  # noqa: E402
from harness.cluster import (  # noqa: E402
    PATIENCE, PROGRAM, clean_environment, die_with_the_tests, wait_until)
from harness.ports import Ports  # noqa: E402


class InFirefox(verifier_case.AuditorsForm):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        ports = Ports(1)
        cls.addClassCleanup(ports.release)
        cls.browser = cls.enterClassContext(firefox(ports[0]))

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.browser.errors.clear()

    def tearDown(self) -> None:
        self.assertEqual(self.browser.errors, [])

    def record_a_crash(self) -> pathlib.Path:
        cluster = self.make_cluster(3).form()
        file, log = self.folder / "crash.html", self.folder / "log"
        with log.open("wb") as output:
            recorder = cluster.adopt(subprocess.Popen(
                [PROGRAM, "trace", "--html", file, "--timeout", "60"], stderr=output,
                env=clean_environment(CAIRN_CONFIG=cluster.config), preexec_fn=die_with_the_tests))
        wait_until("the recording has begun", lambda: b"watching" in log.read_bytes())
        cluster.put("color", "green")
        leader = cluster.leader()
        cluster.kill(leader)
        cluster.put("color", "red")
        cluster.start(leader)
        cluster.settle()
        recorder.send_signal(signal.SIGTERM)
        self.assertEqual(recorder.wait(PATIENCE), 0, log.read_text("utf-8"))
        return file

    def test_a_recording_plays_and_shows_its_steps_and_disks(self) -> None:
        browser = self.browser
        browser.open(self.record_a_crash().as_uri())
        steps = browser.run("""
            const text = (id) => document.getElementById(id).innerText;
            const walk = (button) => {
              const seen = [];
              do {
                seen.push([text('position'), text('sentence'), text('grid')]);
                document.getElementById(button).click();
              } while (text('position') !== seen.at(-1)[0]);
              return seen;
            };
            walk('next');
            return walk('back').reverse();""")
        self.assertGreater(len({sentence for _, sentence, _ in steps}), 10)
        self.assertIn("color=red", "".join(sentence for _, sentence, _ in steps))
        self.assertNotIn("color=red", steps[0][2])
        self.assertGreaterEqual(steps[-1][2].count("color=red"), 2, steps[-1])
        browser.click("#play")
        browser.wait("Play reaches a later step",
                     "return arguments[0].includes(document.querySelector('#position').innerText)",
                     [position for position, _, _ in steps[2:]])
        self.picture("recording")


if __name__ == "__main__":
    verifier_case.main()
