#!/bin/sh
# Books a seat with cairn's own client, right after another customer. A cheap local read comes first.
# The bug: that read is all that protects the seat.
retry() { until "$@" || [ $? = 3 ]; do sleep 0.2; done; }
is_free() { [ -z "$(retry cairn get seat --stale --node 1)" ]; }

case $1 in
  setup) cairn put seat first ;;
  buggy) if is_free; then retry cairn put seat second; fi ;;
  correct) if is_free; then retry cairn put seat second --if-absent; fi ;;
  check) owner=$(cairn get seat) && echo "the seat belongs to $owner" && test "$owner" = first ;;
esac
