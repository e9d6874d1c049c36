# A cluster of three nodes behind a load balancer, with metrics, alerts and a dashboard:
#
#   for name in WARREN_PASSWORD WARREN_SECRET GRAFANA_PASSWORD; do echo "$name=$(openssl rand -hex 16)"; done >.env
#   docker compose up --detach --wait       (or: podman compose)
#
# AMQP       amqp://admin:$WARREN_PASSWORD@localhost:5672
# Streams    rabbitmq-stream://admin:$WARREN_PASSWORD@localhost:5552
# Web UI     http://localhost:15672  user admin, $WARREN_PASSWORD
# Grafana    http://localhost:3000   user admin, $GRAFANA_PASSWORD
# Prometheus http://localhost:9090
name: warren

x-node: &node
  image: ${WARREN_IMAGE:-warren}
  restart: unless-stopped
  read_only: true
  tmpfs: /tmp
  stop_grace_period: 1m
  environment:
    RABBITMQ_DEFAULT_USER: admin
    RABBITMQ_DEFAULT_PASS: ${WARREN_PASSWORD:?set WARREN_PASSWORD, here or in the file .env}
    # The secret that nodes use to authenticate each other.
    RABBITMQ_ERLANG_COOKIE: ${WARREN_SECRET:?set WARREN_SECRET, here or in the file .env}
  healthcheck:
    test: [CMD, warrenctl, check_running, --quiet]
    interval: 5s
    timeout: 5s
    retries: 30

services:
  warren-1:
    <<: *node
    hostname: warren-1
    volumes: ["data-1:/var/lib/rabbitmq", "./cluster.conf:/etc/warren/conf.d/cluster.conf:ro"]
  warren-2:
    <<: *node
    hostname: warren-2
    volumes: ["data-2:/var/lib/rabbitmq", "./cluster.conf:/etc/warren/conf.d/cluster.conf:ro"]
  warren-3:
    <<: *node
    hostname: warren-3
    volumes: ["data-3:/var/lib/rabbitmq", "./cluster.conf:/etc/warren/conf.d/cluster.conf:ro"]

  haproxy:
    image: docker.io/library/haproxy:3.0-alpine
    restart: unless-stopped
    ports: ["127.0.0.1:5672:5672", "127.0.0.1:5552:5552", "127.0.0.1:15672:15672", "127.0.0.1:8404:8404"]
    volumes: ["./haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro"]

  prometheus:
    image: docker.io/prom/prometheus:v3.5.0
    restart: unless-stopped
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../helm/warren/alerts.yaml:/etc/prometheus/alerts.yaml:ro
      - prometheus:/prometheus

  grafana:
    image: docker.io/grafana/grafana:12.1.0
    restart: unless-stopped
    ports: ["127.0.0.1:3000:3000"]
    environment: {GF_SECURITY_ADMIN_PASSWORD: "${GRAFANA_PASSWORD:?set GRAFANA_PASSWORD, here or in the file .env}"}
    volumes:
      - ./grafana/provisioning:/etc/grafana/provisioning:ro
      - ./grafana/dashboards:/var/lib/grafana/dashboards:ro

volumes: {data-1: {}, data-2: {}, data-3: {}, prometheus: {}}
