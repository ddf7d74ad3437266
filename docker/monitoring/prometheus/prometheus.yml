# Prometheus for the cluster of compose.yaml. For another cluster, change the targets and keep the
# names of the jobs, which the alerts and the dashboard use.
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: sherd
    static_configs:
      - targets: [node-0:9898, node-1:9898, node-2:9898, node-3:9898, node-4:9898, node-5:9898]
  - job_name: sherd-gateway
    static_configs:
      - targets: [gateway:9899]
