#!/bin/sh
# alert_rules.sh: promtool accepts the configuration, each alert fires when it should, and the rules
# and the dashboard name only metrics and labels that exist.
set -eu
here=$(dirname "$0")

if ! command -v promtool >/dev/null || ! /usr/bin/python3 -c 'import yaml'; then
    echo "this needs prometheus and python3-yaml"
    exit 77
fi
promtool check config docker/monitoring/prometheus/prometheus.yml
promtool test rules "$here/cases.yml"
PYTHONDONTWRITEBYTECODE=1 /usr/bin/python3 "$here/test_names.py"
