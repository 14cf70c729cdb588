# prometheus --config.file=prometheus.yml
global:
  scrape_interval: 10s
  evaluation_interval: 10s
rule_files: [gfs-alerts.yml]
alerting:
  alertmanagers:
    - static_configs: [{targets: ["127.0.0.1:9093"]}]
scrape_configs:
  - job_name: gfs  # each daemon serves HTTP on its control port + 4
    static_configs:
      # List every master: only the current leader exports the metrics of the whole cluster.
      - targets: ["10.0.0.1:7504", "10.0.0.2:7504", "10.0.0.3:7504"]
      - targets: ["10.0.0.1:7514", "10.0.0.2:7514", "10.0.0.3:7514"]  # chunkservers
    # In a cluster with keys, beyond loopback:
    scheme: https
    tls_config: {insecure_skip_verify: true}
    authorization: {credentials_file: /etc/prometheus/gfs-token}  # gfs-cli key invite --role metrics
