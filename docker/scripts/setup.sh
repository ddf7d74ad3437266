#!/bin/sh
# setup.sh [OPTION...]: the service `setup` of compose.yaml. If all volumes are empty, it makes the
# keys of a new cluster with `sherd cluster init OPTION...`, and puts each into its own volume.
# Otherwise it keeps the keys, so that a lost volume never leads to a new cluster. With NEW_KEYS=yes
# it replaces all keys of a cluster that exists. A cluster without etcd gets etcd's files.
set -eu
umask 077

root=${SETUP_ROOT:-/setup}
nodes="node-0 node-1 node-2 node-3 node-4 node-5"
members="etcd-0 etcd-1 etcd-2"
# The keys wait here until all are handed out. A run that is interrupted is finished by the next.
pending=$root/keys/admin/pending

is_empty() {
    found=$(find "$@" -mindepth 1 -maxdepth 1 ! -name lost+found ! -name pending.tmp) || exit
    [ -z "$found" ]
}

make_keys() {
    rm -rf "$pending.tmp"
    # shellcheck disable=SC2086 # a list of words
    sherd cluster init --hosts "$(echo $nodes | tr ' ' ,)" --out "$pending.tmp" --etcd \
        --etcd-urls "$(printf 'https://%s:7600,' $members | sed 's/,$//')" "$@" >/dev/null
    rm "$pending.tmp"/admin/etcd-* # New certificates come with new keys, so the authority can go.
}

# The marker lets node.sh give --init. It lies with the data, so that it is lost with them.
prepare_data() {
    for node in $nodes; do
        mkdir -p "$root/data/$node/$node"
    done
    cp "$pending/new-cluster" "$root/data/node-0/"
}

hand_out_keys() {
    rm -f "$root"/keys/admin/*.key # The users of earlier keys no longer exist.
    for owner in $members $nodes gateway admin; do
        cp "$pending/$owner"/* "$root/keys/$owner/"
    done
    [ ! -e "$pending/new-cluster" ] || prepare_data
    sync --file-system "$root"/keys/* "$root"/data/*
    mv "$pending" "$pending.tmp"
}

lacks_etcd() {
    for node in $nodes; do
        [ -f "$root/keys/$node/sherd.conf" ] || return 1
    done
    for node in $nodes; do
        grep -q '^etcd' "$root/keys/$node/sherd.conf" || return 0
    done
    return 1
}

# The settings come last, so that a run that is interrupted is repeated in full.
add_etcd() {
    make_keys "$@"
    for owner in $members $nodes; do
        cp "$pending.tmp/$owner"/etcd* "$root/keys/$owner/"
    done
    sync --file-system "$root"/keys/*
    for node in $nodes; do
        conf=$root/keys/$node/sherd.conf
        grep -q '^etcd' "$conf" || { echo && grep '^etcd' "$pending.tmp/$node/sherd.conf"; } >>"$conf"
    done
    sync --file-system "$root"/keys/*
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
elif lacks_etcd; then
    add_etcd "$@"
    echo "Added etcd to the cluster. 'sherd keeper migrate' moves the keeper's state there."
else
    echo "The cluster exists already."
fi
rm -rf "$pending.tmp"

for owner in $members $nodes gateway admin; do
    [ -f "$root/keys/$owner/sherd.conf" ] || [ -f "$root/keys/$owner/etcd.yaml" ] ||
        echo "The key of $owner is gone. See \"Lost volumes\" in docs/containers.md." >&2
done
