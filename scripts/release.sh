#!/usr/bin/env bash
# Runs the checks that a release needs besides CI. The default parts take 3 hours on two cores.
#
#   scripts/release.sh            runs the default parts that have not passed yet
#   scripts/release.sh --all      runs all parts that have not passed yet
#   scripts/release.sh PART...    runs these parts, even if they have passed; `fuzz` selects every fuzz-N
#   scripts/release.sh --status   lists the parts; exits with 1 if a default or a started part is open
#   scripts/release.sh --reset    deletes all results; do this first for each release
#
# Results and logs are in build/release-checks, so an interrupted run resumes. A change of the code
# reopens no part: after a fix, run CI and the part that found the fault.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib/test_lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/test_lib.sh"
cd "$cairn_root"
export CAIRN_FAIL_ON_SKIP=1

results=build/release-checks
seed_batch=100
seeds_alone_seconds=600

# --- The parts

parts=()
declare -A mode_of command_of

# part MODE NAME COMMAND: declares a part. The modes run in this order:
#   alone       has the machine to itself
#   background  starts before the shared parts, and ends at most seeds_alone_seconds after them
#   shared      runs beside the background part
#   optional    runs alone, and only by name or with --all
part() {
  parts+=("$2")
  mode_of[$2]=$1
  command_of[$2]=$3
}

build_simulator() (
  ensure_packages "${build_packages[@]}"
  build_quietly cairn-sim
)

# run_seeds PART COUNT: runs COUNT seeds from a random start, until one fails or PART.stop appears.
# Batches that failed or were interrupted stay in PART.pending, and the next run repeats them first.
run_seeds() {
  local first
  first=$(shuf -n 1 -i 1000000-$((1 << 48)))
  mkdir -p "$results/$1.pending"
  echo "Up to $2 seeds from $first"
  # shellcheck disable=SC2016  # The inner shell expands its arguments.
  { ls "$results/$1.pending"; seq "$first" "$seed_batch" $((first + $2 - 1)); } |
    nice -n 19 xargs -P "$(nproc)" -n 1 bash -c '
      [[ ! -e $1.stop || -e $1.pending/$3 ]] || exit 0
      build/cairn-sim --shrink --count "$2" --from "$3" &>"$1.pending/$3"
      code=$?
      grep -v " of the runs)$" "$1.pending/$3"
      ((code == 0)) || { touch "$1.stop"; exit 1; }
      rm "$1.pending/$3"' batch "$results/$1" "$seed_batch"
}

