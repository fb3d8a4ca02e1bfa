#!/bin/sh
# Waits with etcdctl until a deployment publishes a version.
# The bug: the watch starts from now, and so misses a put that comes right after the get.
started=$CAIRN_RUN_DIR/started
retry() { until "$@"; do sleep 0.2; done; }
look() { state=$(retry etcdctl get version -w fields); }
field() { echo "$state" | sed -n "s/^\"$1\" : //p"; }
deploy() { (sleep 0.7 && retry etcdctl put version 2) & }
# etcdctl runs the command at each event.
# shellcheck disable=SC2016
await() { timeout 4 etcdctl watch "$@" version -- sh -c 'touch "$0"; kill $PPID' "$started"; }

case $1 in
  buggy)
    look && deploy
    if [ "$(field Count)" = 0 ]; then await; else touch "$started"; fi
    wait ;;
  correct)
    look && deploy
    while [ "$(field Count)" = 0 ]; do await --rev $(($(field Revision) + 1)); look; done
    touch "$started"
    wait ;;
  check) test -e "$started" || { echo "the new version was never started"; exit 1; } ;;
esac
