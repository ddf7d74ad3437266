#!/bin/sh
# power.sh: what was acknowledged is there after the power of all servers has failed at once. They
# live on an ext4 of their own, which is shut down with all that it has not written yet.
# Needs root.
# shellcheck disable=SC2154 # work and out are lib.sh's
set -u
if [ "${1-}" != --inside ]; then
    hash mkfs.ext4 perl || exit 77
    unshare --mount true || { echo "no mounts here"; exit 77; }
    exec unshare --mount "$0" --inside
fi
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
disk=$work/cluster
writers='a b c'
round=0

# The clean-up of lib.sh cannot remove a folder on which something is mounted.
let_go() {
    result=$?
    trap '' INT TERM
    touch "$work/is-cut"
    wait
    (cluster_down) || result=1
    umount -lq "$disk"
    return $result
}
trap 'let_go; clean_up' EXIT

# Sets two new keys at a time to their names, and notes those that were acknowledged.
write() { # NAME
    count=0
    for try in $(seq 100000); do
        [ ! -e "$work/is-cut" ] || return
        key=$1-$round-$count-$try
        sherd mset --timeout 2000 "$key.1" "$key.1" "$key.2" "$key.2" >/dev/null 2>&1 || continue
        printf '%s\n' "$key.1" "$key.2" >>"$work/acknowledged"
        count=$((count + 1))
    done
}

# Sets new keys to values whose shards stay in the tail, or go to a segment, and notes them likewise.
write_shards() {
    for try in $(seq 100000); do
        [ ! -e "$work/is-cut" ] || return
        size=$((try % 2 ? 4000 : 400000))
        sherd set --timeout 2000 "$round-$try-$size" --file "$work/$size" >/dev/null 2>&1 &&
            echo "$round-$try-$size" >>"$work/acknowledged-shards"
    done
}

cut_power() {
    # shellcheck disable=SC2046 # a word for each
    kill -KILL $("$sherd" cluster list --dir "$cluster" | awk '/ pid [0-9]+$/ { print $NF }')
    # EXT4_IOC_SHUTDOWN, with EXT4_GOING_FLAGS_NOLOGFLUSH
    perl -e 'open(D, "<", $ARGV[0]) && ioctl(D, 0x8004587d, $how = pack("L", 2)) or die $!' \
        "$disk" || fail "the file system is not shut down"
}

# Servers that were killed may take a moment to let go of it.
power_on() {
    for _ in $(seq 300); do umount "$disk" 2>/dev/null && break; sleep 0.1; done
    expect 0 mount -o loop "$work/image" "$disk"
    expect 0 sherd cluster start --dir "$cluster"
}

lose_nothing() {
    round=$((round + 1))
    rm -f "$work/is-cut"
    : >"$work/acknowledged-shards"
    write_shards &
    pids=$!
    for name in $writers; do
        write "$name" &
        pids="$pids $!"
    done
    (file_says "$work/acknowledged" "a-$round-30-" && cut_power)
    was_cut=$?
    touch "$work/is-cut"
    # shellcheck disable=SC2086 # a word for each
    wait $pids
    [ $was_cut = 0 ] || exit 1
    power_on
    expect 0 sherd status --wait 60
    expect 0 xargs "$sherd" mget <"$work/acknowledged"
    cmp -s "$out" "$work/acknowledged" ||
        fail "not what was written: $(diff "$out" "$work/acknowledged" | head)"
    [ -s "$work/acknowledged-shards" ] || fail "no shard was written"
    while read -r key; do
        expect 0 sherd get "$key"
        cmp -s "$out" "$work/${key##*-}" || fail "$key is not what was written"
    done <"$work/acknowledged-shards"
}

mkdir "$disk"
: >"$work/acknowledged"
for size in 4000 400000; do head -c $size /dev/urandom >"$work/$size"; done
truncate -s 1G "$work/image"
expect 0 mkfs.ext4 -q "$work/image"
mount -o loop "$work/image" "$disk" || { echo "no loop devices here"; exit 77; }

echo '== a new cluster'
cluster_up --nodes 3 --code 2+1 --store lmdb
lose_nothing

echo '== after a node came back empty'
node wipe 1
node start 1
lose_nothing

echo '== after a backup was put back'
stop_servers
mkdir "$work/backup"
mv "$disk"/*.state "$disk/keeper" "$work/backup"
sync -f "$disk"
cp -a "$work/backup"/* "$disk"
expect 0 sherd cluster up --dir "$cluster"
lose_nothing
