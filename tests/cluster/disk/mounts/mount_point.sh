#!/bin/sh
# mount_point.sh: the cluster remembers where a node's disk was mounted, and the server refuses the
# bare mount point. A new disk there needs no extra step. It needs root.
if [ -z "${IN_OWN_MOUNTS-}" ]; then
    unshare -m true 2>/dev/null || { echo 'no mount namespace can be made'; exit 77; }
    IN_OWN_MOUNTS=1 exec unshare -m "$0"
fi
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"
# shellcheck source=tests/cluster/harness/by_hand.sh
. "$(dirname "$0")/../../harness/by_hand.sh"

rebuilds() {
    serve "$conf"
    status_says '"id":2,[^}]*"state":"up"' --json
    expect 0 sherd status --wait 60
    stop_all
}

is_refused() {
    expect 6 timeout 60 "$SHERD_SERVER" --config "$conf"
    grep -qF "file system at $point, and nothing is mounted there" "$err" || fail "no reason"
    [ -z "$(find "$point" -type f)" ] || fail "something was written below the mount point"
}

cluster_up --nodes 3 --code 2+1 --store disk
point=$(realpath "$cluster/node-2.state") conf=$cluster/node-2.conf
expect 0 sherd set fruit apple
node stop 2

echo '== a store moves onto a disk that is mounted at state_dir'
mv "$point" "$work/disk"
mkdir "$point"
mount --bind "$work/disk" "$point"
rebuilds
umount "$point"
is_refused

echo "== a sandbox that binds the folder onto itself is no disk"
mount --bind "$point" "$point"
is_refused
umount "$point"

echo '== while nobody can tell, the server waits'
node stop 0
node stop 1
mv "$cluster/keeper" "$work/keeper"
"$SHERD_SERVER" --config "$conf" 2>"$work/waiting" &
pids=$!
file_says "$work/waiting" 'waiting for the keeper or another node'
mv "$work/keeper" "$cluster/keeper"
wait "$pids"
[ $? -eq 6 ] || fail "it has not refused: $(cat "$work/waiting")"
pids=
node start 0
node start 1

echo '== a new disk, with state_dir in a folder of it'
sed -i "s|^state_dir.*|state_dir = \"$point/node\"|" "$conf"
mkdir "$point/node" "$work/second" "$work/second/node"
mount --bind "$work/second" "$point"
rebuilds
umount "$point"
is_refused

echo '== the operator gives up the disk, which the cluster then forgets'
mkdir "$point/node/store-2"
rebuilds
rm -r "$point/node/store-2"
rebuilds
expect 0 sherd get fruit
prints apple
