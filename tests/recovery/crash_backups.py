"""The backups of the crash loop: one series of files, which grows from round to round."""

import dataclasses
import pathlib
import subprocess

from harness import power_loss
from harness.cluster import PATIENCE, PROGRAM, clean_environment, die_with_the_tests

COMPACTED = 3  # the exit code


@dataclasses.dataclass
class Backup:
    file: pathlib.Path
    slot: int  # the last one


class Backups:
    """Each command runs with its syncs noted, and loses power when it has ended or is killed."""

    def __init__(self, cluster):
        self.series = []  # a full backup, and the incremental ones behind it
        self.accepted = []  # the words that accept the restores so far
        self._cluster = cluster
        self._folder = cluster.directory / "backups"
        self._notes = cluster.directory / "backups.notes"
        self._made = 0
        self._folder.mkdir()
        power_loss.assume_synced(self._folder, self._notes)

    def _begin(self, *words):
        return self._cluster.adopt(
            subprocess.Popen(
                [*power_loss.preload(self._notes), PROGRAM, *map(str, words)],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.PIPE,
                env=clean_environment(CAIRN_CONFIG=self._cluster.config),
                preexec_fn=die_with_the_tests,
            )
        )

    def _files(self):
        return [each.file for each in self.series]

    def make(self, incremental, meanwhile=lambda process: None):
        """Returns the exit code. Whatever `meanwhile` does, the file is whole or absent."""
        before = self.series if incremental else []
        self._made += 1
        file = self._folder / f"{self._made}.cairn"
        after = ["--after", before[-1].file] if before else []
        process = self._begin("backup", file, *after, "--timeout", 30, *self.accepted)
        meanwhile(process)
        said = process.communicate(timeout=10 * PATIENCE)[1].decode()
        power_loss.lose(self._folder, self._notes)
        if before and process.returncode == COMPACTED:  # The base has passed the series.
            assert not file.exists(), "a refused backup left a file"
            return self.make(incremental=False)
        assert process.returncode <= 0, f"the backup ended with {process.returncode}: {said}"
        assert process.returncode != 0 or file.exists(), "the backup left no file"
        if file.exists():
            self.series = [*before, Backup(file, self._verify(*(b.file for b in before), file))]
        for path in set(self._folder.iterdir()) - set(self._files()):
            path.unlink()
        return process.returncode

    def _verify(self, *files):
        key = self._cluster.cairn("key", "--timeout", "30").text.strip()
        done = self._cluster.cairn(
            "backup", "verify", *files, "--cluster-key", key, "--json", *self.accepted,
            patience=10 * PATIENCE,
        )
        assert done.code == 0, f"a backup that looks whole does not verify: {done}"
        return done.json["last"]

    def restore(self, out, slot, meanwhile=lambda process: None):
        """Returns whether `out` is there: whatever `meanwhile` does, it is whole or absent."""
        at = ["--at", slot] if slot != self.series[-1].slot else []
        process = self._begin("restore", *self._files(), "--out", out, *at, *self.accepted)
        meanwhile(process)
        said = process.communicate(timeout=10 * PATIENCE)[1].decode()
        assert process.returncode <= 0, f"the restore ended with {process.returncode}: {said}"
        assert process.returncode != 0 or out.exists(), "the restore left no directory"
        if not out.exists():
            return False
        power_loss.lose(out, self._notes)
        for node in self._cluster.nodes.values():
            power_loss.assume_synced(out / node.data.name, power_loss.journal_of(node))
        # The next incremental backup must continue what the restored chain has.
        self.series = [each for each in self.series if each.slot <= slot]
        return True
