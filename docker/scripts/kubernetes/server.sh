#!/bin/sh
# server.sh: starts the server of a pod. The first K+M pods are the nodes of cluster.conf, which no
# shrinking can remove, and all others join them. The options in the file `once` on the volume are
# given until the server has been ready.
set -eu

scripts=$(dirname "$0")/..
once=/var/lib/sherd/once
ordinal=${POD##*-}
zone=$(cat /tmp/zone)
seeds=$(sed -n 's/^node .*endpoint = "\([^"]*\)".*/\1/p' /etc/sherd/cluster.conf)

if [ "$ordinal" -lt "$(echo "$seeds" | wc -l)" ]; then
    set -- --self "$ordinal"
    # cluster.conf is older than the pods, so it cannot have their zones.
    [ -z "$zone" ] || until sherd node set "$ordinal" --zone "$zone"; do sleep 2; done >/dev/null &
else
    set -- --join "$(echo "$seeds" | paste -sd ,)" --endpoint "$POD.$DOMAIN:7500"
    [ -z "$zone" ] || set -- "$@" --zone "$zone"
fi

if [ -e $once ]; then
    # shellcheck disable=SC2046 # a list of words
    set -- "$@" $(cat $once)
    {
        until "$scripts/health.sh" ready; do sleep 0.2; done
        rm $once
        sync /var/lib/sherd
    } >/dev/null &
fi

# Kubernetes starts no container whose volume is not mounted, so an empty volume is a new one.
mkdir -p "$SHERD_STATE_DIR"
export SHERD_MAX_MEMORY="${SHERD_MAX_MEMORY:-$((MEMORY_MIB * 3 / 4))MiB}"
exec "$scripts/entrypoint.sh" sherd-server "$@"
