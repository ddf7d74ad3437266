#!/bin/sh
# counted_operations.sh: the nodes' metrics count exactly what clients did, with and without keys.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"

check() {
    cluster_up --nodes 3 --code 2+1 --store disk "$@"
    METRICS_PORTS=
    for number in 0 1 2; do
        node kill $number
        echo "metrics_port = $((base_port + 10 + number))" >>"$cluster/node-$number.conf"
        METRICS_PORTS="$METRICS_PORTS $((base_port + 10 + number))"
    done

    # This client fails while all nodes are down, and lives until its input is closed.
    "$SHERD_BUILD/tests/patient_client" "$SHERD_CONF" <"$work/input" >"$work/patient" &
    patient=$!
    exec 3>"$work/input"
    file_says "$work/patient" NO_CLUSTER
    expect 0 sherd cluster start --dir "$cluster" 3>&-
    status_says '"exit_code":0' --json

    METRICS_PORTS=$METRICS_PORTS /usr/bin/python3 "$(dirname "$0")/counted_operations.py" ||
        fail "the counts are wrong"
    exec 3>&-
    wait $patient || fail "the patient client has failed"
    rm "$work/patient"
    stop_servers --purge
}

mkfifo "$work/input"
check
check --secure
