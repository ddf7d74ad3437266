#!/bin/sh
# set_back.sh: servers whose clocks were an hour ahead, and are right again, go on with their work.
# shellcheck disable=SC2154 # work and cluster are lib.sh's
set -u
# shellcheck source=tests/cluster/lib.sh
. "$(dirname "$0")/lib.sh"
needs_hooks

export SHERD_CLOCK_FILE="$work/clock"
set_clock "$SHERD_CLOCK_FILE" 3600000
cluster_up --nodes 3 --code 2+1 --max-memory 16MiB
expect 0 sherd ns create pages --kind cache
expect 0 sherd set early value
set_clock "$SHERD_CLOCK_FILE" 0

# An eviction is a write of a server's.
mkdir "$work/files"
head -c 26000000 /dev/urandom | split -b 100000 -a 2 - "$work/files/"
fill_cache pages "$work/files"; prints "stored: 260 files"
file_says "$cluster/node-0.log" "the clock went back"

# What was written meanwhile is in the future.
expect 0 sherd get early;       prints value
expect 3 sherd set early again; says "60 s off"
echo ok
