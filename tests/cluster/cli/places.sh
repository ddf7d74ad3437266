#!/bin/sh
# places.sh: a command that means one local cluster touches no other, and nothing that is not ours.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

export XDG_STATE_HOME="$work/home" # where the default cluster would be
small='--nodes 1 --code 1+0 --store memory'

# shellcheck disable=SC2086 # words
cluster_up $small --store lmdb
kept=$cluster
unset SHERD_CONF
expect 0 sherd set k kept --dir "$kept"

echo '== what only looks like the name of a cluster'
expect 2 sherd cluster down -n kept --purge;        says "takes no --ns"
expect 2 sherd recover --accept-loss -n a --dir "$kept"; says "takes no --ns"
expect 2 sherd cluster down --conf "" --purge;      says "must not be empty"

echo '== a number in a pid file that is of another process here'
sleep 60 &
stranger=$!
cp "$kept/node-0.pid" "$work/pid"
echo "$stranger" >"$kept/node-0.pid"
"$sherd" cluster kill 0 --dir "$kept" >"$out" 2>"$err"
cat "$work/pid" >"$kept/node-0.pid"
kill "$stranger"
wait "$stranger" 2>/dev/null
[ $? -eq 143 ] || fail "it was killed"
says "does not end"

echo '== another cluster has its ports'
expect 0 sherd cluster down --dir "$kept"
cluster=$work/other
# shellcheck disable=SC2086
expect 0 sherd cluster up --dir "$cluster" --base-port "$base_port" $small
expect 6 sherd cluster up --dir "$kept";            says "is in use"
expect 6 sherd cluster start 0 --dir "$kept";       says "is in use"
expect 6 sherd set k new --dir "$kept";             says "is stopped"
expect 0 sherd cluster down --dir "$cluster"

echo '== ... and is listed once, though its folder was used before'
# shellcheck disable=SC2086
expect 0 sherd cluster up --dir "$cluster" --base-port "$base_port" $small
expect 0 sherd cluster list
[ "$(grep -c "^$cluster " "$out")" -eq 1 ] || fail "not once: $(cat "$out")"
expect 0 sherd cluster down --dir "$cluster"

echo "== a copy would run on the original's data"
cluster=$work/copy
cp -a "$kept" "$cluster"
expect 6 sherd cluster up --dir "$cluster";         says "another folder"
expect 6 sherd cluster start 0 --dir "$cluster";    says "another folder"
mv "$cluster/node-0.state" "$work/moved"
expect 0 sherd cluster down --dir "$cluster"
[ -f "$cluster/keeper/map" ] || fail "the keeper's file of a store elsewhere is gone"

echo '== a first start that was cut short before there was a map'
cluster="$work/cut & run"
# shellcheck disable=SC2086
expect 0 sherd cluster up --dir "$cluster" --base-port "$base_port" $small --store lmdb
expect 0 sherd cluster down --dir "$cluster"; prints '/cut\ \&\ run --purge' # to be pasted
rm -r "$cluster/keeper/map" "$cluster"/node-0.state/*
expect 6 sherd cluster up --dir "$cluster" --timeout 200; says "never got through its first start"
expect 0 sherd cluster down --dir "$cluster" --purge

echo '== files that somebody else has made'
mkdir -p "$work/project/keeper" "$work/production/keeper"
grep -v '^#' "$kept/cluster.conf" >"$work/production/cluster.conf"
cluster=$work/project
# shellcheck disable=SC2086
expect 6 sherd cluster up --dir "$cluster" --base-port "$base_port" $small; says "keeper"
mv "$cluster/keeper" "$cluster/node-0.conf"
# shellcheck disable=SC2086
expect 6 sherd cluster up --dir "$cluster" --base-port "$base_port" $small; says "node-0.conf is there already"
mv "$cluster/node-0.conf" "$cluster/node-0.pid"
# shellcheck disable=SC2086
expect 6 sherd cluster up --dir "$cluster" --base-port "$base_port" $small; says "node-0.pid is there already"
expect 6 sherd cluster down --dir "$work/production"; says "not written by"
expect 6 sherd cluster up --dir "$work/production"; says "not written by"

echo '== a store behind a link would be shared by copies, and missed by wipe'
cluster=$kept
mv "$kept/node-0.state" "$work/disk" && ln -s "$work/disk" "$kept/node-0.state"
expect 6 sherd cluster wipe 0 --dir "$kept";        says "another folder"
expect 6 sherd cluster up --dir "$kept";            says "another folder"
cp -a "$kept" "$work/linked"
expect 0 sherd cluster down --purge --dir "$work/linked"; prints "in other folders stays"
rm "$kept/node-0.state" && mv "$work/disk" "$kept/node-0.state"
mv "$kept/keeper" "$work/disk" && ln -s "$work/disk" "$kept/keeper"
expect 6 sherd cluster up --dir "$kept";            says "another folder"
rm "$kept/keeper" && mv "$work/disk" "$kept/keeper"

echo '== two that start one cluster at once would end each other'
expect 6 flock "$kept" "$sherd" cluster up --dir "$kept"; says "is being started"

echo '== a transaction stays with its cluster, whatever the folder that it is used in'
from() { (cd "$1" && shift && "$sherd" txn --conf cluster.conf "$@"); }
t=$(from "$kept" begin) || fail "txn begin"
expect 2 from "$work/production" "$t" commit;       says "was begun in"
expect 2 sherd txn --dir "$kept" "$t" commit;       says "it is over"

echo '== the first one is as it was, by whatever path'
ln -s "$kept" "$work/link"
expect 0 sherd cluster up --dir "$work/link"
expect 0 sherd get k --dir "$kept";                 prints kept
