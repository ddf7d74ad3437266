#!/bin/sh
# rebalance_commands.sh: moves can be paused, followed and waited for, and `whatif` takes zones and
# nodes that are down into account.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

is_near() { # KEY BYTES: the last command's JSON has about so many there
    python3 -c 'import json, sys
sys.exit(abs(json.load(sys.stdin)[sys.argv[1]] / int(sys.argv[2]) - 1) > 0.1)' "$1" "$2" <"$out" ||
        fail "$1 is not about $2: $(cat "$out")"
}

cluster_up --nodes 4 --code 1+2 --zones 3 --store disk # nodes 0 and 3 share their zone
mkdir "$work/values"
for i in $(seq 100); do printf '%010000d' "$i" >"$work/values/$i"; done
expect 0 sherd import "$work/values"
expect 0 sherd rebalance status --wait 60
prints 'balanced: no move is planned'

echo "== whatif"
expect 0 sherd whatif stop --zone zone-0 --timeout 5000
prints 'nodes stopped: 0, 3'
expect 0 sherd whatif lose 1 --json --timeout 5000
is_near rebuilt_bytes 1000000 # a copy of each value
expect 5 sherd whatif lose '0, 1, 2' --timeout 5000
prints 'not safe: data would be lost'
expect 1 sherd whatif stop 4
says 'no such node'
expect 1 sherd whatif stop --zone moon
says "no node is in the zone 'moon'"
for bad in '' 1,,2 x 256; do expect 2 sherd whatif stop "$bad"; done
expect 2 sherd whatif lose

echo "== a pause holds the moves back"
expect 0 sherd rebalance pause
expect 0 sherd rebalance pause
expect 0 sherd node drain 3 --no-wait
expect 5 sherd rebalance status --wait 60 --json
prints '"state":"paused"'
prints '"remaining":128,"moving":0'
is_near bytes_left 500000
expect 0 sherd status --wait 60
prints 'rebalancing is paused with 128 slots to move'

echo "== a node that is down counts"
node kill 1
expect 5 sherd whatif stop 2 --timeout 500
prints 'already down: 1'
until_it_prints '128 slots cannot leave' sherd rebalance status --timeout 500
node start 1

echo "== they end"
expect 0 sherd rebalance resume
expect 0 sherd rebalance status --wait 120 --json
prints '"state":"balanced"'
is_near bytes_moved 500000
status_says '"id":3,[^}]*"voter_of":0,' --json
expect 0 sherd verify "$work/values"
