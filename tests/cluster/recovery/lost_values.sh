#!/bin/sh
# lost_values.sh: values that have too few shards left are counted, listed, and deleted on request.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

# shellcheck disable=SC2046 # each key and each value is a word
set_many() { sherd mset $(seq -f "$1%.0f $2" 1 "$3") --timeout 30000; } # PREFIX VALUE COUNT

lines_are() { [ "$(wc -l <"$out")" -eq "$1" ] || fail "not $1 lines: $(head -c 300 "$out")"; }

counts() {
    status_says "\"lost_values_exact\":true,\"lost_values\":$1," --json --timeout 3000
}

cluster_up --nodes 6 --code 4+2 --store lmdb
expect 0 sherd ns create other --timeout 30000
expect 0 sherd status --wait 60
head -c 5000000 /dev/zero >"$work/large"
until_it_prints '6 of 6 shards held' sherd set kept-large --file "$work/large" --timeout 30000
expect 0 set_many kept v 10

echo '== values on five nodes lose three more shards'
node kill 5
expect 0 set_many lost v 80
expect 0 sherd set large1 --file "$work/large" --timeout 30000
expect 0 sherd set large2 --file "$work/large" --timeout 30000
expect 0 sherd -n other set elsewhere v --timeout 30000
expect 0 sherd set expiring v --ttl 5 --timeout 30000
for number in 0 3 4; do node kill $number; done
rot 3
node wipe 1
node wipe 2
expect 0 sherd cluster start --dir "$cluster"
status_says '"degraded_in_map":0,"learning":0,"unclean":0,"lost":0' --json
until_it_prints '"count":0,' sherd scan expiring --lost --json

echo '== status counts them, also after a restart'
counts 83
# shellcheck disable=SC2119 # the stores stay
stop_servers
expect 0 sherd cluster up --dir "$cluster"
counts 83
expect 5 sherd status --timeout 3000
prints "83 values LOST"
prints "sherd scan --lost"
prints "namespace 'other' has 1 LOST value"

echo '== with too few nodes for a scan, their own counts stand in'
for number in 3 4 5; do node kill $number; done
status_says 'about [89][0-9] values LOST'
expect 5 sherd recover --accept-loss --timeout 500
says 'there may be more'
expect 0 sherd cluster start --dir "$cluster"
counts 83

echo '== scan leaves them out and says so, or lists them'
expect 7 sherd scan;               lines_are 11; says 'left out 82 LOST values'
expect 7 sherd scan large --json;  prints '"count":0,"bytes":0,"left_out":2,"outcome":"LOST"'
expect 0 sherd scan kept;          lines_are 11
expect 0 sherd scan --lost;        lines_are 82; prints large1
expect 0 sherd -n other scan --lost; lines_are 1; prints elsewhere

echo '== a key that is set or deleted counts no more'
expect 0 sherd set large2 again --timeout 30000
expect 0 sherd del lost80 --timeout 30000
counts 81

echo '== a conditional write that expects another version leaves the marker'
expect 7 sherd cas lost79 1-1-1 v --timeout 30000

echo '== accepting the loss spares what is written meanwhile'
set_many lost again 40 >"$work/written" 2>&1 &
writer=$!
expect 0 sherd recover --accept-loss --timeout 30000
prints 'deleted '
wait $writer || fail "the writer has failed: $(cat "$work/written")"
expect 0 sherd scan lost;          lines_are 40
expect 0 sherd scan --lost;        lines_are 0
expect 1 sherd get large1
expect 1 sherd -n other get elsewhere
expect 0 sherd get kept-large --out "$work/read"
expect 0 sherd status --wait 60 --json
prints '"lost_values":0,'
expect 0 sherd recover --accept-loss --json
prints '"deleted_values":0'
