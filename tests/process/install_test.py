"""The program and the client library as others get them: installed, built against, and run."""

import gzip
import os
import pathlib
import re
import subprocess
import tempfile

from harness.case import SharedClusterTest
from harness.cluster import PROGRAM
from process.manual_test import dead_links
from harness.tools import require

ROOT = pathlib.Path(__file__).resolve().parents[2]
EXAMPLE = ROOT / "tests" / "example"
BUILD = pathlib.Path(PROGRAM).parent


class Install(SharedClusterTest):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="cairn-install-")
        self.addCleanup(directory.cleanup)
        self.directory = pathlib.Path(directory.name)
        self.prefix = self.directory / "prefix"
        self.run_here("cmake", "--install", BUILD, "--prefix", self.prefix)

    def run_here(self, *words):
        done = subprocess.run(
            [str(word) for word in words], cwd=self.directory, capture_output=True, text=True
        )
        self.assertEqual(done.returncode, 0, f"{words}\n{done.stdout}{done.stderr}")
        return done.stdout

    def serves(self, program):
        key = self.cluster.cairn("key").text.strip()
        said = self.run_here(program, self.cluster.config, key)
        self.assertIn("hello, 100 of 100", said)
        self.assertIn("greeting was hello again\ngreeting was hello\n", said)
        self.assertIn("members/me joined\nmembers/me left", said)
        self.assertIn("holds the lock, token given", said)
        self.assertIn("proven: signed", said)
        self.assertIn("leader", said)
        self.assertEqual(self.cluster.get("k99"), b"v")

    def test_a_program_finds_it_as_a_package_of_cmake(self):
        self.run_here(
            "cmake", "-S", EXAMPLE, "-B", "build", f"-DCMAKE_PREFIX_PATH={self.prefix}"
        )
        self.run_here("cmake", "--build", "build")
        self.serves("build/example")

    def test_a_project_includes_the_source_tree_and_gets_only_the_library(self):
        """CAIRN_BUILD_SUBPROJECT=1 also compiles the project, which takes minutes."""
        text = (EXAMPLE / "CMakeLists.txt").read_text("utf-8").replace(
            "find_package(cairn REQUIRED)",
            f'include(FetchContent)\nFetchContent_Declare(cairn SOURCE_DIR "{ROOT}")\n'
            "FetchContent_MakeAvailable(cairn)").replace("main.cc", f'"{EXAMPLE}/main.cc"')
        (self.directory / "CMakeLists.txt").write_text(text, "utf-8")
        self.run_here("cmake", "-G", "Ninja", "-S", ".", "-B", "build")
        plan = self.run_here("ninja", "-C", "build", "-t", "commands")
        self.assertRegex(plan, r"-o example .*libcairn\.a.*zmq")
        self.assertNotRegex(plan, r"cairn_(node|storage|cli)\b|gtest")
        if os.environ.get("CAIRN_BUILD_SUBPROJECT"):
            self.run_here("ninja", "-C", "build")
            self.serves("build/example")

    def test_a_program_finds_it_by_pkg_config(self):
        (pc,) = self.prefix.rglob("cairn.pc")
        flags = self.run_here("env", f"PKG_CONFIG_PATH={pc.parent}", "pkg-config", "--cflags",
                              "--libs", "cairn").split()
        self.run_here("c++", "-std=c++20", "-o", "example", EXAMPLE / "main.cc", *flags)
        self.serves("./example")

    def test_it_becomes_part_of_a_shared_object(self):
        (pc,) = self.prefix.rglob("cairn.pc")
        flags = self.run_here("env", f"PKG_CONFIG_PATH={pc.parent}", "pkg-config", "--cflags",
                              "--libs", "cairn").split()
        # All of the archive, and with every symbol found in the libraries that the file names.
        self.run_here("c++", "-shared", "-o", "libwhole.so", "-Wl,--no-undefined",
                      "-Wl,--whole-archive", next(self.prefix.rglob("libcairn.a")),
                      "-Wl,--no-whole-archive", *flags)
        self.run_here("c++", "-std=c++20", "-o", "example", EXAMPLE / "main.cc",
                      f"-I{self.prefix}/include", self.directory / "libwhole.so")
        self.serves("./example")

    def test_the_archive_holds_nothing_of_a_node(self):
        symbols = self.run_here("nm", "--demangle", next(self.prefix.rglob("libcairn.a")))
        self.assertIn("cairn::Client::Open", symbols)
        self.assertEqual(re.findall(r"cairn::(?:paxos|kv|replica)::\w+", symbols), [])

    def test_the_program_comes_with_its_help_its_files_and_the_notices(self):
        self.assertRegex(self.run_here(self.prefix / "bin" / "cairn", "--version"),
                         r", release \d+\.\d+\.\d+, commit ([0-9a-f]{12,}(-modified)?|unknown)\n$")
        share = self.prefix / "share"
        for page in ("cairn", "cairn-put"):
            self.assertIn(b".TH ", gzip.decompress((share / f"man/man1/{page}.1.gz").read_bytes()))
        manual = list((share / "doc/cairn").rglob("*.md"))
        self.assertGreater(len(manual), 40)
        self.assertEqual([link for path in manual for link in dead_links(path)], [])
        self.assertIn("complete ", self.run_here("bash", "-c", "source $0; complete -p cairn",
                                                 share / "bash-completion/completions/cairn"))
        self.assertRegex((share / "zsh/site-functions/_cairn").read_text("utf-8"), "^#compdef cairn")
        for installed, source in (("lib/systemd/system/cairn@.service", "data/systemd/cairn@.service"),
                                  ("lib/systemd/system/cairn-backup.service", "data/systemd/cairn-backup.service"),
                                  ("lib/systemd/system/cairn-backup.timer", "data/systemd/cairn-backup.timer"),
                                  ("bin/cairn-backup", "scripts/cairn-backup.sh"),
                                  ("share/cairn/examples/cluster.toml", "data/cluster.toml"),
                                  ("share/cairn/monitoring/alerts.yaml", "data/monitoring/alerts.yaml")):
            self.assertEqual((self.prefix / installed).read_bytes(), (ROOT / source).read_bytes())
        self.run_here("protoc", f"-I{share}/cairn", "-o/dev/null", "proto/client.proto", "proto/etcd/etcd.proto")
        if pathlib.Path("/etc/debian_version").exists() and not (BUILD / "toolchain").exists():
            for library in ("rocksdb", "boost", "CLI11", "cppzmq", "nlohmann-json", "tomlplusplus"):
                self.assertIn(b"Copyright", (share / "doc/cairn/notices" / library).read_bytes())

    def test_man_finds_the_page_of_the_cluster_file(self):
        pages = self.prefix / "share/man"
        shown = subprocess.run([require("man"), "--warnings", "-M", pages, "5", "cairn-cluster"],
                               capture_output=True, text=True, check=True)
        self.assertEqual(shown.stderr, "")
        self.assertIn("peer_port", shown.stdout)

    def test_the_release_names_the_commit_of_its_own_tree_only(self):
        def recorded(source):
            self.run_here("cmake", f"-DSOURCE={self.directory / source}", f"-DOUT={self.directory}",
                          "-DVERSION=1.2.3", "-P", ROOT / "scripts/cmake/release.cmake")
            file = self.directory / "release.cc"
            return re.search('"release 1.2.3, commit (.*)"', file.read_text("utf-8"))[1], file.stat().st_mtime_ns

        git = (require("git"), "-C", "clone",
               "-c", "user.name=test", "-c", "user.email=test@localhost")
        (self.directory / "clone" / "unpacked").mkdir(parents=True)
        (self.directory / "clone" / "file").write_text("old")
        for words in (["init"], ["add", "file"], ["commit", "--no-gpg-sign", "-m", "first"]):
            self.run_here(*git, *words)
        commit = self.run_here(*git, "rev-parse", "HEAD")[:12]
        first = recorded("clone")
        self.assertEqual(first[0], commit)
        self.assertEqual(recorded("clone"), first, "the same commit must compile nothing")
        (self.directory / "clone" / "file").write_text("changed")
        self.assertEqual(recorded("clone")[0], f"{commit}-modified")
        self.assertEqual(recorded("clone/unpacked")[0], "unknown")
