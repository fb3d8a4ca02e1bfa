#!/usr/bin/env bash
# Checks and tests the release build: format, the project's rules, lint, unit tests, the simulator and
# process tests. The quickest come first, and the first failure ends the run. scripts/sanitize.sh has
# the slow checks.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=test_lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/test_lib.sh"

check_format() {
  local files
  mapfile -t files < <(find src storage tests -name '*.h' -o -name '*.cc' | sort)
  clang-format-19 --dry-run -Werror "${files[@]}"
  echo "clang-format: ${#files[@]} files are as .clang-format says"
}

check_rules() {
  scripts/tidy.py --self-test
  scripts/tidy.py
}

check_lint() {
  scripts/lint.py --self-test
  scripts/lint.py
}

unit_tests() {
  cmake --build --preset release --parallel "$jobs" --target unit_tests
  run_unit_tests build
}

simulator() {
  cmake --build --preset release --parallel "$jobs" --target cairn-sim cairn_sim_test
  run_ctest --tests-regex '^sim\.'
}

if (($# > 0)); then
  echo "usage: scripts/test.sh (no arguments); checks and tests the release build" >&2
  exit 2
fi
trap report_failed_step EXIT
cd "$cairn_root"
step "packages" ensure_packages "${build_packages[@]}" "${test_packages[@]}"
step "format" check_format
step "project rules" check_rules
step "lint of new files" check_lint
step "release build" build_for_process_tests
step "unit tests" unit_tests
step "simulator" simulator
step "process tests" run_ctest --tests-regex '^process\.' --label-exclude 'slow|alone'
step "process tests that run alone" run_ctest --label-regex alone --label-exclude slow
printf '\nAll steps passed in %d s. scripts/sanitize.sh runs the slow checks.\n' "$SECONDS"
