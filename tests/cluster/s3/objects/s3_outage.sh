#!/bin/sh
# Half of the servers freeze during transfers. Each transfer fails visibly, and no object is damaged.
. tests/cluster/s3/s3.sh

s3_up
s3_python -m unittest test_outage || fail "outage"
