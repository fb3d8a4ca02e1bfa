#!/usr/bin/env bash
# Builds cairn and makes Debian packages for the system that this runs on: build/cairn_*.deb with the
# program, and build/cairn-dev_*.deb with the client library. They replace those of an earlier run.
#
#   scripts/package.sh --static [ARCH]...
#
# builds the static binaries build/cairn-VERSION-linux-ARCH instead, by default for x86_64 and aarch64.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/lib.sh"
# shellcheck source-path=SCRIPTDIR source=lib/static_lib.sh
source "$cairn_root/scripts/lib/static_lib.sh"

export CAIRN_TOOLCHAIN=system # A package must not depend on the private toolchain.
cd "$cairn_root"
if [[ ${1:-} == --static ]]; then
  shift
  (($# > 0)) || set -- x86_64 aarch64
  build_static "$@"
  exit
elif (($# > 0)); then
  echo "usage: scripts/package.sh [--static [x86_64 | aarch64]]; leaves the packages in build/" >&2
  exit 2
fi
command -v dpkg >/dev/null ||
  fail "this system has no dpkg. Run scripts/build.sh and \`cmake --install build\` instead."

ensure_packages "${build_packages[@]}" "${packaging_packages[@]}"
scripts/build.sh
rm -f build/cairn_*.deb build/cairn-dev_*.deb
umask 022 # The folders in the packages get their modes from it.
cpack --config build/CPackConfig.cmake -B build >build/package.log 2>&1 || {
  cat build/package.log >&2
  fail "CPack could not make the packages; what it said is above."
}
rm -rf build/_CPack_Packages
echo "The packages are:"
printf '  %s\n' "$cairn_root"/build/cairn_*.deb "$cairn_root"/build/cairn-dev_*.deb
echo "Install the program with: sudo apt install $cairn_root/build/cairn_*.deb"
