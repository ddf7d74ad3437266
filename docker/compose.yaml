# Six servers at 4+2, three etcd members and a gateway, on one machine. docs/containers.md explains this file.
#
#   docker compose up -d --wait                            builds the image, and starts the cluster
#   docker compose run --rm sherd status                   runs the command line as administrator
#   docker compose run --rm sherd user add shop --role writer
#   docker compose run --rm password shop                  prints that user's password
#   docker compose --profile monitoring up -d              adds Prometheus and Grafana
name: sherd

x-confined: &confined
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges"]
  logging:
    driver: json-file
    options: {max-size: 10m}

x-sherd: &sherd
  <<: *confined
  image: ${SHERD_IMAGE:-localhost/sherd}
  pull_policy: never # The service `setup` builds it.

x-tool: &tool
  <<: *sherd
  mem_limit: 512m
  healthcheck: {disable: true}

x-daemon: &daemon
  <<: *sherd
  restart: unless-stopped
  stop_grace_period: 30s
  # The engine passes the name of a stopped container on to the host's name server. If that is
  # unreachable, a lookup would otherwise take up to 40 s.
  dns_opt: &quick-lookups ["timeout:1", "attempts:1"]
  depends_on:
    setup: {condition: service_completed_successfully}
  healthcheck:
    test: [CMD, /usr/local/libexec/sherd/health.sh, ready]
    interval: 5s
    timeout: 5s
    start_period: 1m

x-node: &node
  <<: *daemon
  entrypoint: [/usr/local/libexec/sherd/node.sh]
  command: []
  stop_grace_period: 2m # A server saves its memory tier when it stops.
  env_file: [server.env]
  environment:
    NODE_MEMORY_MIB: ${NODE_MEMORY_MIB:-1024} # node.sh gives the server three quarters of it.
  mem_limit: ${NODE_MEMORY_MIB:-1024}m

x-etcd: &etcd
  <<: *daemon
  entrypoint: [env, -C, /etc/sherd, etcd, --config-file, etcd.yaml]
  command: []
  mem_limit: ${ETCD_MEMORY_MIB:-1024}m
  healthcheck: {disable: true} # The servers become ready only through etcd.

