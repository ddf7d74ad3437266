#!/bin/sh
# Multipart uploads through S3.
. tests/cluster/s3/s3.sh

s3_up
s3_python -m unittest test_multipart || fail multipart
