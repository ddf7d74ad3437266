#!/bin/sh
# setup.sh [OPTION...]: the service `setup` of compose.yaml. If all volumes are empty, it makes the
# keys of a new cluster with `sherd cluster init OPTION...`, and puts each into its own volume.
# Otherwise it changes nothing, so that a lost volume never leads to a new cluster. With NEW_KEYS=yes
# it replaces all keys of a cluster that exists.
set -eu
umask 077

root=${SETUP_ROOT:-/setup}
nodes="node-0 node-1 node-2 node-3 node-4 node-5"
# The keys wait here until all are handed out. A run that is interrupted is finished by the next.
pending=$root/keys/admin/pending

is_empty() {
    found=$(find "$@" -mindepth 1 -maxdepth 1 ! -name lost+found ! -name pending.tmp) || exit
    [ -z "$found" ]
}

make_keys() {
    rm -rf "$pending.tmp"
    # shellcheck disable=SC2086 # a list of words
    sherd cluster init --hosts "$(echo $nodes | tr ' ' ,)" --out "$pending.tmp" "$@" >/dev/null
}

# The marker lets node.sh give --init. It lies in the keeper's folder, so that it is lost with the map.
prepare_data() {
    for node in $nodes; do
        mkdir -p "$root/data/$node/$node"
    done
    mkdir -p "$root/data/node-0/keeper"
    cp "$pending/new-cluster" "$root/data/node-0/keeper/"
}

hand_out_keys() {
    rm -f "$root"/keys/admin/*.key # The users of earlier keys no longer exist.
    for owner in $nodes gateway admin; do
        cp "$pending/$owner"/* "$root/keys/$owner/"
    done
    [ ! -e "$pending/new-cluster" ] || prepare_data
    sync --file-system "$root"/keys/* "$root"/data/*
    mv "$pending" "$pending.tmp"
}

if is_empty "$root"/keys/* "$root"/data/*; then
    make_keys "$@"
    touch "$pending.tmp/new-cluster"
    mv "$pending.tmp" "$pending"
elif [ "${NEW_KEYS-}" = yes ] && [ ! -d "$pending" ]; then
    make_keys "$@"
    mv "$pending.tmp" "$pending"
fi
if [ -d "$pending" ]; then
    hand_out_keys
    echo "Made the keys of the cluster."
elif is_empty "$root"/keys/*; then
    echo "The servers' volumes hold data, but all keys are gone. Restore the volumes of the keys," \
        "or see \"Lost volumes\" in docs/containers.md." >&2
    exit 1
else
    echo "The cluster exists already."
fi
rm -rf "$pending.tmp"

for owner in $nodes gateway admin; do
    [ -f "$root/keys/$owner/sherd.conf" ] ||
        echo "The key of $owner is gone. See \"Lost volumes\" in docs/containers.md." >&2
done
