#!/bin/sh
# many_namespaces.sh: a cluster on disk with as many namespaces as there can be.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

has_all() {
    expect 0 sherd status --wait 300
    for i in $(seq 127); do
        expect 0 sherd -n "n$i" get key
        [ "$(cat "$out")" = "value $i" ] || fail "n$i has '$(cat "$out")'"
    done
}

cluster_up --nodes 3 --code 2+1 --store disk --metrics --secure --max-memory 256MiB
for i in $(seq 127); do
    expect 0 sherd ns create "n$i" --code 2+1 --timeout 30s
    expect 0 sherd -n "n$i" set key "value $i" --timeout 30s
done
! sherd ns create one-more --code 2+1 >"$out" 2>"$err" || fail "there are 129 namespaces"
says 'there are 128 namespaces'
expect 0 sherd ns list --json
[ "$(grep -o '"name":' "$out" | wc -l)" -eq 128 ] || fail "not all are listed"
expect 0 sherd du
prints n127
expect 0 curl -fsS "http://127.0.0.1:$((base_port + 7))/metrics"
prints '"n127"'

echo "== a user can be limited to 16 of them"
# shellcheck disable=SC2046 # one word each
expect 2 sherd user add many --role reader --out "$work/many.key" $(seq -f '--ns n%g' 17)
# shellcheck disable=SC2046
expect 0 sherd user add some --role reader --out "$work/some.key" $(seq -f '--ns n%g' 112 127)
expect 0 sherd --credential "$work/some.key" -n n127 get key
! sherd --credential "$work/some.key" -n n111 get key >"$out" 2>"$err" || fail "n111 is readable"

echo "== restart"
# shellcheck disable=SC2119 # no --purge
stop_servers
expect 0 sherd cluster up --dir "$cluster"
has_all

echo "== rebuild"
replace_node 1 300
expect 0 sherd recover 1 --watch
has_all
node kill 2 # at 2+1 the reads now need the rebuilt shards
expect 0 sherd -n n127 get key
prints 'value 127'
node start 2

echo "== the place of a dropped one is used again"
expect 0 sherd status --wait 300
expect 0 sherd ns drop n64 --yes
expect 0 sherd ns create one-more --code 2+1 --timeout 30s
expect 1 sherd -n one-more get key
