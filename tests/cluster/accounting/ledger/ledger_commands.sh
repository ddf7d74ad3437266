#!/bin/sh
# `sherd ledger show`, `export` and `verify` on a cluster.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"
sherd=$(realpath "$sherd")
SHERD_SERVER=$(realpath "$SHERD_SERVER")
lose_block=$(realpath "$SHERD_BUILD/tests/lose_block")
cd "$work" || exit 2

pin() { sed -n "s/^$1  *//p" "$out"; }
through_pipe() { sherd ledger export - | "$sherd" ledger verify -; }
is_damaged() { sherd accounting show 2>&1 | grep -q 'is damaged'; }

cluster_up --store disk --secure --nodes 3 --code 2+1
expect 1 sherd ledger export early
says 'no ledger'
[ ! -e early ] || fail "a failed export left a file"

expect 0 sherd accounting on --price-mib-hour 100 --price-write 2
expect 0 sherd ns create photos
expect 0 sherd user add alice --role writer
expect 0 sherd tenant create acme --namespaces photos --users alice
expect 0 sherd credit add acme 1000

echo '== show'
expect 0 sherd ledger show
prints 'pay_in 1000: world -> balance of acme'
expect 0 sherd ledger show 0 --json
prints '"height":0,'
! grep -F pay_in "$out" || fail "more than one block is shown"
expect 1 sherd ledger show 99999
says 'there is no block 99999'
expect 2 sherd ledger show first
expect 2 sherd ledger show --limit 10001
expect 3 sherd ledger show --credential alice.key

echo '== export, and export again'
expect 0 sherd ledger export ledger.bin
authority=$(pin authority) head=$(pin head)
expect 0 sherd credit add acme 5
expect 0 sherd ledger export ledger.bin
[ "$(pin head)" != "$head" ] || fail "the head has not moved"
expect 0 sherd ledger verify --authority "$authority" --head "$head"
expect 0 through_pipe
echo precious >notes
expect 6 sherd ledger export notes
[ "$(cat notes)" = precious ] || fail "another file was overwritten"
expect 6 sherd ledger export /dev/full
expect 2 sherd ledger export - --json

echo '== a block is lost in the cluster'
expect 0 "$lose_block" 1
expect 7 sherd ledger verify
says 'block 1 is missing'
expect 7 sherd ledger show 1
says 'block 1 is missing'
expect 7 sherd ledger export ledger.bin.new

echo '== an accountant that cannot load the ledger still lets it be exported'
stop_servers
expect 0 sherd cluster up --dir "$cluster"
until_it_works is_damaged
expect 7 sherd ledger export evidence
expect 7 sherd ledger verify evidence
says 'block 1 is missing'

echo '== the export outlives the cluster'
stop_servers --purge
expect 0 "$sherd" ledger verify ledger.bin --json --authority "$authority" --head "$head"
prints '"paid_in":1005'
