#!/bin/sh
# Whatever loses objects names them first: a loss of shards, a drop, and a change of rules.
. tests/cluster/s3/s3.sh

needs script
cluster_up --nodes 5 --code 2+2 --store disk
s3_up --http 127.0.0.1:0
s3_python -m unittest test_lost || fail "lost"
