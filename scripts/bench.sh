#!/usr/bin/env bash
# Measures how fast cairn is on this machine: clusters of three and five nodes, puts and
# linearizable gets, 1 to 256 clients. Prints a table and writes the results to build/bench.
#
#   scripts/bench.sh              only cairn, about five minutes
#   scripts/bench.sh --peers      also etcd and ZooKeeper from Debian, in turns, with ratios;
#                                 failover, recovery and a long chain too
#   scripts/bench.sh --etcd PATH  the same beside this etcd program, without ZooKeeper
#   scripts/bench.sh --peers --only failover --results FILE     one part again, into an old file
#   scripts/bench.sh --etcd PATH --only disk --duration 3600    disk, memory and p99 over an hour
#   scripts/bench.sh --only members                             writes while all nodes are replaced
#   scripts/bench.sh --etcd PATH --only kubernetes              updates, a watch, lists, compactions
#   scripts/bench.sh --etcd PATH --only loads                   many loads, with a ratio for each
#   scripts/bench.sh --only loads --loads resume --runs 1       one load, once, only cairn
#   scripts/bench.sh --only large                               one node with 16 GB
#   scripts/bench.sh --report FILE                              table and plot, without measuring
#   scripts/bench.sh --help       all options
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/lib.sh"

generators=tests/bench/peers
out=build/bench

# The load generators use the client libraries of etcd and ZooKeeper.
build_generators() {
  local log=$out/generators.log
  mkdir -p "$out"
  echo "Building the load generators" >&2
  (cd "$generators/etcd_load" &&
    export GO111MODULE=off GOPATH=/usr/share/gocode GOFLAGS='' GOCACHE=$cairn_root/$out/gocache &&
    go test values.go values_test.go && go build -o "$cairn_root/$out/etcd-load" .) >"$log" 2>&1 ||
    { cat "$log" >&2; fail "etcd-load can't be built; the compiler's words are above"; }
  if [[ -n $peers && -n $(find "$generators/zookeeper_load" -newer "$out/zookeeper-load" 2>&1) ]]; then
    g++ -std=c++20 -O2 -Wall -Wextra -Werror -DTHREADED -Isrc "$generators"/zookeeper_load/*.cc \
      -o "$out/zookeeper-load" -lzookeeper_mt -lpthread >"$log" 2>&1 ||
      { cat "$log" >&2; fail "zookeeper-load can't be built; the compiler's words are above"; }
  fi
}

cd "$cairn_root"
export PYTHONDONTWRITEBYTECODE=1
# Avoid /tmp, which is in memory on many machines.
export TMPDIR=${TMPDIR:-/var/tmp}
prepare=yes
peers=
etcd=
plots=
etcd_client=
for word in "$@"; do
  case $word in
    -h | --help | --report | --report=*) prepare= ;;
    --peers) peers=yes ;;
    --etcd | --etcd=*) etcd=yes ;;
    *disk*) plots=yes ;;
  esac
  [[ ! $word =~ kubernetes|large|loads ]] || etcd_client=yes
done
if [[ -n $prepare ]]; then
  if [[ -z ${CAIRN_PROGRAM:-} ]]; then
    ensure_packages "${build_packages[@]}"
    build_quietly cairn cairn-library-load
  fi
  [[ -z $peers$etcd$plots ]] || ensure_packages python3-matplotlib
  if [[ -n $peers$etcd$etcd_client ]]; then
    peer_packages=(etcd-client golang-go golang-etcd-server-dev)
    [[ -n $etcd || -z $peers ]] || peer_packages+=(etcd-server)
    [[ -z $peers ]] || peer_packages+=(zookeeper default-jre-headless libzookeeper-mt-dev)
    ensure_packages "${peer_packages[@]}"
    build_generators
  fi
fi
# Not the first python3 of PATH, which may not see Debian's matplotlib.
exec /usr/bin/python3 "$generators/bench.py" "$@"
