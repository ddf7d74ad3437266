#!/bin/sh
# attributes.sh: attributes stay with their values through failures, a rebuild and a restart. That
# holds for a value at both limits, a compressed one, and a large one that was touched.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

longest=$(printf '%08188d' 7) # 8192 bytes with the name "a" and the 3 that each attribute takes

has() { # NAMESPACE KEY ATTRIBUTE: the value is that of the file KEY
    expect 0 sherd -n "$1" get "$2" --out "$work/got" --json
    prints "\"size\":$(wc -c <"$work/$2"),"
    prints "\"attributes\":[{\"name\":\"a\",\"value\":\"$3\"}]"
    cmp "$work/$2" "$work/got" || fail "$2 has other bytes"
}

has_all() {
    has default small one
    has default full "$longest"
    has default large "$longest"
    has packed text plain
}

cluster_up --nodes 6 --code 4+2 --store lmdb
expect 0 sherd ns create packed --compress lz4
printf '<middle>' >"$work/small"
head -c 4194304 /dev/urandom >"$work/full"
head -c 4194305 /dev/urandom >"$work/large"
seq 1000 | sed 's/.*/the same line/' >"$work/text"

echo '== bad attributes are refused'
expect 2 sherd set small x --attr no-value
says NAME=VALUE
expect 2 sherd set small x --attr a=1 --attr a=2
says twice
expect 2 sherd set small x --attr "a=${longest}0"
says 8192
expect 2 sherd touch small
says --ttl
expect 1 sherd touch small --ttl 1h

echo '== updates keep them'
expect 0 sherd set small middle --attr a=one
expect 0 sherd prepend small '<'
expect 0 sherd set hash fields --attr redis-type=hash
for command in append prepend; do
    expect 3 sherd $command hash x
    says 'is a hash'
done
expect 0 sherd get hash
[ "$(cat "$out")" = fields ] || fail "a refused append has changed the value"
expect 0 sherd del hash
expect 0 sherd append small '>'
expect 0 sherd set full --file "$work/full" --attr "a=$longest"
expect 0 sherd set large --file "$work/large" --attr "a=$longest" --ttl 1min
expect 0 sherd -n packed set text --file "$work/text" --attr a=plain
expect 0 sherd -n packed expire text --ttl 1h
expect 0 sherd -n packed explain text
prints 'compressed lz4'
expect 0 sherd touch large --ttl 1h
expect 0 sherd touch large --ttl 0
expect 0 sherd ttl large
prints never
expect 0 sherd attrs small
prints a=one
expect 0 sherd scan --json
prints '"bytes":8388617,"left_out":0'
expect 2 sherd take large

echo '== without two servers'
node wipe 0
node wipe 1
has_all

echo '== from the rebuilt shards, after a restart'
node start 0
node start 1
expect 0 sherd status --wait 60
expect 0 sherd cluster down --dir "$cluster"
expect 0 sherd cluster up --dir "$cluster"
expect 0 sherd status --wait 60
node kill 2
node kill 3
has_all

echo '== a value is taken once'
node start 2
expect 0 sherd take small --json
prints '"attributes":[{"name":"a","value":"one"}],"value":"<middle>"'
expect 1 sherd take small
