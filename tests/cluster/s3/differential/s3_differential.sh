#!/bin/sh
# s3_differential.sh [FIRST_SEED [SEEDS [REQUESTS]]]: sends the same random requests to sherd and to
# MinIO, and compares the replies. deviations.py lists where they may differ, and why.
set -u
# shellcheck source=tests/cluster/s3/s3.sh
. tests/cluster/s3/s3.sh

needs "${SHERD_TEST_TOOLS:+$SHERD_TEST_TOOLS/bin/}minio"
s3_up
minio_up
s3_python -B "$(dirname "$0")/compare.py" "${1:-1}" "${2:-6}" "${3:-200}" ||
    fail "sherd and MinIO differ"
