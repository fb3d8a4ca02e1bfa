#!/bin/sh
# A new Moleculer node must discover the service of a running node. The arguments are options of
# `cairn crashtest`. Install moleculer and etcd3 with npm first.
# The bug in 0.14.13: a node whose lease has expired never registers again.
# shellcheck disable=SC2016  # Each run expands its own variables.
cd "$(dirname "$0")" || exit
exec cairn crashtest "$@" --service 'node moleculer.cjs serve' --check 'node moleculer.cjs discover' \
  -- sh -c 'until [ -e "$CAIRN_RUN_DIR/started" ]; do sleep 0.2; done; sleep 2'
