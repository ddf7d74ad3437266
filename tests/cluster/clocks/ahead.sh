#!/bin/sh
# ahead.sh: servers whose clocks are a day ahead of the others' free nothing by them, and are named.
# One that is alone goes by its own.
# shellcheck disable=SC2154 # work and cluster are lib.sh's
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
needs_hooks

start_with_clock() { # NODE
    node kill "$1"
    export SHERD_CLOCK_FILE="$work/clock"
    node start "$1"
    unset SHERD_CLOCK_FILE
}

set_clock "$work/clock" 0
cluster_up --nodes 6 --code 4+2 --store lmdb
start_with_clock 1
expect 0 sherd status --wait 60
expect 0 sherd set fruit cherry --ttl 3600
expect 0 sherd set nut almond --ttl 36000
expect 0 sherd status --wait 60

echo '== one jumps, and one starts like that'
set_clock "$work/clock" 86400000
start_with_clock 2
for ahead in 1 2; do
    status_says "node $ahead: its clock is 86[0-9]* s ahead"
    file_says "$cluster/node-$ahead.log" "clock is ahead of half" # two walks were due by then
done
! grep -q 'node [0345]: its clock' "$out" || fail "the others are blamed: $(cat "$out")"

echo '== they take writes, by the time of the others'
until_it_prints '6 of 6 shards held' sherd set brief value
expect 0 sherd del brief

echo '== their shards are needed, and nobody could make them again'
node kill 4
node kill 5
set_clock "$work/clock" 0
expect 0 sherd get fruit --timeout 30000; prints cherry
file_says "$cluster/node-1.log" "agrees with the others' again"

echo '== one that has heard nobody goes by its own clock, also when that is set'
for other in 0 2 3; do node kill "$other"; done
set_clock "$work/clock" 7200000
start_with_clock 1
status_says '"shard_bytes": *2,' --json # fruit has expired; this is its quarter of the almond
set_clock "$work/clock" 86400000
status_says '"shard_bytes": *0,' --json
echo ok
