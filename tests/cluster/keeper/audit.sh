#!/bin/sh
# audit.sh: two of six are away for too long, with shards of a value that two others lack.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

leave_two_shards() { # KEY; its partition alone keeps the slots of nodes 4 and 5
    node kill 3
    expect 0 sherd set "$1" precious --timeout 30000
    prints '5 of 6 shards held'
    node kill 4
    node kill 5
    node kill 1
    rot 1
    node start 1
    node start 3
    keeper_waits 1000
    status_says '"audits":{"wanted":0,"failed":1},.*"vacant":255,' --json
}

cluster_up --one-keeper --nodes 6 --code 4+2 --store lmdb
keeper_waits 600000
until_it_prints '6 of 6 shards held' sherd set whole held --timeout 30000

echo '== the others go on without them, and nothing is lost when they are back'
leave_two_shards first
status_says '1 partition may hold values that would be lost without the nodes that are marked out'
# One key in 256 is in that partition.
sherd set whole again --timeout 30000 >"$out" || expect 0 sherd set other again --timeout 30000
keeper_waits 600000
node start 4
node start 5
expect 0 sherd status --wait 60
expect 0 sherd get first
prints precious

echo '== an operator does without them: that value is LOST, and no other'
leave_two_shards second
accept_loss_until '"audits":{"wanted":0,"failed":0}'
status_says '"vacant":256,' --json
grep -q 'lose their slots in 1 partition' "$work/accepted" || fail "it says: $(cat "$work/accepted")"
expect 7 sherd get second --timeout 30000
status_says '1 value LOST'
status_says '"lost_values":[1-9][0-9]*,"damaged_shards":0,' --json
expect 0 sherd del second --timeout 30000
expect 1 sherd get second --timeout 30000
expect 0 sherd get first --timeout 30000
prints precious
