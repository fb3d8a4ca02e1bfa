#!/usr/bin/env bash
# Measures how a node that missed many writes catches up while the cluster is under load: how long
# it takes, and how much it slows down the cluster's writes.
#
#   scripts/catch_up_bench.sh [OPERATIONS] [CLIENTS]     1,000,000 and 64 by default
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/lib.sh"

cd "$cairn_root"
ensure_packages "${build_packages[@]}"
build_quietly cairn
exec python3 tests/bench/catch_up.py "${1:-1000000}" "${2:-64}"
