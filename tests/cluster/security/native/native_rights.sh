#!/bin/sh
# Who may do what on the native port of a cluster with keys. Limited users first work through the
# command line. Then the program native_rights sends every kind of request as every kind of user.
# shellcheck disable=SC2154 # out, err, cluster and base_port are lib.sh's
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"

as() {
    user=$1
    shift
    sherd "$@" --credential "$cluster/$user.key"
}

add_user() { expect 0 sherd user add "$@" --out "$cluster/$1.key"; }

is_denied() {
    if "$@" >"$out" 2>"$err"; then fail "not denied: $*"; fi
    grep -qi 'denied' "$err" || fail "the error is no denial: $*"
    [ ! -s "$out" ] || fail "a denied command has printed something: $*"
}

write_both() { printf 'set one 1\nset two 2\ncommit\n' | as red-writer txn -n red; }

began=$(date +%s)
cluster_up --secure --nodes 3 --code 2+1
expect 0 sherd ns create red
expect 0 sherd ns create blue
add_user reader --role reader
add_user writer --role writer
add_user leaver --role admin
add_user red-reader --role reader --ns red
add_user red-writer --role writer --ns red --ns later
add_user blue-writer --role writer --ns blue

echo "== limited users can do their work"
expect 0 as blue-writer set -n blue blue-secret value
expect 0 write_both
expect 0 as red-reader get -n red two
prints 2
expect 0 as red-reader scan -n red
[ "$(sort "$out" | tr '\n' ' ')" = "one two " ] || fail "the scan is wrong: $(cat "$out")"
expect 0 as red-reader watch -n red --existing --limit 2
head -c 5000000 /dev/urandom >"$work/large" # it takes chunks
expect 0 as red-writer set -n red large - <"$work/large"
expect 0 as red-reader get -n red large
cmp -s "$out" "$work/large" || fail "the large value differs"
expect 0 as red-reader txn ls
expect 0 as red-reader status
expect 0 as reader scan
[ ! -s "$out" ] || fail "a scan of default shows something: $(cat "$out")"

echo "== a namespace that is created later counts at once"
expect 0 sherd ns create later
expect 0 as red-writer set -n later key value

echo "== and no other"
is_denied as red-reader set -n red one changed
is_denied as red-writer get -n blue blue-secret
is_denied as red-writer scan -n blue
is_denied as red-writer watch -n blue --limit 1
is_denied as writer ns create green

echo "== every request"
spoils_shards=true # the program reports a good shard as suspect
"$SHERD_BUILD/tests/native_rights" "$cluster" "tcp://127.0.0.1:$((base_port + 1))" \
    "tcp://127.0.0.1:$((base_port + 3))" || fail "the table of requests"

echo "== hundreds of denials take at most a line a second"
for number in 0 1; do
    lines=$(grep -c 'denied .* refused so far' "$cluster/node-$number.log")
    if [ "$lines" -lt 1 ] || [ "$lines" -gt $(($(date +%s) - began + 2)) ]; then
        fail "node $number has logged $lines denials"
    fi
done
