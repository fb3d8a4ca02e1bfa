#!/usr/bin/env bash
# Formats, lints, builds and tests what has changed since main, committed or not. It has its own
# incremental build in build/dev. docs/contributing.md lists the tests that each file selects.
#
#   scripts/check.sh [COMMIT]     compares with COMMIT instead of main
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/lib.sh"

cd "$cairn_root"
usage="usage: scripts/check.sh [COMMIT]; checks what has changed since that commit, or since main"
if (($# > 1)) || [[ ${1:-} == -* ]]; then
  echo "$usage" >&2
  exit 2
fi
base=$(git merge-base HEAD "${1:-main}") || fail "git can't compare this checkout with ${1:-main}."
mapfile -d '' changed < <(git diff -z --name-only --no-renames "$base" && git ls-files -z -o --exclude-standard)
if ((${#changed[@]} == 0)); then
  echo "NOTHING CHECKED: no file has changed since ${1:-main}. To check your last commit: scripts/check.sh HEAD~"
  exit
fi

build=build/dev
present=() cpp=() go=()
declare -A targets=() filters=() modules=() untested=()

# Selects the tests in this folder, or in its nearest parent with tests. Fails if there are none.
select_test_folder() {
  local folder=$1 program suites
  until compgen -G "tests/$folder/*_test.cc" >/dev/null; do
    [[ $folder == unit/*/* || ($folder != unit/* && $folder == */*) ]] || return 1
    folder=${folder%/*}
  done
  suites=$(sed -nE 's/^(TYPED_)?TEST(_F|_P)?\((\w+),.*/*\3.*:*\3\/*/p' "tests/$folder"/*_test.cc | sort -u)
  until grep -q "^cairn_test(${folder}[ )]" tests/CMakeLists.txt; do
    [[ $folder == */* ]] || return 1
    folder=${folder%/*}
  done
  program=cairn_${folder##*/}_test
  targets[$program]=yes
  filters[$program]+=:$(paste -sd: <<<"${suites:-*}")
}

select_tests() {
  local file=$1 folder
  folder=$(dirname "$1")
  case $file in
    src/*.cc | src/*.h | storage/*.cc | storage/*.h)
      select_test_folder "unit/${folder#src/}" || untested[$folder]=yes targets[cairn]=yes
      [[ $file != *.h && $file != */main.cc ]] || targets[cairn]=yes
      ;;&
    src/core/* | tests/sim/*.cc | tests/sim/*.h) targets[cairn-sim]=yes ;;&
    src/core/paxos/* | src/core/replica/* | tests/scenarios/*)
      targets[cairn_scenarios_test]=yes filters[cairn_scenarios_test]='*'
      ;;
    src/*.cc | src/*.h | storage/*.cc | storage/*.h) ;;
    tests/*.cc | tests/*.h) select_test_folder "${folder#tests/}" || untested[$folder]=yes ;;
    tests/process/*_test.py) [[ ! -f $file ]] || modules[$(basename "$file" .py)]=yes ;;
    *.md) modules[manual_test]=yes ;;
    proto/* | CMakeLists.txt | src/*) untested[$folder]=yes targets[cairn]=yes ;;
    *) untested[$folder]=yes ;;
  esac
}

echo "Files changed since $(git log -1 --format='%h (%s)' "$base"): ${#changed[@]}"
for file in "${changed[@]}"; do
  select_tests "$file"
  [[ -f $file ]] || continue
  present+=("$file")
  case $file in
    *.cc | *.h) cpp+=("$file") ;;
    *.go) go+=("$file") ;;
  esac
done
((${#modules[@]} == 0)) || targets[cairn]=yes targets[process_test_tools]=yes

ensure_packages "${build_packages[@]}" "${lint_packages[@]}" clang lld
((${#modules[@]} == 0)) || ensure_optional_packages "${test_packages[@]}"
((${#cpp[@]} == 0)) || clang-format-19 -i "${cpp[@]}"
((${#go[@]} == 0)) || gofmt -w "${go[@]}"
CAIRN_WERROR=ON configure dev "$build"

logs=$(mktemp -d)
declare -A pids=()
trap 'kill "${pids[@]}" 2>/dev/null || true; rm -rf "$logs"' EXIT
failed=()

# start NAME COMMAND...: runs the command in the background.
start() {
  "${@:2}" &>"$logs/$1" &
  pids[$1]=$!
}

# Waits for all started commands, and prints the output of those that fail.
finish() {
  local name
  for name in "${!pids[@]}"; do
    if wait "${pids[$name]}"; then
      echo "passed: $name"
    else
      cat "$logs/$name"
      failed+=("$name")
    fi
    unset "pids[$name]"
  done
}

start structure scripts/tidy.py
((${#present[@]} == 0)) || start lint scripts/lint.py "${present[@]}"
if ((${#cpp[@]} > 0)); then
  # clang-tidy needs the generated headers.
  cmake --build "$build" --target cairn_{,etcd_,crashtest_}proto | sed '/no work to do/d' ||
    fail_build "the messages in proto do not compile."
  start clang-tidy scripts/clang_tidy.py "$build" --since "$base"
fi
if ((${#targets[@]} == 0)) || cmake --build "$build" --target "${!targets[@]}"; then
  shards=$(nproc)
  for program in "${!filters[@]}"; do
    for ((shard = 0; shard < shards; shard++)); do
      start "$program, part $((shard + 1))" env GTEST_TOTAL_SHARDS="$shards" GTEST_SHARD_INDEX="$shard" \
        "$build/tests/$program" --gtest_brief=1 --gtest_filter="${filters[$program]}"
    done
  done
  [[ -z ${targets[cairn-sim]:-} ]] || start "simulator seeds 1 to 3" "$build/cairn-sim" --from 1 --count 3
  for module in "${!modules[@]}"; do
    finish # Clusters need the processors to themselves.
    echo "Running process.$module"
    start "process.$module" env -C tests CAIRN_PROGRAM="$cairn_root/$build/cairn" \
      python3 -B -m unittest "process.$module"
  done
else
  failed+=(build)
fi
finish

((${#untested[@]} == 0)) || echo "NOT TESTED here, so run their tests yourself: changes in ${!untested[*]}"
((${#failed[@]} == 0)) || fail "FAILED after $SECONDS s: $(printf '%s; ' "${failed[@]}")see above."
echo "The checks passed in $SECONDS s. Run .ci/run for the other tests, such as those of real processes."
