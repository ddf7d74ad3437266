#!/bin/sh
# namespace_space.sh: the nodes' figures for each namespace sum to what was written, in both tiers.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"

# Prints the tier, and the sums of keys, stored bytes and held bytes.
sums() {
    sherd status --json | /usr/bin/python3 -c '
import json, sys
rows = [ns for node in json.load(sys.stdin)["nodes"] for ns in node["stats"]["namespaces"]
        if ns["name"] == sys.argv[1]]
totals = [sum(row[key] for row in rows) for key in ("keys", "stored_bytes", "held_bytes")]
print(*{row["tier"] for row in rows}, *totals, "end")' "$1"
}

cluster_up --store disk
expect 0 sherd ns create hot --kind cache --code 1+2
head -c 40000 /dev/urandom >"$work/value"
for key in a b c; do
    expect 0 sherd set $key --file "$work/value"
    expect 0 sherd -n hot set $key --file "$work/value"
done
expect 0 sherd -n hot del c
until_it_prints 'disk 3 120000 180000 end' sums default
until_it_prints 'memory 2 80000 240000 end' sums hot

echo '== the counts of a disk are right after a restart'
node kill 2
node start 2
until_it_prints 'disk 3 120000 180000 end' sums default
