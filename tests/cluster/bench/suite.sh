#!/bin/sh
# suite.sh: the sections of the suite measure each of their rows, however slow the machine is.
# s3_comparison.sh runs those that need MinIO.
# shellcheck disable=SC2154 # work, out and err are lib.sh's
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../harness/lib.sh"
hash redis-server etcd tc 2>/dev/null && unshare -rn true || exit 77
performance() { bench/performance.py "$SHERD_BUILD" --quick --out "$work/results" "$@"; }

expect 2 performance --only suite.nothing; says "suite has hosts, "

# A section that lacks a tool does not keep the others from running.
expect 77 performance --only suite.s3 --only suite.hosts --minio "$work/absent"
grep -q "not measured: suite.s3$" "$err" || fail "the section is not named: $(cat "$err")"
[ ! -e "$work/results/suite.s3.json" ] || fail "a section that did not run was saved"

# The links carry all that is written, and no side is faster than six links of 25 MB/s allow.
python3 - "$work/results/suite.hosts.json" <<'END' || fail "the hosts: $(cat "$out")"
import json, sys
rows = json.load(open(sys.argv[1]))["tables"]["hosts"]
assert len(rows) == 6
for row in rows:
    operation, kib, _ = row["Operation"].split()
    for side, copies in ("sherd", 1.5), ("Redis", 3):
        least = int(kib) * 1024 * (copies if operation == "set" else 1)
        assert row[f"{side}, bytes"][0] >= least, row
        assert 0 < row[f"{side}, ops/s"][0] * least < 1.5 * 150e6, row  # A short run may begin with a burst.
END

for section in host-rebuild:2 ycsb:6 loopback:8 engines:6 memory:5 rebuild:4 failures:6; do
    name=${section%:*}
    expect 0 performance --only "suite.$name"
    [ "$(grep -c "^$name: " "$out")" = "${section#*:}" ] || fail "the rows of $name: $(cat "$out")"
    grep -qx "## $name" "$work/results/report.md" || fail "the report lacks $name"
done
grep -q '^| Six hosts at 200 Mbit/s | Redis | 1 KiB | [0-9]' "$work/results/report.md" || fail "no headline"
