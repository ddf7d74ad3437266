#!/bin/sh
# container_setup.sh - docker/scripts/setup.sh, with folders in place of volumes: it makes a cluster
# only where there is nothing at all, and gives each volume only its own keys.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"

export SETUP_ROOT="$work/volumes" PATH="${sherd%/*}:$PATH"
keys=$SETUP_ROOT/keys
data=$SETUP_ROOT/data
marker=$data/node-0/new-cluster
setup=docker/scripts/setup.sh

empty() { find "$@" -mindepth 1 -delete; }
digest() { find "$keys" -type f -exec cksum {} + | sort; }

mkdir -p "$keys/admin" "$keys/gateway"
for i in 0 1 2 3 4 5; do mkdir -p "$keys/node-$i" "$data/node-$i"; done
for i in 0 1 2; do mkdir -p "$keys/etcd-$i" "$data/etcd-$i"; done

# A refused option leaves nothing behind that would pass for a cluster.
expect 2 $setup --code 9+9

# A run that fails while it hands out the keys is finished by the next.
rmdir "$keys/gateway"
expect 1 $setup
[ ! -e "$marker" ] || fail "a cluster may be created before all keys are in place"
mkdir "$keys/gateway"
expect 0 $setup
prints "Made the keys"
[ -e "$marker" ] || fail "the first start would not create the cluster"
for volume in "$keys"/*; do
    [ "$(find "$volume" -name '*.key' ! -name etcd-client.key | wc -l)" = 1 ] || fail "$volume has not exactly one key"
done
[ "$(find "$keys" -name etcd-client.key | grep -c /node-)/$(find "$keys" -name etcd-client.key | wc -l)" = 6/6 ] ||
    fail "others than the nodes can reach etcd"
grep -q '^etcd = "https://etcd-0:7600,' "$keys/node-5/sherd.conf" || fail "a node lacks etcd"
expect 0 "$SHERD_SERVER" --config "$keys/node-0/sherd.conf" -n

password=$PWD/docker/scripts/password.sh
expect 0 env -C "$keys/admin" "$password" admin
grep -qF "password = \"$(cat "$out")\"" "$keys/admin/admin.key" || fail "that is not the password"
expect 1 env -C "$keys/admin" "$password" nobody
says "no nobody.key"

# The volumes of a release without etcd keep their keys, and get etcd's files.
empty "$keys"/etcd-*
rm "$keys"/node-*/etcd-*
sed -i '/^etcd/d' "$keys"/node-*/sherd.conf
before=$(cksum "$keys"/*/node.key "$keys"/admin/*)
expect 0 $setup
prints "sherd keeper migrate"
[ "$(cksum "$keys"/*/node.key "$keys"/admin/*)" = "$before" ] || fail "the keys have changed"
cmp "$keys/etcd-2/etcd-ca.pem" "$keys/node-4/etcd-ca.pem" || fail "a node cannot reach etcd"
expect 0 "$SHERD_SERVER" --config "$keys/node-4/sherd.conf" -n

# Neither lost data nor lost keys make a new cluster.
before=$(digest)
empty "$data"/*
expect 0 $setup
[ ! -e "$marker" ] || fail "lost volumes would make a new cluster"
[ "$(digest)" = "$before" ] || fail "the keys have changed"

empty "$keys/node-2"
expect 0 $setup
says "The key of node-2 is gone"

mkdir "$data/node-4/node-4"
empty "$keys"/*
expect 1 $setup
says "all keys are gone"
[ -z "$(digest)" ] || fail "new keys were made for old data"

expect 0 env NEW_KEYS=yes $setup
[ -e "$keys/node-2/node.key" ] || fail "no new keys were made on request"
[ ! -e "$marker" ] || fail "new keys would make a new cluster"
