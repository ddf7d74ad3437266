#!/bin/sh
# etcd.sh new|existing: starts the etcd member of a pod with this initial-cluster-state, which counts
# only while its volume is empty.
set -eu

cd /etc/sherd
sed "s/^initial-cluster-state: .*/initial-cluster-state: $1/" "etcd-${POD##*-}.yaml" >/tmp/etcd.yaml
# The kubelet has no client certificate, so /health gets a port of its own.
echo "listen-metrics-urls: http://0.0.0.0:7602" >>/tmp/etcd.yaml
exec etcd --config-file /tmp/etcd.yaml
