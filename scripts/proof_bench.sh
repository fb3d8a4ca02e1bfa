#!/usr/bin/env bash
# Measures what proofs cost: sizes in a history of a million blocks, receipts a second from one node,
# and the time of `put --receipt` and `prove verify`. Prints a Markdown table. It takes
# half a minute. On a busy machine, compare the processor time.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/lib.sh"

cd "$cairn_root"
ensure_packages "${build_packages[@]}"
build_quietly cairn cairn-proof-bench
export CAIRN_PROGRAM=$cairn_root/build/cairn PYTHONDONTWRITEBYTECODE=1
exec python3 tests/bench/proofs.py build/cairn-proof-bench
