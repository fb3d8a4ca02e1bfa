#!/bin/sh
# After a switchover, Patroni must have one primary and a replica that streams from it. The arguments
# are options of `cairn crashtest`. Run this as a user other than root, with Patroni and PostgreSQL on
# the path, and with PGTEMPLATE naming a directory from `initdb --username postgres`.
# The last pause lets the demotion finish: a SIGTERM before its end can hang Patroni.
# shellcheck disable=SC2016  # Each run expands its own variables.
cd "$(dirname "$0")" || exit
exec cairn crashtest "$@" \
  --setup 'cp -a "$PGTEMPLATE" "$CAIRN_RUN_DIR/pg1"; etcdctl put /service/demo/config "{ \"ttl\": 20, \"loop_wait\": 2, \"retry_timeout\": 5, \"postgresql\": { \"use_pg_rewind\": true } }"' \
  --service './patroni_member.sh pg1 $CAIRN_PORT_1 $CAIRN_PORT_3' --service './patroni_member.sh pg2 $CAIRN_PORT_2 $CAIRN_PORT_4' \
  --check '{ curl -fs 127.0.0.1:$CAIRN_PORT_1/leader || curl -fs 127.0.0.1:$CAIRN_PORT_2/leader; } | grep "pg[12][^}]*streaming"' \
  -- sh -ec 'streams() { curl -fs 127.0.0.1:$1/leader | grep -q "pg[12][^}]*streaming"; }
    until curl -fs 127.0.0.1:$CAIRN_PORT_2/replica && streams $CAIRN_PORT_1; do sleep 1; done; cairn crashtest --begin
    until streams $CAIRN_PORT_2; do curl -s 127.0.0.1:$CAIRN_PORT_1/switchover -d "{ \"leader\": \"pg1\", \"candidate\": \"pg2\" }" || true; sleep 1; done
    until curl -fs 127.0.0.1:$CAIRN_PORT_1/replica || streams $CAIRN_PORT_1; do sleep 1; done; sleep 3'
