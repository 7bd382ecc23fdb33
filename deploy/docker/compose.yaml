# Three nodes on this machine, each with a volume:
#
#   docker compose -f deploy/docker/compose.yaml up          (--wait returns when they are ready)
#
# AMQP on 127.0.0.1:5672, 5673 and 5674, streams on 5552, 5553 and 5554, user guest, password guest. BUILDER and BASE choose other images to build with, see Dockerfile.

x-node: &node
  image: quorate:latest
  pull_policy: never
  restart: unless-stopped
  # The first start makes the cluster key. Of nodes that start together, only one can create the link.
  command:
    - sh
    - -ec
    - |
      if ! [ -e "$$QUORATE_CLUSTER_KEY" ]; then
        new=$$(mktemp "$$QUORATE_CLUSTER_KEY.XXXXXX")
        quorate cluster key >"$$new"
        sync "$$new"
        ln "$$new" "$$QUORATE_CLUSTER_KEY" 2>/dev/null || true
        rm "$$new"
      fi
      exec /opt/quorate/bin/start-node

x-settings: &settings
  QUORATE_CLUSTER_NODES: 1@node-1:6671,2@node-2:6671,3@node-3:6671
  QUORATE_HEAP: ${QUORATE_HEAP:-512m}
  # The user guest can connect from outside the container: the ports below are published on loopback only.
  QUORATE_DEFAULT_PASSWORD: guest
  QUORATE_AMQP_LOOPBACK_USERS: ""
  QUORATE_ADMIN_LOOPBACK_USERS: ""
  # A new volume gets the mode of its directory in the image, and the node's user can write to this one in the image of every release.
  QUORATE_CLUSTER_KEY: /var/tmp/cluster.pem

services:
  node-1:
    <<: *node
    build:
      context: ../..
      dockerfile: deploy/docker/Dockerfile
      network: ${BUILD_NETWORK:-default}
      args:
        BUILDER: ${BUILDER:-maven:3-eclipse-temurin-25}
        BASE: ${BASE:-eclipse-temurin:25-jre}
    environment:
      <<: *settings
      QUORATE_NODE_ID: 1
      QUORATE_STREAM_ADVERTISED_ADDRESS: 127.0.0.1:5552
    ports: ["127.0.0.1:5672:5672", "127.0.0.1:5552:5672", "127.0.0.1:7671:7671", "127.0.0.1:15672:15672", "127.0.0.1:15692:15692"]
    volumes: ["node-1:/var/lib/quorate", "key:/var/tmp"]
  node-2:
    <<: *node
    depends_on: [node-1] # which builds the image
    environment:
      <<: *settings
      QUORATE_NODE_ID: 2
      QUORATE_STREAM_ADVERTISED_ADDRESS: 127.0.0.1:5553
    ports: ["127.0.0.1:5673:5672", "127.0.0.1:5553:5672", "127.0.0.1:7672:7671", "127.0.0.1:15673:15672", "127.0.0.1:15693:15692"]
    volumes: ["node-2:/var/lib/quorate", "key:/var/tmp"]
  node-3:
    <<: *node
    depends_on: [node-1]
    environment:
      <<: *settings
      QUORATE_NODE_ID: 3
      QUORATE_STREAM_ADVERTISED_ADDRESS: 127.0.0.1:5554
    ports: ["127.0.0.1:5674:5672", "127.0.0.1:5554:5672", "127.0.0.1:7673:7671", "127.0.0.1:15674:15672", "127.0.0.1:15694:15692"]
    volumes: ["node-3:/var/lib/quorate", "key:/var/tmp"]

volumes:
  key:
  node-1:
  node-2:
  node-3:
