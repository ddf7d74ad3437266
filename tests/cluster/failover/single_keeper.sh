#!/bin/sh
# single_keeper.sh: a cluster in which only one server has keeper_dir works, and cannot fail over.
here=$(dirname "$0")
# shellcheck source=tests/cluster/harness/lib.sh
. "$here/../harness/lib.sh"
# shellcheck source=tests/cluster/failover/servers.sh
. "$here/servers.sh"

describe ours 2+1 3
start 0 --keeper-dir "$work/keeper" --init
start 1
start 2
expect 0 sherd status --wait 60
status_says '"candidates":\[0\],"can_fail_over":false' --json
expect 0 sherd set fruit cherry

echo '== the keeper is killed and comes back'
crash 0
expect 0 sherd get fruit
start 0 --keeper-dir "$work/keeper"
expect 0 sherd status --wait 60

echo '== SIGHUP carries a change of the nodes into the map'
sed -i '/^node 2/s/ }/ weight = 3 }/' "$SHERD_CONF"
signal HUP 0
status_says '"weight":3,"incarnation"' --json

echo '== its map is damaged, or missing'
stop 0
truncate -s 50 "$work/keeper/map"
expect 6 timeout 60 "$SHERD_SERVER" --config "$SHERD_CONF" --self 0 --keeper-dir "$work/keeper"
says 'map is damaged'
rm -r "$work/keeper"
expect 6 timeout 60 "$SHERD_SERVER" --config "$SHERD_CONF" --self 0 --keeper-dir "$work/keeper"
says 'no map in'
[ ! -e "$work/keeper" ] || fail "a folder was made"
expect 0 sherd get fruit
prints cherry
