# Builds the static binaries of `scripts/package.sh --static`. Source this file after lib.sh.
#
# Headers come from the installed packages, as in any build. The archives of each architecture are
# downloaded into build/static/ARCH/sysroot, with package lists of their own. That leaves the
# system's apt sources and dpkg architectures alone.

# shellcheck shell=bash

static_directory=${cairn_root:?}/build/static
# The keys are what `uname -m` prints.
declare -A debian_architecture=([x86_64]=amd64 [aarch64]=arm64)
archive_packages=(libbsd-dev libbz2-dev libc6-dev libedit-dev liblz4-dev libmd-dev libncurses-dev
  libnghttp2-dev libprotobuf-dev librocksdb-dev libsnappy-dev libsodium-dev libssl-dev
  libcrypt-dev libxxhash-dev libzstd-dev zlib1g-dev)
# Debian has no archive of mimalloc, and its archive of libzmq needs Kerberos, which has none.
# glibc's source is only passed on.
source_packages=(glibc mimalloc zeromq3)
# The other packages whose code is part of the binary.
notice_packages=(cppzmq-dev libboost1.74-dev libcli11-dev libfmt-dev libmimalloc-dev libspdlog-dev
  libstdc++-12-dev libtomlplusplus-dev libzmq3-dev nlohmann-json3-dev)

# static_step TITLE COMMAND...: prints the title, and the end of the command's output if it fails.
static_step() {
  local log=$static_directory/step.log code advice="Fix the error above"
  echo "$1"
  # In a condition, bash would ignore `set -e` within the command.
  set +e
  (
    set -e
    "${@:2}"
  ) &>"$log" </dev/null
  code=$?
  set -e
  ((code != 0)) || return 0
  printf '%s\n' "$(tail -n 15 "$log")" >&2
  if grep -q 'Failed to fetch' "$log"; then advice="Check the network"; fi
  if is_disk_full "$static_directory"; then advice="The disk is full. Free 1 GB"; fi
  fail_build "the step \"$1\" failed. $advice, and run this again."
}

private_apt() { LC_ALL=C apt-get -q -c "$static_directory/apt/apt.conf" "$@"; }

# Prints the mirror and the suite of each of the system's sources for Debian 12.
debian_sources() {
  # shellcheck disable=SC2016  # apt expands the fields.
  apt-get indextargets --format '$(REPO_URI) $(CODENAME)' 'Origin: Debian' 'Component: main' |
    awk '$2 ~ /^bookworm/' | sort -u
}

update_private_lists() {
  local apt=$static_directory/apt type
  local options='arch=amd64,arm64 signed-by=/usr/share/keyrings/debian-archive-keyring.gpg'
  [[ -n $(debian_sources) ]] || update_package_lists
  [[ -n $(debian_sources) ]] || fail "apt knows no mirror of Debian 12. Run \`apt-get update\` as root."
  mkdir -p "$apt/lists/partial"
  for type in deb deb-src; do
    debian_sources | sed "s|.*|$type [$options] & main|"
  done >"$apt/sources.list"
  cat >"$apt/apt.conf" <<END
#clear APT::Update;
APT::Architectures { "amd64"; "arm64"; };
Acquire::Languages "none";
Dir::Cache "$apt";
Dir::Cache::pkgcache "pkgcache.bin";
Dir::Etc::SourceList "$apt/sources.list";
Dir::Etc::SourceParts "/dev/null";
Dir::State::Lists "$apt/lists";
Dir::State::status "/dev/null";
END
  private_apt update --error-on=any
}

# fetch_packages ARCH [OPTION]...: downloads the archives and the sources into the current directory.
fetch_packages() {
  local packages=("${archive_packages[@]}" libgtest-dev)
  private_apt download "${@:2}" "${packages[@]/%/:${debian_architecture[$1]}}" &&
    private_apt source --download-only --only-source "${@:2}" "${source_packages[@]}"
}

unpack_sysroot() {
  local package
  rm -rf "${static_directory:?}/$1"
  mkdir -p "$static_directory/$1/sources"
  cd "$static_directory/$1/sources" || return
  fetch_packages "$1"
  for package in *.deb; do
    dpkg-deb --extract "$package" ../sysroot
    rm "$package"
  done
}

# configure_for ARCH OPTION...: runs CMake with the compilers for the architecture.
configure_for() {
  local options=(-DCMAKE_C_COMPILER=cc -DCMAKE_CXX_COMPILER=c++)
  [[ $1 == "$(uname -m)" ]] || options=(-DCMAKE_SYSTEM_NAME=Linux "-DCMAKE_SYSTEM_PROCESSOR=$1"
    "-DCMAKE_C_COMPILER=$1-linux-gnu-gcc" "-DCMAKE_CXX_COMPILER=$1-linux-gnu-g++")
  cmake -G Ninja -DCMAKE_BUILD_TYPE=Release -DCMAKE_{C,CXX}_COMPILER_LAUNCHER=ccache \
    "${options[@]}" "${@:2}"
}

