#!/bin/sh
# flood.sh: more connections than a server has descriptors for (server/accept.h).
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"

limit=128
flood=
ebb() {
    was=$?
    [ -z "$flood" ] || kill "$flood"
    flood=
    return $was
}
trap 'ebb; clean_up' EXIT

cluster_up --nodes 3 --code 1+2
server=$(cat "$cluster/node-0.pid") log=$cluster/node-0.log
expect 0 sherd set fruit cherry
prlimit --pid "$server" --nofile=$limit:
node kill 2 # before: it must not find its own descriptors free again

echo '== what is too much is closed, and that is said once'
# Until 20 were closed instead of greeted. The others stay, for the 30 s that a handshake may take.
# shellcheck disable=SC2016 # for the inner shell
bash -c 'closed=0
    while [ $closed -lt 20 ] && exec {last}<>"/dev/tcp/127.0.0.1/$0"; do
        [ "$(head -c 1 <&"$last" | wc -c)" = 1 ] || closed=$((closed + 1))
    done
    echo "$closed were closed"
    exec sleep 300' "$base_port" >"$work/flood" &
flood=$!
file_says "$work/flood" '20 were closed'
file_says "$log" "connections are refused: too many for a limit of $limit"
[ "$(grep -c 'are refused' "$log")" -lt 10 ] || fail "it is said for each"
# 50 are kept free, but for a few with which it looks for node 2.
[ "$(find "/proc/$server/fd" -type l | wc -l)" -le $((limit - 45)) ] || fail "too few are left"

echo '== the keeper still hears a node that starts, and writes maps'
node start 2
status_says 'keeper answers'
prints 'node 0 (tcp://127.0.0.1:'"$base_port"') does not answer'
file_says "$log" 'keeper: map 2 is live'

echo '== afterwards all is well'
ebb
expect 0 sherd status --wait 60
expect 0 sherd get fruit
prints cherry

echo '== a limit that leaves no reserve does not shut the first clients out'
prlimit --pid "$server" --nofile=60:
expect 0 sherd status --wait 60
