#!/bin/sh
# full_learner.sh: one node has no room for its rebuild, and there is no spare; the others lose
# their state, one at a time.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

cluster_up --nodes 6 --code 4+2
head -c 1000000 /dev/urandom >"$work/value"
for i in $(seq 120); do
    until_it_prints '6 of 6 shards held' sherd set "key$i" --file "$work/value" --timeout 30000
done
restart_with_memory 5 16MiB
status_says 'node 5 is full'

for lost in 1 2 3 4 0; do
    replace_node $lost
    status_says '"vacant":0,"lost":0,"open_epochs_max":1}' --json
done
status_says 'node 5 has .* to be rebuilt'
for i in $(seq 120); do
    expect 0 sherd get "key$i" --out "$work/back" --timeout 30000
    cmp "$work/back" "$work/value" || fail "key$i has changed"
done
