#!/bin/sh
# where.sh: `where` and `alloc` show nodes, levels and what a value survives, also over HTTP.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

nodes() { grep -o '"node": *[0-9]*' "$out" | tr -d ' \n'; }
http() { expect 0 curl -sS --noproxy '*' "http://127.0.0.1:$((base_port + 6))/v1/namespaces/$1"; }

cluster_up --nodes 3 --code 2+1 --store disk --gateway
expect 0 sherd ns create warm --hot 10%
expect 0 sherd ns create fast --tier memory

echo '== alloc names the nodes of the write that follows, and writes nothing'
until_it_prints '"shards_ready":3' sherd -n warm alloc a/b --json
planned=$(nodes)
expect 1 sherd -n warm where a/b
http warm/where/a%2Fb
prints NOT_FOUND
http warm/alloc/a%2Fb
[ "$(nodes)" = "$planned" ] || fail "HTTP plans $(nodes), and the command $planned"
expect 0 sherd -n warm set a/b apple
until_it_prints '"survives":1' sherd -n warm where a/b --json
[ "$(nodes)" = "$planned" ] || fail "written to $(nodes), and not to $planned"
[ "$(grep -o '"level":"disk"' "$out" | wc -l)" = 3 ] || fail "not on three disks: $(cat "$out")"

echo '== a read promotes, and a write demotes'
expect 0 sherd -n warm get a/b
until_it_prints 'memory+disk' sherd -n warm where a/b
http warm/where/a%2Fb
prints '"memory+disk"'
expect 0 sherd -n warm set a/b pear
until_it_prints '3 of 3 shards held' sherd -n warm where a/b
! grep -q memory "$out" || fail "the old copy stays: $(cat "$out")"
expect 0 sherd -n warm get a/b
prints pear
until_it_prints ' memory ' sherd -n fast alloc k

echo '== a node is down'
node kill 1
until_it_prints '"survives":0' sherd -n warm where a/b --json
prints '"level":null'
until_it_prints '2 of 3 nodes' sherd -n warm alloc other
expect 2 sherd where ''
