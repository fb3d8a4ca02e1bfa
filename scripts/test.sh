#!/usr/bin/env bash
# Tests cairn on this machine, with the build that scripts/demo.sh uses.
#
#   scripts/test.sh          unit tests of core and storage, simulated clusters, and real nodes that
#                            crash and recover
#   scripts/test.sh --all    every unit and process test
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib/test_lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/test_lib.sh"

usage="usage: scripts/test.sh [--all]; runs the main tests, or every unit and process test"
case $* in
  "") labels=(quick) ;;
  --all) labels=(quick full heavy) ;;
  -h | --help) echo "$usage"; exit ;;
  *) echo "$usage" >&2; exit 2 ;;
esac

cd "$cairn_root"
code=0
run_tests "${labels[@]}" || code=$?
printf '\nThe run took %d min %d s.\n' $((SECONDS / 60)) $((SECONDS % 60))
(($# > 0)) || echo "To run every unit and process test: scripts/test.sh --all"
exit "$code"
