#!/bin/sh
# local_add.sh [OPTION...]: a local cluster gets nodes and loses them, and its commands go on
# working. The options are for `cluster up`. Without any, the slow removals are left out.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

local_cluster() { sherd cluster "$@" --dir "$cluster"; }
is_listed() { # NODE STATE
    local_cluster list | grep -q "^  node $1 .* $2"
}
has_all() {
    expect 0 sherd status --wait 30
    expect 0 sherd get fruit
    prints cherry
}

cluster_up --nodes 2 --code 1+1 --store disk "$@"
expect 0 sherd set fruit cherry

echo "== add"
expect 2 local_cluster add --zone 'no zone'
[ ! -e "$cluster/node-2.conf" ] || fail "a refused node has left its file"
expect 0 local_cluster add --zone east --weight 2 --json
prints '"node":2'
expect 0 local_cluster add
prints 'node 3 added'
expect 0 sherd node list
grep -q '^ *2 .* east  *2 .* up$' "$out" || fail "node 2 lacks its zone or weight: $(cat "$out")"
if [ -e "$cluster/admin.key" ]; then
    grep -q 'user = "node-3"' "$cluster/node-3.key" || fail "node 3 has no credential of its own"
fi
expect 0 local_cluster start --gateway # its ports are still free
has_all

echo "== stop, kill and wipe"
node stop 2
tail -n 1 "$cluster/node-2.log" | grep -q ': stopped$' || fail "node 2 has not ended in order"
expect 6 local_cluster stop 2
says 'not running'
node start 2
has_all
node wipe 3
is_listed 3 stopped || fail "node 3 is not listed as stopped"
expect 0 local_cluster start
prints '1 node started'
has_all

[ $# -gt 0 ] || exit 0

echo "== the first nodes are removed"
expect 0 sherd node remove 0
until_it_works is_listed 0 removed
expect 6 local_cluster start 0
says 'was removed'
expect 0 sherd node remove 1
expect 0 local_cluster down
expect 6 local_cluster add
says 'not running'
expect 0 local_cluster up
has_all
until_it_works is_listed 1 removed

echo "== an added node is removed, and does not come back"
expect 0 local_cluster add
prints 'node 4 added'
expect 0 sherd node remove 2
until_it_works is_listed 2 removed
node wipe 2
expect 0 local_cluster start
prints '0 nodes started'
has_all

stop_servers --purge
! find "$cluster" -mindepth 1 ! -name '*.log' | grep '' || fail "files are left"
