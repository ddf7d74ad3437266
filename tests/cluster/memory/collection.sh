#!/bin/sh
# collection.sh: deleted and expired keys leave no record within seconds, on disk and in memory. A
# server that missed the deletes brings no value back.
# shellcheck source=tests/cluster/harness/lib.sh
. tests/cluster/harness/lib.sh

# Fails unless all servers together come to hold this many records within 30 s.
records_become() {
    deadline=$(($(date +%s) + 30))
    until [ "$(sherd status --json | /usr/bin/python3 -c '
import json, sys
print(sum(node["stats"]["store"]["keys"] for node in json.load(sys.stdin)["nodes"]))')" = "$1" ]; do
        [ "$(date +%s)" -lt $deadline ] || fail "the servers do not come to hold $1 records"
        sleep 0.2
    done
}

keys=$(seq -f key%.0f 300)
pairs=$(seq -f 'key%.0f value' 300)

cluster_up --nodes 3 --code 1+2 --store lmdb
expect 0 sherd ns create cache --kind cache
expect 0 sherd set stays value
expect 0 sherd set expires value --ttl 1s
for ns in default cache; do
    # shellcheck disable=SC2086
    expect 0 sherd -n $ns mset $pairs
    # shellcheck disable=SC2086
    expect 0 sherd -n $ns del $keys
done
records_become 3

# shellcheck disable=SC2086
expect 0 sherd mset $pairs
node kill 2
# shellcheck disable=SC2086
expect 0 sherd del $keys
node start 2
records_become 3
node kill 1
expect 0 sherd scan
[ "$(cat "$out")" = stays ] || fail "a deleted key is back: $(head -c 300 "$out")"
