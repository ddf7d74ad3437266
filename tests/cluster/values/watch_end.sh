#!/bin/sh
# watch_end.sh: a watch outlives a restart of its cluster, but not a restore or a replacement.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

# The timeout ends it even if the test fails.
begin_watch() {
    : >"$work/events"
    "$sherd" watch --json --timeout 60000 >"$work/events" 2>"$work/complaints" &
    watcher=$!
    file_says "$work/events" '"ready"'
}

watch_ends_with() {
    file_says "$work/complaints" "$1"
    expect 6 wait $watcher
}

is_told() {
    expect 0 sherd set "$1" v --timeout 30000
    file_says "$work/events" "\"$1\""
}

cluster_up --nodes 3 --code 2+1 --store lmdb
begin_watch
is_told first

echo '== a restart'
stop_servers
cp -a "$cluster" "$work/backup"
expect 0 sherd cluster up --dir "$cluster"
is_told second
expect 0 sherd status --wait 60
is_told third

echo '== a restore'
stop_servers
rm -r "$cluster"
mv "$work/backup" "$cluster"
expect 0 sherd cluster up --dir "$cluster"
watch_ends_with 'went back in time'

echo '== another cluster at the same endpoints'
begin_watch
is_told fourth
stop_servers --purge
expect 0 sherd cluster up --dir "$cluster" --base-port "$base_port" --nodes 3 --code 2+1 \
    --store memory
watch_ends_with 'another cluster has replaced'
