#!/bin/sh
# S3's server: buckets, namespaces, roles, addressing, and what it refuses.
. tests/cluster/s3/s3.sh

s3_up --threads 2
export OTHER_ENDPOINT="$S3_ENDPOINT"
METRICS_PORT=$(random_port)
export METRICS_PORT
s3_up --s3-domain s3.example.test --metrics-port "$METRICS_PORT"
s3_python -m unittest test_server || fail "the server"
s3_up --tls
s3_python -m unittest test_server.Bodies || fail "the server over TLS"
