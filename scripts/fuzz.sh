#!/usr/bin/env bash
# Feeds every decoder (tests/fuzz/targets.cc) with mutated bytes, under the address and
# undefined-behaviour sanitizers, and prints how many inputs each has survived, and its coverage.
#
#   scripts/fuzz.sh [MINUTES [TARGET ...]]     for each target (default: 1); one target for each core
#   scripts/fuzz.sh --list                     prints the targets
#
# The inputs that reach new code are kept in build/fuzz/corpus. An input that breaks a decoder is kept
# in tests/fuzz/found, where the tests run it from then on.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/lib.sh"

minutes=${1:-1}
[[ $minutes =~ ^([0-9]+|--list)$ ]] || { echo "usage: scripts/fuzz.sh [--list | MINUTES [TARGET ...]]" >&2; exit 2; }
shift $(($# > 0 ? 1 : 0))
ensure_packages "${build_packages[@]}" "${sanitizer_packages[@]}" >&2
cd "$cairn_root"
configure fuzz build/fuzz
cmake --build build/fuzz --target cairn-fuzz >build/fuzz/build.log ||
  fail "the fuzzers do not compile; see build/fuzz/build.log."
program=$cairn_root/build/fuzz/cairn-fuzz
targets=("$@")
if ((${#targets[@]} == 0)); then
  read -ra targets < <(CAIRN_FUZZ='' "$program" 2>&1 | sed -n 's/.*must be one of: //p')
fi
if [[ $minutes == --list ]]; then
  printf '%s\n' "${targets[@]}"
  exit
fi

fuzz() {
  local target=$1 corpus=build/fuzz/corpus/$1 log=build/fuzz/$1.log
  mkdir -p "$corpus"
  if ! CAIRN_FUZZ=$target CAIRN_FUZZ_SEEDS=$corpus "$program" "$corpus" -max_len=65536 \
    -rss_limit_mb=4096 -timeout=10 -max_total_time=$((minutes * 60)) -print_final_stats=1 \
    -artifact_prefix="build/fuzz/$target-" >"$log" 2>&1; then
    mkdir -p tests/fuzz/found
    mv build/fuzz/"$target"-{crash,timeout,oom,leak}-* tests/fuzz/found/ 2>/dev/null || true
    echo "$target: BROKEN, see $log; the input is in tests/fuzz/found"
    return 1
  fi
  printf '%-14s %12s inputs, %5s edges covered, none broke it\n' "$target" \
    "$(sed -n 's/stat::number_of_executed_units: *//p' "$log")" \
    "$(sed -n 's/.*DONE *cov: \([0-9]*\).*/\1/p' "$log")"
}
export -f fuzz
export program minutes
printf '%s\n' "${targets[@]}" | xargs -P "$(nproc)" -I '{}' bash -c 'fuzz {}'
