# Functions that the scripts share. Source this file, don't run it. Packages: see ensure_packages.

# shellcheck shell=bash disable=SC2034

cairn_root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)

# Needed to build cairn.
build_packages=(g++ cmake ninja-build ccache pkg-config python3 librocksdb-dev libzmq3-dev
  cppzmq-dev libsodium-dev libprotobuf-dev protobuf-compiler libssl-dev libgtest-dev libcli11-dev
  libtomlplusplus-dev libspdlog-dev libfmt-dev nlohmann-json3-dev libedit-dev libmimalloc-dev
  libnghttp2-dev libxxhash-dev libboost-dev)
# Also needed to make its Debian packages.
packaging_packages=(dpkg-dev file git)
# Debian 12 has promtool only in the package of the Prometheus server.
promtool_package=promtool
if grep -qs '^12\.' /etc/debian_version; then promtool_package=prometheus; fi
# Also needed by the unit tests and the process tests.
test_packages=(git make patch procps xz-utils openssl strace tmux etcd-client curl python3-pytest
  "$promtool_package" systemd zsh man-db libfaketime python3-cryptography nodejs)
# Needed by the linters. clang-format and clang-tidy are named with their version, the same on
# Debian 12 and 13, because each version reports different things.
lint_packages=(clang-format-19 flake8 shellcheck eslint mypy clang-tidy-22 git)
# Also needed by sanitize.sh. clang++ compiles the sanitizers' builds in half of the time that g++ takes.
sanitizer_packages=(clang libclang-rt-dev llvm)

# How to see on a system without apt that a package is there: a header, or a program.
declare -A sign_of=([g++]=c++ [cmake]=cmake [ninja-build]=ninja [ccache]=ccache
  [pkg-config]=pkg-config [python3]=python3 [librocksdb-dev]=rocksdb/db.h [libzmq3-dev]=zmq.h
  [cppzmq-dev]=zmq.hpp [libsodium-dev]=sodium.h [libprotobuf-dev]=google/protobuf/message.h
  [protobuf-compiler]=protoc [libssl-dev]=openssl/evp.h [libgtest-dev]=gtest/gtest.h
  [libcli11-dev]=CLI/CLI.hpp [libtomlplusplus-dev]=toml++/toml.h [libspdlog-dev]=spdlog/spdlog.h
  [libfmt-dev]=fmt/format.h [nlohmann-json3-dev]=nlohmann/json.hpp [libedit-dev]=histedit.h
  [libmimalloc-dev]=mimalloc.h [libnghttp2-dev]=nghttp2/nghttp2.h [libxxhash-dev]=xxhash.h
  [libboost-dev]=boost/beast.hpp
  [curl]=curl [clang]=clang++ [libclang-rt-dev]=clang++ [clang-format-19]=clang-format-19
  [clang-tidy-22]=clang-tidy-22 [flake8]=flake8 [shellcheck]=shellcheck [eslint]=eslint [mypy]=mypy
  [git]=git [make]=make [patch]=patch [procps]=ps [xz-utils]=xz [openssl]=openssl [strace]=strace
  [tmux]=tmux [llvm]=llvm-symbolizer [etcd-client]=etcdctl [python3-pytest]=pytest
  [promtool]=promtool [prometheus]=promtool [systemd]=systemd-analyze [zsh]=zsh [man-db]=man
  [nodejs]=node)

# The units that Debian enables and starts when it installs a package.
declare -A unit_of=([etcd-server]=etcd.service [prometheus]=prometheus.service [man-db]=man-db.timer)

# Lets checkouts in different folders share compiled files.
export CCACHE_BASEDIR=$cairn_root CCACHE_NOHASHDIR=1

# Prints one sentence on standard error and exits.
fail() {
  printf '%s: %s\n' "$(basename "$0")" "$*" >&2
  exit 1
}

# Prints the named packages that are not installed, on one line.
missing_packages() {
  local package state missing=()
  for package in "$@"; do
    state=$(dpkg-query -W -f '${db:Status-Abbrev}' "$package" 2>/dev/null || true)
    [[ $state == ?i* ]] || missing+=("$package")
  done
  echo "${missing[*]}"
}

# Prints the prefix that runs a command as root: nothing or sudo. Fails if there is none.
root_command() {
  if [[ $(id -u) == 0 ]]; then
    return 0
  fi
  command -v sudo >/dev/null || return 1
  if [[ -t 0 ]]; then
    echo "sudo"
  elif sudo -n true 2>/dev/null; then
    echo "sudo -n"
  else
    return 1
  fi
}

# Whether the header or the program is there.
has_sign() {
  if [[ $1 == *.h || $1 == *.hpp ]]; then
    [[ -f /usr/include/$1 ]] || printf '#if !__has_include(<%s>)\n#error\n#endif\n' "$1" |
      "${CXX:-c++}" -E -x c++ - &>/dev/null
  else
    command -v "$1" >/dev/null
  fi
}

