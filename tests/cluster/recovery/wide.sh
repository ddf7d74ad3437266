#!/bin/sh
# wide.sh: more nodes than the code has shards, so that some partitions lack a quorum, and others not.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

cluster_up --one-keeper --nodes 5 --code 2+1
keeper_waits 600000
expect 0 sherd ns create safe --code 3+2 --timeout 30000
expect 0 sherd status --wait 60
node kill 4
node kill 3

echo '== the record of a transaction goes where it can be written'
printf 'set a 1\nset b 1\ncommit\n' >"$work/script"
for _ in $(seq 30); do expect 0 sherd -n safe txn --timeout 10000 <"$work/script"; done

echo '== status says what cannot be done'
status_says '[1-9][0-9]* of 320 partitions cannot be written, and [1-9][0-9]* of them cannot be read'
node start 3 # empty: it is heard, and of no use to those that it shares with node 4
status_says 'node 3 has .* whose rebuild has not begun'
sleep 2 # nothing is to happen: heartbeats must not make the keeper count on it
status_says 'cannot be written, and [1-9][0-9]* of them cannot be read'

echo '== ... and what one more loss would cost'
stop_servers --purge
cluster=
cluster_up --one-keeper --nodes 3 --code 2+1 --recovery-rate 1
head -c 50000 /dev/urandom >"$work/value"
for key in $(seq 40); do expect 0 sherd set "$key" --file "$work/value" --timeout 30000; done
node wipe 2
node start 2
status_says 'of 256 partitions may be LOST if one more node loses its data'
