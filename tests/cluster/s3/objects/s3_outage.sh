#!/bin/sh
# Half of the servers freeze during transfers. Each one fails visibly, and damages nothing.
. tests/cluster/s3/s3.sh

cluster_up --store disk
s3_up
s3_python -m unittest test_outage || fail "outage"
