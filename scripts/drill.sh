#!/usr/bin/env bash
# Recovery drills for people: plays a scenario on its own five-node cluster (temporary directory,
# free ports). Each step is one sentence: what is done, what is seen, why it is safe. Leaves nothing
# behind.
#
#   scripts/drill.sh NAME | all       the names: --help
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/lib.sh"

driver=$cairn_root/tests/recovery/drill.py
# Report wrong arguments before anything is built.
if (($# != 1)) || [[ $1 == -* ]]; then
  exec python3 -B "$driver" "$@"
fi

cd "$cairn_root"
ensure_packages "${build_packages[@]}"
build_quietly cairn cairn-power-loss
CAIRN_PROGRAM=$cairn_root/build/cairn exec python3 -B "$driver" "$@"
