#!/bin/sh
# chaos - real servers and clients, each in a network namespace of its own; kills, stops, cuts, slow
# links, wrong clocks; the history of all operations must be linearizable.
#
#   tests/chaos/run.sh [--minutes N] [--seed N] [--code K+M] [--nodes N] [--store memory|lmdb]
#                [--tellers N] [--security none|keys] [--lease folder|etcd] [--moves no|yes]
#                [--capture FILE]
#
# N threads (1) of each of the three clients move money in transactions: the sum must stay, and there
# must be one order of all.
# With --store lmdb killed servers mostly come back with their state, also all at once.
# With --lease etcd, three members of etcd hold the keeper's lease and state, and suffer faults too.
# With --security keys, `sherd cluster init` sets the cluster up, on etcd.
# With --moves yes, the weights of the nodes keep changing, and the slots of one namespace move.
# --capture records all traffic.
# Builds what it needs in build/dev (with sanitizers and test hooks), or uses $SHERD_BUILD as it is.
# Exit code 0; 1: something is wrong, the folder that is printed has all there is to know;
# 77: not here (it needs root, network namespaces, iproute2 and nftables).
set -u
cd "$(dirname "$0")/../.." || exit 2
case " $* " in
*' --help '* | *' -h '*)
    sed -n '2,/^[^#]/s/^# \{0,1\}//p' tests/chaos/run.sh
    exit 0
    ;;
esac
if [ "$(id -u)" -ne 0 ]; then
    echo "skipped: this needs root" >&2
    exit 77
fi
if [ -z "${SHERD_BUILD:-}" ]; then
    SHERD_BUILD=build/dev
    mkdir -p build && : >build/chaos.log || exit 2
    { cmake --preset dev -DBUILD_TESTING=ON &&
        cmake --build --preset dev --target test_cluster_chaos; } >build/chaos.log 2>&1 || {
        cat build/chaos.log >&2
        exit 1
    }
fi
program=$SHERD_BUILD/tests/test_cluster_chaos
if [ ! -x "$program" ]; then
    echo "chaos: there is no $program" >&2
    exit 2
fi
exec "$program" "$@"
