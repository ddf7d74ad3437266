#!/bin/sh
# ns.sh: namespaces from end to end: made, used, changed and dropped, through failures and a restart.
# shellcheck disable=SC2154 # work, out and cluster are lib.sh's
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

cluster_up --one-keeper --nodes 4 --code 2+1 --store lmdb

# ---- Made ----
expect 0 sherd ns list;                       prints "default"; prints "2+1"
expect 0 sherd ns create wide --code 2+2 --max-value 8MiB; prints "wide"; prints "2+2"
expect 0 sherd ns create brief --code 1+2 --default-ttl 590; prints "590 s"
expect 3 sherd ns create wide;                says "there is a namespace of this name"
expect 5 sherd ns create huge --code 4+2;     says "too few nodes"
expect 2 sherd ns create Wide;                says "1 to 31 of a-z"
expect 2 sherd ns create odd --code 33+1;     says "--code must be"
expect 2 sherd ns drop none;                  says "no such namespace"
expect 2 sherd ns drop default;               says "'default' cannot be dropped"
expect 2 sherd ns set wide;                   says "nothing to change"
expect 2 sherd ns;                            says "list, show, create"
expect 0 sherd ns show wide --json;           prints '"k":2,"m":2'; prints '"max_value":8388608'

# ---- Kept smaller ----
expect 0 sherd ns create logs --code 2+2 --compress lz4; prints "lz4"
seq 100000 >"$work/text"
expect 0 sherd -n logs set text --file "$work/text"
expect 0 sherd -n logs explain text --json;   prints '"compress":"lz4"'; prints '"size":588895'
expect 0 sherd -n logs append text 'the end'; expect 0 sherd -n logs get text --out "$work/back"
{ cat "$work/text"; printf 'the end'; } | cmp - "$work/back" || fail "a compressed value"
head -c 100000 /dev/urandom >"$work/noise"
expect 0 sherd -n logs set noise --file "$work/noise"
expect 0 sherd -n logs explain noise --json;  prints '"compress":"none"'
expect 2 sherd ns create odd --evict lru;      says "goes with --kind cache"
expect 2 sherd ns set logs --compress gzip;   says "none or lz4"

# ---- Each has its own keys ----
expect 0 sherd set k plain;                   prints "3 of 3 shards"
expect 0 sherd -n wide set k broad;           prints "of 4 shards"
expect 0 sherd get k;                         prints plain
expect 0 sherd --ns wide get k;               prints broad
expect 1 sherd -n brief get k
expect 0 sherd -n wide del k;                 expect 0 sherd get k; prints plain
expect 0 sherd -n wide set k broad
expect 0 sherd -n wide scan;                  [ "$(cat "$out")" = k ] || fail "scan of a namespace"
expect 0 sherd scan --json;                   prints '"count":1'
expect 0 sherd -n wide explain k --json;      prints '"m":2'
expect 2 sherd -n none get k;                 says "no such namespace"
expect 2 sherd -n 'no name' get k;            says "not the name of a namespace"

# ---- A transaction goes across them ----
txn() { printf "$1" | sherd txn; }
expect 0 txn 'set both 1\nuse wide\nset both 2\nget k\nuse default\nget both\ncommit\n'
prints broad; prints 1
expect 0 sherd get both;                      prints 1
expect 0 sherd -n wide get both;              prints 2
expect 0 txn 'use wide\nset once 1\ncommit\nset twice 2\ncommit\n'
expect 0 sherd -n wide del twice;             expect 1 sherd get twice
expect 0 sherd -n wide del once
expect 2 txn 'use none\nset both 3\ncommit\n'; says "no such namespace"
t=$(sherd txn begin) || fail "txn begin"
expect 0 sherd txn "$t" use wide
expect 0 sherd txn "$t" get both;             prints 2
expect 0 sherd txn "$t" use default
expect 0 sherd txn "$t" set both 3
expect 0 sherd -n wide set both changed
expect 3 sherd txn "$t" commit;               says "both: nothing changed"
expect 0 sherd get both;                      prints 1
expect 0 sherd -n wide del both
expect 0 sherd del both

