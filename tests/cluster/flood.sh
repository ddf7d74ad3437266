#!/bin/sh
# flood.sh: more connections than a server has descriptors for (server/accept.h).
# shellcheck source=tests/cluster/lib.sh
. "$(dirname "$0")/lib.sh"

limit=128
floods=
ebb() {
    was=$?
    for pid in $floods; do kill "$pid"; done
    floods=
    return $was
}
trap 'ebb; clean_up' EXIT

# Until the last connection is closed by the server; the others say nothing, and stay.
flood() { # PORT
    # shellcheck disable=SC2016 # for the inner shell
    bash -c 'for _ in $(seq "$1"); do exec {last}<>"/dev/tcp/127.0.0.1/$0"; done
        echo "greeted with $(wc -c <&"$last") bytes"
        exec sleep 300' "$1" $limit >"$work/flood-$1" &
    floods="$floods $!"
    file_says "$work/flood-$1" 'greeted with 0 bytes'
}

cluster_up --nodes 3 --code 1+2
server=$(cat "$cluster/node-0.pid") log=$cluster/node-0.log
expect 0 sherd set fruit cherry
prlimit --pid "$server" --nofile=$limit:

echo '== at the port of the node: the keeper still hears one that starts'
flood "$base_port"
file_says "$log" "connections to port $base_port are refused: too many for a limit of $limit"
[ "$(grep -c 'are refused' "$log")" -lt 5 ] || fail "it is said for each"
node kill 2
node start 2
file_says "$log" 'keeper: map 2 is live'

echo '== at that of the keeper too: the server has some left for itself'
flood $((base_port + 3))
[ "$(find "/proc/$server/fd" -type l | wc -l)" -lt $((limit - 8)) ] || fail "hardly any are left"

echo '== afterwards all is well'
ebb
expect 0 sherd status --wait 60
expect 0 sherd get fruit
prints cherry
