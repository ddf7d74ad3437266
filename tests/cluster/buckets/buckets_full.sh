#!/bin/sh
# Every way to free space works at a full quota and on a full disk, and a refusal names the limit.
. tests/cluster/s3/s3.sh

cluster_up --nodes 1 --code 1+0 --store disk --max-disk 24MiB --sync 100ms
s3_up --redis 127.0.0.1:0 --memcached 127.0.0.1:0 --http 127.0.0.1:0
s3_python -m unittest test_full || fail "full"
