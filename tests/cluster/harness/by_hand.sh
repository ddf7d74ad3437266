# shellcheck shell=sh disable=SC2154 # work is lib.sh's
# by_hand.sh - for tests that start servers themselves; source it after lib.sh. Unlike `sherd
# cluster start`, it passes no --store-lost and makes no folder. All servers log to $work/log.
#
#   serve FILE [OPTION...]   starts a server with this configuration
#   stop_all                 stops those servers; fails unless each ends in order
pids=

serve() {
    "$SHERD_SERVER" --config "$@" >>"$work/log" 2>&1 &
    pids="$pids $!"
}

stop_all() {
    for pid in $pids; do
        kill "$pid"
        wait "$pid" || fail "a server did not end in order: $(tail "$work/log")"
    done
    pids=
}

# shellcheck disable=SC2086 # a list
trap 'was=$?; [ -z "$pids" ] || kill -9 $pids; (exit $was); clean_up' EXIT
