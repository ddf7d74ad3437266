#!/bin/sh
# s3_debian_clients.sh [--tls]: a larger tree goes through each of Debian's clients.
. tests/cluster/s3/s3.sh
. tests/cluster/s3/clients/clients.sh

needs /usr/bin/aws curl rclone s3cmd restic
s3_python -c 'import boto3' || exit 77
make_tree 20 docs conf
s3_up "$@"
with_aws
with_boto3 /usr/bin/python3
with_rclone
with_s3cmd
with_restic
