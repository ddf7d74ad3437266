#!/bin/sh
# The space of unused parts, and of aborted and abandoned uploads, comes back.
. tests/cluster/s3/s3.sh

s3_up --s3-upload-idle 10s
s3_python -m unittest test_upload_space || fail space
