#!/bin/sh
# takeover.sh: a keeper that has lost its folder takes the map over from the nodes (PROTOCOL 7.12).
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

nodes() { # VERB NODE...
    verb=$1
    shift
    for node; do expect 0 sherd cluster "$verb" "$node" --dir "$cluster"; done
}

lose_machine() {
    nodes wipe 0
    rm -r "$cluster/keeper" || fail "the keeper had no folder"
}

miss_a_map() { # NODE OTHER...: all of them are down afterwards, and only the first has map 2
    holder=$1
    shift
    nodes kill "$@"
    expect 0 sherd ns set default --max-value 1MiB
    status_says ":$((base_port + holder)) .* 2  *[0-9.]* s"
    nodes kill "$holder"
    lose_machine
}

is_whole() {
    expect 0 sherd status --wait 60
    expect 0 sherd get fruit
    prints cherry
}

cluster_up --one-keeper --nodes 6 --code 4+2 --store lmdb
until_it_prints '6 of 6 shards held' sherd set fruit cherry

echo '== it goes on without a node, which has a map that nobody else has seen'
miss_a_map 5 1 2 3 4
nodes start 1 2 3 4 0
status_says 'map 100000[2-9], live'
nodes start 5
status_says 'node 5 holds map 2 of a keeper that was lost.*move its store away'
nodes wipe 5
nodes start 5
is_whole

echo '== it waits while too few are there, and takes the newest map'
nodes kill 5
expect 0 sherd ns create pantry --code 1+2
expect 0 sherd -n pantry set salt coarse
nodes kill 1 2 3 4
lose_machine
nodes start 5
"$sherd" cluster start 0 --dir "$cluster" --timeout 100000 & # not ready before the keeper is
starting=$!
status_says 'the keeper hears too few nodes to restore the map of 256 partitions'
expect 5 sherd status --wait 3 --timeout 300 # for two seconds it would write nothing anyway
expect 5 sherd recover --accept-loss --timeout 30000
says 'does not know yet what is lost'
[ ! -e "$cluster/keeper/map" ] || fail "it has written a map that too few agree to"
nodes start 1 2 3 4
wait "$starting" || fail "node 0 did not start"
is_whole
expect 0 sherd -n pantry get salt
prints coarse

echo '== the new folder serves as the old one did'
nodes kill 0
nodes start 0
expect 0 sherd ns drop pantry
expect 0 sherd status --wait 60
prints 'map 20000' # and not that of a third takeover

echo '== who returns while the keeper is down finds the new map, not the one that was missed'
cluster_down
rm -r "$work/cluster"
cluster_up --one-keeper --nodes 7 --code 1+6 --store lmdb
miss_a_map 1 2 3 4 5 6
nodes start 2 3 4 5 0
status_says 'map 100000[2-9], live'
nodes start 1
nodes kill 0
nodes start 6
status_says ":$((base_port + 6)) .* 100000[2-9] "
