#!/bin/sh
# in_transit.sh: a write whose shards are damaged on their way is whole in the end, or changes nothing.
# shellcheck disable=SC2154 # work and sherd are lib.sh's
set -u
# shellcheck source=tests/cluster/lib.sh
. "$(dirname "$0")/lib.sh"
export XDG_STATE_HOME="$work/state"
needs_hooks

damaging() { # SLOTS COMMAND...
    slots=$1
    shift
    SHERD_DAMAGE=$slots "$sherd" --timeout 30000 "$@"
}

cluster_up --nodes 6 --code 4+2 --max-memory 16MiB

# One node refuses its shard, and is given it by the others.
expect 0 damaging 0x01 set key first
expect 0 sherd status --wait 60; prints "refused 1 shard that came damaged"
until_it_prints "6 of 6 shards held" sherd explain key

# Acknowledged, these would have lost both values. The shards of the second are frames of their own.
head -c 300000 /dev/urandom >"$work/large"
expect 6 damaging 0x07 set key second;               says "damaged on its way"
expect 6 damaging 0x07 set key --file "$work/large"; says "damaged on its way"
expect 0 sherd get key;                              prints first
echo ok
