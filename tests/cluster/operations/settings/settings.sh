#!/bin/sh
# settings.sh: the options and environment variables of both daemons, their logs, and what they
# tell a service manager.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"

echo '== a local cluster ignores the variables of the shell'
export SHERD_SELF=9 SHERD_STATE_DIR=/nonexistent SHERD_NS=other SHERD_LOG=DEBUG
cluster_up --nodes 1 --code 1+0 --gateway --metrics
unset SHERD_SELF SHERD_STATE_DIR SHERD_NS SHERD_LOG
for port in $((base_port + 5)) $((base_port + 6)); do
    expect 0 sherd cluster start --gateway --dir "$cluster"
    prints "http://127.0.0.1:$port/metrics"
    expect 0 curl -sf --noproxy '*' "http://127.0.0.1:$port/metrics"
done
cluster_down

PORT=$(random_port) WORK=$work PYTHONDONTWRITEBYTECODE=1 \
    /usr/bin/python3 "$(dirname "$0")/test_settings.py" || fail test_settings.py
