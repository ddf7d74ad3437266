#!/bin/sh
# backend.sh KIND - runs suite.py against a real origin of this kind.
. tests/cluster/s3/s3.sh

case $1 in
http | https) PATH=$PATH:/usr/sbin; needs nginx openssl ;;
redis) needs redis-server ;;
memcached) needs memcached ;;
s3)
    cluster_up --nodes 3 --code 2+1 --store disk
    s3_user tester --role admin
    export CLUSTER="$cluster" AWS_ACCESS_KEY_ID="$access_key" AWS_SECRET_ACCESS_KEY="$secret_key"
    ;;
esac
PORT=$(random_port) s3_python tests/cluster/backends/suite.py "$1" || fail "the origin $1"
