# Installs the private toolchain: the packages of toolchain.txt, from conda-forge, in the user's cache.
# lib.sh sources this file.

# shellcheck shell=bash

cache_directory=${XDG_CACHE_HOME:-~/.cache}
cache_directory=$(realpath -m "$cache_directory/cairn")
download_directory=$cache_directory/downloads

toolchain_packages() {
  sed "s/ *# only $(uname -m)\$//; /#/d; /^\$/d" "${cairn_root:?}/scripts/toolchain.txt"
}

# Sets $toolchain and points the environment at it. Each list of packages has its own directory,
# because other clones and installed binaries may still load the libraries of an older list.
activate_private_toolchain() {
  toolchain=$cache_directory/toolchain-$(toolchain_packages | sha256sum | cut -c 1-8)
  [[ $PATH == "$toolchain/bin:"* ]] || PATH=$toolchain/bin:$PATH
  export CXX=$toolchain/bin/c++ CMAKE_PREFIX_PATH=$toolchain
  # An active conda environment or module must not mix its libraries in.
  unset CONDA_PREFIX PREFIX PKG_CONFIG_PATH CPATH CPLUS_INCLUDE_PATH LIBRARY_PATH CXXFLAGS LDFLAGS
}

# Prints the path of micromamba, mamba or conda. Their shell setup may set only a variable, not PATH.
find_conda_manager() {
  local name
  for name in micromamba mamba "${MAMBA_EXE:-}" conda "${CONDA_EXE:-}"; do
    if type -P "$name"; then return 0; fi
  done
  return 1
}

# Keeps only the downloaded archives, whose checksums the package manager verifies.
remove_partial_toolchain() {
  rm -rf "$toolchain"
  [[ ! -d $download_directory ]] ||
    find "$download_directory" \( ! -type d -o -empty \) ! -name '*.conda' ! -name '*.tar.bz2' -delete
}

# The manager gets its own home, since micromamba always writes to ~/.conda. The user's settings for
# mirrors and proxies still apply.
run_conda_manager() {
  local name packages
  mapfile -t packages < <(toolchain_packages)
  mkdir -p "$download_directory" || return
  for name in .condarc .mambarc .config .netrc; do
    [[ ! -e ~/$name ]] || ln -s ~/"$name" "$download_directory" || return
  done
  HOME=$download_directory CONDA_PKGS_DIRS=$download_directory/packages \
    "$1" create --yes --prefix "$toolchain" --override-channels --channel conda-forge "${packages[@]}"
}

# Prints the size of the installation every 15 seconds, until standard input ends.
show_toolchain_progress() {
  while read -rt 15 || (($? > 128)); do
    echo "  $(du -cms "$download_directory" "$toolchain" 2>/dev/null | tail -n 1 | cut -f 1) MB so far"
  done
}

# install_private_toolchain MANAGER. Requires: the lock of the cache.
install_private_toolchain() {
  local log=$cache_directory/install.log cause needed_megabytes=2800
  local no_space="the toolchain needs $needed_megabytes MB in $cache_directory while it is installed."
  no_space+=" Free some space, or set XDG_CACHE_HOME to a directory on another disk"
  remove_partial_toolchain
  (($(free_megabytes "$cache_directory") >= needed_megabytes)) || fail "$no_space, and run this again."
  echo "Installing a compiler and libraries from conda-forge with ${1##*/}: 400 MB to download, 2 GB on disk."
  echo "To remove them: rm -rf $cache_directory"
  trap 'fail "the installation was interrupted. Run this again to continue it."' INT
  # Descriptor 3 keeps the pipe open while the manager runs.
  if run_conda_manager "$1" 3>&1 </dev/null &>"$log" | show_toolchain_progress &&
    sync -f "$toolchain" && touch "$toolchain/complete"; then
    trap - INT
    rm -rf "$download_directory"
    return 0
  fi
  # On a full disk, micromamba may report a missing package instead.
  if is_disk_full "$cache_directory" || grep -qsiE 'no space left|quota exceeded' "$log"; then
    cause="the disk or your quota is full, and $no_space"
  elif grep -qsiE 'download error|HTTP ?error|connection' "$log"; then
    cause="conda-forge can't be reached. Check the network and your proxy settings"
  else
    tail -n 10 "$log"
    cause="${1##*/} could not install the toolchain. Fix the error above"
  fi
  remove_partial_toolchain
  fail "$cause, and run this again. The log is $log"
}

# Installs $toolchain unless it is complete.
ensure_private_toolchain() {
  local manager missing
  [[ ! -e $toolchain/complete ]] || return 0
  if ! manager=$(find_conda_manager); then
    missing=$(missing_build_requirements)
    fail "${missing:+this system lacks $missing.$'\n'}To build with a private toolchain, which needs no root," \
      "install micromamba (https://mamba.readthedocs.io), put it on PATH, and run this again."
  fi
  [[ $toolchain != *[[:space:]:\;,%]* ]] ||
    fail "conda-forge's compiler does not work in '$cache_directory'." \
      "Set XDG_CACHE_HOME to a path without spaces or any of : ; , % and run this again."
  { mkdir -p "$cache_directory" && touch "$cache_directory/lock"; } ||
    fail "can't write to $cache_directory. Set XDG_CACHE_HOME to another directory, and run this again."
  {
    flock -n 9 || { echo "Waiting for another installation of the toolchain." && flock 9; }
    [[ -e $toolchain/complete ]] || install_private_toolchain "$manager"
  } 9>"$cache_directory/lock" >&2
}
