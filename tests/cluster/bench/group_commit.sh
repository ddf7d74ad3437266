#!/bin/sh
# group_commit.sh: with sync = always, writes that share a sync (64 of 4 KiB under 4+2: shards of 1 KiB) come at
# 20 times the rate of a sync for each, in one store on one disk in one run. Needs a quiet machine.
# shellcheck disable=SC2154 # bench and scratch are local.sh's
set -u
build=${SHERD_BUILD:?names the build folder}
# shellcheck source=bench/local.sh
. bench/local.sh

figures=$("$build/bench/sherd-bench-store" --depth 64 --size 1024 --seconds 5 --runs 5 "$scratch") ||
    exit 1
echo "$figures"

echo "$figures" | awk '$1 == "ratio" { ratio = $2 } END { exit !(ratio >= 20) }'
