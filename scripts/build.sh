#!/usr/bin/env bash
# Builds cairn: installs missing Debian packages or a private toolchain (docs/use/install.md), compiles
# a release into build/, and leaves the program at build/cairn, with the client library beside it.
# A second run builds only what has changed.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/lib.sh"

# Estimates the duration of a full build by timing a small compilation on several cores at once, which
# reflects the machine's speed and load. The build takes as long as `probes` such compilations, and
# its largest units keep it from using more than six cores well.
estimate_minutes() {
  local probes=115 cores i start
  start=$(date +%s%6N)
  cores=$((CMAKE_BUILD_PARALLEL_LEVEL < 6 ? CMAKE_BUILD_PARALLEL_LEVEL : 6))
  for ((i = 0; i < cores; i++)); do
    CCACHE_DISABLE=1 "${CXX:-c++}" -std=c++20 -O2 -include regex -x c++ -S -o - - \
      <<<'std::regex probe("a");' &>/dev/null &
  done
  wait
  echo $((($(date +%s%6N) - start) * probes / cores / 60000000 + 1))
}

if (($# > 0)); then
  echo "usage: scripts/build.sh (no arguments); leaves the program at build/cairn" >&2
  exit 2
fi

ensure_packages "${build_packages[@]}"
cd "$cairn_root"
configure release build
if [[ ! -x build/cairn ]]; then
  echo "Compiling cairn. With an empty compiler cache, this machine needs about $(estimate_minutes) min."
fi
cmake --build --preset release --target cairn cairn_library ||
  fail_build "cairn does not compile; the compiler's words are above."
echo "The program is $cairn_root/build/cairn"
