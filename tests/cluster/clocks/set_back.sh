#!/bin/sh
# set_back.sh: servers whose clocks were an hour ahead, and are right again, go on with their work,
# and all keys can be written. Clients go by the servers' clocks.
# shellcheck disable=SC2154 # work, out and cluster are lib.sh's
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
needs_hooks

export SHERD_CLOCK_FILE="$work/clock"
set_clock "$SHERD_CLOCK_FILE" 3600000
cluster_up --nodes 3 --code 2+1 --max-memory 16MiB
expect 0 sherd ns create pages --kind cache
expect 0 sherd set early value
printf 'set left 1\nset right 1\ncommit\n' >"$work/script"
! (export SHERD_DIE_AT=quorum:2 && sherd txn <"$work/script") || fail "the client did not die"
set_clock "$SHERD_CLOCK_FILE" 0

# An eviction is a write of a server's.
mkdir "$work/files"
head -c 26000000 /dev/urandom | split -b 100000 -a 2 - "$work/files/"
fill_cache pages "$work/files"; prints "stored: 260 files"
file_says "$cluster/node-0.log" "the clock went back"

# What was written meanwhile has ballots of the future, which a new epoch passes.
expect 0 sherd get early; prints value
expect 0 sherd set early again
expect 0 sherd get early; prints again

# The transaction is ended, and its keys are free again.
expect 0 sherd set left free --timeout 20000
expect 1 sherd get right --timeout 20000
expect 0 sherd set right free

# A client's own clock does not matter.
export SHERD_CLOCK_FILE="$work/client-clock"
set_clock "$SHERD_CLOCK_FILE" -40000
expect 0 sherd cas lock none alice --ttl 30
for ahead_ms in 40000 86400000 -86400000; do
    set_clock "$SHERD_CLOCK_FILE" "$ahead_ms"
    ! sherd cas lock none bob --ttl 30 2>/dev/null || fail "the lock was taken at $ahead_ms ms"
    expect 0 sherd get lock; prints alice
    expect 0 sherd ttl lock
    case $(cat "$out") in [1-9].* | [12][0-9].* | 30.0*) ;; *) fail "its ttl is $(cat "$out")" ;; esac
    expect 0 sherd scan lock; prints lock
    expect 0 sherd set other value
done
echo ok
