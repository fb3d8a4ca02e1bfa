"""cairn compiles without warnings, and works, with conda-forge's newest compiler and libraries.

Builds a clone of HEAD with plain CMake and Makefiles, and without mimalloc. Then it runs the demo
and the process tests that depend most on the libraries, and moves data to build/cairn and back.

It needs micromamba. The libraries and the build take 2 GB and stay in build/newest. Delete that
folder to get newer libraries.

packages: git curl etcd-client
"""

import argparse
import json
import os
import re
import shutil
import subprocess
import sys

from lib.data_move import move_data
from lib.roots import REPOSITORY, Failure, attempt, run

sys.path.append(str(REPOSITORY / "tests"))

from harness.ports import Ports  # noqa: E402

FOLDER = REPOSITORY / "build/newest"
PREFIX = FOLDER / "env"
CLONE = FOLDER / "cairn"
BINARY = CLONE / "build/cairn"
# Without the lower bound, the solver may pair the newest fmt with an old spdlog that has its own.
PACKAGES = """gxx binutils cmake make ninja ccache pkg-config rocksdb zlib zeromq cppzmq libsodium
    libprotobuf openssl gtest cli11 tomlplusplus spdlog>=1.17 fmt nlohmann_json libedit libnghttp2
    xxhash libboost-devel""".split()
PROCESS_TESTS = ("rot_test", "etcd_door_test.EtcdDoor", "help_test", "http2_test",
                 "install_test.Install.test_a_program_finds_it_as_a_package_of_cmake",
                 "install_test.Install.test_a_program_finds_it_by_pkg_config")
ENVIRONMENT = {
    **os.environ,
    "PATH": f"{PREFIX}/bin:{os.environ['PATH']}",
    "CXX": f"{PREFIX}/bin/c++",
    "CMAKE_PREFIX_PATH": str(PREFIX),
    "CAIRN_TOOLCHAIN": "system",
    "CAIRN_WERROR": "ON",
    "CAIRN_PROGRAM": str(BINARY),
    # The demo's build reuses the objects of the plain build.
    "CCACHE_DIR": str(FOLDER / "ccache"),
    "CCACHE_BASEDIR": str(CLONE),
    "CCACHE_NOHASHDIR": "1",
}


def run_in_clone(*words, folder="."):
    code = subprocess.call(words, cwd=CLONE / folder, env=ENVIRONMENT, stdin=subprocess.DEVNULL)
    if code != 0:
        raise Failure(f"exit code {code}; the output is above")


def install():
    if shutil.which("micromamba") is None:
        raise Failure("this part needs micromamba. Put it on PATH, and run this again.")
    if not (PREFIX / "complete").exists():
        shutil.rmtree(PREFIX, ignore_errors=True)
        run("micromamba", "create", "--yes", "--prefix", PREFIX, "--override-channels",
            "--channel", "conda-forge", *PACKAGES)
        (PREFIX / "complete").touch()
    names = {package.split(">")[0] for package in PACKAGES}
    installed = (json.loads(path.read_bytes()) for path in sorted(PREFIX.glob("conda-meta/*.json")))
    print(*(f"{each['name']}={each['version']}" for each in installed if each["name"] in names))


def build():
    shutil.rmtree(CLONE, ignore_errors=True)
    run("git", "clone", REPOSITORY, CLONE)
    run_in_clone("cmake", "-B", "build", "-G", "Unix Makefiles",
                 "-DCMAKE_COMPILE_WARNING_AS_ERROR=ON")
    run_in_clone("cmake", "--build", "build", "--target", "cairn", "cairn_library")


def demo():
    """Runs on free ports, so that the default ones stay available to the user."""
    file = CLONE / "data/cluster.toml"
    port = re.compile(r"(?<=_port = )\d+")
    ports = Ports(len(port.findall(file.read_text())))
    free = iter(ports)
    file.write_text(port.sub(lambda _: str(next(free)), file.read_text()))
    run_in_clone("scripts/demo.sh")
    ports.release()


def process_tests():
    run_in_clone(sys.executable, "-B", "-m", "unittest",
                 *(f"process.{name}" for name in PROCESS_TESTS), folder="tests")


def main():
    argparse.ArgumentParser(description=__doc__,
                            formatter_class=argparse.RawDescriptionHelpFormatter).parse_args()
    if not (attempt("the newest libraries", install) and attempt("plain CMake", build)):
        return 1
    passed = [attempt("scripts/demo.sh", demo),
              attempt("process tests", process_tests),
              attempt("data to build/cairn and back",
                      lambda: move_data([BINARY], [REPOSITORY / "build/cairn"], nodes=1))]
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main())
