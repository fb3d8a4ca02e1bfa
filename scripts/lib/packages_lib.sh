# Finds out which packages the system has, and provides Debian packages without installing a service.
# lib.sh sources this file.

# shellcheck shell=bash

tools_directory=${cairn_root:?}/build/tools
[[ :$PATH: == *":$tools_directory/bin:"* ]] || export PATH=$tools_directory/bin:$PATH

# Installing one of these packages would add a server or enable a unit, so it is unpacked into
# build/tools/PACKAGE instead. The values are the binaries that appear in build/tools/bin.
declare -A binaries_of=([prometheus]=promtool [etcd-server]="etcd etcdutl" [man-db]="man lexgrog"
  [systemd]=systemd-analyze [patroni]="patroni patronictl" [buildah]=buildah [postgresql]=""
  [zookeeper]="")
# These dependencies are unpacked into the same folder as the package that needs them.
bundled_dependencies='^(libsystemd-shared|postgresql(-client)?-[0-9]+|libgpgme.*|'
bundled_dependencies+='netavark|golang-github-containers-common)$'
# These dependencies serve only the setup of a service, or a feature that no test uses.
unused_dependencies='^(adduser|debconf|init-system-helpers|ucf|systemd.*|locales|ssl-cert|default-jre|'
unused_dependencies+='postgresql.*-common|libjs-.*|fonts-.*|golang-.*|gnupg|gpg)$'
# Like the keys of binaries_of, these packages must not be installed as dependencies either.
other_services='^(dbus|systemd-sysv|postgresql-common|containernetworking-plugins|netavark|gpg-agent)$'

# How to see on a system without apt that a package is there: a header, or a program.
declare -A sign_of=([g++]=c++ [cmake]=cmake [ninja-build]=ninja
  [pkg-config]=pkg-config [python3]=python3 [librocksdb-dev]=rocksdb/db.h [libzmq3-dev]=zmq.h
  [cppzmq-dev]=zmq.hpp [libsodium-dev]=sodium.h [libprotobuf-dev]=google/protobuf/message.h
  [protobuf-compiler]=protoc [libssl-dev]=openssl/evp.h [libgtest-dev]=gtest/gtest.h
  [libcli11-dev]=CLI/CLI.hpp [libtomlplusplus-dev]=toml++/toml.h [libspdlog-dev]=spdlog/spdlog.h
  [libfmt-dev]=fmt/format.h [nlohmann-json3-dev]=nlohmann/json.hpp [libedit-dev]=histedit.h
  [libnghttp2-dev]=nghttp2/nghttp2.h [libxxhash-dev]=xxhash.h [libcrypt-dev]=crypt.h
  [libboost-dev]=boost/beast.hpp
  [curl]=curl [clang]=clang++ [libclang-rt-dev]=clang++ [clang-format-19]=clang-format-19
  [clang-tidy-22]=clang-tidy-22 [flake8]=flake8 [shellcheck]=shellcheck [eslint]=eslint [mypy]=mypy
  [git]=git [make]=make [patch]=patch [procps]=ps [xz-utils]=xz [openssl]=openssl [strace]=strace
  [tmux]=tmux [lld]=ld.lld [llvm]=llvm-symbolizer [etcd-client]=etcdctl [python3-pytest]=pytest
  [promtool]=promtool [prometheus]=promtool [systemd]=systemd-analyze [zsh]=zsh [man-db]=man
  [golang-go]=go [iproute2]=ip [nodejs]=node [libfaketime]=faketime [python3-cryptography]=cryptography.py)

# Prints the named packages that are not installed, on one line.
missing_packages() {
  local package state missing=()
  # Usually all are installed, which one query shows much faster.
  if state=$(dpkg-query -W -f '${db:Status-Abbrev}\n' "$@" 2>/dev/null) && ! grep -qv '^.i' <<<"$state"; then
    return 0
  fi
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
  # Many machines have sudo, but do not allow this user to run it.
  if sudo -n true 2>/dev/null; then
    echo "sudo -n"
  elif [[ -t 0 ]] && sudo -v; then
    echo "sudo"
  else
    return 1
  fi
}

