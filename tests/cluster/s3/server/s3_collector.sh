#!/bin/sh
# The servers free the space of deleted, replaced and abandoned objects, and no other.
. tests/cluster/s3/s3.sh

s3_up
s3_up --s3-upload-idle 10s
s3_python -m unittest test_collector || fail "the collector"
