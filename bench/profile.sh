#!/bin/sh
# profile.sh - where the processors' time goes under the loads of the goals, as a page of Markdown.
#
#   bench/profile.sh [BUILD] >bench/results/profile.md      default: build/release
#
# Takes two minutes, and perf (conf/install-deps.sh --compare) with the right to sample all
# processors. Exit code 6: it cannot; 1: a load failed.
# shellcheck disable=SC2154 # sherd, bench and scratch are local.sh's
set -u
build=${1:-build/release}
# shellcheck source=bench/local.sh
. "$(dirname "$0")/local.sh"
dir=$scratch/cluster

settle=1 # seconds of a load that are left out

# perf starts the load: beside one that runs already, it may take seconds to begin.
record() { perf record -q -a -F 2999 -o "$scratch/perf" -- "$@" >/dev/null; }
report() { perf report -q -i "$scratch/perf" --time "$span" --sort "$1" -t '	' --stdio 2>/dev/null; }

settled_span() {
    perf script -i "$scratch/perf" -F time 2>/dev/null |
        awk -v settle="$settle" '{ printf "%.3f,%.3f", $1 + settle, $1 + settle + 2.5; exit }'
}

shares() {
    report comm,dso | awk -F'\t' '
        NF < 3 { next }
        {
            part = $2 ~ /^swapper/ ? 1 : $3 ~ /kernel/ ? 2 : $3 ~ /libzmq|libstdc/ ? 3 : $3 ~ /libc\./ ? 4 \
                 : $3 ~ /libisal/ ? 5 : $3 ~ /sherd-server/ ? 6 : $3 ~ /sherd/ ? 7 : 8
            share[part] += $1
        }
        END { for (part = 1; part <= 8; part++) printf " %.0f |", share[part] }'
}

largest() {
    report sym | awk -F'\t' '
        NF < 2 || $2 ~ /halt|idle|0x0/ { next }
        { split(substr($2, 5), name, /[ .]/); printf "%s `%s` %.0f", count ? "," : "", name[1], $1 }
        ++count == 4 { exit }'
}

row() { # NAME WORD...: of sherd-bench
    name=$1
    shift
    record "$bench" "$@" --dir "$dir" || exit 1
    span=$(settled_span)
    echo "| $name |$(shares)$(largest) |"
}

load() { "$bench" load --dir "$dir" "$@" >/dev/null || exit 1; }

sets_and_gets() { # NAME VALUE RECORDS
    load --value "$2" --records "$3"
    row "set $2$1" run -w write --duration 4s --value "$2" --records "$3"
    row "get $2$1" run -w read --duration 4s --value "$2" --records "$3"
}

record true || {
    echo "profile.sh: perf cannot sample all processors here" >&2
    exit 6
}
cat <<TEXT
# Where the time goes

By \`bench/profile.sh\`: per cent of all $(nproc) processors; six servers at 4+2, one client, 64 in flight.
The time of libc is mostly copies; most of those of shards from 4 KiB on count for servers and client.
What follows from it is in [../NOTES.md](../NOTES.md).

| load | idle | kernel | libzmq | libc | ISA-L | servers | client | other | largest functions |
| ---- | ---: | -----: | -----: | ---: | ----: | ------: | -----: | ----: | ----------------- |
TEXT

cluster_up --nodes 6 --code 4+2
sets_and_gets '' 1KiB 60000
row 'get 1KiB, one at a time' run -w read --duration 4s --records 60000 --depth 1
row 'get 1KiB, 8 clients' run -w read --duration 4s --records 60000 --clients 8
row 'YCSB A' run -w a --duration 4s --records 60000
row 'YCSB A, 8 clients' run -w a --duration 4s --records 60000 --clients 8
sets_and_gets '' 4KiB 40000
sets_and_gets '' 64KiB 5000
sets_and_gets '' 1MiB 500
cluster_down

dir=$scratch/capped
cluster_up --nodes 6 --code 4+2 --recovery-rate 64MiB
load --value 64KiB --records 20000
set -- run -w a --duration 4s --target 1500 --value 64KiB --records 20000
row '1 500 a second of 64KiB' "$@"
row '... during a rebuild' "$@" --at warmup start-empty:3
cluster_down

dir=$scratch/unlimited
cluster_up --nodes 6 --code 4+2 --recovery-rate 0
settle=5 # it writes first
row 'rebuild 1MiB, no cap' rebuild --runs 15 --depth 16 --value 1MiB --records 1000
settle=1
cluster_down

dir=$scratch/twelve
cluster_up --nodes 12 --code 4+2
sets_and_gets ', 12 nodes' 1KiB 60000
