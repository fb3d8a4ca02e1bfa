#!/usr/bin/env bash
# Runs the tests of real processes N times while the nodes stall at random moments
# (tests/harness/lag.cc). A test that fails here relies on a node being quick, and will fail on a busy
# machine one day. NAME is a regular expression that selects tests.
#
#   scripts/lag.sh N [NAME]
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/lib.sh"

[[ ${1:-} =~ ^[1-9][0-9]*$ ]] || { echo "usage: scripts/lag.sh N [NAME]" >&2; exit 2; }
cd "$cairn_root"
ensure_packages "${build_packages[@]}" "${test_packages[@]}"
scripts/build.sh >/dev/null
build_quietly process_test_tools cairn-lag
# LD_PRELOAD is split at spaces, so it gets no path.
export LD_LIBRARY_PATH=$cairn_root/build${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}
LD_PRELOAD=libcairn-lag.so exec ctest --test-dir build --output-on-failure \
  --parallel 4 --no-tests=error --repeat "until-fail:$1" --tests-regex "^process\.(${2:-.})"
