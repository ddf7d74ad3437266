#!/bin/sh
# s3_signing.sh [--secure]: the settings of `cluster up --gateway` work, users' S3 keys follow their
# rights, and a request with a wrong signature or checksum stores nothing.
# shellcheck source=tests/cluster/s3/s3.sh
. tests/cluster/s3/s3.sh
needs /usr/bin/aws redis-cli

cluster_up --nodes 2 --code 1+1 --store disk --gateway "$@"
# shellcheck source=/dev/null
. "$cluster/s3.env"
export S3_ENDPOINT="$AWS_ENDPOINT_URL" CLUSTER="$cluster"
expect 0 aws s3 mb s3://first
expect 0 redis-cli -p $((base_port + 3)) set fruit cherry
if [ $# -eq 0 ]; then prints OK; else prints NOAUTH; fi
s3_python -m unittest test_signing || fail "signatures and checksums"
! grep -l "$AWS_SECRET_ACCESS_KEY" "$cluster"/*.log || fail "a log has the secret"
