# shellcheck shell=sh disable=SC2154 # it shares names with lib.sh and servers.sh
# joiners.sh - servers that have no file; source it after failover/servers.sh, whose `stop`, `crash`
# and `log_of` take their number N. They listen on $port + N, and keep their data in $work/disk-N.
#
#   at N                    prints the endpoint
#   join N SEED [OPTION...] starts one, with the server SEED as its seed
#   fails_to_join CODE N OPTION...  fails unless it exits with CODE
#   ends N                  waits until it has stopped by itself, with the exit code 0
#   has_slots N             waits until the node N has some
#   fill, intact            write some values, and check them
at() { echo "127.0.0.1:$((port + $1))"; }

join() {
    n=$1 seed=$2
    shift 2
    SHERD_JOIN=$(at "$seed") SHERD_ENDPOINT=$(at "$n") SHERD_STATE_DIR=$work/disk-$n \
        SHERD_CLUSTER=shop "$SHERD_SERVER" "$@" >"$(log_of "$n")" 2>&1 &
    echo $! >"$work/$name-$n.pid"
}

fails_to_join() {
    exit_code=$1 n=$2
    shift 2
    expect "$exit_code" env SHERD_STATE_DIR="$work/disk-$n" timeout 60 "$SHERD_SERVER" \
        --join "$(at 1)" --endpoint "$(at "$n")" "$@"
}

ends() {
    file_says "$(log_of "$1")" 'removed from the cluster'
    reap "$work/$name-$1.pid" || fail "node $1 did not end in order"
    ! sed -n '/removed from the cluster/,$p' "$(log_of "$1")" | grep -q ' saved ' ||
        fail "node $1 has saved its memory, although it was removed"
}

has_slots() {
    deadline=$(($(date +%s) + 60))
    until sherd node list | awk -v n="$1" '$1 == n && $6 > 0 { ok = 1 } END { exit !ok }'; do
        [ "$(date +%s)" -lt $deadline ] || fail "node $1 gets no slots"
        sleep 0.2
    done
}

fill() {
    mkdir "$work/files"
    for i in $(seq 40); do head -c $((i * 100)) /dev/urandom >"$work/files/$i"; done
    expect 0 sherd import "$work/files"
}

intact() { expect 0 sherd verify "$work/files"; }
