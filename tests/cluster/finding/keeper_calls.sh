#!/bin/sh
# A call whose request the keeper takes to its grave is answered by the successor.
. tests/cluster/harness/lib.sh

cluster_up --nodes 4 --code 2+1 --store disk
seeds=$(seq -s, -f 'tcp://127.0.0.1:%.0f' "$base_port" $((base_port + 3)))

across() { # OUTCOME kill|pause ACTION NAME
    outcome=$1
    shift
    echo "== $*"
    expect 0 sherd status --wait 60
    keeper=$(sed -n 's/^keeper on node \([0-9]*\) .*/\1/p' "$out")
    expect 0 sherd cluster list --dir "$cluster"
    pid=$(awk -v node="$keeper" '$1 == "node" && $2 == node { print $NF }' "$out")
    said=$("$SHERD_BUILD/tests/across_failover" "$seeds" "$pid" "$@") || said="an error"
    if [ "$1" = pause ]; then
        kill -CONT "$pid"
    else
        sherd cluster kill "$keeper" --dir "$cluster" >/dev/null 2>&1
        node start "$keeper"
    fi
    [ "$said" = "$outcome" ] || fail "$* ends with $said instead of $outcome"
}

across OK pause create fruit
across CONFLICT kill create fruit
across OK kill set fruit
expect 0 sherd ns show fruit --json
prints '"default_ttl_s":60,'
across OK kill drop fruit
across NO_NAMESPACE kill drop fruit
across OK kill accept -
