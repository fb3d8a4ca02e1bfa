"""The static binary for arm64 works under QEMU.

  nodes   real clusters: failover, consoles, the page, keys, TLS and host names
  data    data and proofs move to build/cairn and back
  unit    the unit tests for which the processor can matter (UNIT_TESTS)

QEMU keeps the host's memory ordering and page size, so this can't replace a real ARM processor.
It needs Debian 12 and a network, and either Linux 6.7 or the package qemu-user-binfmt.

packages: curl etcd-client openssl qemu-user
"""

import argparse
import os
import subprocess
import sys
import tempfile

from lib.data_move import move_data
from lib.roots import Failure, attempt, run
from lib.static_binary import BUILD, binary_for, package, run_process_tests, run_visibly

QEMU = "/usr/bin/qemu-aarch64"
# Each process takes long to start under QEMU, so there are few tests for each feature.
PROCESS_TESTS = (
    "failover_test.Failover.test_a_client_that_retries_across_leader_changes_is_applied_once",
    "console_test.Ends",
    "page_test.RecoveryOverHttp.test_a_crash_is_streamed_and_dev_reads_the_disk",
    "certificates_test.Certificates.test_a_certificate_has_the_rights_and_the_name_of_its_client",
    "addresses_test.Addresses.test_clients_reach_a_name_whatever_addresses_it_has",
)
# These cover formats, checksums and threads. The other storage tests are too slow under QEMU.
STORAGE_TESTS = ("BackgroundWork", "CheckpointFiles", "CheckpointStore", "CheckpointTaker",
                 "Checksum", "Guard", "HistoryFiles", "Identity", "LargeValues", "Ledger",
                 "LedgerFragments", "LedgerLayout", "Overlay", "Rocks", "Schema", "StateWriter")
# The GoogleTest filter of each test binary.
UNIT_TESTS = {
    "cairn_core_suite": "*",
    "cairn_codec_test": "*",
    "cairn_storage_suite": ":".join(f"{name}Test.*" for name in STORAGE_TESTS),
}


def emulation(binary):
    """Returns a command prefix under which arm64 binaries can be executed directly.

    `cairn dev` needs that, because it executes its own binary again.
    """
    try:
        run(binary, "--version")
        return []
    except OSError:
        pass
    # A user namespace has its own binfmt_misc, so the system's stays unchanged. The rule matches
    # the type and the machine in the ELF header.
    script = 'mount -t binfmt_misc none "$0" && printf %s "$1" >"$0/register" && shift && exec "$@"'
    prefix = ["unshare", "--map-root-user", "--mount", "sh", "-c", script,
              "/proc/sys/fs/binfmt_misc", rf":arm64:M:16:\x03\x00\xb7\x00::{QEMU}:P"]
    if subprocess.call([*prefix, binary, "--version"]) != 0:
        raise Failure("this system can't execute arm64 binaries. Install qemu-user-binfmt.")
    return prefix


def check_nodes(binary):
    os.environ["CAIRN_TEST_INSECURE"] = "1"  # Under qemu-user, a node can't identify local users.
    with tempfile.TemporaryDirectory() as folder:
        run_process_tests(PROCESS_TESTS, binary, folder, emulation(binary))


def check_data(binary):
    move_data([BUILD / "cairn"], [QEMU, binary], nodes=1)


def check_unit_tests(_binary):
    directory = BUILD / "static/aarch64"
    run_visibly("cmake", "--build", directory, "--target", *UNIT_TESTS)
    for name, selection in UNIT_TESTS.items():
        print(name, flush=True)
        run_visibly(QEMU, directory / "tests" / name, f"--gtest_filter={selection}",
                    "--gtest_brief=1")


def main():
    steps = {"nodes": check_nodes, "data": check_data, "unit": check_unit_tests}
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--steps", nargs="+", choices=steps, default=steps, help="only these")
    options = parser.parse_args()
    if not attempt("scripts/package.sh --static", package, "aarch64"):
        return 1
    passed = [attempt(name, steps[name], binary_for("aarch64")) for name in options.steps]
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main())