# run_shard INDEX COUNT COMMAND...: passes each COUNT-th line of the input, from line INDEX, to the command.
run_shard() {
  local lines
  mapfile -t lines < <(sed -n "$1~$2p")
  ((${#lines[@]} > 0)) || fail "shard $1 of $2 is empty."
  "${@:3}" "${lines[@]}"
}

# Runs a command of docs/benchmarks.md. $ETCD names the etcd to compare with; the default is Debian's.
run_benchmark() {
  if [[ $1 == *ETCD* && -z ${ETCD:-} ]]; then
    ensure_packages etcd-server
    ETCD=$(command -v etcd)
  fi
  ETCD=${ETCD:-} bash -c "${1//\$ETCD/\"\$ETCD\"}"
}

part alone build scripts/build.sh
i=0
while read -r command; do
  # The README's three benchmarks, Kubernetes' load, and pruning with values of 100 KB.
  pattern=' --only (put,get|door|failover,stop|kubernetes) | --value-size 100000 '
  if [[ "$command " =~ $pattern ]]; then mode=alone; else mode=optional; fi
  part "$mode" "bench-$((++i))" "run_benchmark ${command@Q}"
done < <(grep -E '^    ([A-Z_]+=[^ ]+ )*scripts/[a-z_]*bench\.sh' docs/benchmarks.md)
part alone heavy "run_tests heavy"
part background timed-seeds "run_seeds timed-seeds 50000"
for file in tests/acceptance/*.py; do
  name=$(basename "$file" .py)
  case $name in
    debian)
      for option in --system={bookworm,trixie} --steps=data; do
        part optional "acceptance-debian-${option#*=}" "scripts/acceptance.sh debian $option"
      done
      ;;
    arm64 | container | crashtest_daemons | newest | private)
      part optional "acceptance-$name" "scripts/acceptance.sh $name"
      ;;
    *) part shared "acceptance-$name" "scripts/acceptance.sh $name" ;;
  esac
done
part shared short-crash-loop "scripts/crash_loop.sh 50"
part shared drills "scripts/drill.sh all"
part shared asan "run_tests asan clang-tidy"
part shared tsan "run_tests tsan"
part optional crash-loop "scripts/crash_loop.sh 200"
part optional soak "scripts/soak.sh 10"
# Long checks are split, so that an interruption loses little.
for i in {1..10}; do
  part optional "seeds-$i" "build_simulator; run_seeds seeds-$i 10000"
done
for i in {1..4}; do
  part optional "fuzz-$i" "scripts/fuzz.sh --list | run_shard $i 4 scripts/fuzz.sh 10"
done
for i in {1..4}; do
  part optional "mutants-$i" \
    "basename -s .patch tests/sim/mutants/*.patch | run_shard $i 4 scripts/mutants.sh"
done

# --- Running them

has_passed() { [[ -s $results/$1.passed ]]; }

# Lists all parts, and fails if a default part or a part that was started has not passed.
print_status() {
  local name state open=0
  for name in "${parts[@]}"; do
    if has_passed "$name"; then
      state=$(<"$results/$name.passed")
    elif [[ -f $results/$name.log ]]; then
      state="open: failed or unfinished, see $results/$name.log"
    elif [[ ${mode_of[$name]} == optional ]]; then
      state="optional: ${command_of[$name]}"
    else
      state="open: ${command_of[$name]}"
    fi
    printf '%-27s %s\n' "$name" "$state"
    [[ $state != open* ]] || open=$((open + 1))
  done
  echo "Open parts: $open. For a new release, start with scripts/release.sh --reset"
  ((open == 0))
}

# Runs a part and records it if it passes. Don't call this in a condition: set -e would have no
# effect in the part.
run_part() {
  local start=$SECONDS commit code
  commit=$(git describe --always --dirty 2>/dev/null) || commit="an unknown commit"
  printf '\n==== %s: %s\n' "$1" "${command_of[$1]}"
  set +e
  (set -e; eval "${command_of[$1]}") 9>&- 2>&1 | tee -i "$results/$1.log" 9>&-
  code=$?
  set -e
  if ((code == 0)); then
    echo "passed on $(date +%F) at $commit in $((SECONDS - start)) s" >"$results/$1.passed"
  fi
}

# Builds the simulator in the foreground, because two builds can't share build/.
start_seeds() {
  seeds_part=$1
  printf '\n==== %s: runs in the background, see %s\n' "$1" "$results/$1.log"
  build_simulator
  set -m # Gives the job its own process group, which kill_seeds can signal.
  run_part "$1" </dev/null &>/dev/null &
  seeds_pid=$!
  set +m
}

# Lets the background seeds run until their time is up. Batches that have started run to their end.
finish_seeds() {
  [[ -n $seeds_pid ]] || return 0
  local deadline=$((SECONDS + seeds_alone_seconds)) log=$results/$seeds_part.log
  printf '\n==== %s: runs alone for up to %d s\n' "$seeds_part" "$seeds_alone_seconds"
  while ((SECONDS < deadline)) && kill -0 "$seeds_pid" 2>/dev/null; do sleep 1; done
  touch "$results/$seeds_part.stop"
  wait "$seeds_pid" || true
  seeds_pid=
  awk '/^[0-9]+ runs: / { count += $1; next } { print } END { print count + 0, "seeds passed." }' "$log"
}

kill_seeds() {
  [[ -z $seeds_pid ]] || { kill -- "-$seeds_pid" && wait "$seeds_pid"; } 2>/dev/null || true
}

declare -A selected=()
named=()
case $* in
  -h | --help) exec sed -n '2,/^set /s/^# \?//p' scripts/release.sh ;;
  --status) print_status; exit ;;
  --reset) ;;
  "" | --all)
    for name in "${parts[@]}"; do
      if [[ $* == --all || ${mode_of[$name]} != optional ]]; then selected[$name]=yes; fi
    done
    ;;
  *)
    for word in "$@"; do
      [[ $word != -* ]] || fail "usage: scripts/release.sh [--all | --status | --reset | --help | PART...]"
      count=${#named[@]}
      for name in "${parts[@]}"; do
        if [[ $name == "$word" || $name == "$word"-* ]]; then named+=("$name") selected[$name]=yes; fi
      done
      ((${#named[@]} > count)) || fail "there is no part '$word'. To list the parts: scripts/release.sh --status"
    done
    ;;
esac

mkdir -p "$results"
exec 9>"$results/lock"
flock -n 9 || fail "another run is under way in this clone. To see its progress: scripts/release.sh --status"
if [[ $* == --reset ]]; then
  rm -rf "$results"/*.{passed,log,pending}
  exit
fi
rm -f "$results"/*.stop
for name in "${named[@]}"; do rm -f "$results/$name.passed"; done

seeds_pid=
trap kill_seeds EXIT
trap 'printf "\nInterrupted. scripts/release.sh --status lists the open parts.\n" >&2; exit 130' INT TERM HUP QUIT
started=()
for mode in alone background shared optional; do
  if [[ $mode == optional ]]; then finish_seeds; fi
  for name in "${parts[@]}"; do
    if [[ ${mode_of[$name]} != "$mode" || -z ${selected[$name]:-} ]] || has_passed "$name"; then continue; fi
    started+=("$name")
    if [[ $mode == background ]]; then start_seeds "$name"; else run_part "$name"; fi
  done
done
echo
print_status || true
((${#started[@]} > 0)) || echo "NOTHING RAN: every selected part passed in an earlier run."
failed=()
for name in "${started[@]}"; do has_passed "$name" || failed+=("$name"); done
((${#failed[@]} == 0)) || fail "these parts did not pass: ${failed[*]}"
