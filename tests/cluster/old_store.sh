#!/bin/sh
# old_store.sh: a server that is started on an old copy of its store ends, and says what to do; each
# of those things works (PROTOCOL 7.13).
# shellcheck source=tests/cluster/lib.sh
. "$(dirname "$0")/lib.sh"

pid=
end() {
    was=$?
    [ -z "$pid" ] || kill -9 "$pid"
    (exit $was)
    clean_up
}
trap end EXIT

serial() { sherd status --json | grep -o '"serial":[0-9]*' | sed -n '3s/.*://p'; } # of node 2

put_back() { # COPY
    rm -r "$state"
    cp -a "$work/$1" "$state"
}

serve() { # [OPTION...]
    "$SHERD_SERVER" --config "$cluster/node-2.conf" "$@" >"$cluster/by-hand.log" 2>&1 &
    pid=$!
}

ends_with() { # CODE
    code=0
    wait "$pid" || code=$?
    pid=
    [ $code -eq "$1" ] || fail "exit code $code instead of $1: $(cat "$cluster/by-hand.log")"
}

is_refused() {
    expect 6 timeout 60 "$SHERD_SERVER" --config "$cluster/node-2.conf"
    tail -n 1 "$err" | grep -q 'store-2 is an old copy' || fail "it does not say why it ends"
}

is_whole() {
    expect 0 sherd status --wait 60
    expect 0 sherd get fruit
    prints cherry
}

cluster_up --nodes 3 --code 1+2 --store lmdb
state=$cluster/node-2.state
expect 0 sherd set fruit apple
node kill 2
cp -a "$state" "$work/old"
node start 2
expect 0 sherd status --wait 60
copied=$(serial) # that of the copy, or more
deadline=$(($(date +%s) + 60))
while expect 0 sherd set fruit cherry && ! [ "$(serial)" -gt "$copied" ]; do
    [ "$(date +%s)" -lt $deadline ] || fail "the serial stays $copied"
done
node kill 2
cp -a "$state" "$work/right"

echo '== the keeper runs: nothing is served, unless that takes a second to answer'
for _ in 1 2 3 4 5; do
    put_back old
    is_refused
    grep -q ' serves ' "$err" || break
done
! grep -q ' serves ' "$err" || fail "it serves before it has asked"
status_says 'node 2 was started on an old copy of its store'

echo '== the copy remembers it'
node kill 0
is_refused
! grep -q ' serves ' "$err" || fail "it serves again"

echo '== the keeper comes later, and remembers it too'
put_back old
serve
file_says "$cluster/by-hand.log" ' serves '
node start 0
file_says "$cluster/by-hand.log" 'is an old copy'
ends_with 6

echo '== the right store is still right'
put_back right
node start 2
is_whole
node kill 2
expect 5 sherd status
status_says 'node 2 (.*) does not answer'
! grep -q 'old copy' "$out" || fail "the right store is blamed"

echo '== the last resort, for one start'
put_back old
serve --accept-old-store
file_says "$cluster/by-hand.log" 'which the operator accepts'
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
