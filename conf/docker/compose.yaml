# Three nodes on one host, with TLS and authentication. See docs/operate/install.md#docker.
#
#   docker compose -f conf/docker/compose.yaml up --wait
name: ringkv

x-container: &container
  image: ${RINGKV_IMAGE:-ringkv:local}
  read_only: true
  tmpfs: ["/tmp:exec,mode=1777"] # native libraries are loaded from there
  cap_drop: [ALL]

x-node: &node
  <<: *container
  command: [node, "--peers=n1,n2,n3", --initial-shards=3]
  environment: [RINGKV_TLS_MODE] # set only while an open cluster moves to TLS
  depends_on:
    init: {condition: service_completed_successfully}
  restart: unless-stopped
  stop_grace_period: 60s
  mem_limit: 2g
  healthcheck:
    # The probe needs no user, and openssl starts no JVM within the node's memory limit.
    test: [CMD, bash, -c, 'printf "GET /readyz HTTP/1.0\r\n\r\n" | openssl s_client -quiet -connect 127.0.0.1:7403 2>&1 | grep "^HTTP/1.. 200 "']
    interval: 5s
    timeout: 5s
    start_period: 5m

services:
  # Creates the cluster key, ca.crt and admin.pem. It keeps a key that exists.
  init:
    <<: *container
    command: [init, --dir=/var/lib/ringkv/keys]
    network_mode: none
    volumes: ["keys:/var/lib/ringkv/keys"]
  n1:
    <<: *node
    hostname: n1
    volumes: ["n1:/var/lib/ringkv", "keys:/var/lib/ringkv/keys:ro"]
    ports: ["127.0.0.1:7400:7400", "127.0.0.1:7403:7403"]
  n2:
    <<: *node
    hostname: n2
    volumes: ["n2:/var/lib/ringkv", "keys:/var/lib/ringkv/keys:ro"]
    ports: ["127.0.0.1:7410:7400", "127.0.0.1:7413:7403"]
  n3:
    <<: *node
    hostname: n3
    volumes: ["n3:/var/lib/ringkv", "keys:/var/lib/ringkv/keys:ro"]
    ports: ["127.0.0.1:7420:7400", "127.0.0.1:7423:7403"]

volumes: {keys: {}, n1: {}, n2: {}, n3: {}}
