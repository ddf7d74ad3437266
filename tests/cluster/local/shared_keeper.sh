#!/bin/sh
# shared_keeper.sh: a local cluster whose files give the keeper's folder to node 0 only, as earlier
# releases wrote them, starts with the same options and then outlives its keeper.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

cluster_up --nodes 3 --code 1+2 --store disk
expect 0 sherd set fruit cherry
# shellcheck disable=SC2119 # the data stays
stop_servers
sed -i '/^keeper_dir/d' "$cluster/node-1.conf" "$cluster/node-2.conf"

expect 2 sherd cluster up --dir "$cluster" --base-port "$base_port" --nodes 3 --code 1+2 --etcd
says 'other options'
expect 0 sherd cluster up --dir "$cluster" --base-port "$base_port" --nodes 3 --code 1+2
for number in 0 1 2; do
    [ "$(grep -c "^keeper_dir = \"$cluster/keeper\"$" "$cluster/node-$number.conf")" = 1 ] ||
        fail "node $number does not share the folder"
done
node kill "$(keeper_node)"
expect 0 sherd ns set default --max-value 1MiB --timeout 1min
expect 0 sherd get fruit
prints cherry
expect 2 sherd cluster kill etcd-0 --dir "$cluster"
says 'unknown member'
