#!/bin/sh
# An archive gives its buckets back: with their namespace, one by one, and after a failed restore.
. tests/cluster/s3/s3.sh

cluster_up --nodes 1 --code 1+0
s3_up
s3_python -m unittest test_restored || fail "restored"
