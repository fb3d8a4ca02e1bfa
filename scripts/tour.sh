#!/usr/bin/env bash
# A guided tour for a class, in this terminal: the consoles of five nodes and a client, and a guide
# with seven chapters. A key press starts each chapter. Leaves nothing behind, however it ends.
#
#   scripts/tour.sh        a terminal of 100 x 30 or larger
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/lib.sh"

(($# == 0)) || fail "it takes no arguments"
cd "$cairn_root"
ensure_packages "${build_packages[@]}" tmux util-linux
build_quietly cairn
CAIRN_PROGRAM=$cairn_root/build/cairn exec python3 -B "$cairn_root/tests/recovery/tour.py"
