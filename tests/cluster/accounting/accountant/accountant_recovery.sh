#!/bin/sh
# The books outlast a restart of all servers, and a lost ledger does not block writes for good.
here=$(dirname "$0")
# shellcheck source=tests/cluster/harness/lib.sh
. "$here/../../harness/lib.sh"
set -u

patiently() { expect 0 sherd "$@" --timeout 60000; }

open_account() {
    patiently ns create photos
    patiently accounting on --price-write 100
    patiently tenant create acme --namespaces photos
}

ledger_is_damaged() { sherd tenant list 2>&1 | grep 'ledger is damaged' >/dev/null; }

restart_all() {
    for n in 0 1 2; do node kill $n; done
    for n in 0 1 2; do node start $n; done
}

echo '== all servers are killed after a checkpoint and some further blocks'
cluster_up --nodes 3 --code 2+1 --store disk
open_account
for _ in $(seq 1 70); do patiently credit add acme 10; done
patiently -n photos set kept value
until_it_prints '"writes":1,' sherd tenant show acme --json --timeout 60000
restart_all
expect 0 sherd status --wait 60
patiently tenant show acme --json
prints '"balance":600,'
patiently -n photos set next value
until_it_prints '"balance":500,' sherd tenant show acme --json --timeout 60000

echo '== what is written while accounting is off is free, also afterwards'
patiently accounting off
expect 3 sherd ns drop sherd.ledger --yes
for i in 1 2 3 4 5 6; do patiently -n photos set "free$i" value; done
patiently accounting on
patiently -n photos set paid value
until_it_prints '"writes":3,' sherd tenant show acme --json --timeout 60000
prints '"balance":400,'
patiently ledger verify

echo '== a cluster in memory loses its ledger'
stop_servers --purge
cluster=
cluster_up --nodes 3 --code 2+1
open_account
restart_all
until_it_works ledger_is_damaged
patiently accounting off
patiently ns drop sherd.ledger --yes
accept_loss_until '"healthy":true'
patiently -n photos set key value
patiently accounting on --price-write 1 --json
prints '"tenant_count":0'
patiently ledger verify
