#!/bin/sh
# Gateways and servers are killed and paused during uploads, copies, overwrites and slow downloads.
# No object lacks a piece afterwards, and no other piece is left.
. tests/cluster/s3/s3.sh

cluster_up --store disk
s3_up
s3_python -m unittest test_faults || fail "faults"
