#!/bin/sh
# backup_gaps.sh: a backup names the values that are lost, and copies a Raft namespace, which a
# cluster without etcd restores as an erasure-coded one.
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
command -v etcd >/dev/null || { echo "this needs etcd"; exit 77; }

notes() { grep -qF -- "$1" "$err" || fail "no notice says '$1'"; }

echo '== a Raft namespace'
cluster_up --nodes 3 --code 2+1 --etcd
expect 0 sherd ns create conf --engine raft --max-value 1K
expect 0 sherd -n conf set colour red --attr by=ann
expect 0 sherd backup "$work/raft" -n conf;  notes 'not at one instant'
expect 0 sherd ns drop conf --yes
expect 0 sherd restore "$work/raft"
expect 0 sherd ns show conf;                 prints raft
expect 0 sherd -n conf get colour;           prints red
expect 0 sherd cluster down --dir "$cluster" --purge
cluster=

echo '== a value on five of six nodes loses three more shards'
cluster_up --nodes 6 --code 4+2 --store disk
expect 0 sherd restore "$work/raft";         notes 'not kept by Raft'
expect 0 sherd -n conf attrs colour;         prints ann
until_it_prints '6 of 6 shards held' sherd set kept v
node kill 5
expect 0 sherd set gone v --timeout 30s
for number in 0 3 4; do node kill $number; done
rot 3
node wipe 1
node wipe 2
expect 0 sherd cluster start --dir "$cluster"
status_says '"degraded_in_map":0,"learning":0,"unclean":0,"lost":0' --json
expect 7 sherd backup "$work/lost" -n default;  notes 'key gone: the value was lost'
expect 7 sherd restore "$work/lost" --verify;   prints 'LOST: 1'
expect 0 sherd del kept
expect 0 sherd del gone
expect 7 sherd restore "$work/lost";            notes 'key gone: the value was lost'
expect 0 sherd get kept
