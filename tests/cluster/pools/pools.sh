#!/bin/sh
# pools - a namespace stays on the nodes of its pool: when it is created, when it or the pool
# changes, when a node fails, and after a restart of the cluster.
# shellcheck source=tests/cluster/harness/lib.sh
. tests/cluster/harness/lib.sh

# Succeeds if the nodes of the pool $1 hold so many slots ($2), and no other node has any.
holds() {
    sherd pool show "$1" --json | python3 -c "
import json, sys
p = json.load(sys.stdin)
sys.exit(p['slots_outside'] != 0 or [n['slots'] for n in p['nodes']] != [$2])"
}

cluster_up --nodes 6 --code 2+1 --store disk

echo "== bad requests"
for nodes in "" 1- 3-1 1,,2 256 -1 a; do
    expect 2 sherd pool create a --nodes="$nodes"
    says "such as 0,2,5-8"
done
expect 2 sherd pool create a
expect 2 sherd pool create A --nodes 1
expect 2 sherd pool create a --nodes 1 --policy best
expect 1 sherd pool create a --nodes 1,7
says "no node 7"
expect 1 sherd pool show a
expect 1 sherd pool remove a
expect 3 sherd pool remove default
expect 3 sherd pool set default --nodes 0-2
expect 1 sherd ns create data --pool a
says "no such pool"

echo "== creation"
expect 0 sherd pool create a --nodes " 1, 2-3 " --policy Round-Robin
expect 0 sherd pool create a --nodes 1-3 --policy round-robin
expect 3 sherd pool create a --nodes 1-3
expect 5 sherd ns create data --code 2+2 --pool a
says "nodes of the pool"
expect 0 sherd ns create data --pool a
prints "pool a"
holds a 64,64,64 || fail "the slots are not in the pool"
mkdir "$work/values"
head -c 200000 /dev/urandom | split -b 1000 -a 3 - "$work/values/v"
expect 0 sherd -n data import "$work/values"

echo "== what the namespace needs"
expect 3 sherd pool remove a
expect 3 sherd pool set a --nodes 1
expect 3 sherd node drain 1
says "to its pool"

echo "== the pool changes"
expect 0 sherd pool set a --nodes 2-4 --policy random
until_it_works holds a 64,64,64
expect 0 sherd -n data verify "$work/values"

echo "== the spare for a failed node is in the pool"
expect 0 sherd rebalance pause
expect 0 sherd pool set a --nodes 2-5 --policy two-choices
node kill 3
expect 0 sherd node remove 3 --wait 60
holds a 64,64,64 || fail "a spare is outside the pool"
expect 0 sherd rebalance resume
expect 0 sherd -n data verify "$work/values"

echo "== the namespace moves, and the servers restart"
expect 0 sherd pool create b --nodes 0,1,5 --policy least-used
expect 0 sherd ns set data --pool b
until_it_works holds b 64,64,64
expect 0 sherd pool remove a
for id in 0 1 2 4 5; do node kill $id; done
expect 0 sherd cluster start --dir "$cluster"
until_it_works sherd -n data verify "$work/values"
expect 0 sherd pool list
grep -q '^b  *least-used  *0-1,5  *data$' "$out" || fail "the pool is not as it was: $(cat "$out")"
