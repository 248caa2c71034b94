# For docker compose --profile monitoring. Scrapes the three nodes of docker/compose.yaml.
global: {scrape_interval: 10s, evaluation_interval: 10s}
rule_files: [/etc/prometheus/alerts.yaml]
scrape_configs:
  - job_name: flotilla
    authorization: {credentials_file: /etc/flotilla-metrics/token}
    static_configs:
      - targets: ["flotilla-1:9096", "flotilla-2:9096", "flotilla-3:9096"]
