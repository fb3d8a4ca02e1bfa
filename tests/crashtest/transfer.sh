#!/bin/sh
# Moves 10 from alice to bob with cairn's own client, and does nothing if that is done already.
# The bug: it can die between its writes.
retry() { until "$@" || [ $? = 3 ]; do sleep 0.2; done; }
transfer() {
  printf 'version("done") = 0\n\nput alice %s\nput bob %s\nput done yes\n' "$1" "$2" | cairn txn
}

case $1 in
  setup) cairn put alice 100 && cairn put bob 0 ;;
  buggy)
    [ -z "$(retry cairn get "done")" ] || exit 0
    retry cairn put alice $(($(retry cairn get alice) - 10))
    retry cairn put bob $(($(retry cairn get bob) + 10))
    retry cairn put "done" yes ;;
  correct) retry transfer $(($(retry cairn get alice) - 10)) $(($(retry cairn get bob) + 10)) ;;
  check) cairn get "" --prefix && test "$(cairn get alice) $(cairn get bob)" = "90 10" ;;
esac
