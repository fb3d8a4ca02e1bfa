#!/usr/bin/env bash
# Reports which product code no test reaches. Builds with llvm's counters in build/coverage, runs the
# unit tests, seeds and process tests of CI, and prints the share of the lines that ran in each
# folder. build/coverage gets the functions that never ran in unreached.txt, and each line in html/.
#
#   scripts/coverage.sh [LABEL...]     the labels of tests/schedule.cmake; default: quick full
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/lib.sh"

labels=${*:-quick full}
if [[ ! "$labels " =~ ^((quick|full|heavy)\ )+$ ]]; then
  echo "usage: scripts/coverage.sh [quick] [full] [heavy]; reports which code these tests reach" >&2
  exit 2
fi
ensure_packages "${build_packages[@]}" "${sanitizer_packages[@]}"
ensure_optional_packages "${test_packages[@]}"
cd "$cairn_root"
build=build/coverage
configure coverage "$build"
cmake --build "$build" --target cairn cairn_library all_tests || fail_build "the compiler's errors are above."

rm -rf "$build"/{profiles,html}
mkdir "$build/profiles"
code=0
ctest --test-dir "$build" --label-regex "^(${labels// /|})\$" --parallel $(($(nproc) + 4)) \
  --no-label-summary --output-junit "$cairn_root/$build/results.xml" || code=1

llvm-profdata merge --sparse "$build"/profiles/*.profraw -o "$build/merged.profdata"
inputs=("$build/cairn" "--instr-profile=$build/merged.profdata")
for program in "$build"/cairn-{sim,crash} "$build"/tests/cairn_*_{suite,test}; do
  inputs+=("--object=$program")
done
llvm-cov show --format=html --output-dir="$build/html" "${inputs[@]}" src storage
llvm-cov export --format=lcov "${inputs[@]}" src storage |
  scripts/coverage_report.py "$build/unreached.txt"
echo "The functions that never ran are in $build/unreached.txt, and all lines in $build/html/index.html"
((code == 0)) || fail "some tests failed, so the report may list code that they would reach."
