#!/usr/bin/env bash
# Runs the checks that a release needs besides CI. They take more than ten hours on two cores.
#
#   scripts/release.sh            runs all open parts; after an interruption, run it again
#   scripts/release.sh PART...    runs these parts if they are open; `fuzz` selects every fuzz-N
#   scripts/release.sh --status   lists the parts, and exits with 1 if any is open
#
# A part is open until it has passed with the current content of its input files. Each passed part gets
# a line in tests/release_records.txt. Commit that file to continue in another clone, and delete a
# line to repeat its part. The logs are in build/release-checks.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib/test_lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/test_lib.sh"
cd "$cairn_root"
export CAIRN_FAIL_ON_SKIP=1

records=tests/release_records.txt
logs=build/release-checks
parts=()
declare -A command_of inputs_of

# part NAME COMMAND PATHSPEC...: declares a part and its input files. COMMAND can read $input_hash.
part() {
  parts+=("$1")
  command_of[$1]=$2
  inputs_of[$1]=${*:3}
}
# shellcheck source-path=SCRIPTDIR source=release_parts.sh
source scripts/release_parts.sh

# Prints the hash of a part's command and of its input files, committed or not.
hash_of() {
  local inputs
  read -ra inputs <<<"${inputs_of[$1]}"
  {
    echo "${command_of[$1]}"
    declare -f -- "${command_of[$1]%% *}" || true
    # sha256sum omits a file that was deleted, which changes the hash as it should.
    git ls-files -z --cached --others --exclude-standard -- "${inputs[@]}" ":!$records" |
      LC_ALL=C sort -zu | xargs -0r sha256sum 2>/dev/null || true
  } | sha256sum | cut -d ' ' -f 1
}

has_uncommitted_changes() { [[ -n $(git status --porcelain -- . ":!$records") ]]; }

# set_record PART [TEXT]: replaces the part's record, or deletes it if there is no text.
set_record() {
  {
    [[ ! -f $records ]] || sed "/^$1 /d" "$records"
    (($# == 1)) || echo "$*"
  } | LC_ALL=C sort -V >"$logs/records.new"
  mv "$logs/records.new" "$records"
}

state_of() {
  local details
  # After a merge, a part can have several records.
  if read -r _ _ details < <(grep -s "^$1 $(hash_of "$1") " "$records"); then
    echo "passed $details"
  elif read -r _ _ details < <(grep -s "^$1 " "$records"); then
    echo "open: its inputs changed after it passed $details"
  elif [[ -f $logs/$1.log ]]; then
    echo "open: failed or unfinished, see $logs/$1.log"
  else
    echo "open"
  fi
}

# Lists all parts, and fails if one is open.
print_status() {
  local name state open=0
  for name in "${parts[@]}"; do
    state=$(state_of "$name")
    printf '%-26s %s\n' "$name" "$state"
    [[ $state == passed* ]] || open=$((open + 1))
  done
  echo "Still open: $open of ${#parts[@]} parts."
  ((open == 0))
}

# Runs a part and records it, or adds it to `failed`. Don't call this in a condition: set -e would
# have no effect in the part.
run_part() {
  local start=$SECONDS input_hash commit code
  input_hash=$(hash_of "$1")
  commit=$(git describe --always)
  if has_uncommitted_changes; then commit+=-dirty; fi
  printf '\n==== %s: %s\n' "$1" "${command_of[$1]}"
  set_record "$1"
  set +e
  (set -e; eval "${command_of[$1]}") 9>&- 2>&1 | tee -i "$logs/$1.log" 9>&-
  code=$?
  set -e
  if ((code != 0)); then
    failed+=("$1")
  elif [[ $input_hash != "$(hash_of "$1")" ]]; then
    echo "The inputs of $1 changed while it ran, so it stays open." | tee -a "$logs/$1.log"
    failed+=("$1")
  else
    set_record "$1" "$input_hash at $commit in $((SECONDS - start)) s"
  fi
}

if [[ $* == -h || $* == --help ]]; then
  sed -n '2,/^set /s/^# \?//p' scripts/release.sh
  exit
fi
git ls-files --error-unmatch scripts/lib/lib.sh &>/dev/null ||
  fail "the input files of the parts are listed by git. Run this in a git clone."
if [[ $* == --status ]]; then
  print_status
  exit
fi

selected=()
(($# > 0)) || selected=("${parts[@]}")
for word in "$@"; do
  [[ $word != -* ]] || fail "usage: scripts/release.sh [--status | --help | PART...]"
  count=${#selected[@]}
  for name in "${parts[@]}"; do
    if [[ $name == "$word" || $name == "$word"-* ]]; then selected+=("$name"); fi
  done
  ((${#selected[@]} > count)) || fail "there is no part '$word'. To list the parts: scripts/release.sh --status"
done

mkdir -p "$logs"
exec 9>"$logs/lock"
flock -n 9 || fail "another run is under way in this clone. To see its progress: scripts/release.sh --status"
interrupted=
trap interrupted=yes INT TERM
failed=()
for name in "${selected[@]}"; do
  if [[ $(state_of "$name") != passed* ]]; then run_part "$name"; fi
  if [[ -n $interrupted ]]; then
    printf '\nInterrupted. Run this command again to continue with the open parts.\n' >&2
    exit 130
  fi
done
echo
print_status || true
((${#failed[@]} == 0)) || fail "these parts did not pass: ${failed[*]}"
