#!/bin/sh
# zones.sh: `sherd status` warns when shards have come to share a zone, and they spread again when
# the missing zone returns.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

no_warning() { ! grep 'warning.* zone' "$out" || fail "status warns of a zone that is not crowded"; }

cluster_up --one-keeper --nodes 4 --code 1+2 --zones 3 --store lmdb # nodes 0 and 3 share theirs
echo 'vacate_after_ms = 5000' >>"$cluster/node-0.conf"
expect 0 sherd cluster kill 0 --dir "$cluster"
expect 0 sherd cluster start 0 --dir "$cluster"
expect 0 sherd set fruit cherry
expect 0 sherd status --wait 60
no_warning

expect 0 sherd cluster kill 2 --dir "$cluster"
status_says "warning: 256 of 256 partitions could not be read without the nodes of the zone zone-0"
prints "add nodes in other zones"

expect 0 sherd cluster start 2 --dir "$cluster"
expect 0 sherd status --wait 60
expect 0 sherd rebalance status --wait 120
expect 0 sherd status --wait 60
no_warning
for node in 3 0; do expect 0 sherd cluster kill $node --dir "$cluster"; done
status_says 'partitions 256: ? degraded' # it is the keeper that counts them
expect 0 sherd get fruit
prints cherry
