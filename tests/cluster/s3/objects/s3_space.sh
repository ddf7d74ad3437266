#!/bin/sh
# A gateway is killed during uploads, and objects are replaced under a slow reader. No partial
# object appears, the reader gets its object, and all space comes back. It takes two minutes,
# because it waits for the real deadlines.
. tests/cluster/s3/s3.sh

s3_up
export SURVIVOR_ENDPOINT="$S3_ENDPOINT"
s3_up
s3_python -m unittest test_space || fail "space"
s3_gateway_kill 2>/dev/null # the test has killed it; this makes the harness forget it
