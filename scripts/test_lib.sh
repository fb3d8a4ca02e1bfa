# Functions that test.sh and sanitize.sh share. Source this file, don't run it.

# shellcheck shell=bash
# shellcheck source-path=SCRIPTDIR source=lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

export CAIRN_WERROR=ON
jobs=$(nproc)
current=

# step TITLE COMMAND...: runs the command under a heading and prints how long it took.
step() {
  local start=$SECONDS
  current=$1
  shift
  printf '\n== %s\n' "$current"
  # Don't call the command in a condition: set -e would have no effect inside it.
  "$@"
  printf -- '-- %s: ok, %d s\n' "$current" $((SECONDS - start))
  current=
}

# For the EXIT trap: names the step that did not finish.
report_failed_step() {
  [[ -z $current ]] ||
    printf '\n%s: "%s" failed; see its output above. The later steps did not run.\n' \
      "$(basename "$0")" "$current" >&2
}

# Builds the binary, and the tools and libraries that the process tests use.
build_for_process_tests() {
  scripts/build.sh
  cmake --build --preset release --parallel "$jobs" --target cairn-crash cairn-power-loss cairn-refuse
}

# run_ctest OPTION...: runs the selected tests of the release build. One more runs at a time than there
# are processors, because process tests wait most of the time.
run_ctest() {
  ctest --test-dir build --output-on-failure --parallel $((jobs + 1)) --no-tests=error "$@"
}

# run_unit_tests BUILD [PROGRAM...]: runs the programs, by default those of the target unit_tests, in
# eight shards each and several at a time. A process for each test would double the time, because
# sanitizers start slowly.
run_unit_tests() {
  local build=$1 program shard programs=("${@:2}")
  ((${#programs[@]} > 0)) || mapfile -t programs <"$build/tests/unit_tests.txt"
  ((${#programs[@]} > 0)) || fail "$build has no test programs"
  for program in "${programs[@]}"; do
    "$build/tests/$program" --gtest_list_tests | grep '^  ' >/dev/null || fail "$program has no tests"
  done
  for program in "${programs[@]}"; do
    for shard in {0..7}; do echo "$build/tests/$program" "$shard"; done
  done | xargs -P "$jobs" -n 2 bash -c 'run_shard "$@"' shard
}

run_shard() {
  local output
  if ! output=$(GTEST_TOTAL_SHARDS=8 GTEST_SHARD_INDEX=$2 timeout 900 "$1" --gtest_brief=1 2>&1); then
    printf '%s\n%s, shard %d of 8: failed\n' "$output" "$1" $(($2 + 1))
    return 1
  fi
  printf '%-24s %d: %s\n' "$(basename "$1")" $(($2 + 1)) "$(grep -o '[0-9]* tests\? from.*' <<<"$output")"
}
export -f run_shard
