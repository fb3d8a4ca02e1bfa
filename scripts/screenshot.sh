#!/usr/bin/env bash
# Makes data/page.png, the picture in the README: the page of a running cluster after a crash.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/lib.sh"

cd "$cairn_root"
ensure_packages "${build_packages[@]}" chromium chromium-driver optipng
build_quietly cairn
CAIRN_PROGRAM=$cairn_root/build/cairn python3 -B tests/acceptance/page.py --readme data/page.png
optipng -quiet data/page.png
