#!/bin/sh
# revival.sh: a value that was LOST is read again when a node brings the missing shard back, whether
# that node gets its slot again or a spare has taken it.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

mkdir "$work/values"
for i in $(seq 40); do printf '%02000d' "$i" >"$work/values/$i"; done
head -c 9000000 /dev/urandom >"$work/values/large"
cd "$work" || exit 2

# Node 1 is marked out, and node 2 finds all its shards damaged.
lose_values() { # NODES
    cluster_up --one-keeper --nodes "$1" --code 2+1 --store disk
    expect 0 sherd import values
    expect 0 sherd status --wait 60
    node kill 1
    node kill 2
    rot 2 all
    node start 2
    keeper_waits 1000
    status_says 'values LOST'
    status_says '"learning":0,"unclean":0,"lost":0' --json
    expect 7 sherd verify values --timeout 30000
    expect 0 sherd scan --lost
    rewritten=$(grep -v large "$out" | head -n 1)
    echo newer >"$rewritten"
    expect 0 sherd set "$rewritten" --file "$rewritten"
}

all_come_back() {
    node start 1
    until_it_works sherd verify values
    expect 0 sherd status --wait 60 --json
    prints '"lost_values":0,'
    expect 0 sherd verify values
}

echo '== the node gets its slots back'
lose_values 3
all_come_back

echo '== a loss that was accepted stays'
expect 0 sherd set doomed value
node kill 1
node kill 2
rot 2 all
node start 2
status_says 'values LOST'
status_says '"learning":0,"unclean":0,"lost":0' --json
expect 7 sherd get doomed --timeout 30000
expect 0 sherd recover --accept-loss --timeout 30000
node start 1
expect 0 sherd status --wait 60
expect 1 sherd get doomed
stop_servers --purge
rm -rf "$cluster"

echo '== spares have taken its slots'
lose_values 4
status_says '"degraded_in_map":0,"learning":0,"unclean":0' --json
all_come_back
stop_servers --purge
rm -rf "$cluster"

echo '== it is needed at once for the slots of another'
lose_values 4
status_says '"degraded_in_map":0,"learning":0,"unclean":0' --json
node kill 3
status_says '"degraded_in_map":[1-9][0-9]*,"learning":0,"unclean":0' --json
node start 1
status_says '"degraded_in_map":0,"learning":0,"unclean":0' --json
node kill 1
node start 3
all_come_back
