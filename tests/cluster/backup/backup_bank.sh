#!/bin/sh
# backup_bank.sh TELLER COUNT [--with-faults]: COUNT backups during bank transfers, the last one with
# a node down, each restore with the right sum. With faults, there are also backups while a node
# restarts, and while its shards move away and back.
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
teller=$1
count=$2
with_faults=${3-}

taken=0
back_up() {
    taken=$((taken + 1))
    expect 0 sherd backup "$work/$taken" -n east -n west
    cat "$out" "$err"
}

# The archive is larger than a pipe, so the backup stands still until the command has ended.
back_up_around() {
    taken=$((taken + 1))
    { "$sherd" backup - 2>"$work/notices"; echo $? >"$work/code"; } |
        { dd bs=1 count=1 status=none; "$@" >&2; cat; } >"$work/$taken"
    cat "$work/notices"
    [ "$(cat "$work/code")" -eq 0 ] || fail "the backup has failed"
}
restart() { node kill 1; node start 1; expect 0 sherd status --wait 60; }
drain() { expect 0 sherd node drain 6; }

cluster_up --nodes "$([ -n "$with_faults" ] && echo 7 || echo 6)" --code 4+2 --store disk --sync 100ms
expect 0 sherd ns create east
expect 0 sherd ns create west --code 1+2
expect 0 "$teller" open
tellers=
for name in ann bob eve; do
    "$teller" work $name "$work/stop" &
    tellers="$tellers $!"
done
trap 'code=$?; touch "$work/stop"; wait; (exit $code); clean_up' EXIT
until_it_works sherd -n east get eve

while [ $taken -lt $((count - 1)) ]; do back_up; done
if [ -n "$with_faults" ]; then
    head -c 3000000 /dev/urandom >"$work/ballast"
    expect 0 sherd set ballast --file "$work/ballast"
    back_up_around restart
    grep -q 'beginning again: node 1' "$work/notices" || fail "the restart was not noticed"
    back_up_around drain
    expect 0 sherd node set 6 --active
    for _ in 1 2 3 4 5; do back_up; done
    expect 0 sherd del ballast
fi
node kill 2
back_up
touch "$work/stop"
for pid in $tellers; do wait "$pid" || fail "a teller has failed"; done
node start 2
expect 0 sherd status --wait 60

before=0
for number in $(seq $taken); do
    expect 0 sherd ns drop east --yes
    expect 0 sherd ns drop west --yes
    if [ -d "$work/$number" ]; then
        expect 0 sherd restore "$work/$number"
    else # a pipe cannot be checked first, so the restore meets the void beginning too
        # shellcheck disable=SC2016 # for the inner shell
        expect 0 sh -c 'cat "$1" | "$0" restore - -n east -n west' "$sherd" "$work/$number"
    fi
    expect 0 "$teller" audit ann bob eve
    [ "$(cat "$out")" -ge "$before" ] || fail "backup $number is older than the one before"
    before=$(cat "$out")
done
[ "$before" -gt 0 ] || fail "no transfer was made"
