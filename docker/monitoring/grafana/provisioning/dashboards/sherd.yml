apiVersion: 1
providers:
  - name: sherd
    type: file
    options:
      path: /etc/grafana/dashboards
