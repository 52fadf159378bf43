# Scrapes the cluster that `scripts/cluster up` starts. Use one job for each cluster, with a name that
# begins with "ringkv". See docs/operate/monitor.md.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - prometheus-alerts.yml

scrape_configs:
  - job_name: ringkv
    static_configs:
      # The HTTP port of every manager and server.
      - targets: ["127.0.0.1:8403", "127.0.0.1:8413", "127.0.0.1:8423"]
      - targets: ["127.0.0.1:7403", "127.0.0.1:7413", "127.0.0.1:7423"]
