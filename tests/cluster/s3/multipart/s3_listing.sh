#!/bin/sh
# Listings and deletes through S3, also for a user who is confined to a prefix.
. tests/cluster/s3/s3.sh

s3_up
s3_user confined --role writer --prefix mine/
CONFINED_KEYS="$access_key $secret_key" s3_python -m unittest test_listing || fail listing
