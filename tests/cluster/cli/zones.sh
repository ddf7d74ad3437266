#!/bin/sh
# zones.sh: `sherd status` warns when shards have come to share a zone, and what conf/sherd.conf
# advises then helps.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

is_replaced() { # NODE: it is away until its slots are given to others
    expect 0 sherd cluster kill "$1" --dir "$cluster"
    status_says "\"id\":$1,[^}]*\"voter_of\":0," --json
    expect 0 sherd cluster start "$1" --dir "$cluster"
    expect 0 sherd status --wait 60
}

no_warning() { ! grep 'warning.* zone' "$out" || fail "status warns of a zone that is not crowded"; }

cluster_up --one-keeper --nodes 4 --code 1+2 --zones 3 --store lmdb # nodes 0 and 3 share theirs
echo 'vacate_after_ms = 5000' >>"$cluster/node-0.conf"
expect 0 sherd cluster kill 0 --dir "$cluster"
expect 0 sherd cluster start 0 --dir "$cluster"
expect 0 sherd set fruit cherry
expect 0 sherd status --wait 60
no_warning

is_replaced 2
prints "warning: 256 of 256 partitions could not be read without the nodes of the zone zone-0"

is_replaced 3
no_warning
for node in 3 0; do expect 0 sherd cluster kill $node --dir "$cluster"; done
status_says 'partitions 256: ? degraded' # it is the keeper that counts them
expect 0 sherd get fruit
prints cherry
