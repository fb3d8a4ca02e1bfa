#!/bin/sh
# Two customers book the same seat with cairn's own client. A cheap local read turns the second away.
# The bug: that read is all that protects the seat.
tickets=$CAIRN_RUN_DIR/tickets
retry() { until "$@" || [ $? = 3 ]; do sleep 0.2; done; }

case $1 in
  buggy | correct)
    : >"$tickets"
    for customer in first second; do
      owner=$(retry cairn get seat --stale --node 1)
      if [ -z "$owner" ] && [ "$1" = buggy ]; then
        retry cairn put seat $customer && owner=$customer
      elif [ -z "$owner" ]; then
        retry cairn put seat $customer --if-absent && owner=$(retry cairn get seat)
      fi
      [ "$owner" != $customer ] || echo $customer >>"$tickets"
    done ;;
  check) cat "$tickets" && test "$(cat "$tickets")" = first ;;
esac
