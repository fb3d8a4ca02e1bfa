# Measures the memory and the disk space that a build may use. lib.sh sources this file.

# shellcheck shell=bash

# memory_megabytes ROOT: prints the machine's memory, or the lowest limit of this process's cgroup and
# its ancestors if that is less. ROOT is the directory with proc and sys.
memory_megabytes() {
  local bytes controllers group mount file limit
  read -r _ bytes _ <"$1/proc/meminfo" # The first line is MemTotal, in KiB.
  bytes=$((bytes * 1024))
  while IFS=: read -r _ controllers group; do
    case ,$controllers, in
      ,,) mount=$1/sys/fs/cgroup ;;
      *,memory,*) mount=$1/sys/fs/cgroup/memory ;;
      *) continue ;;
    esac
    group+=/
    while [[ $group == */* ]]; do
      group=${group%/*}
      for file in "$mount$group"/memory.{max,high,limit_in_bytes}; do
        if [[ -r $file ]] && read -r limit <"$file" && [[ $limit =~ ^[0-9]{1,18}$ ]]; then
          bytes=$((limit < bytes ? limit : bytes))
        fi
      done
    done
  done < <(cat "$1/proc/self/cgroup" 2>/dev/null)
  echo $((bytes >> 20))
}

# compiler_count MEGABYTES: prints how many compilers may run at once. Each takes a core and up to 1.5 GB.
compiler_count() {
  local count=$(($1 < 1500 ? 1 : $1 / 1500)) cores
  cores=$(nproc)
  echo $((count < cores ? count : cores))
}

free_megabytes() { df -m --output=avail "$1" | tail -n 1; }

# A tool that fails deletes its partial output, so a full disk has some free space afterwards.
is_disk_full() { (($(free_megabytes "$1") < 100)); }

fail_if_disk_full() {
  local directory
  for directory in "${cairn_root:?}" "${TMPDIR:-/tmp}"; do
    ! is_disk_full "$directory" ||
      fail "the disk of $directory is full. Free some space and run this again; the build continues."
  done
}

# Exits with the message, unless a full disk explains the failure of the build.
fail_build() {
  fail_if_disk_full
  fail "$@"
}
