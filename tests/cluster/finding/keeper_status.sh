#!/bin/sh
# The commands that need the keeper work with a credential alone, and `status` says where the keeper
# is, whether it can fail over, and why there is none.
# shellcheck disable=SC2119 # stop_servers needs no argument
. tests/cluster/harness/lib.sh
. tests/cluster/harness/etcd.sh

echo "== a credential alone, after the first keeper has died"
cluster_up --secure --nodes 4 --code 2+1 --store disk
unset SHERD_CONF
export SHERD_CREDENTIAL="$cluster/admin.key"
status_says '^keeper on node . (tcp://127.0.0.1:[0-9]*), 4 candidates; its state is in the folder /'
! grep warning "$out" || fail "status warns without a cause"
first=$(sed -n 's/^keeper on node \([0-9]*\) .*/\1/p' "$out")
node kill "$first"
expect 0 sherd user add ada --role reader --out "$work/ada.key" --timeout 60s
[ "$(grep -o 'tcp://' "$work/ada.key" | wc -l)" -eq 4 ] || fail "the credential lacks seeds"
status_says "^keeper on node [^$first] .*, 3 candidates"
prints "node $first (tcp://127.0.0.1:$((base_port + first))) does not answer"
node start "$first"
expect 0 sherd status --wait 60 --credential "$work/ada.key"
expect 0 sherd ns create fruit --timeout 60s
expect 0 sherd du --timeout 60s
prints fruit
expect 0 sherd top --limit 1 --interval 100ms --timeout 60s
expect 0 sherd recover 3 --watch --timeout 60s
expect 2 sherd recover 4 --timeout 60s
says "unknown node"
unset SHERD_CREDENTIAL
export SHERD_CONF="$cluster/cluster.conf"

echo "== a file with a node that the cluster lacks"
{ cat "$SHERD_CONF"; echo "node 4 { endpoint = \"tcp://127.0.0.1:$((base_port + 9))\" }"; } >"$cluster/more.conf"
status_says 'this file lists 5 nodes, but the cluster has only 4' --conf "$cluster/more.conf"

echo "== a single keeper"
stop_servers
sed -i 's/^keeper_dir.*/keeper_dir = ""/' "$cluster"/node-[123].conf
expect 0 sherd cluster start --dir "$cluster"
expect 0 sherd status --wait 60
prints "warning: the keeper cannot fail over, so nothing is rebuilt while node 0 is down"
prints "'sherd keeper migrate'"
node kill 0
status_says 'Start a node that can run the keeper'

echo "== etcd is down"
etcd_up 1
stop_servers
sed -i "s|^keeper_dir.*|keeper_dir = \"\"\netcd = \"$etcd_urls\"|" "$cluster"/node-?.conf
expect 0 sherd cluster start --dir "$cluster"
unset SHERD_CONF
export SHERD_CREDENTIAL="$cluster/admin.key"
seed=tcp://127.0.0.1:$((base_port + 2))
status_says "4 candidates; its state is in etcd, under /sherd/.* at $etcd_urls" --seeds "$seed"
etcd_kill 0
status_says '^NOT healthy: no server can become the keeper' --seeds "$seed"
grep -q 'node .* cannot become the keeper: .*etcd' "$out" || fail "no reason: $(cat "$out")"
prints "Writes:  Work."
etcd_start 0
expect 0 sherd status --wait 60 --seeds "$seed"
