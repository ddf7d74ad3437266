#!/bin/sh
# Clients that leave, in namespaces whose writes a server carries out: Raft, and with an origin.
command -v etcd >/dev/null || { echo "this needs etcd"; exit 77; }
. tests/cluster/s3/s3.sh

mkdir "$work/archive"
cluster_up --secure --store disk --nodes 3 --code 2+1 --etcd --origin-dirs "$work/archive"
expect 0 sherd ns create raft --engine raft
expect 0 sherd ns create origin --origin "file://$work/archive" --write through
CLUSTER=$cluster s3_python -m unittest test_relayed || fail "see above"
