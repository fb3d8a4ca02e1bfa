#!/bin/sh
# Stores an order with etcdctl, and confirms it to the customer.
# The bug: it takes an error for success.
receipt=$CAIRN_RUN_DIR/receipt
store() { etcdctl put orders/17 "2 books"; }

case $1 in
  buggy) store; echo confirmed >"$receipt" ;;
  correct) until store; do sleep 0.2; done; echo confirmed >"$receipt" ;;
  check) test -e "$receipt" && test "$(etcdctl get orders/17 --print-value-only)" = "2 books" ;;
esac
