#!/bin/sh
# contention.sh: a transaction that sets two keys, with nobody in its way, takes at most 3.5 times as long as
# one set (p50, one thing at a time, the median of five runs side by side); 16 clients on counters
# that are wanted unequally (Zipf, 0.99): rates, tries, and that no client waits for ten seconds.
# `sherd-bench update` itself fails unless the counters hold every acknowledged update once.
set -u
build=${SHERD_BUILD:?names the build folder}
# shellcheck source=bench/local.sh
. bench/local.sh
# shellcheck disable=SC2154 # scratch and bench are local.sh's
dir=$scratch/cluster
failed=0

update() { "$bench" update --dir "$dir" --runs 5 --json "$@" >"$scratch/figures" || failed=1; }

way() { grep -F "\"way\":\"$1\"" "$scratch/figures" | value_of "$2"; }

free_cluster_up --nodes 6 --code 4+2
update --clients 1 --cell 2000
cat "$scratch/figures"
times=$(way 'txn: set two' p50_of_a_set)
echo "a transaction of two keys takes $times times as long as a set; at most 3.5"
awk "BEGIN { exit !(${times:-9} <= 3.5) }" || failed=1

update --clients 16 --zipf --cell 10000
cat "$scratch/figures"
for way in compare-and-set 'txn: read and set two'; do
    tries=$(way "$way" tries) longest=$(way "$way" longest_ms)
    awk -v way="$way" -v rate="$(way "$way" ops_s)" -v tries="${tries:-0}" -v longest="${longest:-99999}" 'BEGIN {
        printf "%s: %d a second, %.1f %% of the tries in vain, the longest took %d ms\n",
            way, rate, tries ? 100 * (1 - 1 / tries) : 100, longest
        exit !(longest < 10000)
    }' || failed=1
done
exit $failed