has_apt() { command -v dpkg-query >/dev/null && command -v apt-get >/dev/null; }

has_package_lists() { [[ -n $(apt-get indextargets 2>/dev/null) ]]; }

apt_has_build_packages() {
  apt-get satisfy --simulate --no-install-recommends "${build_packages[@]:?}" \
    'g++ (>= 4:12), cmake (>= 3.25), librocksdb-dev (>= 7.8)' &>/dev/null
}

# Whether this user can install the build's packages with apt, in versions that suffice. If apt can't
# get its lists, the answer is yes, so that the installation reports the missing network.
apt_can_install() {
  has_apt || return
  has_package_lists || update_package_lists
  if has_package_lists && ! apt_has_build_packages; then
    # The lists may be incomplete or outdated. Without a terminal, sudo asks for no password.
    update_package_lists </dev/null
    apt_has_build_packages || return
  fi
  root_command >/dev/null
}

# Whether the compiler's preprocessor finds the condition true.
compiler_confirms() {
  printf '#if !(%s)\n#error\n#endif\n' "$1" | "${CXX:-c++}" -E -x c++ - &>/dev/null
}

# Whether the header, Python module or program is there. The compiler and CMake must also be new enough.
has_sign() {
  local prefix prefixes
  case $1 in
    c++) compiler_confirms '__GNUC__ >= 12 || __clang_major__ >= 14' ;;
    cmake) printf 'cmake version 3.25\n%s\n' "$(cmake --version 2>/dev/null | head -n 1)" | sort -CV ;;
    *.py) python3 -c "import ${1%.py}" &>/dev/null ;;
    *.h | *.hpp)
      IFS=: read -ra prefixes <<<"${CMAKE_PREFIX_PATH:-}"
      for prefix in "${prefixes[@]}"; do
        [[ ! -f $prefix/include/$1 ]] || return 0
      done
      compiler_confirms "__has_include(<$1>)"
      ;;
    *) command -v "$1" >/dev/null ;;
  esac
}

# Prints those of the named packages whose header or program is not found, on one line. The build
# works without ccache and mimalloc.
undetected_packages() {
  local package undetected=()
  for package in "$@"; do
    if [[ -z ${sign_of[$package]:-} ]]; then
      [[ $package == @(ccache|libmimalloc-dev) || -z $(missing_packages "$package") ]]
    else
      has_sign "${sign_of[$package]}"
    fi || undetected+=("$package")
  done
  echo "${undetected[*]}"
}

# Describes what the system lacks to build cairn. Prints nothing if it has everything.
missing_build_requirements() {
  undetected_packages "${build_packages[@]}" |
    sed 's/ /, /g; s/g++/& 12 or newer/; s/cmake/& 3.25 or newer/; s/.$/& (as Debian names them)/'
}

# For packages that can't be installed. This is no error: tests skip what lacks its tool, and CMake may
# find a library where the compiler alone does not.
name_missing_packages() {
  local missing
  missing=$(undetected_packages "$@")
  [[ -z $missing ]] || echo "Continuing without these packages (as Debian names them): $missing" >&2
}

# Updates apt's package lists, at most once in a script. A failure is not an error, because only one
# of many sources may have failed.
update_package_lists() {
  local as_root
  [[ -z ${package_lists_updated:-} ]] || return 0
  package_lists_updated=yes
  as_root=$(root_command) || return 0
  $as_root env DEBIAN_FRONTEND=noninteractive apt-get update -qq </dev/null >/dev/null || true
}

# Prints all packages that apt would add in order to install the named ones.
planned_packages() {
  apt-get install --simulate --no-install-recommends "$@" 2>/dev/null |
    awk '$1 == "Inst" && $3 !~ /^\[/ { print $2 }'
}

