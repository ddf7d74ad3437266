# shellcheck shell=sh disable=SC2154 # it shares names with lib.sh
# servers.sh - servers that a test starts and signals one by one; source it after lib.sh and
# etcd.sh. They keep their data in memory, and belong to the cluster that `use` has named.
#
#   use NAME                    from here on, `sherd` and the functions below mean this cluster
#   describe NAME CODE NODES LINE...  writes its file, with these further lines, and uses it
#   start N [OPTION...], start_all    the latter gives --init to node 0
#   signal SIGNAL N, crash N, stop N  `stop` fails unless the server ends in order
#   keeper_is_not N             waits until a keeper on another node hears most nodes; sets $keeper
use() {
    name=$1
    export SHERD_CONF="$work/$name.conf"
}

describe() {
    use "$1"
    port=$(random_port)
    count=$3
    {
        printf 'cluster = "shop"\ncode = "%s"\npartitions = 16\nstore = memory\n' "$2"
        echo "keeper = \"tcp://127.0.0.1:$((port + 19))\""
        for n in $(seq 0 $((count - 1))); do
            echo "node $n { endpoint = \"tcp://127.0.0.1:$((port + n))\" }"
        done
        shift 3
        printf '%s\n' "$@"
    } >"$SHERD_CONF"
}

log_of() { echo "$work/$name-$1.log"; }

start() {
    n=$1
    shift
    "$SHERD_SERVER" --config "$SHERD_CONF" --self "$n" "$@" >"$(log_of "$n")" 2>&1 &
    echo $! >"$work/$name-$n.pid"
}

start_all() {
    start 0 --init
    for each in $(seq 1 $((count - 1))); do start "$each"; done
}

signal() { kill "-$1" "$(cat "$work/$name-$2.pid")"; }

reap() {
    pid=$(cat "$1")
    rm "$1"
    wait "$pid" 2>/dev/null
}

crash() {
    signal KILL "$1"
    reap "$work/$name-$1.pid" || :
}

stop() {
    signal TERM "$1"
    reap "$work/$name-$1.pid" || fail "node $1 did not end in order: $(tail -n 5 "$(log_of "$1")")"
}

keeper_is_not() {
    deadline=$(($(date +%s) + 60))
    until keeper=$(sherd status --json --timeout 500 2>/dev/null | python3 -c '
import json, sys
keeper = json.load(sys.stdin)["keeper"]
if 2 * sum(node["state"] == "up" for node in keeper["nodes"]) > len(keeper["nodes"]):
    print(keeper["node"])' 2>/dev/null) && [ -n "$keeper" ] && [ "$keeper" != "$1" ]; do
        [ "$(date +%s)" -lt $deadline ] || fail "no new keeper: $(tail -n 5 "$work/$name"-*.log)"
        sleep 0.2
    done
}

end_servers() {
    was=$?
    for file in "$work"/*.pid; do
        [ -f "$file" ] || continue
        kill -CONT "$(cat "$file")" && kill "$(cat "$file")"
        reap "$file" || was=1
    done
    [ $was = 0 ] || tail -n 15 "$work"/*.log >&2
    finish=${etcd_program:+etcd_}clean_up
    (exit $was)
    $finish
}
trap end_servers EXIT