services:
  # Makes the keys at the first start, and exits. Only this container sees more than one key.
  setup:
    <<: *tool
    build:
      context: ..
      dockerfile: docker/Dockerfile
      args:
        BASE: ${BASE_IMAGE:-docker.io/library/debian:12-slim}
    command: [/usr/local/libexec/sherd/setup.sh, --code, "4+2"]
    network_mode: none
    volumes:
      - admin-key:/setup/keys/admin
      - gateway-key:/setup/keys/gateway
      - node-0-key:/setup/keys/node-0
      - node-1-key:/setup/keys/node-1
      - node-2-key:/setup/keys/node-2
      - node-3-key:/setup/keys/node-3
      - node-4-key:/setup/keys/node-4
      - node-5-key:/setup/keys/node-5
      - etcd-0-key:/setup/keys/etcd-0
      - etcd-1-key:/setup/keys/etcd-1
      - etcd-2-key:/setup/keys/etcd-2
      - node-0-data:/setup/data/node-0
      - node-1-data:/setup/data/node-1
      - node-2-data:/setup/data/node-2
      - node-3-data:/setup/data/node-3
      - node-4-data:/setup/data/node-4
      - node-5-data:/setup/data/node-5
      - etcd-0-data:/setup/data/etcd-0
      - etcd-1-data:/setup/data/etcd-1
      - etcd-2-data:/setup/data/etcd-2

  # etcd holds the keeper's lease and state, so that any server can be the keeper.
  etcd-0:
    <<: *etcd
    volumes: ["etcd-0-key:/etc/sherd:ro", "etcd-0-data:/var/lib/sherd"]
  etcd-1:
    <<: *etcd
    volumes: ["etcd-1-key:/etc/sherd:ro", "etcd-1-data:/var/lib/sherd"]
  etcd-2:
    <<: *etcd
    volumes: ["etcd-2-key:/etc/sherd:ro", "etcd-2-data:/var/lib/sherd"]

  node-0:
    <<: *node
    volumes: ["node-0-key:/etc/sherd:ro", "node-0-data:/var/lib/sherd"]
  node-1:
    <<: *node
    volumes: ["node-1-key:/etc/sherd:ro", "node-1-data:/var/lib/sherd"]
  node-2:
    <<: *node
    volumes: ["node-2-key:/etc/sherd:ro", "node-2-data:/var/lib/sherd"]
  node-3:
    <<: *node
    volumes: ["node-3-key:/etc/sherd:ro", "node-3-data:/var/lib/sherd"]
  node-4:
    <<: *node
    volumes: ["node-4-key:/etc/sherd:ro", "node-4-data:/var/lib/sherd"]
  node-5:
    <<: *node
    volumes: ["node-5-key:/etc/sherd:ro", "node-5-data:/var/lib/sherd"]

  # Clients must sign in, but there is no TLS, which is why the ports are published on loopback.
  gateway:
    <<: *daemon
    command: [sherd-gateway]
    env_file: [gateway.env]
    mem_limit: ${GATEWAY_MEMORY_MIB:-2048}m # Its clients' buffers alone may take 1 GiB.
    environment: {SHERD_SEARCH_DIR: /var/lib/sherd/search}
    volumes: ["gateway-key:/etc/sherd:ro", "gateway-data:/var/lib/sherd"]
    ports:
      - 127.0.0.1:${REDIS_PORT:-6379}:6379
      - 127.0.0.1:${MEMCACHED_PORT:-11211}:11211
      - 127.0.0.1:${HTTP_PORT:-8080}:8080
      - 127.0.0.1:${S3_PORT:-9000}:9000
      - 127.0.0.1:${GATEWAY_METRICS_PORT:-9899}:9899

  # These two are for `docker compose run`. New users' credentials go into the volume admin-key.
  sherd:
    <<: *tool
    profiles: [tools]
    entrypoint: [sherd]
    command: [status]
    dns_opt: *quick-lookups
    environment: {SHERD_CONF: /etc/sherd/sherd.conf}
    working_dir: /etc/sherd
    volumes: ["admin-key:/etc/sherd"]
  password:
    <<: *tool
    profiles: [tools]
    entrypoint: [/usr/local/libexec/sherd/password.sh]
    command: []
    network_mode: none
    working_dir: /etc/sherd
    volumes: ["admin-key:/etc/sherd:ro"]

  prometheus:
    <<: *confined
    profiles: [monitoring]
    image: docker.io/prom/prometheus:v3.5.0
    restart: unless-stopped
    mem_limit: 1g
    volumes: ["./monitoring/prometheus:/etc/prometheus:ro,z", "prometheus-data:/prometheus"]
    ports: ["127.0.0.1:${PROMETHEUS_PORT:-9090}:9090"]

  # The first start makes a random password for the user admin, and keeps it in the volume:
  #   docker compose exec grafana cat /var/lib/grafana/admin-password
  grafana:
    <<: *confined
    profiles: [monitoring]
    image: docker.io/grafana/grafana:12.1.1
    restart: unless-stopped
    mem_limit: 1g
    entrypoint:
      - /bin/sh
      - -ec
      - |
        file=$$GF_SECURITY_ADMIN_PASSWORD__FILE
        [ -s "$$file" ] || (umask 077 && head -c 18 /dev/urandom | base64 >"$$file")
        exec /run.sh
    environment:
      GF_SECURITY_ADMIN_PASSWORD__FILE: /var/lib/grafana/admin-password
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/sherd.json
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
    tmpfs: [/tmp]
    volumes:
      - ./monitoring/grafana/provisioning:/etc/grafana/provisioning:ro,z
      - ./monitoring/grafana/dashboards:/etc/grafana/dashboards:ro,z
      - grafana-data:/var/lib/grafana
    ports: ["127.0.0.1:${GRAFANA_PORT:-3000}:3000"]

volumes:
  admin-key:
  gateway-key:
  node-0-key:
  node-1-key:
  node-2-key:
  node-3-key:
  node-4-key:
  node-5-key:
  etcd-0-key:
  etcd-1-key:
  etcd-2-key:
  gateway-data:
  node-0-data:
  node-1-data:
  node-2-data:
  node-3-data:
  node-4-data:
  node-5-data:
  etcd-0-data:
  etcd-1-data:
  etcd-2-data:
  prometheus-data:
  grafana-data:
