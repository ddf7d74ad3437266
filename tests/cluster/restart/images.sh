# shellcheck shell=sh disable=SC2154 # work and cluster are lib.sh's
# images.sh - what the tests of memory images share. Source it after lib.sh.

image() { echo "$cluster/node-$1.state/image-$1"; }
log() { echo "$cluster/node-$1.log"; }
pid_of() { "$sherd" cluster list --dir "$cluster" | awk -v n="$1" '/ pid [0-9]+$/ && $2 == n { print $NF }'; }
is_down() { [ -z "$(pid_of "$1")" ]; }

stop_nodes() {
    for each in "$@"; do kill -TERM "$(pid_of "$each")" || fail "node $each does not run"; done
    for each in "$@"; do
        until_it_works is_down "$each"
        tail -n 1 "$(log "$each")" | grep -q ': stopped$' || fail "node $each has not ended in order"
    done
}

# Starts a node with an empty log, and fails unless that then has TEXT in it.
start_node() { # N TEXT
    sanitizers_are_silent || fail "a sanitizer has reported"
    : >"$(log "$1")"
    node start "$1"
    file_says "$(log "$1")" "$2"
}

settle() { expect 0 sherd status --wait 60; }

was_not_rebuilt() { ! grep -F 'rebuild: ' "$(log "$1")" || fail "node $1 was rebuilt"; }

random_files() { # FOLDER COUNT BYTES
    mkdir -p "$1"
    head -c $(($2 * $3)) /dev/urandom | split -b "$3" -a 3 - "$1/$3-"
}

# A cluster with the namespaces `hot`, a cache, and `fast`, a store, both in memory.
cluster_in_memory() { # STORE NODES CODE
    cluster_up --store "$1" --nodes "$2" --code "$3"
    expect 0 sherd ns create hot --kind cache
    expect 0 sherd ns create fast --kind store --tier memory
}
