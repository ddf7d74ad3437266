#!/bin/sh
# in_transit.sh: a write whose shards are damaged on their way is whole in the end, or changes nothing.
# shellcheck disable=SC2154 # work and sherd are lib.sh's
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
needs_hooks

damaging() { # NODES COMMAND...
    nodes=$1
    shift
    SHERD_DAMAGE=$nodes "$sherd" --timeout 30000 "$@"
}

# A node that is late in greeting a client is sent nothing: hence again, until one has refused.
set_and_show() { damaging 0x01 set key first && sherd status --wait 60; }

cluster_up --nodes 6 --code 4+2 --max-memory 16MiB

# One node refuses its shard, and is given it by the others.
until_it_prints "that came damaged" set_and_show
until_it_prints "6 of 6 shards held" sherd explain key

# Acknowledged, these would have lost both values. The large one's shards are frames of their own.
head -c 300000 /dev/urandom >"$work/large"
expect 6 damaging 0x07 set key second;               says "damaged on its way"
expect 6 damaging 0x07 set key --file "$work/large"; says "damaged on its way"
expect 0 sherd get key;                              prints first

# Without a PROMISE a conditional write at 3+3 needs all six.
expect 0 sherd ns create copies --code 3+3
expect 0 damaging 0x01 -n copies incr counter; prints 1
printf 'get counter\nset counter 2\nset other 3\ncommit\n' >"$work/script"
expect 0 damaging 0x01 -n copies txn <"$work/script"
expect 0 sherd -n copies get counter; prints 2
expect 0 sherd -n copies get other;   prints 3
echo ok
