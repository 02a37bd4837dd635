# Every 5 s is for a demonstration; 15 s to 1 min is usual.
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files:
  - alerts.yml

scrape_configs:
  # Each node serves metrics at /metrics on its [inet_http_server] port. For a login or TLS, see docs/operate/monitoring.md.
  - job_name: supvisors
    static_configs:
      - targets: [127.0.0.1:61401, 127.0.0.1:61402, 127.0.0.1:61403]
