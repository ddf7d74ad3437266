#!/bin/sh
# s3_comparison.sh: bench/s3.py starts both servers and measures each of its rows.
. tests/cluster/s3/s3.sh

minio=${SHERD_TEST_TOOLS:+$SHERD_TEST_TOOLS/bin/}minio
needs "$minio"
expect 0 bench/s3.py "$SHERD_BUILD" --minio "$minio" --quick --runs 1 --base-port "$(random_port)"
[ "$(grep -cE ' (met|MISSED)$' "$out")" -eq 9 ] || fail "there are not nine rows: $(cat "$out")"
