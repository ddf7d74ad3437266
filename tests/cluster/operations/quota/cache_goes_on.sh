#!/bin/sh
# cache_goes_on.sh: a cache stops waiting for a dead node when it cannot be written or when
# tombstones fill it. It keeps its values, and the other partitions still wait.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"

slots_of_node_2() {
    { sherd status --json --timeout 500 || true; } | /usr/bin/python3 -c '
import json, sys
print("votes", json.load(sys.stdin)["keeper"]["nodes"][2]["voter_of"], "end")'
}

cluster_up --one-keeper --nodes 3 --code 2+1 --max-memory 16MiB
keeper_waits 600000
expect 0 sherd status --wait 60
expect 0 slots_of_node_2
store_slots=$(cut -d ' ' -f 2 "$out")
expect 0 sherd ns create narrow --kind cache
expect 0 slots_of_node_2
cache_slots=$(($(cut -d ' ' -f 2 "$out") - store_slots))
expect 0 sherd ns create wide --kind cache --code 1+2
expect 0 sherd -n wide set kept value
expect 0 sherd -n narrow set kept value

echo '== the cache at 1+2 cannot be written and leaves the node; the one at 2+1 waits for it'
node kill 2
until_it_prints "votes $((store_slots + cache_slots)) end" slots_of_node_2
expect 0 sherd -n wide set new value --timeout 10000
expect 0 sherd -n wide get kept; prints value

echo '== until tombstones take its space'
keys=$(seq -f 'k%.0f' 5000)
# shellcheck disable=SC2046,SC2086 # each word is an operand
{
    expect 0 sherd -n narrow mset --timeout 30000 $(printf '%s v ' $keys)
    expect 0 sherd -n narrow del --timeout 30000 $keys
}
until_it_prints "votes $store_slots end" slots_of_node_2
expect 0 sherd -n narrow get kept --timeout 10000; prints value

echo '== the node gets its slots back'
node start 2
expect 0 sherd status --wait 60
expect 0 sherd -n wide get new; prints value
expect 1 sherd -n narrow get k1
