#!/bin/sh
# accounting_story.sh short|full|books: starts a cluster on disk, and runs story.py or books.py.
set -u
# shellcheck source=tests/cluster/harness/lib.sh
. tests/cluster/harness/lib.sh
here=$(cd "$(dirname "$0")" && pwd) || exit 2

case $1 in
short) script=story.py && cluster_up --nodes 3 --code 2+1 --store disk --secure ;;
full) script=story.py && cluster_up --nodes 6 --code 4+2 --store disk --secure ;;
books) script=books.py && cluster_up --nodes 6 --code 4+2 --store disk ;;
*) fail "there is no part '$1'" ;;
esac
CLUSTER=$cluster WORK=$work python3 -B "$here/$script" "$1" ||
    fail "$1: $(tail -n 8 "$cluster"/node-*.log)"
