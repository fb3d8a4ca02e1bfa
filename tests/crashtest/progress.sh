#!/bin/sh
# Reports the progress of a job under one key.
# The bug: it does not retry the last report.
report() { curl -qsf "$CAIRN_HTTP_URL/put?key=job" -d "$1"; }
retry() { until "$@"; do sleep 0.2; done; }

case $1 in
  buggy) retry report queued; retry report running; report finished || true ;;
  correct) retry report queued; retry report running; retry report finished ;;
  check) test "$(cairn get job)" = finished ;;
esac
