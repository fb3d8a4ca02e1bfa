"""The client library as others get it: installed, built against, and run."""

import pathlib
import re
import subprocess
import tempfile

from case import SharedClusterTest
from cluster import PROGRAM

EXAMPLE = pathlib.Path(__file__).resolve().parents[1] / "example"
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

    def test_the_program_is_installed_too(self):
        self.assertIn("cairn", self.run_here(self.prefix / "bin" / "cairn", "--version"))
