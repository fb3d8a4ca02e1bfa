#!/bin/sh
# Raises a version in two steps with etcdctl, and repeats a step after a timeout.
# The bug: the puts have no condition, so one that timed out can overwrite a later one.
retry() { until (export ETCDCTL_COMMAND_TIMEOUT=1s && "$@"); do sleep 0.2; done; }
put_if() { printf '%s\n\nput version %s\n\n\n' "$1" "$2" | etcdctl txn; }

case $1 in
  buggy) retry etcdctl put version 1 && retry etcdctl put version 2 ;;
  correct) retry put_if 'version("version") = "0"' 1 && retry put_if 'value("version") = "1"' 2 ;;
  check)
    version=$(etcdctl get version --print-value-only) && echo "the version is $version" &&
      test "$version" = 2 ;;
esac
