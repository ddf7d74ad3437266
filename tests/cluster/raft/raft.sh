# shellcheck shell=sh disable=SC2154 # it shares names with the files that it sources
# raft.sh - for the tests in this folder; source it instead of lib.sh.
#
#   raft_up [OPTION...]  starts a cluster on three members of etcd, with the Raft namespace `conf`
. tests/cluster/harness/lib.sh
. tests/cluster/gateway/gateway.sh

if ! command -v etcd >/dev/null || ! command -v redis-cli >/dev/null ||
    ! /usr/bin/python3 -c 'import redis, pymemcache'; then
    echo "this needs etcd, redis-tools, python3-redis and python3-pymemcache"
    exit 77
fi

raft_up() {
    cluster_up --nodes 3 --code 2+1 --etcd "$@"
    expect 0 sherd ns create conf --engine raft
}
