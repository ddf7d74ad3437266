#!/bin/sh
# large_speed.sh: a value of 1 GiB is stored and fetched at no less than 0.6 of the rate of 1 024
# values of 1 MiB, by the medians of five rounds on fresh servers. It needs a quiet machine, 2 GiB in
# /dev/shm and 2 GiB in the temporary folder.
#
# A virtual machine may give free pages back to its host within seconds; to get 1 GiB of them again
# takes longer than the whole fetch, and reads of 1 MiB need none. So the fetch that is judged goes
# to a new file in the temporary folder just after a larger one was removed there. The fetch into
# /dev/shm without that is printed beside it.
# shellcheck disable=SC2154 # sherd, bench and scratch are local.sh's
set -u
build=${SHERD_BUILD:?names the build folder}

# shellcheck source=bench/local.sh
. bench/local.sh
dir=$scratch/cluster
film=$(mktemp -d /dev/shm/sherd-film.XXXXXX) || exit 6
trap 'finish; rm -rf "$film"' EXIT
head -c 1073741824 /dev/urandom >"$film/in" || exit 6

rate() { # COMMAND...: MB/s of 1 GiB
    began=$(date +%s%N)
    "$@" >/dev/null || exit 1
    awk -v ns=$(($(date +%s%N) - began)) 'BEGIN { printf "%.0f", 1073741824e3 / ns }'
}

of_bench() { # COMMAND...: MB/s of 1 024 values of 1 MiB
    result=$("$bench" "$@" --json --dir "$dir" --value 1MiB --records 1024 --depth 16) || exit 1
    echo "$result" | value_of mb_s
}

fetch() { # FILE
    rate "$sherd" get film --out "$1" --dir "$dir" && cmp "$film/in" "$1" >&2 && rm "$1"
}

for round in 0 1 2 3 4 5; do
    free_cluster_up --nodes 6 --code 4+2
    set=$(rate "$sherd" set film --file "$film/in" --dir "$dir") || exit 1
    cold=$(fetch "$film/out") || exit 1
    dd if=/dev/zero of="$scratch/pages" bs=4M count=384 status=none && rm "$scratch/pages" || exit 6
    get=$(fetch "$scratch/out") || exit 1
    sets=$(of_bench load) && gets=$(of_bench run -w read) || exit 1
    bare=$(rate "$sherd" get film --out /dev/null --dir "$dir") || exit 1
    echo "MB/s: set $set, of small ones $sets; get $get, of small ones $gets; into /dev/shm $cold, into no file $bare"
    [ "$round" -eq 0 ] || echo "$set $sets $get $gets $cold" >>"$scratch/rates"
    cluster_down
    rm -rf "$dir"
done

median() { sort -n | sed -n 3p; }
sets=$(awk '{ print $1 / $2 }' "$scratch/rates" | median)
gets=$(awk '{ print $3 / $4 }' "$scratch/rates" | median)
cold=$(awk '{ print $5 / $4 }' "$scratch/rates" | median)
echo "beside values of 1 MiB: set ${sets:-none}, get ${gets:-none} (into /dev/shm, not judged: $cold)"
awk -v a="${sets:-0}" -v b="${gets:-0}" 'BEGIN { exit !(a >= 0.6 && b >= 0.6) }'
