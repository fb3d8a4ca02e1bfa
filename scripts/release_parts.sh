# The parts of scripts/release.sh, in the order in which they run. Long checks are split, so that an
# interruption loses little. Source this file, don't run it.

# shellcheck shell=bash disable=SC2154  # release.sh and lib.sh set the variables.

# The first seed follows from the hash of the inputs, so changed code meets seeds that are new to it.
run_seeds() {
  local count=$2 first=$((16#${input_hash:0:12})) chunk=500
  ensure_packages "${build_packages[@]}"
  build_quietly cairn-sim
  echo "Batch $1: $count seeds from $first"
  seq "$first" "$chunk" $((first + count - 1)) |
    xargs -P "$(nproc)" -n 1 build/cairn-sim --shrink --count "$chunk" --from |
    sed -u '/ of the runs)$/d'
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

# For a part that tests a clone of HEAD, whose record must not cover other content.
require_committed() {
  ! has_uncommitted_changes || fail "this part tests HEAD. Commit your changes first."
}

# Sets of input files, as pathspecs of git.
product=(CMakeLists.txt CMakePresets.json scripts/cmake tests/CMakeLists.txt src storage proto)
sources=("${product[@]}" ':!*.md')
simulator=("${sources[@]}" tests/sim ':!tests/sim/mutants' ':!storage'
  ':!src/'{cli,door,load,net/{grpc,http,peers},node,offline,render,server,start,terminal,verifiers})
unit_tests=("${sources[@]}" tests ':!tests/'{acceptance,bench,process,schedule.txt})
process_tests=("${sources[@]}" tests/{crash,example,process,proofs,refusals,sim,upgrade})
fuzzers=("${sources[@]}" tests/fuzz 'tests/*.h' scripts/fuzz.sh)

# The short parts come first, and then the seeds, which most often force a change.
part heavy "run_tests heavy" "${process_tests[@]}" 'tests/schedule.*' scripts/lib/test_lib.sh
part asan "run_tests asan" "${unit_tests[@]}" scripts/lib/test_lib.sh
part tsan "run_tests tsan" "${unit_tests[@]}" scripts/lib/test_lib.sh
part drills "scripts/drill.sh all" "${process_tests[@]}" scripts/drill.sh
for i in {1..10}; do
  part "seeds-$i" "run_seeds $i 10000" "${simulator[@]}"
done
part crash-loop "scripts/crash_loop.sh 200" "${process_tests[@]}" scripts/crash_loop.sh
part soak "scripts/soak.sh 10" "${process_tests[@]}" tests/schedule.cmake scripts/soak.sh
for i in {1..4}; do
  part "fuzz-$i" "scripts/fuzz.sh --list | run_shard $i 4 scripts/fuzz.sh 10" "${fuzzers[@]}"
done
for i in {1..4}; do
  part "mutants-$i" "basename -s .patch tests/sim/mutants/*.patch | run_shard $i 4 scripts/mutants.sh" \
    "${unit_tests[@]}" scripts/mutants.sh
done
for file in tests/acceptance/*.py; do
  name=$(basename "$file" .py)
  files=("${product[@]}" data scripts tests/{acceptance,bench,example,process,proofs,upgrade})
  command="scripts/acceptance.sh $name"
  case $name in
    container | manual) files+=(docs/use .dockerignore) ;;
    debian | private | newest) files=(. ':!docs/benchmarks.md') command="require_committed; $command" ;;
  esac
  if [[ $name == debian ]]; then
    for option in --system={bookworm,trixie} --steps=data; do
      part "acceptance-debian-${option#*=}" "$command $option" "${files[@]}"
    done
  else
    part "acceptance-$name" "$command" "${files[@]}"
  fi
done
i=0
while read -r command; do
  part "bench-$((++i))" "run_benchmark ${command@Q}" "${sources[@]}" tests/{bench,process} 'scripts/*bench.sh'
done < <(grep -E '^    ([A-Z_]+=[^ ]+ )*scripts/[a-z_]*bench\.sh' docs/benchmarks.md)
