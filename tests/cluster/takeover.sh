#!/bin/sh
# takeover.sh: a keeper that has lost its folder takes the map over from the nodes (PROTOCOL 7.12).
# shellcheck source=tests/cluster/lib.sh
. "$(dirname "$0")/lib.sh"

nodes() { # VERB NODE...
    verb=$1
    shift
    for node; do expect 0 sherd cluster "$verb" "$node" --dir "$cluster"; done
}

lose_machine() {
    nodes wipe 0
    rm -r "$cluster/keeper" || fail "the keeper had no folder"
}

is_whole() {
    expect 0 sherd status --wait 60
    expect 0 sherd get fruit
    prints cherry
}

cluster_up --nodes 6 --code 4+2 --store lmdb
expect 0 sherd set fruit cherry

echo '== it goes on without a node, which has a map that nobody else has seen'
nodes kill 1 2 3 4
expect 0 sherd ns set default --max-value 1MiB
status_says ":$((base_port + 5)) .* 2  *[0-9.]* s"
nodes kill 5
lose_machine
nodes start 1 2 3 4 0
status_says 'map 100000[2-9], live'
nodes start 5
status_says 'node 5 holds map 2 of a keeper that was lost'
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
"$sherd" cluster start 0 --dir "$cluster" >/dev/null 2>&1 & # not ready before the keeper is
status_says 'takes the map over from the nodes, and has heard too few for 256 partitions'
[ ! -e "$cluster/keeper/map" ] || fail "it has written a map that too few agree to"
nodes start 1 2 3 4
wait
is_whole
expect 0 sherd -n pantry get salt
prints coarse

echo '== the new folder serves as the old one did'
nodes kill 0
nodes start 0
expect 0 sherd ns drop pantry
is_whole
