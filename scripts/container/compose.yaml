# Three nodes with keys. Each has a volume with its own key and data, and no port is published.
# Other services reach etcd's API at node1:2379 to node3:2379, with a password and without TLS.
# See docs/use/install.md.
#
#   docker compose up -d --wait
#   docker compose run --rm cairn put color green
#
# Do not add a top-level `name`: it would rename the volumes, and an existing cluster would start empty.
services:
  # Creates the cluster file and the keys at the first start, and copies them to the nodes at every start.
  # An existing cluster file gets the etcd port only with OPEN_ETCD_PORT=yes.
  setup:
    image: cairn
    pull_policy: never
    entrypoint: [sh, -ec]
    command:
      - |
        if [ ! -e cluster.toml ]; then
          cairn init --hosts node1,node2,node3 >/dev/null
          OPEN_ETCD_PORT=yes
        fi
        if [ "$$OPEN_ETCD_PORT" = yes ]; then
          sed -i -e '/^insecure *=/d' -e '/^\[cluster\]/a insecure = true' \
            -e 's/^# \(etcd_port = [0-9]*\).*/\1/' cluster.toml
        fi
        for node in node1 node2 node3; do
          install -m 644 cluster.toml "/setup/$$node/cluster.toml"
          install -D -m 600 "keys/$$node.key" "/setup/$$node/keys/$$node.key"
        done
    volumes: ["admin:/data", "node1:/setup/node1", "node2:/setup/node2", "node3:/setup/node3"]

  node1: &node
    image: cairn
    pull_policy: never
    command: [server, "1", --listen, 0.0.0.0]
    volumes: ["node1:/data"]
    expose: ["2379"]
    # A node is healthy if the cluster has a leader and the node has caught up with it.
    healthcheck: &health
      test: [CMD, cairn, wait, --caught-up, "1", --key, keys/node1.key, --timeout, "4"]
      interval: 5s
      timeout: 10s
      start_period: 60s
    restart: unless-stopped
    depends_on:
      setup: {condition: service_completed_successfully}
  node2:
    <<: *node
    command: [server, "2", --listen, 0.0.0.0]
    volumes: ["node2:/data"]
    healthcheck:
      <<: *health
      test: [CMD, cairn, wait, --caught-up, "2", --key, keys/node2.key, --timeout, "4"]
  node3:
    <<: *node
    command: [server, "3", --listen, 0.0.0.0]
    volumes: ["node3:/data"]
    healthcheck:
      <<: *health
      test: [CMD, cairn, wait, --caught-up, "3", --key, keys/node3.key, --timeout, "4"]

  # The command line, with the admin's key. `docker compose up` does not start it.
  cairn:
    image: cairn
    pull_policy: never
    profiles: [tools]
    volumes: ["admin:/data"]

volumes:
  admin:
  node1:
  node2:
  node3:
