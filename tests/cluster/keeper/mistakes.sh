#!/bin/sh
# mistakes.sh: what an operator may do wrong with servers that are started by hand loses nothing,
# and `sherd status` says what it is.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

pids=
stop_all() {
    for pid in $pids; do kill "$pid"; done
    for pid in $pids; do wait "$pid" || fail "a server did not end in order"; done
    pids=
}
stop_last() {
    kill "${pids##* }"
    wait "${pids##* }" || fail "a server did not end in order"
    pids=${pids% *}
}
end() {
    was=$?
    for pid in $pids; do kill -9 "$pid"; done
    (exit $was)
    clean_up
}
trap end EXIT

serve() { # NODE SED-SCRIPT [OPTION...]: with its own file, changed so
    node=$1 file=$(mktemp "$work/XXXXXX.conf")
    sed '/^include/d' "$SHERD_CONF" "$cluster/node-$node.conf" | sed "$2" >"$file"
    shift 2
    sed -n 's/^state_dir = "\(.*\)"$/\1/p' "$file" | xargs -r mkdir -p
    log=$(mktemp "$cluster/XXXXXX.log")
    prlimit --nofile=100: "$SHERD_SERVER" --config "$file" "$@" >"$log" 2>&1 &
    pids="$pids $!"
    # shellcheck disable=SC2016 # for the inner shell
    timeout 60 sh -c 'until grep -q " serves " "$0"; do sleep 0.05; done' "$log" || fail "$(cat "$log")"
}
serve_all() { for each in 0 1 2; do serve $each "$@"; done; }

keeper_is_blamed() {
    for _ in 1 2 3 4 5 6 7 8; do # it has only half a second to answer
        expect 5 sherd get fruit --timeout 300
        ! grep -q 'the keeper' "$err" || break
    done
    says "the keeper waits for nodes; 'sherd status' says why"
}

recover_is_refused() { # WHY
    expect 5 timeout 60 "$sherd" recover 1 --watch
    grep -q "the keeper says: node 1 $1" "$err" || fail "recover does not say why"
}

is_whole() {
    expect 0 sherd status --wait 60
    expect 0 sherd get fruit
    prints cherry
}

cluster_up --one-keeper --nodes 3 --code 2+1 --store lmdb
expect 0 sherd set fruit cherry
for node in 0 1 2; do expect 0 sherd cluster kill $node --dir "$cluster"; done
mkdir "$cluster/node-0.other" "$cluster/node-1.other" "$cluster/node-2.other" # empty mount points

echo '== the disks are not mounted; the file says memory'
for change in 's/\.state"/.other"/' 's/^store.*/store = memory/; /^state_dir/d'; do
    serve_all "$change"
    for node in 0 1 2; do status_says "node $node lacks the store that it had"; done
    keeper_is_blamed
    case $change in *other*) recover_is_refused 'lacks the store' ;; esac # once: it takes seconds
    stop_all
done

echo '== two of them are not, for the second time'
serve 0 ''
for node in 1 2; do serve $node 's/\.state"/.other"/'; done
for node in 1 2; do status_says "node $node lacks the store that it had"; done
keeper_is_blamed
recover_is_refused 'lacks the store'
stop_all
serve_all ''
is_whole

echo '== the limit of descriptors was not raised'
for pid in $pids; do
    awk '/^Max open files/ { exit $4 != $5 }' "/proc/$pid/limits" || fail "it stays below the hard limit"
done

echo '== a terminal is closed'
for pid in $pids; do kill -HUP "$pid"; done
is_whole

echo "== the client's file has an old address"
sed '/^node 2/s/127.0.0.1/127.0.0.2/' "$SHERD_CONF" >"$work/old.conf"
expect 0 sherd status --conf "$work/old.conf" --wait 60
prints "tcp://127.0.0.1:$((base_port + 2))"

echo "== the client's file lacks a node, and has another code"
sed '/^node 2/d; s/2+1/1+1/' "$SHERD_CONF" >"$work/old.conf"
expect 0 sherd status --conf "$work/old.conf" --wait 60
prints "2 tcp://127.0.0.1:$((base_port + 2))"
prints 'code 2+1'

echo '== another server calls itself node 1'
serve 1 '/^node 1/s/127.0.0.1/127.0.0.2/; s/\.state"/.other"/' --store-lost
status_says 'node 1 is claimed by a server whose file does not say tcp://127.0.0.1:'
prints 'map 1, live 1'
stop_all

echo "== a node has moved with its store, and the keeper's node was not restarted"
for node in 0 1; do serve $node ''; done
serve 2 '/^node 2/s/127.0.0.1/127.0.0.2/'
status_says 'this file has node 2 at tcp://127.0.0.2:.* differs' --conf "$file"
stop_all

echo "== a node's file has a wrong address of the keeper: it finds the right one"
serve 2 '/^keeper /s/127.0.0.1/127.0.0.2/'
for node in 0 1; do serve $node ''; done
sherd status --json >"$out" || true
! grep -q 'does not report.*"uptime_ms":[12]\?[0-9]\{1,3\},"audits"' "$out" || fail "it is blamed at once"
is_whole
stop_all

echo "== the keeper's folder is another"
serve_all 's/keeper"$/new\/keeper"/' --init
for node in 1 2; do status_says "node $node is of a cluster that exists"; done
recover_is_refused 'is of a cluster that exists' # though it has all its shards
stop_all
serve_all ''
is_whole
stop_all

echo '== the stores are really gone'
serve_all 's/\.state"/.other"/' --store-lost
status_says '256 of 256 partitions are lost'
stop_all

echo '== nobody carries the keeper of a new cluster'
# With its folder made, a store does not wait for a map.
for node in 0 1; do mkdir -p "$cluster/node-$node.keeperless/store-$node"; done
for node in 0 1; do serve $node '/^keeper_dir/d; s/\.state"/.keeperless"/'; done
status_says ":$((base_port + 1))  *starting"
prints 'does not answer, and the first map comes from it'
prints "node 2 (tcp://127.0.0.1:$((base_port + 2))) does not answer"
expect 5 timeout 60 "$sherd" recover 1 --watch
says 'has no cluster map yet'
status_says '"uptime_ms":\([5-9]\|[0-9][0-9]\)[0-9]\{3\}' --json
! grep -q '"unreached":\[[0-9]' "$out" || fail "without a map the others count as unreached"
sed 's/^node 1/node X/; s/^node 2/node 1/; s/^node X/node 2/' "$SHERD_CONF" >"$work/swapped.conf"
status_says ":$base_port  *starting" --conf "$work/swapped.conf"
status_says ":$((base_port + 1)) says that it is not node 2" --conf "$work/swapped.conf"
sed '/^keeper/d; /^node 2/d; s/2+1/1+1/' "$SHERD_CONF" >"$work/two.conf"
expect 6 sherd get fruit --timeout 300 --conf "$work/two.conf" # not 5, "raise --timeout"
stop_all
expect 5 sherd status --timeout 100
! grep -q 'the first map' "$out" || fail "a cluster that is stopped is taken for a new one"

echo '== a node of a new cluster was not started'
for node in 0 1; do serve $node 's/keeper"$/third"/; s/\.state"/.third"/' --init; done
status_says ":$((base_port + 1))  *starting"
prints "node 2 (tcp://127.0.0.1:$((base_port + 2))) does not answer"
! grep -q 'node 1 .* does not answer' "$out" || fail "a node that runs is blamed"
serve 2 's/\.state"/.third"/'
status_says 'map 1, live 1'
stop_all

echo "== the keeper's folder is lost: the options, then the files are wrong"
expect 2 "$SHERD_SERVER" --config "$cluster/node-0.conf" --keeper-lost --init
says '--init for a new one'
expect 2 "$SHERD_SERVER" --config "$cluster/node-1.conf" --keeper-lost
says 'a server that can be the keeper'
serve 0 's/keeper"$/fourth"/; s/2+1/1+2/' --keeper-lost
serve 1 ''
serve 2 ''
status_says 'node 1 is not heard: .* another code'
stop_all

echo '== ... the first store that it hears of is of another cluster, and it cannot write'
serve 0 's/keeper"$/fourth"/; s/\.state"/.third"/' --keeper-lost
status_says 'the keeper hears too few'
keeper_writes "$cluster/fourth" no
for node in 1 2; do serve $node ''; done
status_says 'node 0 is of another cluster'
status_says 'the keeper cannot write its map'
keeper_writes "$cluster/fourth" yes
status_says '"version":1000002' --json
stop_all

echo '== ... and the old one is found again'
serve_all ''
status_says 'node 1 holds map 100000., newer than .* an old copy'
stop_all

echo "== the keeper's machine is lost, and another's disk is not mounted: a single copy is heard"
cluster_down
rm -r "$work/cluster"
cluster_up --one-keeper --nodes 3 --code 1+2 --store lmdb
expect 0 sherd set fruit cherry
for node in 0 1 2; do expect 0 sherd cluster kill $node --dir "$cluster"; done
mkdir "$cluster/node-0.other" "$cluster/node-1.other"
serve 2 ''
serve 0 's/keeper"$/fifth"/; s/\.state"/.other"/' --keeper-lost --store-lost
status_says 'the keeper hears too few'
serve 1 's/\.state"/.other"/'
status_says 'node 1 lacks the store that it had'
stop_last
serve 1 ''
is_whole
stop_all

echo '== --init is left on; the file of one node says memory'
serve 0 '' --init
file_says "$log" 'take --init away'
serve 1 ''
serve 2 's/^store.*/store = memory/; /^state_dir/d'
status_says 'warning: 1 of 3 nodes .* only in memory'
stop_all
