#!/usr/bin/env bash
# Runs the slow checks: the slowest process tests, clang-tidy, and the unit tests under the address,
# undefined-behaviour and thread sanitizers. The first failure ends the run. CI runs it after
# scripts/test.sh.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=test_lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/test_lib.sh"

background_build=

configure_sanitizers() {
  configure asan build/asan
  configure tsan build/tsan
}

# Both take a prefix for the command. They call ninja itself, because `cmake --build` does not wait
# for it after a signal.
build_asan() { "$@" ninja -C build/asan -j "$jobs" cairn-sim unit_tests; }
build_tsan() { "$@" ninja -C build/tsan -j "$jobs" cairn_threads_suite; }

# Builds the sanitizers' trees with idle processor time. Their own steps build the rest later, so a
# compiler error is shown there.
start_background_build() {
  local idle=(nice -n 19)
  if chrt --idle 0 true 2>/dev/null; then idle+=(chrt --idle 0); fi
  echo "The sanitizers' trees are built meanwhile: build/background.log"
  # A process group, not a session: the kernel may give each session an equal share of time.
  set -m
  (
    trap exit TERM  # takes effect when ninja has ended its compilers
    build_asan "${idle[@]}"
    build_tsan "${idle[@]}"
  ) </dev/null >build/background.log 2>&1 &
  background_build=$!
  set +m
}

stop_background_build() {
  [[ -n $background_build ]] || return 0
  if jobs -rp | grep -x "$background_build" >/dev/null; then
    kill -- "-$background_build" 2>/dev/null || true
  fi
  wait "$background_build" || true
  background_build=
}

slow_process_tests() {
  start_background_build
  run_ctest --label-regex slow --label-exclude alone
  stop_background_build
  run_ctest --label-regex slow --label-regex alone
}

# Process tests would take half an hour here. A few seeds of the simulator replace them.
run_asan() {
  build_asan
  run_unit_tests build/asan
  build/asan/cairn-sim --from 1 --count 20
}

# Tests of the code that uses threads. Libraries without instrumentation are ignored
# (tests/tsan.supp).
run_tsan() {
  build_tsan
  export TSAN_OPTIONS="suppressions=$cairn_root/tests/tsan.supp ignore_noninstrumented_modules=1"
  run_unit_tests build/tsan cairn_threads_suite
}

if (($# > 0)); then
  echo "usage: scripts/sanitize.sh (no arguments); runs clang-tidy, the sanitizers and slow tests" >&2
  exit 2
fi
trap 'stop_background_build; report_failed_step' EXIT
cd "$cairn_root"
step "packages" ensure_packages "${build_packages[@]}" "${test_packages[@]}" "${sanitizer_packages[@]}"
step "release build" build_for_process_tests
step "configuration of the sanitizers" configure_sanitizers
step "slow process tests" slow_process_tests
step "clang-tidy" scripts/clang_tidy.py build "$jobs"
step "unit tests under ASan and UBSan" run_asan
step "unit tests with threads under TSan" run_tsan
printf '\nAll steps passed in %d s.\n' "$SECONDS"
