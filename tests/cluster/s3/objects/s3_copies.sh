#!/bin/sh
# Copies share their pieces, which go with the last of them, and also when no gateway runs.
. tests/cluster/s3/s3.sh

s3_up
s3_python -m unittest test_copies || fail "copies"
s3_gateway_kill 2>/dev/null # the test has killed it; this makes the harness forget it
