#!/bin/sh
# huge.sh: a value above 4 GiB is stored, read, backed up and freed, and an upload goes on for longer
# than its stamp lasts, while the servers look for leftovers. It takes ten minutes.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

cluster_up --nodes 3 --code 2+1 --store disk
expect 0 sherd ns create packed --compress lz4
head -c 9000000 /dev/urandom >"$work/part"
{ cat "$work/part"; sleep 600; cat "$work/part"; } | sherd set slow - >"$work/slow" 2>&1 &
slow=$!

size=$(((4 << 30) + 12345))
truncate -s $((size - 9000000)) "$work/huge"
cat "$work/part" >>"$work/huge"
expect 0 sherd -n packed set huge --file "$work/huge"
expect 0 sherd -n packed scan --json
prints "\"size\":$size"
expect 0 sherd -n packed expire huge --ttl 1h
sherd backup - -n packed >"$work/archive" || fail "the backup"
expect 0 sherd -n packed del huge
until_it_prints '"keys":0' sherd -n packed du --json
sherd restore - <"$work/archive" || fail "the restore"
rm "$work/archive"
stop_servers
expect 0 sherd cluster up --dir "$cluster"
expect 0 sherd status --wait 60
sherd -n packed get huge | cmp - "$work/huge" || fail "other bytes were read"

wait $slow || fail "the slow upload has failed: $(cat "$work/slow")"
cat "$work/part" "$work/part" >"$work/both"
sherd get slow | cmp - "$work/both" || fail "the slow upload has other bytes"
