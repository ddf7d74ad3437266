#!/bin/sh
# slow_disk.sh: a disk that does not answer delays only the requests that need it, and no answer
# leaves before what it tells of is durable.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

memory_and_status_answer() {
    expect 0 sherd -n quick set fruit "$1" --timeout 30s
    expect 0 sherd -n quick get fruit --timeout 30s
    prints "$1"
    status_says '"uptime_ms":' --json
}

is_waiting() { # PID
    kill -0 "$1" 2>/dev/null || fail "it was answered without the disk: $(cat "$work/waited")"
}

SHERD_SERVER=$(faulty "$SHERD_SERVER")
cluster_up --nodes 1 --code 1+0 --store disk
expect 0 sherd ns create quick --kind cache --tier memory
head -c 100000 /dev/urandom >"$work/value"
expect 0 sherd ns create warm --hot 10%
expect 0 sherd -n warm set cold --file "$work/value"
expect 0 sherd set settled apple
stop_servers
expect 0 sherd cluster up --dir "$cluster"
expect 0 sherd status --wait 60
expect 0 sherd get settled
memory_and_status_answer before

echo '== a read hangs'
echo 'hang pread' >"$work/fault"
sherd -n warm get cold --timeout 60s >"$work/waited" 2>&1 &
reader=$!
memory_and_status_answer plum
expect 0 sherd get settled --timeout 30s
prints apple
is_waiting $reader
rm "$work/fault"
wait $reader || fail "the read has failed: $(cat "$work/waited")"
cmp -s "$work/waited" "$work/value" || fail "other bytes were read"
# It misses once, however often it waited. The client asks anew twice a second, and those are hits.
status_says '"misses":1,"promotions":1,' --json

echo '== a sync hangs'
echo 'hang fdatasync' >"$work/fault"
sherd set new value --timeout 60s >"$work/waited" 2>&1 &
writer=$!
status_says '"undecided":1,' --json
memory_and_status_answer pear
expect 0 sherd get settled --timeout 30s
prints apple
is_waiting $writer
rm "$work/fault"
wait $writer || fail "the write has failed: $(cat "$work/waited")"
expect 0 sherd get new
prints value
