#!/usr/bin/env bash
# Kills nodes of a real cluster N times with kill -9 while clients write and read, and checks at the
# end that every answer to the clients was correct. It uses its own cluster, in a temporary
# directory and on free ports. Some rounds hand the leadership over, stop nodes by SIGTERM, make
# backups, restore one, or change the members. A client compacts all the time, so the nodes prune.
#
#   scripts/crash_loop.sh N [--nodes K] [--seed S] [--faults one,leader,…] [--clients C] [--keep]
#                           [--retain all]
#
# Each round prints one line: what was killed when, and how it affected the clients. The checks and
# a summary follow at the end. If a check fails, the script prints the command that repeats the same
# faults, keeps the directories and ends with exit code 1. More: --help.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/lib.sh"

driver=$cairn_root/tests/recovery/crash_loop.py
# Report wrong arguments before anything is built.
if [[ " $* " == *" --help "* || " $* " == *" -h "* || ! ${1:-} =~ ^[1-9][0-9]*$ ]]; then
  exec python3 -B "$driver" "$@"
fi

cd "$cairn_root"
ensure_packages "${build_packages[@]}"
build_quietly cairn cairn-crash cairn-power-loss
CAIRN_PROGRAM=$cairn_root/build/cairn exec python3 -B "$driver" "$@"
