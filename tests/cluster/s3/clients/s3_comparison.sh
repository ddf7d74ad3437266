#!/bin/sh
# s3_comparison.sh: the sections of the benchmark that need MinIO measure each of their rows.
. tests/cluster/s3/s3.sh

minio=${SHERD_TEST_TOOLS:+$SHERD_TEST_TOOLS/bin/}minio
needs "$minio"
unshare -rn true || exit 77
expect 0 bench/performance.py "$SHERD_BUILD" --only suite.s3 --only suite.disk --quick \
    --minio "$minio" --size 1KiB --size 1MiB
[ "$(grep -cE '^s3: .*Times six MinIO: [0-9]' "$out")" -eq 5 ] || fail "not five rates: $(cat "$out")"
[ "$(grep -cE '^disk: .*MinIO: [1-9]' "$out")" -eq 2 ] || fail "not two sizes: $(cat "$out")"