# Installs the named packages, unless their dependencies include a service. With $optional set, it
# leaves out those that can't be had.
install_packages() {
  local package as_root output by_hand missing available packages=()
  if ! apt_can_install; then
    missing=$(undetected_packages "$@")
    [[ -z $missing || -n ${optional:-} ]] ||
      fail "packages are missing, and installing them needs root and a system as new as Debian 12." \
        "Run as root: apt-get update && apt-get install --no-install-recommends $missing"
    name_missing_packages "$@"
    return 0
  fi
  update_package_lists
  if [[ -n ${optional:-} ]] && has_package_lists; then
    available=$(apt-cache show "$@" 2>/dev/null || true) # Each call of apt can take seconds.
    for package in "$@"; do
      if grep -qxF "Package: $package" <<<"$available"; then
        packages+=("$package")
      else
        name_missing_packages "$package"
      fi
    done
  else
    packages=("$@")
  fi
  ((${#packages[@]} > 0)) || return 0
  # Chromium depends on a session bus. apt's default brings systemd, while dbus-x11 has no unit.
  [[ $(planned_packages "${packages[@]}") != *dbus-user-session* ]] || packages+=(dbus-x11)
  by_hand="apt-get update && apt-get install --no-install-recommends ${packages[*]}"
  as_root=$(root_command) ||
    fail "packages are missing and only root can install them. Run as root: $by_hand"
  for package in $(planned_packages "${packages[@]}"); do
    [[ -z ${binaries_of[$package]+yes} && ! $package =~ $other_services ]] ||
      fail "the missing packages depend on $package, and this script installs no service." \
        "To install it yourself, run as root: $by_hand"
  done
  echo "Installing Debian packages: ${packages[*]}"
  if ! output=$($as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-remove \
    --no-install-recommends "${packages[@]}" </dev/null 2>&1); then
    case $output in
      *"dpkg --configure -a"*)
        fail "an earlier installation was interrupted. Run \`dpkg --configure -a\` as root, and run this again." ;;
      *"enough free space"* | *"No space left"*)
        fail "the disk is too full for these packages. Free some space in /usr and /var, and run this again." ;;
    esac
    tail -n 15 <<<"$output" >&2
    fail "the packages above could not be installed (is there a network?). Run as root: $by_hand"
  fi
}

# extract_package PACKAGE FOLDER: downloads the package and its bundled dependencies, and extracts
# them into the folder. Appends the dependencies that must be installed to FOLDER/dependencies.
extract_package() {
  local package=$1 folder=$2 dependency dependencies
  (cd "$folder" && apt-get download -qq "$package") || return
  dpkg-deb --extract "$folder/$package"_*.deb "$folder" || return
  # shellcheck disable=SC2016  # dpkg-deb expands the fields.
  dependencies=$(dpkg-deb --show --showformat '${Pre-Depends},${Depends}' "$folder/$package"_*.deb)
  rm "$folder/$package"_*.deb
  # Takes the first of several alternatives, without its version and architecture.
  for dependency in $(tr , '\n' <<<"$dependencies" | sed 's/^ //; s/[ :].*//'); do
    [[ $dependency != container-network-stack ]] || dependency=netavark # A virtual package.
    if [[ $dependency =~ $bundled_dependencies ]]; then
      extract_package "$dependency" "$folder" || return
    elif [[ ! $dependency =~ $unused_dependencies ]]; then
      echo "$dependency" >>"$folder/dependencies" || return
    fi
  done
}

# Creates build/tools/PACKAGE. The folder gets that name only when it is complete.
unpack_package() {
  local partial=$tools_directory/$1.partial
  rm -rf "$partial" && mkdir "$partial" && touch "$partial/dependencies" &&
    extract_package "$1" "$partial" && mv -T "$partial" "$tools_directory/$1"
}

# launcher_text PACKAGE BINARY: prints a script that runs the unpacked binary. The script finds the
# package relative to itself, so the folder can be moved or copied.
# shellcheck disable=SC2016  # The launcher expands the variables.
launcher_text() {
  local options=
  echo '#!/bin/sh'
  echo 'root=${0%/*}/../'"$1"
  case $1 in
    man-db) echo 'export LD_LIBRARY_PATH="$root/usr/lib/man-db"' ;;
    patroni) echo 'export PYTHONPATH="$root/usr/lib/python3/dist-packages"' ;;
    buildah) echo 'export CONTAINERS_HELPER_BINARY_DIR="$root/usr/lib/podman"' ;;
    systemd)
      echo 'for folder in "$root"/usr/lib/*/systemd; do export LD_LIBRARY_PATH="$folder"; done'
      ;;
  esac
  [[ $2 != man ]] || options=' --config-file "$root/etc/manpath.config"'
  echo "exec \"\$root/usr/bin/$2\"$options \"\$@\""
}

