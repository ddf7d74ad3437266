#!/bin/sh
# rolling.sh memory|disk: at 4+2, all servers restart one by one under load, and then all at once.
# No operation fails, no key in memory is lost, and no node is rebuilt.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
# shellcheck source=tests/cluster/restart/images.sh
. "$(dirname "$0")/images.sh"

# Overwrites the same keys with new values, and reads them back.
load() {
    until [ -e "$work/enough" ] || [ ! -d "$work" ]; do
        random_files "$work/busy" 40 3000
        for space in hot fast; do
            sherd -n $space import "$work/busy" && sherd -n $space verify "$work/busy" || return 1
        done
        echo >>"$work/rounds"
        sleep 0.05
    done
}

# Waits until a whole round of the load has run.
rounds() { wc -l <"$work/rounds"; }
has_rounds() { [ -e "$work/failed" ] || [ "$(rounds)" -ge "$1" ]; }
let_load_run() {
    until_it_works has_rounds $(($(rounds) + 2))
    [ ! -e "$work/failed" ] || fail "an operation has failed: $(tail -n 5 "$work/load")"
}

has_all() {
    for space in hot fast; do expect 0 sherd -n $space verify "$work/still" "$work/busy"; done
}

cluster_in_memory "$1" 6 4+2
random_files "$work/still" 200 100
random_files "$work/still" 50 5000
random_files "$work/still" 3 300000
random_files "$work/still" 1 4000000
for space in hot fast; do expect 0 sherd -n $space import "$work/still"; done

echo '== one by one'
: >"$work/rounds"
{ load >"$work/load" 2>&1 || : >"$work/failed"; } &
for number in 0 1 2 3 4 5; do # one of them is the keeper
    stop_nodes $number
    let_load_run
    start_node $number ": loaded $(image $number)"
    [ ! -e "$(image $number)" ] || fail "the image is still there"
    settle
done
let_load_run
: >"$work/enough"
wait
[ ! -e "$work/failed" ] || fail "an operation has failed: $(tail -n 5 "$work/load")"
has_all
for number in 0 1 2 3 4 5; do was_not_rebuilt $number; done

echo '== all at once'
expect 0 sherd -n hot set brief value --ttl 1s
expect 0 sherd -n hot set lasting value --ttl 1h
expect 0 sherd -n fast set deleted value
expect 0 sherd -n fast del deleted
stop_nodes 0 1 2 3 4 5
expect 0 sherd cluster start --dir "$cluster"
settle
has_all
is_absent() { "$sherd" -n "$1" get "$2"; [ $? -eq 1 ]; }
until_it_works is_absent hot brief
expect 0 sherd -n hot get lasting
expect 1 sherd -n fast get deleted
for number in 0 1 2 3 4 5; do was_not_rebuilt $number; done

echo '== every node has its shards: any four of them suffice'
node kill 0
node kill 1
has_all
