#!/bin/sh
# dense.sh: with m nodes down, writes go on in a denser code that survives m more losses. They return
# to the namespace's code by themselves, and nothing else is copied for the reboot.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

mkdir "$work/old" "$work/new"
for i in $(seq 30); do printf '%03000d' "$i" | tee "$work/old/$i" >"$work/new/$i"; done
head -c 6000000 /dev/urandom >"$work/new/large"
cd "$work" || exit 2

cluster_up --nodes 6 --code 4+2 --store disk
expect 0 sherd import old
expect 0 sherd status --wait 60

echo '== two of six are down'
expect 0 sherd whatif stop 4,5
node kill 4
node kill 5
expect 0 sherd import new --timeout 10000
expect 0 sherd where new/1;                prints '4 of 6 shards held, 2 needed'
expect 0 sherd incr counter --timeout 10000; prints 1
printf 'get counter\nset counter 5\nset other 6\ncommit\n' >script
expect 0 sherd txn --timeout 10000 <script
expect 5 sherd status;                     prints 'Writes:  Work.'

echo '== two more lose their disks before the first two have caught up'
for number in 0 1 2 3; do node kill $number; done
node wipe 2
node wipe 3
expect 0 sherd cluster start --dir "$cluster"
until_it_works sherd verify new
expect 0 sherd verify old --timeout 30000
expect 0 sherd get other;                  prints 6

echo '== all return to 4+2, under the same version'
expect 0 sherd status --wait 60
expect 0 sherd where new/1;                prints '6 of 6 shards held, 4 needed'
node kill 5
expect 0 sherd set again value --json
version=$(grep -o '"version":"[^"]*"' "$out")
node start 5
expect 0 sherd status --wait 60
expect 0 sherd where again;                prints '6 of 6 shards held, 4 needed'
expect 0 sherd get again --json;           prints "$version"
! grep 'rebuild: ' "$cluster/node-5.log" || fail "a reboot has moved data"
