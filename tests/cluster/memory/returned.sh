#!/bin/sh
# returned.sh [--full]: a server that is far from its limit gives memory back to the system within seconds,
# after a drop and after deletes, for shards in slabs and in frames. With --full also after expiry,
# where the shards are first kept for readers whose clocks are behind.
# shellcheck source=tests/cluster/harness/lib.sh
. tests/cluster/harness/lib.sh

resident_mib() { awk '/^RssAnon/ { print int($2 / 1024) }' "/proc/$(cat "$cluster/node-1.pid")/status"; }

# fill FOLDER OPTION...: stores 32 MiB on each server. A value that stays comes after each part, so
# that what is freed does not lie at the end of the heap.
fill() {
    folder=$1
    shift
    for part in 1 2 3 4; do
        expect 0 sherd import "$folder" --prefix "$part" "$@"
        expect 0 sherd set "stays-$folder-$part" --file large/000
    done
    filled=$(resident_mib)
    [ "$filled" -ge $((empty + 24)) ] || fail "$filled MiB are too few to judge by"
}

returns_after() { # WHAT [SECONDS]
    deadline=$(($(date +%s) + ${2-20}))
    until [ "$(resident_mib)" -le $((empty + 10)) ]; do
        [ "$(date +%s)" -lt $deadline ] || fail "$(resident_mib) of $filled MiB stay after $1"
        sleep 0.1
    done
    echo "$1: from $filled to $(resident_mib) MiB"
}

cluster_up --nodes 3 --code 1+2 --max-memory 4GiB
cd "$work" || exit 2
mkdir small large
head -c 8M /dev/urandom | split -b 8K -a 4 -d - small/
head -c 8M /dev/urandom | split -b 128K -a 3 -d - large/
empty=$(resident_mib)

expect 0 sherd ns create dropped
fill small --ns dropped
expect 0 sherd ns drop dropped
returns_after 'a drop of small values'

fill large
for part in 1 2 3 4; do
    { printf "del $part%s\n" large/*; echo commit; } >commands
    expect 0 sherd txn <commands
done
returns_after 'deletes of large values'

[ "${1-}" = --full ] || exit 0
fill small --ttl 1s
returns_after 'the expiry of small values' 100
