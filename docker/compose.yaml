# Three nodes: docker compose -f docker/compose.yaml up -d
# then         docker compose -f docker/compose.yaml exec flotilla-1 flotilla topic create orders
# Connections are encrypted, and clients need a token. Commands in the containers run as administrator. To add a user:
#              docker compose -f docker/compose.yaml exec flotilla-1 flotilla user create billing --publish 'orders*'
# Kafka clients connect to localhost:19092, or to flotilla-1:9092 from other containers.
# Stop with "down". "down -v" also deletes the events and the cluster's CA. docs/operating/docker.md explains each step.
# To also start Prometheus (port 9090) and Grafana (port 3000), add --profile monitoring
x-node: &node
  image: ${FLOTILLA_IMAGE:-flotilla/flotilla:latest}
  restart: unless-stopped
  stop_grace_period: 60s
  read_only: true
  # The command line loads native libraries from /tmp.
  tmpfs: ["/tmp:exec,size=128m"]
  mem_limit: 1g
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-environment: &environment
  FLOTILLA_CLUSTER_NODES: 1@flotilla-1:9095:9097,2@flotilla-2:9095:9097,3@flotilla-3:9095:9097
  FLOTILLA_SECURITY_CLUSTER_FILE: /etc/flotilla-secret/cluster.pem
  FLOTILLA_KAFKA_PORT: 9092
  FLOTILLA_KAFKA_EXTERNAL_PORT: 9093
  # Must be the address at which each node's port 9093 is published.
  FLOTILLA_KAFKA_EXTERNAL_ADVERTISED: "localhost:{19091+id}"

services:
  # Runs once. Creates the cluster file (cluster.pem), and the token that Prometheus uses to scrape metrics.
  secret:
    <<: *node
    restart: "no"
    environment: {FLOTILLA_SECURITY_CLUSTER_FILE: /etc/flotilla-secret/cluster.pem}
    entrypoint: [bash, -ec]
    command:
      - flotilla certs init --once --file $$FLOTILLA_SECURITY_CLUSTER_FILE;
        flotilla certs metrics-token > /etc/flotilla-metrics/token
    volumes: ["secret:/etc/flotilla-secret", "metrics:/etc/flotilla-metrics"]
  flotilla-1:
    <<: *node
    hostname: flotilla-1
    environment: {<<: *environment, FLOTILLA_NODE_ID: 1}
    depends_on: {secret: {condition: service_completed_successfully}}
    volumes: ["flotilla-1:/var/lib/flotilla", "secret:/etc/flotilla-secret:ro"]
    ports: ["127.0.0.1:9095:9095", "127.0.0.1:9096:9096", "127.0.0.1:9098:9098", "127.0.0.1:19092:9093"]
  flotilla-2:
    <<: *node
    hostname: flotilla-2
    environment: {<<: *environment, FLOTILLA_NODE_ID: 2}
    depends_on: {secret: {condition: service_completed_successfully}}
    volumes: ["flotilla-2:/var/lib/flotilla", "secret:/etc/flotilla-secret:ro"]
    ports: ["127.0.0.1:9195:9095", "127.0.0.1:9196:9096", "127.0.0.1:9198:9098", "127.0.0.1:19093:9093"]
  flotilla-3:
    <<: *node
    hostname: flotilla-3
    environment: {<<: *environment, FLOTILLA_NODE_ID: 3}
    depends_on: {secret: {condition: service_completed_successfully}}
    volumes: ["flotilla-3:/var/lib/flotilla", "secret:/etc/flotilla-secret:ro"]
    ports: ["127.0.0.1:9295:9095", "127.0.0.1:9296:9096", "127.0.0.1:9298:9098", "127.0.0.1:19094:9093"]

  prometheus:
    image: prom/prometheus:v3.5.0
    profiles: [monitoring]
    volumes:
      - ./monitoring/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./monitoring/alerts.yaml:/etc/prometheus/alerts.yaml:ro
      - metrics:/etc/flotilla-metrics:ro
    ports: ["127.0.0.1:9090:9090"]
  grafana:
    image: grafana/grafana:12.1.0
    profiles: [monitoring]
    # Anonymous read-only access, from this machine only.
    environment: {GF_AUTH_ANONYMOUS_ENABLED: "true", GF_AUTH_DISABLE_LOGIN_FORM: "true"}
    volumes:
      - ./monitoring/grafana/datasource.yaml:/etc/grafana/provisioning/datasources/flotilla.yaml:ro
      - ./monitoring/grafana/provisioning.yaml:/etc/grafana/provisioning/dashboards/flotilla.yaml:ro
      - ./monitoring/dashboard.json:/var/lib/grafana/dashboards/flotilla.json:ro
    ports: ["127.0.0.1:3000:3000"]

volumes:
  secret:
  metrics:
  flotilla-1:
  flotilla-2:
  flotilla-3:
