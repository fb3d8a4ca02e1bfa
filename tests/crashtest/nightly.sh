#!/bin/sh
# Does a job under a lock with a lease.
# The bug: the lease is so long that after a crash the next start waits for 15 minutes.
retry() { until "$@"; do sleep 0.2; done; }
take() {
  lease=$(etcdctl lease grant "$1" | cut -d' ' -f2) && [ -n "$lease" ] &&
    printf 'version("lock") = "0"\n\nput lock me --lease=%s\n\n\n' "$lease" | etcdctl txn |
    grep -q SUCCESS
}
work() { retry take "$1"; retry etcdctl put job finished; retry etcdctl del lock; }

case $1 in
  buggy) work 900 ;;
  correct) work 4 ;;
  check) test "$(etcdctl get job --print-value-only)" = finished ;;
esac
