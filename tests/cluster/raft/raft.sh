# shellcheck shell=sh disable=SC2154 # it shares names with the files that it sources
# raft.sh - for the tests in this folder; source it instead of lib.sh.
#
#   raft_up MEMBERS [OPTION...]  starts etcd, and a cluster on it with the Raft namespace `conf`
. tests/cluster/harness/lib.sh
. tests/cluster/harness/etcd.sh
. tests/cluster/gateway/gateway.sh

if ! command -v redis-cli >/dev/null || ! /usr/bin/python3 -c 'import redis, pymemcache'; then
    echo "this needs redis-tools, python3-redis and python3-pymemcache"
    exit 77
fi
trap 'was=$?; gateways_down || was=1; (exit $was); etcd_clean_up' EXIT

raft_up() {
    etcd_up "$1"
    shift
    cluster_up --nodes 3 --code 2+1 --etcd-urls "$etcd_urls" "$@"
    expect 0 sherd ns create conf --engine raft
}
