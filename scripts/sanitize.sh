#!/usr/bin/env bash
# Runs the heavy process tests, clang-tidy, and the unit tests under the address, undefined-behaviour
# and thread sanitizers.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib/test_lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/test_lib.sh"

if (($# > 0)); then
  echo "usage: scripts/sanitize.sh (no arguments); runs clang-tidy, the sanitizers and heavy tests" >&2
  exit 2
fi
cd "$cairn_root"
run_tests heavy clang-tidy asan tsan
