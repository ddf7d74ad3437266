#!/bin/sh
# entrypoint.sh COMMAND...: runs the command. A server or gateway gets its metrics and health checks
# on all addresses of the container, unless its environment says otherwise.
set -eu

case ${1-} in
sherd-server) export SHERD_METRICS_PORT="${SHERD_METRICS_PORT:-9898}" ;;
sherd-gateway) export SHERD_METRICS_PORT="${SHERD_METRICS_PORT:-9899}" ;;
esac
export SHERD_METRICS_ADDRESS="${SHERD_METRICS_ADDRESS:-0.0.0.0}"
exec "$@"
