#!/bin/sh
# s3_clients.sh: a small tree goes through rclone, and through restic with a server killed.
. tests/cluster/s3/s3.sh
. tests/cluster/s3/clients/clients.sh

needs rclone restic
make_tree 6 conf
s3_up
with_rclone
with_restic
