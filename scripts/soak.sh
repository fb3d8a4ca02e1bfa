#!/usr/bin/env bash
# Runs the long tests of real processes (soak.* in ctest, up to an hour): lossy networks, many key changes,
# a crash at every step of pruning and of a migration, and damage in every file. Then runs random seeds of the
# simulator on all cores for MINUTES, with a progress line, and prints a summary at the end.
# The first failing seed is shrunk and printed with the command that replays it.
#
#   scripts/soak.sh MINUTES
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/lib.sh"

[[ ${1:-} =~ ^[0-9]+$ ]] || { echo "usage: scripts/soak.sh MINUTES" >&2; exit 2; }
minutes=$1
cd "$cairn_root"
ensure_packages "${build_packages[@]}"
build_quietly cairn cairn-sim process_test_tools
ctest --test-dir build --output-on-failure --no-tests=error --tests-regex '^soak\.'
SECONDS=0

logs=$(mktemp -d)
trap 'rm -rf "$logs"' EXIT
chunk=200
# Seeds far from those of the tests, and different in every run.
base=$(($(date +%s) * 1000000))
deadline=$((SECONDS + minutes * 60))

# The work of one core: runs chunks of seeds until the time is over or a seed fails.
worker() {
  local id=$1 next=$((base + $1 * 400000))
  while ((SECONDS < deadline)) && [[ ! -e $logs/failed ]]; do
    if ! build/cairn-sim --from "$next" --count "$chunk" --shrink >"$logs/out.$id" 2>&1; then
      cp "$logs/out.$id" "$logs/failed"
      return
    fi
    cat "$logs/out.$id" >>"$logs/sum.$id"
    next=$((next + chunk))
  done
}

# sum WORD: adds up the number before this word in the first line of each report.
sum() {
  cat "$logs"/sum.* 2>/dev/null | awk -v what="$1" '/^[0-9]/ { for (i = 2; i <= NF; ++i) { word = $i; sub(/,$/, "", word); sub(/:$/, "", word)
    if (word == what) total += $(i - 1) } } END { printf "%.0f", total }'
}

for ((i = 0; i < $(nproc); ++i)); do worker "$i" & done
while [[ -n $(jobs -rp) ]]; do
  printf '\r%d of %d minutes: %d seeds held, %d virtual minutes, %d faults ' \
    $((SECONDS / 60)) "$minutes" "$(sum runs)" $(($(sum virtual) / 60)) "$(sum faults)"
  if [[ -t 1 ]]; then sleep 2; else echo && sleep 30; fi
done
echo

if [[ -e $logs/failed ]]; then
  cat "$logs/failed"
  exit 1
fi
printf '%d seeds held in %d minutes: %d.%02d virtual hours, %d events, %d operations acknowledged, %d faults, %d leader changes\n' \
  "$(sum runs)" $((SECONDS / 60)) $(($(sum virtual) / 3600)) $(($(sum virtual) % 3600 * 100 / 3600)) "$(sum events)" "$(sum acknowledged)" \
  "$(sum faults)" "$(sum leader)"
echo "what happened, by kind:"
# A report has one line for each kind: "  COUNT KIND (in RUNS of the runs)".
sed -n 's/^  \([0-9]*\) \(.*\) (in \([0-9]*\) of the runs)$/\1\t\2\t\3/p' "$logs"/sum.* |
  awk -F '\t' '{ count[$2] += $1; runs[$2] += $3 }
    END { for (k in count) printf "%12d  %s (in %d of the runs)\n", count[k], k, runs[k] }' | sort -k2
