global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files:
  # "mvn package" extracts this file from the starter's jar.
  - target/dependency/io/leasehold/prometheus/lease-alerts.yml

scrape_configs:
  - job_name: orders
    metrics_path: /actuator/prometheus
    static_configs:
      # List every instance. A load balancer would mix the meters of the leader and the standby.
      - targets: ["127.0.0.1:8080", "127.0.0.1:8081"]