# ---- Its rules ----
head -c 6000000 /dev/urandom >"$work/value"
expect 0 sherd -n wide set film --file "$work/value"
expect 0 sherd -n wide get film --out "$work/back"; cmp "$work/value" "$work/back" || fail "a large value"
expect 0 sherd ns set wide --max-value 5MiB;  prints "5120 KiB"
expect 2 sherd -n wide set film --file "$work/value"; says "larger than the limit"
expect 0 sherd -n wide get film --range 0-9   # what was there stays
expect 0 sherd -n brief set fly v;            expect 0 sherd -n brief ttl fly; grep -q '^5[0-9][0-9]' "$out" || fail "not the default"
expect 0 sherd -n brief set stone v --ttl 990; expect 0 sherd -n brief ttl stone; grep -q '^9[0-9][0-9]' "$out" || fail "not its own"
expect 0 sherd -n brief set rock v --ttl 0;   expect 0 sherd -n brief ttl rock; prints never
expect 0 sherd ns set brief --default-ttl 0
expect 0 sherd -n brief set fly v;            expect 0 sherd -n brief ttl fly; prints never

# ---- Changes at the same time do not undo each other ----
expect 0 sherd ns create busy --code 1+1 --kind cache
pids=
for rule in --compress=lz4 --shed-parity=on --max-value=1KiB --default-ttl=70; do
    sherd ns set busy "$rule" >/dev/null & pids="$pids $!"
done
for pid in $pids; do wait "$pid" || fail "one of four changes"; done
expect 0 sherd ns show busy;                  prints 'sheds'; prints '1024 B'; prints lz4; prints '70 s'
expect 0 sherd ns drop busy

# ---- Failures are mended in all of them ----
expect 0 sherd cluster kill 1 --dir "$cluster"
expect 0 sherd -n wide get k;                 prints broad
expect 0 sherd cluster wipe 1 --dir "$cluster"
expect 0 sherd cluster start 1 --dir "$cluster"
expect 0 sherd recover 1 --watch;             prints "node 1 votes everywhere"
expect 0 sherd status --wait 30;              prints "healthy"
expect 0 sherd cluster kill 2 --dir "$cluster"
expect 0 sherd -n wide get film --out "$work/back"; cmp "$work/value" "$work/back" || fail "after a rebuild"
expect 0 sherd -n logs get text --out "$work/back"; tail -c 7 "$work/back" | grep -q 'the end' || fail "compressed, after a rebuild"
expect 0 sherd cluster start 2 --dir "$cluster"
for node in 0 1 2 3; do expect 0 sherd cluster kill $node --dir "$cluster"; done
expect 0 sherd cluster start --dir "$cluster"
expect 0 sherd -n wide get k;                 prints broad
expect 0 sherd -n brief get stone;            prints v

# ---- Gone ----
expect 0 sherd ns drop wide;                  prints "are gone"
expect 0 sherd txn ls                          # nothing of it is lost
expect 2 sherd -n wide get k;                 says "no such namespace"
expect 0 sherd get k;                         prints plain
expect 0 sherd ns create wide --code 1+1
expect 1 sherd -n wide get k                  # not the same one
expect 0 sherd status --wait 30;              prints "healthy"

# ---- A keeper forgets what it took up, and somebody else has the name first ----
keeper_writes "$cluster/keeper" no
"$sherd" ns create twice --code 2+1 --timeout 60000 >"$work/first" 2>&1 &
first=$!
file_says "$cluster/node-0.log" 'cannot be written'
node kill 0
keeper_writes "$cluster/keeper" yes
node start 0
expect 0 sherd ns create twice --code 1+1 --timeout 30000
! wait $first || fail "it was made twice: $(cat "$work/first")"
file_says "$work/first" 'there is a namespace of this name'
echo ok
