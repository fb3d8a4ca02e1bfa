"""`cairn verify` on the directories of real nodes: what it reads, and what it needs."""

import os
import secrets
import subprocess

from harness.case import ProcessTest
from harness.cluster import PROGRAM, UNPRIVILEGED, clean_environment, wait_until
from harness.rot import flip


class VerifyDirectory(ProcessTest):
    def test_damage_in_a_signed_head_is_named(self):
        cluster = self.make_cluster(3).form()
        data = cluster[1].data
        wait_until("a head is kept", lambda: list(data.glob("history/heads/" + "?" * 20)))
        cluster.stop()
        cluster.verify_all()
        head = max(data.glob("history/heads/" + "?" * 20))
        sound = head.read_bytes()
        for part in range(10):
            flip(head, part / 10)
            done = cluster.cairn("verify", data)
            self.assertEqual(done.code, 6, (part, done))
            self.assertIn(str(head), done.err)
            head.write_bytes(sound)

    def test_a_file_without_read_permission_is_not_reported_as_damaged(self):
        cluster = self.make_cluster(1)
        file = cluster.directory / "receipt"
        file.touch(mode=0)
        done = cluster.cairn("verify", file, wrap=UNPRIVILEGED)
        self.assertEqual(done.code, 1, done)
        self.assertIn("Permission denied", done.err)


class VerifyMemory(ProcessTest):
    def test_it_needs_less_memory_than_the_store_has_bytes_and_leaves_nothing_behind(self):
        cluster = self.make_cluster(1).form()
        megabytes = 320  # The buffers of verify have fixed sizes, and take up to 175 MB.
        value = secrets.token_hex(500_000)
        lines = "".join(f"put key{number} {value}\n" for number in range(megabytes))
        self.assertEqual(cluster.cairn("batch", stdin=lines.encode()).code, 0)
        del lines
        cluster.stop()
        scratch = cluster.directory / "scratch"
        (scratch / "cairn-verify-killed/replay").mkdir(parents=True)
        words = [PROGRAM, "verify", cluster[1].data]
        environment = clean_environment(TMPDIR=scratch)
        peaks = []
        with subprocess.Popen(words, env=environment, stdout=subprocess.PIPE) as verify:

            def ended():
                peaks.append(peak_of(f"/proc/{verify.pid}/status"))
                return verify.poll() is not None

            wait_until("verify ends", ended)
            self.assertIn(b"state/ matches the chain", verify.stdout.read())
        self.assertLess(max(peaks), megabytes * 1000 * 3 // 4)
        self.assertEqual(os.listdir(scratch), [])


def peak_of(status):
    """Kilobytes; 0 if the process is gone."""
    try:
        with open(status, encoding="ascii") as lines:
            return next((int(line.split()[1]) for line in lines if line.startswith("VmHWM")), 0)
    except OSError:
        return 0
