#!/bin/sh
# link.sh RATE SIZE RECORDS [OPTION...]: loads so many values of that size, and does `sherd-bench run
# OPTION...` with them behind a link of RATE (1gbit, 100mbit) each way. Six servers at 4+2 are in one
# network namespace, the client in another; the link queues 20 ms and drops the rest. Needs root,
# iproute2 and nftables. The build is $SHERD_BUILD, or build/release. Of faults, kill and pause
# work; no node can be started again. Where --depth values take longer than --timeout, some fail.
#
#   bench/link.sh 1gbit 1MiB 500 -w write --depth 256 --duration 5s
# shellcheck disable=SC2154 # bench and scratch are local.sh's
set -u
root=$(cd "$(dirname "$0")/.." && pwd) || exit 6
build=${SHERD_BUILD:-$root/build/release}
usage() { sed -n '2,8s/^# \{0,1\}//p' "$0"; }
case "$*" in
-h | --help) usage && exit ;;
*start*:*) echo "link.sh: a node would start on the client's side of the link" >&2 && exit 2 ;;
[0-9]*bit\ ?*\ ?*) ;;
*) usage >&2 && exit 2 ;;
esac
if [ -z "${SHERD_LINK_INSIDE:-}" ]; then
    unshare --net --mount true || exit 6
    SHERD_LINK_INSIDE=yes exec unshare --net --mount sh "$0" "$@"
fi
rate=$1 size=$2 records=$3
shift 3
# shellcheck source=bench/local.sh
. "$root/bench/local.sh"

# A local cluster is on 127.0.0.1: what the client sends there is led over the link, and back there.
make_link() {
    mkdir -p /run/netns && mount -t tmpfs none /run/netns && ip netns add client &&
        ip link add wire type veth peer name wire netns client || return
    make_end '' 10.77.0.1 'chain in { type nat hook prerouting priority -100; dnat to 127.0.0.1; }' &&
        make_end 'ip netns exec client' 10.77.0.2 '
            chain out { type nat hook output priority -100; dnat to 10.77.0.1; }
            chain from { type nat hook postrouting priority 100; masquerade; }'
}

make_end() { # PREFIX ADDRESS CHAINS
    $1 ip link set lo up && $1 ip address add "$2/24" dev wire && $1 ip link set wire up &&
        $1 sh -c 'echo 1 >/proc/sys/net/ipv4/conf/wire/route_localnet' &&
        $1 tc qdisc add dev wire root tbf rate "$rate" burst 256k latency 20ms &&
        printf 'table ip nat {\n%s\n}\n' "$3" | $1 nft -f -
}

make_link || exit 6
dir=$scratch/cluster
cluster_up --nodes 6 --code 4+2
"$bench" load --dir "$dir" --value "$size" --records "$records" >/dev/null || exit
ip netns exec client "$bench" run --dir "$dir" --value "$size" --records "$records" "$@"
