#!/bin/sh
# Charges a customer with etcdctl, and tells the customer the outcome.
# The bug: it retries after a broken connection, but takes a timeout for "not applied".
outcome=$CAIRN_RUN_DIR/outcome
charge() { error=$(etcdctl put charges/17 charged 2>&1); }
is_timeout() { echo "$error" | grep -q 'timed out\|deadline exceeded'; }

case $1 in
  buggy)
    until charge; do
      if is_timeout; then echo declined >"$outcome" && exit; fi
      sleep 0.2
    done
    echo charged >"$outcome" ;;
  correct) until charge; do sleep 0.2; done; echo charged >"$outcome" ;;
  check)
    stored=$(etcdctl get charges/17 --print-value-only) || exit
    echo "the customer was told '$(cat "$outcome")', and the store has '$stored'"
    test "$(cat "$outcome")" = "${stored:-declined}" ;;
esac
