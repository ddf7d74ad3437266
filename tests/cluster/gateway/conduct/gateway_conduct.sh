#!/bin/sh
# What all protocols do about clients that leave, users that are revoked, outages, and time limits.
. tests/cluster/s3/s3.sh

cluster_up --secure --store disk --nodes 1 --code 1+0
CLUSTER=$cluster s3_python -m unittest "${@:-test_conduct}" || fail "see above"
