#!/bin/sh
# node.sh [OPTION...]: starts a server of compose.yaml. It gives --init only between the run of
# setup.sh that made the keys and the first time that this server is ready.
set -eu

scripts=$(dirname "$0")
marker=/var/lib/sherd/new-cluster
keeper=/var/lib/sherd/keeper

if [ -e $marker ]; then
    set -- --init "$@"
    {
        until SHERD_METRICS_PORT=${SHERD_METRICS_PORT:-9898} "$scripts/health.sh" ready; do
            sleep 0.2
        done
        rm $marker
    } >/dev/null &
fi

# The cluster of an earlier release has its map here, until `sherd keeper migrate` moves it.
[ ! -e $keeper/map ] || set -- --keeper-dir $keeper "$@"

# A server finds the container's limit by itself only under version 2 of control groups.
export SHERD_MAX_MEMORY="${SHERD_MAX_MEMORY:-$((${NODE_MEMORY_MIB:?} * 3 / 4))MiB}"
exec "$scripts/entrypoint.sh" sherd-server --config /etc/sherd/sherd.conf "$@"
