# Runs parts of the test schedule (tests/schedule.cmake). Source this file, don't run it.

# shellcheck shell=bash
# shellcheck source-path=SCRIPTDIR source=lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

# build_targets PRESET DIRECTORY TARGET...: builds all targets that compile, and fails if one does not.
build_targets() {
  (($# > 2)) || return 0
  printf '\n== Building the tests in %s\n' "$2"
  (configure "$1" "$2") && cmake --build "$2" --target "${@:3}" -- -k 0
}

# prepare_tests LABEL...: installs and builds what the jobs with these labels need. Exits if cairn
# itself does not compile, and returns 1 if a test does not.
prepare_tests() {
  local label code=0 packages=() release=() asan=() tsan=()
  for label in "$@"; do
    case $label in
      quick) packages+=(strace etcd-client) release+=(quick_tests) ;;
      full) packages+=("${test_packages[@]}") release+=(all_tests) ;;
      heavy) packages+=("${test_packages[@]}") release+=(process_test_tools) ;;
      lint | clang-tidy) packages+=("${lint_packages[@]}") ;;
      asan) packages+=("${sanitizer_packages[@]}") asan+=(unit_tests cairn-sim) ;;
      tsan) packages+=("${sanitizer_packages[@]}") tsan+=(cairn_threads_suite) ;;
      *) fail "the test schedule has no label $label." ;;
    esac
  done
  mapfile -t packages < <(printf '%s\n' "${packages[@]}" | sort -u)
  ensure_packages "${build_packages[@]}"
  ensure_optional_packages "${packages[@]}"
  scripts/build.sh || exit
  build_targets release build "${release[@]}" || code=1
  build_targets asan build/asan "${asan[@]}" || code=1
  build_targets tsan build/tsan "${tsan[@]}" || code=1
  ((code == 0)) || fail_if_disk_full
  return "$code"
}

# run_tests LABEL...: runs all jobs with one of these labels, also after a failure, and prints the
# counts. Requires: the current directory is $cairn_root.
run_tests() {
  local labels="$*" results=$cairn_root/build/results-$1.xml code=0 compiled=yes
  prepare_tests "$@" || compiled=no
  printf '\n== Running the tests, longest first\n'
  rm -f "$results"
  # Process tests often wait, so four more jobs run than there are processors. The report reads the
  # counts at the end of each job's output.
  ctest --test-dir build -C all --label-regex "^(${labels// /|})\$" --parallel $(($(nproc) + 4)) \
    --no-tests=error --no-label-summary --output-on-failure --output-junit "$results" \
    --test-output-size-passed 300000 --test-output-truncation head || code=1
  [[ -f $results ]] && scripts/test_report.py "$results" || code=1
  if [[ $compiled == no ]]; then
    echo "FAILED: some tests did not compile; see the errors above. Their results are missing or outdated."
    code=1
  fi
  return "$code"
}
