#!/bin/sh
# Creates a user with etcdctl, logs that, and reads the user back to show a profile.
# The bug: it trusts a serializable read, which can miss the user even after a later write.
profile=$CAIRN_RUN_DIR/profile
retry() { until "$@"; do sleep 0.2; done; }
show() { retry etcdctl get users/ann --consistency "$1" --print-value-only >"$profile"; }
sign_up() { retry etcdctl put users/ann active && retry etcdctl put audit/1 'ann was created'; }

case $1 in
  buggy) sign_up && show s ;;
  correct) sign_up && show s && if [ ! -s "$profile" ]; then show l; fi ;;
  check) echo "the profile shows '$(cat "$profile")'" && test "$(cat "$profile")" = active ;;
esac
