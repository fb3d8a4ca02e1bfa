#!/usr/bin/env bash
# Runs the heavy acceptance tests, which need other programs or much time, and are no part of
# scripts/test.sh. Each file tests/acceptance/NAME.py is a part. It says what it tests, and which
# Debian packages it needs beyond those of cairn ("packages: ..."). Servers among them are unpacked
# into build/tools, and the others are installed.
#
#   scripts/acceptance.sh                      all parts
#   scripts/acceptance.sh NAME [OPTION]...     one part; its options: --help
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/lib.sh"

cd "$cairn_root"
names=()
for file in tests/acceptance/*.py; do names+=("$(basename "$file" .py)"); done
if (($# > 0)); then
  [[ -f tests/acceptance/$1.py ]] || fail "there is no part $1; there are ${names[*]}."
  names=("$1")
  shift
fi

ensure_packages "${build_packages[@]}"
build_quietly cairn cairn-ask cairn_library
failed=()
for name in "${names[@]}"; do
  read -ra packages < <(sed -n 's/^packages: //p' "tests/acceptance/$name.py") || true
  ensure_packages "${packages[@]}"
  echo "--- $name"
  # Not the first python3 of PATH, which may not see the modules of Debian's packages.
  /usr/bin/python3 -B "tests/acceptance/$name.py" "$@" || failed+=("$name")
done
((${#failed[@]} == 0)) || fail "these parts failed: ${failed[*]}"
