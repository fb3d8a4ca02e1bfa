#!/usr/bin/env bash
# Tests the manual: types its sessions into real clusters on free ports, compares the output, and checks
# its lists and links. Part of scripts/test.sh as process.Readme, process.RecoveryPage,
# process.ExercisesAlone and process.Manual.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

cd "$cairn_root"
scripts/build.sh
ensure_packages python3-pytest
cd tests/process
exec python3 -B -m unittest -v readme_test manual_test upkeep_pages_test
