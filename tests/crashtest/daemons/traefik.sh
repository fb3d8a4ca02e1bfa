#!/bin/sh
# Traefik must follow a change of a route. The arguments are options of `cairn crashtest`.
# The bug, with --endpoints 3: Traefik's watch does not require a leader, so it stays open and quiet
# at a node that is cut off.
# The bug under freeze: Traefik never replaces a connection that has gone silent.
# shellcheck disable=SC2016  # Each run expands its own variables.
exec cairn crashtest "$@" \
  --setup 'etcdctl put traefik/http/routers/app/service ping@internal; etcdctl put traefik/http/routers/app/rule "Path(\"/old\")"' \
  --service 'traefik --global.checknewversion=false --global.sendanonymoususage=false --ping.manualrouting --entrypoints.web.address=127.0.0.1:$CAIRN_PORT_1 --providers.etcd.endpoints=$CAIRN_ETCD_HOSTS' \
  -- sh -ec 'await() { until curl -fs 127.0.0.1:$CAIRN_PORT_1/$1; do sleep 1; done; }
    await old
    until etcdctl --command-timeout 1s put traefik/http/routers/app/rule "Path(\"/new\")"; do sleep 0.2; done
    await new'
