#!/bin/sh
# audit_txn.sh: as audit.sh, but the value is a transaction's, whose client died once it was decided.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
needs_hooks

set_both() { printf 'set a %s\nset b %s\ncommit\n' "$1" "$1" | sherd txn --timeout 30000; }

leave_two_shards() { # VALUE
    node kill 3
    dies_at before_commit set_both "$1"
    node kill 4
    node kill 5
    node kill 1
    rot 1
    node start 1
    node start 3
    keeper_waits 1000
    # The two keys, the decision record, and the previous record if its write left node 3 out.
    status_says '"audits":{"wanted":0,"failed":[1-4]},.*"vacant":25[2-5],' --json
}

both_give() { # CODE [VALUE]
    for key in a b; do
        expect "$1" sherd get $key --timeout 30000
        [ $# -eq 1 ] || prints "$2"
    done
}

cluster_up --one-keeper --nodes 6 --code 4+2 --store lmdb
keeper_waits 600000
expect 0 set_both first

echo '== nothing of it is lost when the two are back'
leave_two_shards second
keeper_waits 600000
node start 4
node start 5
expect 0 sherd status --wait 60
both_give 0 second

echo '== an operator does without them: it is LOST, and what it replaced does not return'
leave_two_shards third
accept_loss_until '"audits":{"wanted":0,"failed":0}'
status_says '"vacant":256,' --json
both_give 7
expect 0 set_both fourth
both_give 0 fourth
