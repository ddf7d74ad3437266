#!/bin/sh
# search_index.sh: a gateway's search index follows the cluster, resumes, and is built again.
. tests/cluster/harness/lib.sh
. tests/cluster/gateway/gateway.sh

cluster_up --store memory --nodes 3 --code 2+1
METRICS_PORT=$(random_port) GATEWAY=$gateway SHERD=$sherd CLUSTER=$cluster WORK=$work \
    /usr/bin/python3 "$(dirname "$0")/test_index.py" "$@" || fail "see above"
