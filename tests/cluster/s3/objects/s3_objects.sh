#!/bin/sh
# PutObject, GetObject, HeadObject and CopyObject, through boto3.
. tests/cluster/s3/s3.sh

s3_up
s3_python -m unittest test_objects "$@" || fail "objects"