# For a system without apt: says which of the named packages are missing. That is no error, because
# CMake may find a library where the compiler alone does not.
name_missing_packages() {
  local package sign missing=() unknown=()
  for package in "$@"; do
    sign=${sign_of[$package]:-}
    if [[ -z $sign ]]; then
      unknown+=("$package")
    elif ! has_sign "$sign"; then
      missing+=("$sign (in Debian: $package)")
    fi
  done
  if ((${#missing[@]} > 0)); then
    echo "These are missing, and this system has no apt; install them by its own means:"
    printf '  %s\n' "${missing[@]}"
  fi
  ((${#unknown[@]} == 0)) || echo "Needed, and not checked without apt: ${unknown[*]}"
}

# mask_units AS_ROOT PACKAGE...: keeps the units of packages that are about to be installed from
# starting, now or at a boot. Tests and benchmarks start the servers that they need themselves.
mask_units() {
  local as_root=$1 package unit
  for package in "${@:2}"; do
    unit=${unit_of[$package]:-}
    [[ -n $unit && ! -e /etc/systemd/system/$unit ]] || continue
    $as_root mkdir -p /etc/systemd/system
    $as_root ln -s /dev/null "/etc/systemd/system/$unit"
    echo "Masked $unit, so that its package does not start it. To use it: systemctl unmask $unit"
  done
}

# disable_init_scripts AS_ROOT PACKAGE...: does the same for SysV init, after the installation.
disable_init_scripts() {
  local as_root=$1 package service
  for package in "${@:2}"; do
    service=${unit_of[$package]:-}
    service=${service%.*}
    [[ -n $service && -x /etc/init.d/$service ]] || continue
    $as_root invoke-rc.d "$service" stop || true
    $as_root update-rc.d "$service" disable || true
  done
}

# Installs those of the named Debian packages that are missing. Prints nothing if none is.
ensure_packages() {
  if ! command -v dpkg-query >/dev/null || ! command -v apt-get >/dev/null; then
    name_missing_packages "$@" >&2
    return 0
  fi
  local missing by_hand as_root log
  missing=$(missing_packages "$@")
  [[ -n $missing ]] || return 0
  by_hand="apt-get update && apt-get install --no-install-recommends $missing"
  as_root=$(root_command) ||
    fail "packages are missing and only root can install them. Run as root: $by_hand"
  echo "Installing Debian packages: $missing"
  # shellcheck disable=SC2086  # A list of words.
  mask_units "$as_root" $missing
  log=$(mktemp)
  # Try to install even if the update fails, because only one of many sources may have failed.
  # shellcheck disable=SC2086  # Both are lists of words.
  if ! {
    $as_root env DEBIAN_FRONTEND=noninteractive apt-get update -qq || true
    $as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
      $missing
  } </dev/null >"$log" 2>&1; then
    tail -n 15 "$log" >&2
    rm -f "$log"
    fail "the packages above could not be installed (is there a network?)." \
      "Run as root: $by_hand"
  fi
  # shellcheck disable=SC2086  # A list of words.
  disable_init_scripts "$as_root" $missing &>/dev/null
  rm -f "$log"
}

# configure PRESET DIRECTORY [OPTION]...: creates the build directory; silent unless it fails. Ninja
# reruns CMake itself when a CMakeLists.txt changes. Warnings are errors only with CAIRN_WERROR=ON,
# which only CI sets: a newer compiler must not stop a user's build.
configure() {
  local preset=$1 directory=$2 werror=CMAKE_COMPILE_WARNING_AS_ERROR:BOOL=${CAIRN_WERROR:-OFF}
  shift 2
  if [[ -f $directory/build.ninja && $directory/build.ninja -nt CMakePresets.json ]] &&
    grep -qxF "$werror" "$directory/CMakeCache.txt" &&
    grep -qxF "CMAKE_HOME_DIRECTORY:INTERNAL=$cairn_root" "$directory/CMakeCache.txt"; then
    return 0
  fi
  mkdir -p "$directory"
  if ! cmake --preset "$preset" "-D$werror" "$@" >"$directory/configure.log" 2>&1; then
    cat "$directory/configure.log" >&2
    fail "cmake could not configure $cairn_root/$directory; what it said is above." \
      "If the directory comes from another place or machine, delete it and run this again."
  fi
}

# build_quietly TARGET...: builds the targets in build/; leaves no output unless it fails. Requires:
# the current directory is $cairn_root.
build_quietly() {
  configure release build
  if [[ -t 2 ]]; then printf 'Building …' >&2; fi
  cmake --build --preset release --target "$@" --parallel "$(nproc)" >build/quiet.log 2>&1 || {
    tail -n 30 build/quiet.log >&2
    fail "$* can't be built; the last words of the compiler are above, all of them in" \
      "$cairn_root/build/quiet.log"
  }
  if [[ -t 2 ]]; then printf '\r\033[K' >&2; fi
}
