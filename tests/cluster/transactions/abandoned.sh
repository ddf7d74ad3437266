#!/bin/sh
# abandoned.sh: ten readers at once meet the 200 keys of a transaction whose client has died.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
needs_hooks

keys=$(seq -f k%g 200)
set_all() { { seq -f "set k%g $1" 200; echo commit; } | sherd txn --timeout 30000; }

cluster_up --nodes 6 --code 4+2 --store lmdb
expect 0 set_all old
dies_at quorum:200 set_all new
readers=
for reader in $(seq 10); do
    # shellcheck disable=SC2086 # one word for each key
    timeout 30 "$sherd" mget $keys --timeout 15000 >"$work/read-$reader" 2>&1 &
    readers="$readers $!"
done
for pid in $readers; do
    wait "$pid" || fail "a reader ended with $?"
done
[ "$(cat "$work"/read-* | grep -c old)" -eq 2000 ] || fail "not all read the old values"
