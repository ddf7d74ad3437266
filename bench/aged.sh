#!/bin/sh
# aged.sh [RECORDS [RUNS]]: what large values cost a server on disk, before and after its file has
# aged. One server at 1+0 with --sync 100ms gets RECORDS (200000) values of 3000 bytes; it ages as
# a random half of them is written over with 100 bytes, which leaves free pages that lie apart.
# Prints the server's processor time for an operation, one at a time: medians of RUNS (5) stores.
# The build is $SHERD_BUILD, or build/release. The store is in $TMPDIR, and takes 5 KB a record.
# Far fewer records than that leave too few such pages: their ratios are noise.
# shellcheck disable=SC2154 # sherd, bench and scratch are local.sh's
set -u
root=$(cd "$(dirname "$0")/.." && pwd) || exit 6
build=${SHERD_BUILD:-$root/build/release}
usage() { sed -n '2,7s/^# \{0,1\}//p' "$0"; }
case "$*" in
-h | --help) usage && exit ;;
*[!0-9\ ]* | 0* | *\ 0* | *\ *\ *) echo "aged.sh: takes two numbers above 0 at most" >&2 && exit 2 ;;
esac
records=${1:-200000} runs=${2:-5}
# shellcheck source=bench/local.sh
. "$root/bench/local.sh"
dir=$scratch/cluster
rows='20000:400 100000:200 1000000:40' # bytes of a value, and how many
small_key=16

note_cost() { # FILE COMMAND...
    file=$1
    shift
    line=$("$bench" "$@" --dir "$dir" --depth 1 --json) || exit
    echo "$line" | value_of servers_cpu_us_op >>"$scratch/$file"
}

# Keys of another length are new ones: to write over a large value would free pages in a row.
measure() { # STATE KEY_BYTES
    for row in $rows; do
        values="--key $2 --value ${row%:*} --records ${row#*:}"
        # shellcheck disable=SC2086 # options
        note_cost "$row-set-$1" load $values && note_cost "$row-get-$1" run -w read $values
    done
}

shrink_half() { # a scan is in the order of the keys' hashes
    "$sherd" --dir "$dir" scan >"$scratch/keys" || return
    awk -v size=$small_key 'length == size && NR % 2 { printf "%s %0100d\n", $0, 0 }' \
        "$scratch/keys" | xargs -r -n 200 "$sherd" --dir "$dir" mset >/dev/null
}

median() { sort -n "$scratch/$1" | sed -n "$(((runs + 1) / 2))p"; }

for _ in $(seq "$runs"); do
    free_cluster_up --nodes 1 --code 1+0 --store lmdb --sync 100ms
    "$bench" load --dir "$dir" --key $small_key --value 3000 --records "$records" >/dev/null || exit
    measure fresh $((small_key + 1))
    shrink_half || exit 1
    measure aged $((small_key + 2))
    cluster_down
    rm -rf "$dir"
done
echo "  bytes op   fresh, us  aged, us  aged / fresh"
for kind in set get; do
    for row in $rows; do
        echo "${row%:*} $kind $(median "$row-$kind-fresh") $(median "$row-$kind-aged")"
    done
done | awk '{ printf "%7d %s %10.0f %9.0f %13.2f\n", $1, $2, $3, $4, $4 / $3 }'
