#!/bin/sh
# lost_record.sh: `default`, where transactions are decided, is lost; another namespace is not. A
# transaction that begins then, and whose client dies, costs no value of that one.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
needs_hooks

set_both() { printf 'set a %s\nset b %s\ncommit\n' "$1" "$1" | sherd -n copies txn --timeout 30000; }

both_give() {
    for key in a b; do
        expect 0 sherd -n copies get $key --timeout 30000
        prints "$1"
    done
}

cluster_up --nodes 6 --code 5+1
expect 0 sherd ns create copies --code 1+5
expect 0 set_both first
for verb in kill start; do
    node $verb 4
    node $verb 5
done
status_says '256 of [0-9]* partitions are lost'
expect 5 sherd status; prints "namespace 'default' has lost 256 of its 256 partitions"
! grep "'copies' has lost" "$out" || fail "it has five shards to spare"

echo '== while it is lost'
expect 7 set_both second
dies_at prepare_sent set_both third
both_give first

echo '== once that is accepted'
expect 0 sherd recover --accept-loss
expect 0 sherd status --wait 60
expect 0 set_both fourth
both_give fourth
