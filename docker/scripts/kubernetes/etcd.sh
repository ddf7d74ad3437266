#!/bin/sh
# etcd.sh new|existing: starts the etcd member of a pod with this initial-cluster-state, which counts
# only while its volume is empty.
set -eu

cd /etc/sherd
# The file stays as the first install wrote it, and the memory limit depends on snapshot-count.
sed -e "s/^initial-cluster-state: .*/initial-cluster-state: $1/" \
    -e "s/^snapshot-count: .*/snapshot-count: 1000/" "etcd-${POD##*-}.yaml" >/tmp/etcd.yaml
# Go would let the heap grow to twice what is in use. The last quarter is for the database's pages.
[ -z "${MEMORY_MIB:-}" ] || export GOMEMLIMIT=$((MEMORY_MIB * 3 / 4))MiB
# The kubelet has no client certificate, so /health gets a port of its own.
echo "listen-metrics-urls: http://0.0.0.0:7602" >>/tmp/etcd.yaml
exec etcd --config-file /tmp/etcd.yaml
