#!/bin/sh
# leave.sh: all founders of a cluster are replaced: a running one, a dead one, and the keeper.
here=$(dirname "$0")
# shellcheck source=tests/cluster/harness/lib.sh
. "$here/../harness/lib.sh"
# shellcheck source=tests/cluster/failover/servers.sh
. "$here/../failover/servers.sh"
# shellcheck source=tests/cluster/membership/joiners.sh
. "$here/joiners.sh"

describe ours 2+1 3
start 0 --keeper-dir "$work/keeper" --init
start 1
start 2
expect 0 sherd status --wait 60
fill
join 3 1
has_slots 3

echo '== a drain empties a node, and can be undone'
expect 0 sherd node drain 2 --wait 100
prints 'node 2 is drained'
expect 3 sherd node drain 1
expect 0 sherd node set 2 --active
has_slots 2
intact

echo '== the only possible keeper stays'
expect 3 sherd node remove 0 --timeout 1s
says 'no other running server could take over'

echo '== a removed server stops, and a restart does not bring it back'
expect 0 sherd node remove 3 --wait 100
ends 3
expect 0 sherd node remove 3
fails_to_join 6 3
says 'was removed'
expect 0 sherd status --wait 60
expect 0 sherd set fruit cherry

echo '== its endpoint gets its id back, and the old store counts for nothing'
expect 0 sherd node add "$(at 3)"
prints 'node 3 is new'
join 3 1 --keeper-dir "$work/keeper"
has_slots 3
intact

echo '== a dead node is rebuilt elsewhere'
join 4 1 --keeper-dir "$work/keeper"
has_slots 4
crash 2
expect 0 sherd node remove 2 --wait 100
start 2
ends 2

echo '== the keeper and the last founder leave'
join 5 1 --keeper-dir "$work/keeper"
has_slots 5
expect 0 sherd node remove 0 --wait 100
ends 0
join 6 1 --keeper-dir "$work/keeper"
has_slots 6
sed -i "s/$(at 0)/$(at 4)/; s/$(at 2)/$(at 5)/" "$SHERD_CONF"
expect 0 sherd node remove 1 --wait 100
ends 1
expect 0 sherd status --wait 60
intact

echo '== a node moves to another endpoint with its store'
stop 3
expect 0 sherd node set 3 --endpoint "$(at 7)"
mv "$work/disk-3" "$work/disk-7"
join 7 4
file_says "$(log_of 7)" 'node 3 serves'
expect 0 sherd status --wait 60

echo '== a change outlasts the death of the keeper'
dead=$(keeper_node)
[ "$dead" != 3 ] || dead=7
crash "$dead"
expect 0 sherd node set 5 --weight 2 --timeout 60s
prints 'weight 2'
join "$dead" 1 --keeper-dir "$work/keeper"
expect 0 sherd status --wait 60
expect 0 sherd config list --json
prints '"unreachable":[]'

echo '== all restart, though their seeds are gone'
for n in 4 5 6 7; do stop $n; done
for n in 4 5 6 7; do join $n 1 --keeper-dir "$work/keeper"; done
expect 0 sherd status --wait 60

echo "== a server that has joined restores the keeper's state"
for n in 4 5 6 7; do stop $n; done
rm -r "$work/keeper"
for n in 5 6 7; do join $n 1; done
join 4 1 --keeper-dir "$work/keeper" --keeper-lost
expect 0 sherd status --wait 60
intact
expect 0 sherd get fruit
prints cherry
