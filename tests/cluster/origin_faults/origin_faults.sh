#!/bin/sh
# origin_faults.sh PART: runs that part of origin_faults.py on a cluster with disks.
if [ "$1" = unmounted ] && [ -z "${HAS_OWN_MOUNTS:-}" ]; then
    unshare -rm true 2>/dev/null || { echo "no mount namespace"; exit 77; }
    HAS_OWN_MOUNTS=1 exec unshare -rm "$0" "$1"
fi
# shellcheck source=tests/cluster/harness/lib.sh
. tests/cluster/harness/lib.sh

mkdir "$work/archive"
case $1 in
lost) cluster_up --nodes 4 --code 2+2 --store disk ;;
*) cluster_up --nodes 3 --code 2+1 --store disk --origin-dirs "$work/archive" ;;
esac
ARCHIVE=$work/archive PYTHONPATH=tests/cluster/origin_agent ASAN_OPTIONS=$ASAN_OPTIONS:detect_leaks=0 \
    python3 -B tests/cluster/origin_faults/origin_faults.py "$sherd" "$cluster" "$1" ||
    fail "$1: $(tail -n 5 "$cluster"/node-*.log)"
