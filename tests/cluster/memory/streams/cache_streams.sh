#!/bin/sh
# cache_streams.sh: a value whose size is not known beforehand does not empty a cache. It gets an
# eighth of the cache, and beyond that only free space.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"

stream() { head -c "$2" /dev/urandom | sherd -n "$1" set stream - --timeout 30s; } # NS BYTES

# A write that went on without a slow node would take twice the space.
# shellcheck disable=SC2086 # options
create() { expect 0 sherd ns create cache --kind cache --tier disk --min-shards 3 $1; } # RULES

keeps() { # NS COUNT
    expect 0 sherd -n "$1" scan --json
    kept=$(sed -n 's/.*"count":\([0-9]*\).*/\1/p' "$out")
    [ "$kept" -ge "$2" ] || fail "$1 has kept $kept values instead of $2"
}

# The limit is a quota, or the disks.
mkdir "$work/files" "$work/origin"
cluster_up --nodes 3 --code 2+1 --store disk --max-disk 64MiB --origin-dirs "$work/origin"
head -c 40000000 /dev/urandom | split -b 200000 - "$work/files/"
head -c 150000000 /dev/zero >"$work/zeros"

for rules in '--quota 48MiB' '--quota 48MiB --compress lz4' ''; do
    echo "== a cache with: $rules"
    create "$rules"
    expect 0 stream cache 30000000
    # The chunks of a deleted value would count towards the quota for a moment.
    expect 0 sherd ns drop cache
    create "$rules"
    fill_cache cache "$work/files"
    keeps cache 200
    expect 3 stream cache 400000000
    keeps cache 160
    expect 0 stream cache 5000000
    case $rules in *lz4)
        expect 0 sherd -n cache set zeros --file "$work/zeros" --timeout 30s
        keeps cache 140
        ;;
    esac
    expect 0 sherd ns drop cache
done

echo '== an origin tells the size, so a full cache takes its large value'
head -c 30000000 /dev/urandom >"$work/origin/film"
create '--quota 48MiB --evict fifo' # Other policies may evict the value while it is read.
fill_cache cache "$work/files"
expect 0 sherd ns set cache --origin "file://$work/origin"
expect 0 sherd -n cache get film --timeout 30s
cmp "$out" "$work/origin/film" || fail "the value differs"
