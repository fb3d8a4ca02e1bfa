#!/usr/bin/env bash
# Tests the manual: types its sessions into real clusters on free ports, compares the output, and checks
# its lists and links. scripts/test.sh --all includes these tests.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/lib.sh"

cd "$cairn_root"
scripts/build.sh
build_quietly cairn-slow-clock
ensure_packages python3-pytest etcd-client
cd tests
exec python3 -B -m unittest -v process.{first_screen,readme,manual,upkeep_pages}_test
