#!/bin/sh
# node.sh [OPTION...]: starts a server of compose.yaml. It gives --init only between the run of
# setup.sh that made the keys and the keeper's first map.
set -eu

keeper=/var/lib/sherd/keeper
if [ -e $keeper/map ]; then
    rm -f $keeper/new-cluster
elif [ -e $keeper/new-cluster ]; then
    set -- --init "$@"
fi

# A server finds the container's limit by itself only under version 2 of control groups.
export SHERD_MAX_MEMORY="${SHERD_MAX_MEMORY:-$((${NODE_MEMORY_MIB:?} * 3 / 4))MiB}"
exec "$(dirname "$0")/entrypoint.sh" sherd-server --config /etc/sherd/sherd.conf "$@"
