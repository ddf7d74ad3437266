#!/bin/sh
# Readers, and writers of one namespace, may not finish everything that a dead client has left
# behind. They get their answers all the same, because they ask a server (PROTOCOL 5.4).
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"
needs_hooks

as() {
    user=$1
    shift
    sherd "$@" --credential "$work/$user.key"
}

is() { [ "$(cat "$out")" = "$1" ] || fail "expected '$1', got '$(head -c 300 "$out")'"; }

# transact USER NAMESPACE SCRIPT
transact() { printf %b "$3" | as "$1" txn -n "$2"; }

# A transaction over both namespaces dies at this step. Quorum 2 has locked both keys, and quorum 3
# has written the decision too.
abandon() {
    expect 0 sherd get -n theirs k # removes the lock that the last one has left
    printf 'set k %s\nuse theirs\nset k %s\ncommit\n' "$2" "$2" >"$work/script"
    dies_at "$1" sherd -n ours txn <"$work/script"
}

cluster_up --secure --nodes 3 --code 1+2
expect 0 sherd ns create ours --code 1+2
expect 0 sherd ns create theirs --code 1+2
expect 0 sherd user add reader --role reader --ns ours --out "$work/reader.key"
expect 0 sherd user add writer --role writer --ns ours --out "$work/writer.key"
expect 0 sherd set -n theirs k 0

echo "== a writer of one namespace runs transactions and stores large values"
expect 0 transact writer ours 'set k 1\nset other 2\ncommit\n'
expect 0 transact writer ours 'get k\nset other 3\ncommit\n'
head -c 17000000 /dev/urandom >"$work/large"
expect 0 as writer set -n ours large - <"$work/large"
expect 0 as reader get -n ours large
cmp -s "$out" "$work/large" || fail "the large value has changed"

echo "== what is refused changes nothing"
expect 3 as reader set -n ours k 9;                     says denied
expect 3 as reader del -n ours k;                       says denied
expect 3 as reader incr -n ours k;                      says denied
expect 3 as reader set -n ours k - <"$work/large";      says denied
expect 3 as reader get -n theirs k;                     says denied
expect 3 transact reader ours 'get k\nset k 9\ncommit\n'; says denied
expect 3 transact writer ours 'set k 9\nuse theirs\nset k 9\ncommit\n'; says denied
expect 0 transact reader ours 'get k\nget other\ncommit\n'
expect 0 as reader get -n ours k;                       is 1
expect 0 as reader scan -n ours;                        prints other
expect 0 as reader watch -n ours --existing --limit 1 oth; prints other

# The nodes alone would end each of these transactions only after 20 s.
echo "== a reader gets past an undecided transaction, and past a committed one"
abandon quorum:2 undecided
expect 0 as reader get -n ours k --timeout 10000;       is 1
abandon quorum:3 committed
expect 0 as reader get -n ours k --timeout 10000;       is committed

echo "== a writer of only one of the namespaces gets past it"
expect 0 sherd get -n theirs k;                         is committed
abandon quorum:2 undecided
expect 0 as writer set -n ours k mine --timeout 10000
expect 0 sherd get -n theirs k;                         is committed

echo "== ... and lists and resolves it, without seeing the other namespace"
abandon quorum:2 undecided
expect 0 as writer txn ls --json;                       prints '"ns":"ours"'
! grep -q theirs "$out" || fail "a key of another namespace is listed"
txn=$(sed -n 's/.*"txn":"\([^"]*\)".*/\1/p' "$out")
expect 0 as writer txn resolve "$txn" --timeout 10000;  prints "rolled back"
expect 0 as reader txn ls;                              prints "no key waits"

# No read can tell whether a write is complete that only the dead node may lack.
echo "== a reader gets the values of writers that died before their COMMIT"
dies_at quorum as writer set -n ours half held
node kill 2
expect 0 as reader get -n ours half;                    is held
