"""ensure_packages of scripts/lib/lib.sh installs no service. apt and sudo are mocks."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

SCRIPTS = pathlib.Path(__file__).resolve().parents[2] / "scripts"

MOCKS = r"""
id() { echo 1000; }
sudo() { while [[ $1 == -n || $1 == env || $1 == *=* ]]; do shift; done; is_root=yes "$@"; }
dpkg-query() { for name in "${@:4}"; do grep -qx "$name" ~/installed && echo ii || return; done; }
apt-get() {
  local names
  names=$(printf '%s\n' "${@:2}" | sed /^-/d)
  case $* in
    update*) [[ $is_root ]] && touch "$HOME/lists" ;;
    download*) [[ -e $HOME/lists ]] && cp "$HOME/$names"_1.deb . ;;
    *--simulate*chromium) printf 'Inst %s (1)\n' systemd dbus-user-session $names ;;
    *--simulate*needs-server) printf 'Inst %s (1)\n' etcd-server $names ;;
    *--simulate*) printf 'Inst %s (1)\n' $names ;;
    install*) [[ $is_root ]] && echo "$names" >>"$HOME/installed" ;;
  esac
}
set -euo pipefail
CAIRN_TOOLCHAIN=system
source scripts/lib/lib.sh
"""
CONTROL = """Package: prometheus
Version: 1
Architecture: all
Depends: adduser, libone (>= 2) | libtwo, python3:any
"""


@unittest.skipUnless(shutil.which("dpkg-deb"), "needs dpkg-deb")
class EnsurePackages(unittest.TestCase):
    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="cairn ")))
        shutil.copytree(SCRIPTS, self.home / "scripts")
        self.installed = self.home / "installed"
        self.installed.touch()
        for name, text in (("DEBIAN/control", CONTROL),
                           ("usr/bin/promtool", '#!/bin/sh\necho "$1"')):
            path = self.home / "package" / name
            path.parent.mkdir(parents=True)
            path.write_text(text)
        self.shell("chmod -R 755 package; dpkg-deb -Znone --build package prometheus_1.deb")

    def shell(self, commands, code=0):
        done = subprocess.run(["bash", "-c", MOCKS + commands], cwd=self.home, text=True, input="",
                              env={"PATH": os.defpath, "HOME": self.home}, capture_output=True)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stdout + done.stderr

    def test_a_server_is_unpacked_once_and_only_its_libraries_are_installed(self):
        self.shell("ensure_packages zsh prometheus")
        self.assertCountEqual(self.installed.read_text().split(), ["zsh", "libone", "python3"])
        self.assertEqual(self.shell("ensure_packages zsh prometheus; promtool 'a b'"), "a b\n")

    def test_an_installed_server_is_not_unpacked(self):
        self.installed.write_text("prometheus\n")
        self.assertEqual(self.shell("ensure_packages prometheus"), "")

    def test_a_truncated_download_fails_and_the_next_run_recovers(self):
        package = self.home / "prometheus_1.deb"
        content = package.read_bytes()
        package.write_bytes(content[:len(content) // 2])
        self.assertIn("could not be downloaded", self.shell("ensure_packages prometheus", code=1))
        package.write_bytes(content)
        self.assertIn("\nruns\n", self.shell("ensure_packages prometheus; promtool runs"))

    def test_a_service_among_the_dependencies_is_avoided_or_refused(self):
        self.shell("ensure_packages chromium")
        self.assertIn("depend on etcd-server", self.shell("ensure_packages needs-server", code=1))
        self.assertEqual(self.installed.read_text().split(), ["chromium", "dbus-x11"])
