# Three nodes with keys. Each has a volume with its own key and data, and no port is published.
# See docs/use/container.md.
#
#   docker compose up -d
#   docker compose run --rm cairn put color green
services:
  # Creates the cluster file and the keys at the first start, and copies them to the nodes at every start.
  setup:
    image: cairn
    pull_policy: never
    entrypoint: [sh, -ec]
    command:
      - |
        test -e cluster.toml || cairn init --hosts node1,node2,node3 >/dev/null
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
    restart: unless-stopped
    depends_on:
      setup: {condition: service_completed_successfully}
  node2:
    <<: *node
    command: [server, "2", --listen, 0.0.0.0]
    volumes: ["node2:/data"]
  node3:
    <<: *node
    command: [server, "3", --listen, 0.0.0.0]
    volumes: ["node3:/data"]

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
