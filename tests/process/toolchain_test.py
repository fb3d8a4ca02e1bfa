"""The scripts choose a toolchain, report why it can't be installed, and fit builds to the memory.

The package managers, the compiler and CMake are mocks. Variables set their behavior.
"""

import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import unittest

from harness.cluster import PATIENCE, wait_until

SCRIPTS = pathlib.Path(__file__).resolve().parents[2] / "scripts"
BASIC_TOOLS = """awk basename bash cat cut date dirname du env find flock grep head ln mkdir
readlink realpath rm sed sha256sum sort tail touch uname""".split()
MOCKS = {
    "id": "echo ${USER_ID:-1000}",
    "sudo": '[[ $SUDOER ]] && shift && "$@"',
    "nproc": "echo 8",
    "sync": "",
    "df": "[[ -e $TOP/full ]] && echo 1 || echo ${FREE:-9000}",
    "dpkg-query": "[[ $INSTALLED && $* != *strace* && $* != *etcd* ]] && echo ii",
    "apt-cache": r"printf 'Package: %s\n' ${@:2} | grep -v etcd-client",
    "apt-get": """case $* in
        indextargets) [[ $NO_LISTS ]] || echo Packages ;;
        update*) rm -f $TOP/outdated ;;
        satisfy*) [[ ! $OLD && ! $NO_LISTS && ! -e $TOP/outdated ]] ;;
        "install -y"*) echo "apt-get $*" >>$TOP/calls; echo "$ERROR"; [[ ! $ERROR ]] ;;
        esac""",
    "c++": "cat >/dev/null; [[ $HEADERS ]]",
    "cmake": """case $1 in
        --version) echo cmake version ${CMAKE:-3.25.1} ;;
        --build) echo "build $CMAKE_BUILD_PARALLEL_LEVEL $*" >>$TOP/calls; [[ ! -e $TOP/full ]] ;;
        --preset) echo "configure $CMAKE_PREFIX_PATH $*" >>$TOP/calls; touch build/build.ninja
          printf '%s\\n' "${@#-D}" "CMAKE_HOME_DIRECTORY:INTERNAL=$PWD" >build/CMakeCache.txt ;;
        esac""",
    "ninja": "", "pkg-config": "", "python3": "", "protoc": "",
    "micromamba": """set -e; echo "${0##*/} $*" >>$TOP/calls
        mkdir -p ~/.conda; mkdir "$4" "$4/bin"; ln -s $TOP/bin/c++ "$4/bin"; eval "$DURING" """,
}


class _MockSystem(unittest.TestCase):
    """By default: an ordinary user with apt and micromamba, but without the libraries."""

    def setUp(self):
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.clone, self.bin = self.top / "my clone", self.top / "bin"
        self.cache = self.top / "home/.cache/cairn"
        shutil.copytree(SCRIPTS, self.clone / "scripts")
        for name, text in MOCKS.items():
            self.write(f"bin/{name}", f"#!{shutil.which('bash')}\n{text}\n").chmod(0o755)
        for name in BASIC_TOOLS:
            (self.bin / name).symlink_to(shutil.which(name))

    def write(self, name, text=""):
        path = self.top / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def start(self, commands, stdin=subprocess.DEVNULL, **variables):
        return subprocess.Popen(
            ["bash", "-c", f"set -euo pipefail; source scripts/lib/lib.sh; {commands}"],
            cwd=self.clone,
            env={"PATH": str(self.bin), "HOME": self.top / "home", "TOP": self.top, **variables},
            stdin=stdin, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
            start_new_session=True, preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))

    def shell(self, commands="scripts/build.sh", code=0, **variables):
        """Returns the output, and sets self.calls to what the mocks were asked to do."""
        calls = self.write("calls")
        process = self.start(commands, **variables)
        output = process.communicate(timeout=PATIENCE)[0]
        self.assertEqual(process.returncode, code, output)
        self.calls = calls.read_text()
        return output

    def assert_fails(self, pattern, **variables):
        """The demo must end with exactly one error message."""
        output = self.shell("scripts/demo.sh", code=1, **variables)
        self.assertEqual(output.count(".sh: "), 1, output)
        self.assertRegex(output.split(".sh: ")[1], f"(?s){pattern}")


class ToolchainChoice(_MockSystem):
    def test_the_system_serves_if_it_has_the_libraries_or_apt_can_install_them(self):
        for route, variables in (
                ("system", {"INSTALLED": "1"}), ("system", {"HEADERS": "1"}),
                ("system", {"USER_ID": "0"}), ("system", {"SUDOER": "1"}), ("private", {}),
                ("private", {"USER_ID": "0", "OLD": "1"}),
                ("private", {"HEADERS": "1", "CMAKE": "3.9.6"})):
            with self.subTest(variables):
                self.assertRegex(self.shell("choose_toolchain; echo $CAIRN_TOOLCHAIN", **variables),
                                 f"^Using .*{route}.*\n{route}\n$")

    def test_outdated_package_lists_are_updated_before_the_choice(self):
        self.write("outdated")
        self.assertIn("the system's", self.shell("choose_toolchain", USER_ID="0"))

    def test_a_user_at_a_terminal_whom_sudo_refuses_gets_the_private_toolchain(self):
        terminal = os.openpty()
        for descriptor in terminal:
            self.addCleanup(os.close, descriptor)
        self.assertIn("a private toolchain", self.shell("choose_toolchain", stdin=terminal[1]))

    def test_a_clone_keeps_its_toolchain_and_is_configured_afresh_for_another(self):
        self.shell(INSTALLED="1")
        self.shell(INSTALLED="1", CAIRN_TOOLCHAIN="private")
        self.assertRegex(self.calls, f"configure {self.cache}/toolchain.*--fresh")
        self.assertIn("a private toolchain", self.shell(INSTALLED="1"))
        self.assertRegex(self.calls, "^build .*\n$")
        shutil.rmtree(self.cache)
        self.shell(INSTALLED="1")
        self.assertRegex(self.calls, "^configure  --preset.*--fresh")

    def test_an_override_that_can_not_work_is_refused(self):
        self.assert_fails("system or private", CAIRN_TOOLCHAIN="conda")
        self.assert_fails("Run as root: .*librocksdb-dev", CAIRN_TOOLCHAIN="system")

    def test_the_tests_run_without_a_tool_that_needs_root_or_that_apt_lacks(self):
        prepare = "source scripts/lib/test_lib.sh; prepare_tests quick"
        self.assertRegex(self.shell(prepare, INSTALLED="1"), "without .*: etcd-client strace\n")
        self.assertRegex(self.shell(prepare, INSTALLED="1", SUDOER="1"), ": etcd-client\n")
        self.assertRegex(self.calls, "(?s)recommends strace\n.*quick_tests")

    def test_without_a_package_manager_the_message_names_what_is_missing(self):
        (self.bin / "apt-get").unlink()
        manager = (self.bin / "micromamba").rename(self.top / "conda")
        self.assert_fails("lacks .*librocksdb-dev.*install micromamba", USER_ID="0")
        self.shell(CONDA_EXE=manager)
        self.assertRegex(self.calls, "^conda create")

    def test_a_failure_of_apt_names_its_cause(self):
        for error, advice in (("Unable to locate package", "network"),
                              ("You don't have enough free space", "Free some space"),
                              ("you must manually run 'dpkg --configure -a'", "interrupted")):
            self.assert_fails(advice, USER_ID="0", NO_LISTS="1", ERROR=error)


