#!/bin/sh
# Follows a configuration with etcdctl, from the first revision on, until it has loaded one.
# The bug: a watch that ends, as it does at a node without a leader, is not renewed.
loaded=$CAIRN_RUN_DIR/loaded
# etcdctl runs the command at each event.
# shellcheck disable=SC2016
follow() { etcdctl watch --rev 1 config -- sh -c 'touch "$0"; kill $PPID' "$loaded" || true; }

case $1 in
  setup) etcdctl put config new ;;
  buggy) follow ;;
  correct) until [ -e "$loaded" ]; do follow && sleep 0.2; done ;;
  check) test -e "$loaded" || { echo "the configuration was never loaded"; exit 1; } ;;
esac
