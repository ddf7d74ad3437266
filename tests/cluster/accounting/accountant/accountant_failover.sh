#!/bin/sh
# Use and payments are entered exactly once while keepers are paused, killed and stopped.
here=$(dirname "$0")
# shellcheck source=tests/cluster/harness/lib.sh
. "$here/../../harness/lib.sh"
# shellcheck source=tests/cluster/failover/servers.sh
. "$here/../../failover/servers.sh"
set -u

patiently() { expect 0 sherd "$@" --timeout 60000; }
account_has() { until_it_prints "$1" sherd tenant show acme --json --timeout 60000; }
write_ten() { for i in 0 1 2 3 4 5 6 7 8 9; do patiently -n photos set "$1$i" value; done; }

describe ours 2+1 3 "keeper_dir = \"$work/keeper\""
start_all
expect 0 sherd status --wait 60
patiently ns create photos
patiently accounting on --price-write 100
patiently tenant create acme --namespaces photos
patiently credit add acme 10000 --reference invoice-1

echo '== the keeper is paused with use that it has not entered, and resumes after its successor'
keeper_is_not none
paused=$keeper
write_ten a
signal STOP "$paused"
keeper_is_not "$paused"
patiently credit add acme 1
signal CONT "$paused"
file_says "$(log_of "$paused")" 'the keeper no more'
expect 0 sherd status --wait 60
account_has '"writes":10,'
prints '"balance":9001,'

echo '== the keeper is killed while payments are under way'
keeper_is_not none
killed=$keeper
(for i in $(seq 1 20); do
    sherd credit add acme 1 --timeout 60000 >/dev/null || exit 1
    [ "$i" != 3 ] || echo going >"$work/payer"
done) &
payer=$!
file_says "$work/payer" going
crash "$killed"
wait $payer || fail "a payment has failed"
keeper_is_not "$killed"
account_has '"balance":9021,'
prints '"writes":10,'

echo '== the successor knows the reference, and the restarted node counts from zero'
patiently credit add acme 10000 --reference invoice-1 --json
prints '"balance":9021,'
expect 3 sherd credit add acme 5 --reference invoice-1 --timeout 60000
says 'another amount'
start "$killed"
expect 0 sherd status --wait 60
write_ten b
account_has '"writes":20,'
prints '"balance":8021,'

echo '== the keeper stops in order, and its successor still refuses a tenant without credit'
patiently ns create logs
patiently tenant create poor --namespaces logs
keeper_is_not none
stopped=$keeper
stop "$stopped"
keeper_is_not "$stopped"
start "$stopped"
expect 0 sherd status --wait 60
expect 3 sherd -n logs set key value --timeout 60000
says 'no credit'
patiently ledger verify --json
prints '"balanced":true'
prints '"balance":8021,'