class PrivateToolchain(_MockSystem):
    def test_the_installation_reads_the_settings_and_writes_only_to_the_cache(self):
        self.write("home/.condarc", "proxy")
        self.assertRegex(self.shell(DURING="grep proxy ~/.condarc"), f"GB.*\n.*rm -rf {self.cache}")
        self.assertRegex(self.calls, r"--override-channels --channel conda-forge( \S+=[\d.]+)+\n")
        self.assertEqual(self.calls.count("sysroot"), 1)
        self.assertCountEqual(os.listdir(self.top / "home"), [".cache", ".condarc"])
        self.assertFalse((self.cache / "downloads").exists())

    def test_a_changed_list_leaves_the_old_toolchain_in_place(self):
        self.shell("scripts/build.sh; echo jq=1 >>scripts/toolchain.txt; scripts/build.sh")
        self.assertEqual(self.calls.count("--fresh"), 2)
        self.assertEqual(len(list(self.cache.glob("toolchain-*/complete"))), 2)

    def test_a_failure_names_its_cause_and_the_next_run_succeeds(self):
        self.assert_fails("needs .* MB .*XDG_CACHE_HOME", FREE="1000")
        self.assertEqual(self.calls, "")
        for during, advice in (("echo 'Download error (6)'", "Check the network"),
                               ("echo Disk quota exceeded", "quota is full"),
                               ("kill -INT 0", "was interrupted"),
                               ("echo conflict", "error above"),
                               ("touch $TOP/full", "is full.*Free some space")):
            self.assert_fails(advice, DURING=f"{during}; exit 1")
        (self.top / "full").unlink()
        self.shell()
        self.write("full")
        self.assert_fails("my clone is full")

    def test_a_second_run_waits_and_resumes_an_installation_that_was_killed(self):
        os.mkfifo(self.top / "never")
        with self.start("scripts/build.sh", DURING="touch ~/a.conda ~/b; cat $TOP/never") as first:
            try:
                wait_until("the installation starts", (self.cache / "downloads/b").exists)
                second = self.start("scripts/build.sh", DURING="[[ -e ~/a.conda && ! -e ~/b ]]")
                self.assertTrue(any("Waiting for another" in line for line in second.stdout))
            finally:
                os.killpg(first.pid, signal.SIGKILL)
        self.assertRegex(second.communicate(timeout=PATIENCE)[0], "(?s)Installing.*build/cairn")
        self.assertEqual(second.returncode, 0)

    def test_a_home_with_a_space_needs_another_cache(self):
        self.assert_fails("XDG_CACHE_HOME to a path without spaces", HOME=self.top / "my home")
        self.shell(HOME=self.top / "my home", XDG_CACHE_HOME=self.top / "cache")


class CompilerCount(_MockSystem):
    def count(self):
        return int(self.shell('compiler_count "$(memory_megabytes "$TOP")"'))

    def test_cores_and_memory_bound_the_count(self):
        for gigabytes, count in ((64, 8), (4, 2), (1, 1)):
            self.write("proc/meminfo", f"MemTotal: {gigabytes << 20} kB\n")
            self.assertEqual(self.count(), count)

    def test_the_lowest_cgroup_limit_bounds_the_count(self):
        self.write("proc/meminfo", f"MemTotal: {64 << 20} kB\n")
        self.write("proc/self/cgroup", "4:memory:/docker/id\n1:cpu:/other\n0::/user/job\n")
        for file, limit, count in (("user/job/memory.max", "max", 8), ("other/memory.max", 1, 8),
                                   ("memory/memory.limit_in_bytes", 2**63 - 4096, 8),
                                   ("user/job/memory.high", 8 << 30, 5),
                                   ("user/memory.max", 6 << 30, 4),
                                   ("memory/memory.limit_in_bytes", 3 << 30, 2)):
            self.write(f"sys/fs/cgroup/{file}", f"{limit}\n")
            self.assertEqual(self.count(), count, file)

    def test_the_builds_use_the_count_unless_the_user_sets_one(self):
        count = int(self.shell('compiler_count "$(memory_megabytes /)"'))
        for level in ("", "99"):
            self.shell("source scripts/lib/test_lib.sh; prepare_tests quick; build_quietly cairn",
                       INSTALLED="1", CMAKE_BUILD_PARALLEL_LEVEL=level)
            self.assertEqual(self.calls.count(f"build {level or count} "), 3)
            self.assertNotRegex(self.calls, "--parallel| -j")
