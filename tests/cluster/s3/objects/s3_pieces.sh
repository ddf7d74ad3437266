#!/bin/sh
# Ranges of large objects, and many streams at once, through a gateway with several threads.
. tests/cluster/s3/s3.sh

s3_up --threads 3
s3_python -m unittest test_pieces "$@" || fail "pieces"
