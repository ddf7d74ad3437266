#!/bin/sh
# Clients that read slowly for longer than the limit for a pause are not cut off.
. tests/cluster/s3/s3.sh

cluster_up --secure --nodes 1 --code 1+0
CLUSTER=$cluster s3_python -m unittest test_slow_readers || fail "see above"
