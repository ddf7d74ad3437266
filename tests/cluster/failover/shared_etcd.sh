#!/bin/sh
# shared_etcd.sh: a second cluster of the same name leaves the first one's keys in etcd alone.
here=$(dirname "$0")
# shellcheck source=tests/cluster/harness/lib.sh
. "$here/../harness/lib.sh"
# shellcheck source=tests/cluster/harness/etcd.sh
. "$here/../harness/etcd.sh"
# shellcheck source=tests/cluster/failover/servers.sh
. "$here/servers.sh"

contents() { etcd_post kv/range '{"key":"AA==","range_end":"AA=="}'; } # with the revision

etcd_up 1
describe ours 2+1 3 "etcd = \"$etcd_urls\""
start_all
expect 0 sherd status --wait 60
keeper_is_not none
for each in $(((keeper + 1) % 3)) $(((keeper + 2) % 3)) "$keeper"; do stop "$each"; done
before=$(contents)

echo '== the lease is free, and the other cluster is started with --init and --keeper-lost'
describe theirs 2+1 3 "etcd = \"$etcd_urls\""
start 0 --init
start 1 --keeper-lost
start 2
for each in 0 1 2; do file_says "$(log_of $each)" 'need different names'; done
[ "$(contents)" = "$before" ] || fail "etcd has changed"

echo '== the first cluster goes on beside it, and the second works under a name of its own'
use ours
for each in 0 1 2; do start $each; done
keeper_is_not none
use theirs
for each in 0 1 2; do stop $each; done
sed -i 's/"shop"/"bank"/' "$SHERD_CONF"
start_all
expect 0 sherd status --wait 60
prints 'map 1, live 1'