build_source_packages() {
  cd "$static_directory/$1" || return
  dpkg-source --extract --no-copy sources/mimalloc_*.dsc mimalloc
  configure_for "$1" -S mimalloc -B mimalloc/build
  cmake --build mimalloc/build --target mimalloc-obj
  cp mimalloc/build/CMakeFiles/mimalloc-obj.dir/src/static.c.o "sysroot/usr/lib/$1-linux-gnu/mimalloc.o"

  # libzmq detects the ZMQ_HAVE features by running test programs, which a cross build can't do.
  dpkg-source --extract --no-copy sources/zeromq3_*.dsc libzmq
  configure_for "$1" -S libzmq -B libzmq/build -DCMAKE_UNITY_BUILD=ON \
    -DCMAKE_UNITY_BUILD_BATCH_SIZE=32 \
    '-DCMAKE_CXX_FLAGS_RELEASE=-O2 -fstack-protector-strong -D_FORTIFY_SOURCE=2' \
    -D{BUILD_SHARED,BUILD_TESTS,ENABLE_DRAFTS,ENABLE_WS,WITH_DOCS,WITH_LIBBSD,WITH_NORM,WITH_OPENPGM}=OFF \
    -D{ENABLE_CURVE,WITH_LIBSODIUM}=ON \
    -DZMQ_HAVE_{{EVENTFD,O,SOCK}_CLOEXEC,SO_KEEPALIVE,TCP_KEEP{CNT,IDLE,INTVL},PTHREAD_SETNAME_2}=ON
  grep -qx '#define ZMQ_USE_LIBSODIUM' libzmq/build/platform.hpp ||
    fail "libzmq has not found libsodium, and would use its own slow cryptography."
  cmake --build libzmq/build --target libzmq-static
  cp libzmq/build/lib/libzmq.a "sysroot/usr/lib/$1-linux-gnu"
}

# Downloads and builds the libraries, unless the last run did so with the same versions and options.
provide_libraries() {
  local stamp=$static_directory/$1/libraries.stamp wanted
  wanted=$(fetch_packages "$1" -qq --print-uris && declare -f build_source_packages configure_for) ||
    fail "the Debian mirror lacks a package for $1; see above. Use a complete mirror."
  [[ ! -f $stamp || $(<"$stamp") != "$wanted" ]] || return 0
  static_step "Downloading the libraries for $1" unpack_sysroot "$1"
  static_step "Compiling mimalloc and libzmq for $1" build_source_packages "$1"
  echo "$wanted" >"$stamp"
}

print_notices() {
  local package notices=()
  for package in "${archive_packages[@]}" "${notice_packages[@]}"; do
    notices+=("/usr/share/doc/$package/copyright")
  done
  echo "cairn contains code of these Debian packages. The licences that they refer to come last."
  echo
  tail -n +1 "${notices[@]}" /usr/share/common-licenses/{Apache-2.0,BSD,GPL-[23],LGPL-{2.1,3}}
}

# pack_static ARCH NAME: writes build/NAME and the files that accompany it.
pack_static() {
  local name=$2 inputs
  cd "$static_directory/$1" || return
  rm -rf packed
  mkdir packed
  cp cairn "packed/$name"
  print_notices >"packed/$name-notices.txt"

  # glibc's licence, the LGPL, requires that a recipient can link cairn with a modified glibc.
  cat >link.sh <<END
#!/bin/sh
# Links cairn with the g++ of Debian 12. To use another glibc, replace its files in sysroot/.
cd "\$(dirname "\$0")" || exit
$(ninja -t commands -s cairn)
END
  chmod +x link.sh
  mapfile -t inputs < <(grep -oE '(CMakeFiles/|libcairn_)[^ ]+' link.sh | sed 's|/\./|/|')
  find link.sh sources "${inputs[@]}" "sysroot/usr/lib/$1-linux-gnu" ! -type d ! -name '*.so' |
    tar -czf "packed/$name-relink.tar.gz" --transform "s|^|$name-relink/|S" --files-from -

  cd packed || return
  sha256sum "$name"{,-notices.txt,-relink.tar.gz} >"$name.sha256"
  rm -f "$cairn_root"/build/cairn-*-linux-"$1"*
  mv ./* "$cairn_root/build"
}

# build_static ARCH...: builds and packs the binary of each architecture.
build_static() {
  local arch directory version architectures=() compilers=() files=()
  for arch in "$@"; do
    case $arch in
      x86_64 | x86-64 | amd64) arch=x86_64 ;;
      aarch64 | arm64) arch=aarch64 ;;
      *) fail "there is no static build for '$arch'. Choose x86_64 or aarch64." ;;
    esac
    architectures+=("$arch")
    [[ $arch == "$(uname -m)" ]] || compilers+=("g++-${arch/_/-}-linux-gnu")
  done
  grep -qs '^12\.' /etc/debian_version ||
    fail "--static needs Debian 12. Run it in a container or a chroot of that release."
  ensure_packages "${build_packages[@]:?}" "${archive_packages[@]}" dpkg-dev "${compilers[@]}"
  mkdir -p "$static_directory" || fail_build "can't create $static_directory. Build in a clone that you own."
  exec 8<"$static_directory"
  flock --nonblock 8 || fail "another static build is running in this clone. Wait until it has finished."
  static_step "Reading Debian's package lists" update_private_lists
  for arch in "${architectures[@]}"; do
    directory=$static_directory/$arch
    provide_libraries "$arch"
    static_step "Configuring cairn for $arch" configure_for "$arch" -S "$cairn_root" -B "$directory" \
      -DCAIRN_STATIC=ON "-DCAIRN_MEMORY_MB=$(memory_megabytes /)" \
      "-DCMAKE_COMPILE_WARNING_AS_ERROR=${CAIRN_WERROR:-OFF}"
    echo "Compiling cairn for $arch. The linker's warnings about glibc's shared libraries are harmless."
    cmake --build "$directory" --target cairn || fail_build "cairn does not compile for $arch; see above."
    version=$(sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "$directory/CMakeCache.txt")
    files+=("cairn-$version-linux-$arch")
    static_step "Packing ${files[-1]}" pack_static "$arch" "${files[-1]}"
  done
  echo "These binaries are in $cairn_root/build, with checksums, notices and tarballs for relinking:"
  printf '  %s\n' "${files[@]}"
}
