#!/bin/sh
# s3_comparison.sh: the sections of the benchmark that need other S3 servers measure each of their rows.
. tests/cluster/s3/s3.sh

PATH=$PATH${SHERD_TEST_TOOLS:+:$SHERD_TEST_TOOLS/bin}
for tool in minio weed garage s5cmd; do needs $tool; done
unshare -rn true || exit 77
expect 0 bench/performance.py "$SHERD_BUILD" --only suite.s3 --only suite.s3-keys --only suite.s3-uses \
    --only suite.disk --quick --size 1KiB --size 1MiB
has_rows() { [ "$(grep -cE "$2" "$out")" -eq "$1" ] || fail "not $1 rows like '$2': $(cat "$out")"; }
has_rows 5 '^s3: .*Times six MinIO: [0-9].*Times Garage: [0-9]'
has_rows 5 '^s3-keys: .*Times six MinIO: [0-9]'
has_rows 8 '^s3-uses: .*Times one MinIO: [0-9]'
has_rows 2 '^disk: .*MinIO: [1-9]'
