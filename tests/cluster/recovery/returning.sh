#!/bin/sh
# returning.sh: nodes that were marked out return with their stores. Their shards save a partition
# and are reused, their stale records decide nothing, and no write is taken without redundancy.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

keys=$(seq -f 'key%.0f' 1 100)

all_are_read() {
    # shellcheck disable=SC2086 # a list of words
    expect 0 sherd mget --json --timeout 30000 $keys
    [ "$(grep -c '"value":"precious"' "$out")" -eq 100 ] || fail "values are missing"
}

cluster_up --one-keeper --nodes 6 --code 4+2 --store disk
keeper_waits 1000
# shellcheck disable=SC2046 # a list of words
expect 0 sherd mset --timeout 30000 $(seq -f 'key%.0f precious' 1 100) deleted secret changed old
expect 0 sherd status --wait 60

echo '== four voters take dense writes, unless they are told not to'
node kill 1
status_says '"vacant":256,' --json
expect 0 sherd del deleted --timeout 30000
expect 0 sherd set changed new --timeout 30000
node kill 2
file_says "$cluster/node-0.log" 'node 2 loses 256 slots'
until_it_prints '4 of 6 shards held' sherd set dense value
expect 2 sherd ns set default --min-shards 3
says 'must be 4 to 6'
expect 0 sherd ns set default --min-shards 5
expect 5 sherd set refused value --timeout 1000
expect 1 sherd get refused
all_are_read
expect 0 sherd ns set default --min-shards 0 --json
prints '"min_shards":4'

echo '== a third node loses its disk, and the first two return'
node wipe 3
node start 3
status_says '"lost":256' --json
node start 1
node start 2
until_it_prints healthy sherd status --wait 60
all_are_read
expect 0 sherd get dense
prints value
expect 1 sherd get deleted
expect 0 sherd get changed
prints new

echo '== a node that returns rebuilds only what it missed'
node kill 4
status_says '"vacant":256,' --json
expect 0 sherd set changed again --timeout 30000
node start 4
expect 0 sherd status --wait 60
grep 'rebuild: ' "$cluster/node-4.log" >"$out"
prints ' 0 bytes'
! grep -v ' 0 bytes' "$out" || fail "retained shards were rebuilt"
until_it_prints '6 of 6 shards held' sherd explain changed
