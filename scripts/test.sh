#!/usr/bin/env bash
# Runs everything that must pass: the project's own rules, the build, tests with whole clusters,
# clang-tidy, and the unit tests under the address, undefined-behaviour and thread sanitizers. Quick
# checks come first, and the first failure ends the run. The last lines are ctest's summary of the
# tests with whole clusters.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

export CAIRN_WERROR=ON
jobs=$(nproc)
release_summary=
head_start=
asan_tests=()
tsan_tests=(cairn_node_test cairn_net_test cairn_door_test cairn_client_test)

usage() {
  echo "usage: scripts/test.sh (no arguments); runs all checks and tests" >&2
  exit 2
}

# part "what" function: runs the function under a heading and prints how long it took.
part() {
  local title=$1 start=$SECONDS
  shift
  printf '\n== %s\n' "$title"
  # Don't call the function in a condition: set -e would have no effect inside it.
  current=$title
  "$@"
  printf -- '-- %s: ok, %d s\n' "$title" $((SECONDS - start))
  current=
}

say_what_was_red() {
  local code=$?
  end_head_start
  if ((code != 0)) && [[ -n ${current:-} ]]; then
    printf '\ntest.sh: red at "%s"; its words are above. Nothing after it was tried.\n' \
      "$current" >&2
  fi
  exit "$code"
}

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

# Whole clusters, real and simulated, run as people run them: optimized. Unit tests run once, below.
build_clusters() {
  scripts/build.sh
  cmake --build --preset release --parallel "$jobs" \
    --target cairn-sim cairn_sim_test cairn-crash cairn-power-loss cairn-refuse cairn-checksum-test
  build/tests/cairn-checksum-test --gtest_brief=1
}

configure_sanitizers() {
  configure asan build/asan
  configure tsan build/tsan
  mapfile -t asan_tests < <(cmake --build --preset asan --target help |
    sed -n 's/^\(cairn_[a-z]*_test\): phony$/\1/p' | grep -v '^cairn_sim_test$' |
    sort -r)  # the slowest are among the first then
  ((${#asan_tests[@]} > 0)) || fail "build/asan has no test programs"
}

# Both take a prefix for the command. They call ninja itself, because `cmake --build` does not wait
# for it after a signal.
build_asan() { "$@" ninja -C build/asan -j "$jobs" cairn-sim "${asan_tests[@]}"; }
build_tsan() { "$@" ninja -C build/tsan -j "$jobs" cairn_storage_test "${tsan_tests[@]}"; }

# Builds the sanitizers' trees with the processor time that nothing else wants. Their own parts build
# the rest later, so an error of the compiler is shown there.
begin_head_start() {
  local idle=(nice -n 19)
  if chrt --idle 0 true 2>/dev/null; then idle+=(chrt --idle 0); fi
  echo "The sanitizers' trees are built meanwhile: build/head_start.log"
  # A process group, not a session: the kernel may give each session an equal share of time.
  set -m
  (
    trap exit TERM  # takes effect when ninja has ended its compilers
    build_asan "${idle[@]}"
    build_tsan "${idle[@]}"
  ) </dev/null >build/head_start.log 2>&1 &
  head_start=$!
  set +m
}

end_head_start() {
  [[ -n $head_start ]] || return 0
  if jobs -rp | grep -x "$head_start" >/dev/null; then
    kill -- "-$head_start" 2>/dev/null || true
  fi
  wait "$head_start" || true
  head_start=
}

run_clusters() {
  begin_head_start
  # One more at a time than there are processors, because these tests wait most of the time.
  ctest --test-dir build --output-on-failure --parallel $((jobs + 1)) --no-tests=error \
    --tests-regex '^(process|sim)\.' | tee build/ctest.log
  release_summary=$(sed -n '/tests passed/,$p' build/ctest.log)
  end_head_start
}

check_code() {
  scripts/clang_tidy.py build "$jobs"
}

# run_units BUILD PROGRAM…: runs the tests of each program in four parts, several at a time. A process
# for each test would double the time, because sanitizers start slowly.
run_units() {
  local build=$1 program part
  shift
  for program in "$@"; do
    "$build/tests/$program" --gtest_list_tests | grep '^  ' >/dev/null || fail "$program has no such tests"
  done
  for program in "$@"; do
    for part in 0 1 2 3; do echo "$build/tests/$program" "$part"; done
  done | xargs -P "$jobs" -n 2 bash -c 'run_part "$@"' part
}

run_part() {
  local output
  if ! output=$(GTEST_TOTAL_SHARDS=4 GTEST_SHARD_INDEX=$2 timeout 900 "$1" --gtest_brief=1 2>&1); then
    printf '%s\n%s, part %d of 4: red\n' "$output" "$1" $(($2 + 1))
    return 1
  fi
  printf '%-24s %d: %s\n' "$(basename "$1")" $(($2 + 1)) "$(grep -o '[0-9]* tests\? from.*' <<<"$output")"
}
export -f run_part

# Whole clusters would take half an hour here. A few seeds of the simulator stand for them.
run_sanitized() {
  build_asan
  run_units build/asan "${asan_tests[@]}"
  build/asan/cairn-sim --from 1 --count 20
}

# Tests of the code that uses threads. Libraries without instrumentation are ignored
# (tests/tsan.supp).
run_threads() {
  build_tsan
  export TSAN_OPTIONS="suppressions=$cairn_root/tests/tsan.supp ignore_noninstrumented_modules=1"
  GTEST_FILTER='State*' run_units build/tsan cairn_storage_test
  run_units build/tsan "${tsan_tests[@]}"
}

(($# == 0)) || usage
trap say_what_was_red EXIT
cd "$cairn_root"
part "packages" ensure_packages "${build_packages[@]}" "${test_packages[@]}"
part "format" check_format
part "rules of the house" check_rules
part "lint of new files" check_lint
part "release build" build_clusters
part "configuration of the sanitizers" configure_sanitizers
part "whole clusters" run_clusters
part "clang-tidy" check_code
part "unit tests, under ASan and UBSan" run_sanitized
part "what has threads, under TSan" run_threads
printf '\nAll parts are green after %d s. Whole clusters:\n%s\n' \
  "$SECONDS" "$release_summary"
