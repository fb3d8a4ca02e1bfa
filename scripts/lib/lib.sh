# Functions that the scripts share. Source this file, don't run it.

# shellcheck shell=bash disable=SC2034

cairn_root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
# shellcheck source-path=SCRIPTDIR source=packages_lib.sh
source "$cairn_root/scripts/lib/packages_lib.sh"
# shellcheck source-path=SCRIPTDIR source=resources_lib.sh
source "$cairn_root/scripts/lib/resources_lib.sh"
# shellcheck source-path=SCRIPTDIR source=toolchain_lib.sh
source "$cairn_root/scripts/lib/toolchain_lib.sh"

# Needed to build cairn.
build_packages=(g++ cmake ninja-build ccache pkg-config python3 librocksdb-dev libzmq3-dev
  cppzmq-dev libsodium-dev libprotobuf-dev protobuf-compiler libssl-dev libgtest-dev libcli11-dev
  libtomlplusplus-dev libspdlog-dev libfmt-dev nlohmann-json3-dev libedit-dev libmimalloc-dev
  libnghttp2-dev libxxhash-dev libcrypt-dev libboost-dev)
# Also needed to make its Debian packages.
packaging_packages=(dpkg-dev file git)
# Debian 12 has promtool only in the package of the Prometheus server.
promtool_package=promtool
if grep -qs '^12\.' /etc/debian_version; then promtool_package=prometheus; fi
# Also needed by the unit tests and the process tests.
test_packages=(git make patch procps xz-utils openssl strace tmux etcd-client curl python3-pytest
  "$promtool_package" systemd zsh man-db libfaketime python3-cryptography nodejs iproute2)
# Needed by the linters. clang-format and clang-tidy are named with their version, the same on
# Debian 12 and 13, because each version reports different things.
lint_packages=(clang-format-19 flake8 shellcheck eslint mypy clang-tidy-22 git golang-go
  golang-etcd-server-dev)
# Also needed by sanitize.sh. clang++ compiles the sanitizers' builds in half of the time that g++ takes.
sanitizer_packages=(clang libclang-rt-dev llvm)

# Lets checkouts in different folders share compiled files.
export CCACHE_BASEDIR=$cairn_root CCACHE_NOHASHDIR=1
# Every `cmake --build` runs this many compilers.
export CMAKE_BUILD_PARALLEL_LEVEL=${CMAKE_BUILD_PARALLEL_LEVEL:-$(compiler_count "$(memory_megabytes /)")}

# Prints one sentence on standard error and exits.
fail() {
  printf '%s: %s\n' "$(basename "$0")" "$*" >&2
  exit 1
}

system_can_build() {
  [[ -z $(missing_packages "${build_packages[@]}") ]] || apt_can_install ||
    [[ -z $(missing_build_requirements) ]]
}

# Chooses between the system's compiler and libraries and the private toolchain, unless CAIRN_TOOLCHAIN
# names one. A clone that was built with the private toolchain keeps it. Sets $toolchain to the private
# toolchain's directory, or to nothing.
choose_toolchain() {
  if [[ -z ${CAIRN_TOOLCHAIN:-} ]]; then
    if [[ ! -d $cairn_root/build/toolchain ]] && system_can_build; then
      CAIRN_TOOLCHAIN=system
      echo "Using the system's compiler and libraries." >&2
    else
      CAIRN_TOOLCHAIN=private
      echo "Using a private toolchain in $cache_directory." >&2
    fi
  fi
  export CAIRN_TOOLCHAIN
  case $CAIRN_TOOLCHAIN in
    system) toolchain= ;;
    private) activate_private_toolchain ;;
    *) fail "CAIRN_TOOLCHAIN is '$CAIRN_TOOLCHAIN'. Set it to system or private, or unset it." ;;
  esac
}

# Provides the packages, which have Debian's names, from the chosen toolchain.
ensure_packages() {
  choose_toolchain
  if [[ -n $toolchain ]]; then
    ensure_private_toolchain
    name_missing_packages "$@"
  elif has_apt; then
    ensure_debian_packages "$@"
  else
    name_missing_packages "$@"
  fi
}

# Like ensure_packages, but continues without a package that needs root or that the distribution lacks.
ensure_optional_packages() { optional=yes ensure_packages "$@"; }

# configure PRESET DIRECTORY [OPTION]...: creates the build directory; silent unless it fails. Ninja
# reruns CMake itself when a CMakeLists.txt changes. Warnings are errors only with CAIRN_WERROR=ON,
# which only CI sets: a newer compiler must not stop a user's build.
configure() {
  local preset=$1 directory=$2 werror=CMAKE_COMPILE_WARNING_AS_ERROR:BOOL=${CAIRN_WERROR:-OFF}
  local options
  shift 2
  choose_toolchain
  # The link DIRECTORY/toolchain records the private toolchain. CMake's cache is valid for only one.
  [[ $(readlink "$directory/toolchain") == "$toolchain" ]] || rm -f "$directory"/{build.ninja,toolchain}
  if [[ -f $directory/build.ninja && $directory/build.ninja -nt CMakePresets.json ]] &&
    grep -qxF "$werror" "$directory/CMakeCache.txt" &&
    grep -qxF "CMAKE_HOME_DIRECTORY:INTERNAL=$cairn_root" "$directory/CMakeCache.txt"; then
    return 0
  fi
  mkdir -p "$directory" || fail_build "can't create $cairn_root/$directory. Build in a clone that you own."
  options=("-D$werror" "-DCAIRN_MEMORY_MB=$(memory_megabytes /)")
  [[ -f $directory/build.ninja ]] || options+=(--fresh)
  if [[ -n $toolchain ]]; then
    ln -sfn "$toolchain" "$directory/toolchain"
    options+=(-DCMAKE_DISABLE_FIND_PACKAGE_mimalloc=ON) # CMake could find only the system's.
  fi
  if ! cmake --preset "$preset" "${options[@]}" "$@" >"$directory/configure.log" 2>&1; then
    cat "$directory/configure.log" >&2
    fail_build "cmake could not configure $cairn_root/$directory; what it said is above." \
      "If the directory comes from another place or machine, delete it and run this again."
  fi
}

# build_quietly TARGET...: builds the targets in build/; leaves no output unless it fails. Requires:
# the current directory is $cairn_root.
build_quietly() {
  configure release build
  if [[ -t 2 ]]; then printf 'Building …' >&2; fi
  cmake --build --preset release --target "$@" >build/quiet.log 2>&1 || {
    tail -n 30 build/quiet.log >&2
    fail_build "$* can't be built; the last words of the compiler are above, all of them in" \
      "$cairn_root/build/quiet.log"
  }
  if [[ -t 2 ]]; then printf '\r\033[K' >&2; fi
}
