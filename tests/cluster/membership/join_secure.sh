#!/bin/sh
# join_secure.sh: in a cluster with keys, only nodes join, and only administrators change the nodes.
here=$(dirname "$0")
# shellcheck source=tests/cluster/harness/lib.sh
. "$here/../harness/lib.sh"
# shellcheck source=tests/cluster/failover/servers.sh
. "$here/../failover/servers.sh"
# shellcheck source=tests/cluster/membership/joiners.sh
. "$here/joiners.sh"

cluster_up --secure --nodes 3 --code 2+1
name=ours port=$base_port
fill
expect 0 sherd user add wanda --role writer --out "$work/wanda.key"
expect 0 sherd user add joiner --role node --out "$work/joiner.key" \
    --credential "$cluster/node-0.key"

echo '== others are refused'
expect 3 sherd node add "$(at 15)" --credential "$work/wanda.key"
expect 0 sherd node list --credential "$work/wanda.key"
fails_to_join 2 15 --credential "$work/wanda.key"
says 'not of a node'
fails_to_join 6 15
says 'the credential of a node'

echo '== two servers join with one credential'
join 15 1 --credential "$work/joiner.key"
join 16 2 --credential "$work/joiner.key"
has_slots 3
has_slots 4
expect 0 sherd status --wait 60
intact

echo '== a removed node is no seed, and nobody waits for it'
expect 0 sherd node remove "$(at 15)" --wait 100
ends 15
expect 0 sherd user add rita --role reader --out "$work/rita.key" --json
prints '"nodes_behind":[]'
! grep -q "$(at 15)" "$work/rita.key" || fail "a removed node is a seed"
intact
