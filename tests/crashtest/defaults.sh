#!/bin/sh
# Stores a default limit with etcdctl at each start, unless an operator has set one.
# The bug: it takes an error for "no value".
read_limit() { etcdctl get limit --print-value-only; }
store_default() { until etcdctl put limit 10; do sleep 0.2; done; }

case $1 in
  setup) etcdctl put limit 500 ;;
  buggy) [ -n "$(read_limit)" ] || store_default ;;
  correct)
    until limit=$(read_limit); do sleep 0.2; done
    [ -n "$limit" ] || store_default ;;
  check) limit=$(read_limit) && echo "the limit is $limit" && test "$limit" = 500 ;;
esac