# For each RUN step, buildah executes a copy of itself with a new environment. That copy finds the
# bundled libgpgme only through an absolute rpath.
set_buildah_rpath() {
  local binary=$tools_directory/buildah/usr/bin/buildah folders=("$tools_directory"/buildah/usr/lib/*-linux-*)
  ensure_debian_packages patchelf
  [[ $(patchelf --print-rpath "$binary") == "${folders[0]}" ]] ||
    patchelf --set-rpath "${folders[0]}" "$binary" ||
    fail "can't patch buildah. Delete $tools_directory/buildah, and run this again."
}

# Unpacks the package and writes its launchers, as far as that has not been done.
provide_unpacked() {
  local package=$1 output binary launcher text as_root
  if [[ ! -d $tools_directory/$package ]]; then
    echo "Unpacking the Debian package $package into build/tools"
    # The download needs no root, unless the package lists are empty or out of date.
    if ! unpack_package "$package" &>/dev/null; then
      update_package_lists
      if ! output=$(unpack_package "$package" 2>&1); then
        tail -n 15 <<<"$output" >&2
        fail "$package could not be downloaded and unpacked. Check the network, run" \
          "\`apt-get update\` as root, and try again."
      fi
    fi
  fi
  [[ $package != buildah ]] || set_buildah_rpath
  # Debian 13's systemd-analyze fails without this directory, which only root can create.
  if [[ $package == systemd && ! -d /run/systemd ]] && as_root=$(root_command); then
    $as_root mkdir -p /run/systemd
  fi
  for binary in ${binaries_of[$package]}; do
    [[ -e $tools_directory/$package/usr/bin/$binary ]] || continue # Debian 12 has no etcdutl.
    launcher=$tools_directory/bin/$binary
    text=$(launcher_text "$package" "$binary")
    if [[ ! -x $launcher || $(<"$launcher") != "$text" ]]; then
      { echo "$text" >"$launcher" && chmod +x "$launcher"; } || fail "can't write $launcher."
    fi
  done
}

# Provides those of the named Debian packages that are missing: unpacks the ones in binaries_of, and
# installs the others. Prints nothing if none is missing.
ensure_debian_packages() {
  local package needed=()
  for package in $(missing_packages "$@"); do
    if [[ -n ${binaries_of[$package]+yes} ]]; then
      mkdir -p "$tools_directory/bin" || fail "can't create $tools_directory."
      # The lock keeps two scripts from unpacking into the same folder.
      {
        flock 9
        provide_unpacked "$package"
      } 9<"$tools_directory"
      mapfile -t -O "${#needed[@]}" needed < <(sort -u "$tools_directory/$package/dependencies")
    else
      needed+=("$package")
    fi
  done
  read -ra needed <<<"$(missing_packages "${needed[@]}")"
  ((${#needed[@]} == 0)) || install_packages "${needed[@]}"
}
