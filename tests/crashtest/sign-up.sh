#!/bin/sh
# Creates a user with etcdctl, logs that, and reads the user back to show a profile.
# The bug: the read is serializable, so it can miss the user, although that is not the last write.
profile=$CAIRN_RUN_DIR/profile
retry() { until "$@"; do sleep 0.2; done; }
sign_up() {
  retry etcdctl put users/ann active
  retry etcdctl put audit/1 'ann was created'
  retry etcdctl get users/ann --consistency "$1" --print-value-only >"$profile"
}

case $1 in
  buggy) sign_up s ;;
  correct) sign_up l ;;
  check) echo "the profile shows '$(cat "$profile")'" && test "$(cat "$profile")" = active ;;
esac
