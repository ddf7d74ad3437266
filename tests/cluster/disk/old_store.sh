#!/bin/sh
# old_store.sh: a server that is started on an old copy of its store ends, and says what to do; each
# of those things works (PROTOCOL 7.13). One on a store that was replaced serves nothing (7.11).
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

pid='' others=''
end() {
    was=$?
    for each in $pid $others; do kill -9 "$each"; done
    (exit $was)
    clean_up
}
trap end EXIT

# Waits until the keeper has heard a serial of node 2 above that; it is then in $serial.
serial_passes() { # SERIAL
    deadline=$(($(date +%s) + 60))
    until
        serial=$(sherd status --json | grep -o '"serial":[0-9]*' | sed -n '3s/.*://p')
        [ "${serial:-0}" -gt "$1" ]
    do
        [ "$(date +%s)" -lt $deadline ] || fail "the serial does not pass $1"
    done
}

put_back() { # COPY
    rm -r "$state"
    cp -a "$work/$1" "$state"
}

serve() { # FILE [OPTION...]
    log=$(mktemp "$cluster/XXXXXX.log")
    "$SHERD_SERVER" --config "$@" >"$log" 2>&1 &
    pid=$!
}

ends_with() { # CODE
    code=0
    wait "$pid" || code=$?
    pid=
    [ $code -eq "$1" ] || fail "exit code $code instead of $1: $(cat "$log")"
}

is_refused() {
    expect 6 timeout 60 "$SHERD_SERVER" --config "$conf"
    grep -q 'node-2.state is an old copy' "$err" || fail "it does not say why it ends"
}

is_whole() {
    expect 0 sherd status --wait 60
    expect 0 sherd get fruit
    prints cherry
}

cluster_up --one-keeper --nodes 3 --code 1+2 --store lmdb
state=$cluster/node-2.state conf=$cluster/node-2.conf
expect 0 sherd set fruit apple
node kill 2
cp -a "$state" "$work/old"
node start 2
expect 0 sherd status --wait 60
serial_passes 0 # that of the copy, or more
copied=$serial
expect 0 sherd set fruit cherry
serial_passes "$copied"
node kill 2
cp -a "$state" "$work/right"

echo '== the keeper runs'
put_back old
is_refused
status_says 'node 2 last reported from what seems an old copy'

echo '== the copy remembers it'
node kill 0
is_refused
! grep -q ' serves ' "$err" || fail "it serves again"
expect 6 sherd cluster start 2 --dir "$cluster"
says 'is an old copy'

echo '== the keeper is down: the other node objects'
put_back old
is_refused

echo '== nobody is there: the copy waits, until the keeper comes and objects'
node kill 1
put_back old
serve "$conf"
status_says '"unconfirmed":true' --json
node start 0
file_says "$log" 'is an old copy'
ends_with 6
node start 1

echo '== the right store is still right'
put_back right
node start 2
is_whole
node kill 2
expect 5 sherd status
status_says 'node 2 (.*) does not answer'
! grep -q 'old copy' "$out" || fail "the right store is blamed"

echo '== ... also when a copy of it has been tried out at another address'
cp -a "$work/old" "$work/clone"
sed '/^include/d' "$SHERD_CONF" "$conf" |
    sed "/^node 2/s/127.0.0.1/127.0.0.2/; s|^state_dir.*|state_dir = \"$work/clone\"|" >"$work/clone.conf"
status_says '"id":2,[^}]*"state":"\(silent\|out\)"[^}]*"serial"' --json
serial_passes 0
right=$serial
serve "$work/clone.conf" --accept-old-store
status_says '"id":2,[^}]*"state":"up"[^}]*"serial"' --json
serial_passes 0
[ "$serial" -eq "$right" ] || fail "the keeper counts with the copy"
file_says "$cluster/node-0.log" 'node 2 reports from a server whose file does not say'
kill "$pid"
ends_with 0
node start 2
is_whole
node kill 2

echo '== the last resort, for one start'
put_back old
serve "$conf" --accept-old-store
file_says "$log" 'which the operator accepts'
expect 0 sherd status --wait 60
kill "$pid"
ends_with 0
node start 2
is_whole
node kill 2

echo '== moved away, it is rebuilt'
put_back old
is_refused
mv "$state/store-2" "$work/away"
node start 2
is_whole

echo '== a store that was replaced rejoins as a new one'
node kill 2
put_back right
node start 2
file_says "$cluster/node-2.log" 'another store has taken the place'
is_whole

echo '== a backup of the whole cluster is no old copy'
stop_servers
cp -a "$cluster" "$work/backup"
expect 0 sherd cluster up --dir "$cluster"
serial_passes 0
copied=$serial
expect 0 sherd set fruit plum
serial_passes "$copied"
stop_servers
sanitizers_are_silent || exit 1
rm -r "$cluster"
cp -a "$work/backup" "$cluster"
expect 0 sherd cluster up --dir "$cluster"
is_whole

echo '== all nodes were rebuilt since that backup, whose stores are put back, but not its map'
for number in 0 1 2; do
    node wipe $number
    node start $number
    is_whole
done
expect 0 sherd set fruit plum
stop_servers
for number in 0 1 2; do
    mv "$cluster/node-$number.state" "$work/new-$number"
    cp -a "$work/backup/node-$number.state" "$cluster"
done
for number in 0 1 2; do
    serve "$cluster/node-$number.conf"
    others="$others $pid" pid=
    file_says "$log" 'this store serves nothing'
done
expect 5 sherd get fruit --timeout 300
for each in $others; do kill "$each"; done
for each in $others; do wait "$each" || fail "a server did not end in order"; done
others=

echo '== ... a takeover makes them the cluster'
mv "$cluster/keeper" "$work/keeper"
expect 0 sherd cluster up --dir "$cluster"
is_whole
stop_servers

echo '== ... and all that is undone'
rm -r "$cluster/keeper"
mv "$work/keeper" "$cluster"
for number in 0 1 2; do
    rm -r "$cluster/node-$number.state"
    mv "$work/new-$number" "$cluster/node-$number.state"
done
expect 0 sherd cluster up --dir "$cluster"
expect 0 sherd get fruit
prints plum

echo '== a store is deleted while it is open'
expect 0 sherd status --wait 60
! grep -q 'was deleted' "$out" || fail "a store that is there is missed"
rm -r "$state"
status_says 'warning: the store of node 2 was deleted'
file_says "$cluster/node-2.log" 'ends with this process'
