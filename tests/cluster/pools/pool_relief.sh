#!/bin/sh
# pool_relief - a node that is nearly full loses slots under two-choices, keeps them under
# round-robin, and is not given them back by the planner.
# shellcheck source=tests/cluster/harness/lib.sh
. tests/cluster/harness/lib.sh

# Succeeds if the expression holds for node 1 of the pool $1, which is n.
node_has() {
    sherd pool show "$1" --json | python3 -c "
import json, sys
n = json.load(sys.stdin)['nodes'][1]
sys.exit(not ($2))"
}

cluster_up --nodes 4 --code 1+1 --max-memory 64MiB
expect 0 sherd pool create one --nodes 1
expect 0 sherd pool create fixed --nodes 0-3 --policy round-robin
expect 0 sherd pool create moving --nodes 0-3 --policy two-choices
expect 0 sherd ns create ballast --code 1+0 --pool one
mkdir "$work/values" "$work/ballast"
head -c 100000 /dev/urandom | split -b 1000 -a 3 - "$work/values/v"
for pool in fixed moving; do
    expect 0 sherd ns create $pool --pool $pool
    expect 0 sherd -n $pool import "$work/values"
done

echo "== node 1 is filled"
head -c 70000000 /dev/urandom | split -b 100000 -a 3 - "$work/ballast/b"
sherd -n ballast import "$work/ballast" >/dev/null 2>&1 && fail "node 1 is not full"
until_it_works node_has moving 'n["slots"] <= 19'
until_it_works node_has moving 'n["share_percent"] == 0'
until_it_works node_has moving 'n["slots"] == 0'
node_has fixed 'n["share_percent"] == 100 and n["slots"] == 32' || fail "round-robin has moved"
expect 0 sherd -n moving verify "$work/values"
until_it_prints '"remaining":0' sherd rebalance status --json

echo "== another policy gives the slots back"
expect 0 sherd ns drop ballast --yes
expect 0 sherd pool set moving --policy rendezvous
until_it_works node_has moving 'n["share_percent"] == 100 and n["slots"] == 32'
expect 0 sherd -n moving verify "$work/values"
