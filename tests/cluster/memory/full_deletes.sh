#!/bin/sh
# full_deletes.sh: a full store commits a transaction that only deletes, and no other.
# shellcheck source=tests/cluster/harness/lib.sh
. tests/cluster/harness/lib.sh

filler=$(head -c 32768 /dev/zero | tr '\0' x)

# transaction CODE COMMAND...: fails unless these commands and their commit exit with CODE.
transaction() {
    outcome=$1
    shift
    printf '%s\n' "$@" commit >"$work/commands"
    expect "$outcome" sherd txn <"$work/commands"
}

# Values of each size are stored until they are refused.
fill() {
    for size in 1048576 65536 4096 1; do
        mkdir -p "$work/$size"
        head -c $((32 * size)) /dev/urandom | split -b $size -d - "$work/$size/"
        round=0
        while sherd import "$work/$size" --prefix $round >"$out" 2>"$err"; do
            round=$((round + 1))
        done
        grep -q 'no room left' "$err" || fail "the store has not filled"
    done
    # A disk counts many writes of one turn for more than they take.
    while sherd set "last-$round" "$filler" >"$out" 2>"$err"; do
        round=$((round + 1))
    done
}

check() {
    expect 0 sherd mset a 1 b 2 c 3 d 4 e 5
    fill
    transaction 0 'del a' 'del b'
    expect 1 sherd get a
    expect 1 sherd get b
    transaction 0 'get c' 'del c' 'del absent'
    expect 1 sherd get c
}

cluster_up --nodes 3 --code 1+2 --max-memory 64MiB
check
# Only in memory is a store sure to stay full: the free space of a disk varies from turn to turn.
transaction 3 'del d' "set e $filler$filler"
expect 0 sherd get d
stop_servers --purge
cluster_up --nodes 3 --code 1+2 --store disk --max-disk 64MiB
check
