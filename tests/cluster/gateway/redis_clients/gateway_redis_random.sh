#!/bin/sh
# gateway_redis_random.sh: many more random command sequences than gateway_redis_clients.sh runs.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"
# shellcheck source=tests/cluster/gateway/gateway.sh
. "$(dirname "$0")/../gateway.sh"
# shellcheck source=tests/cluster/gateway/redis_clients/redis_tests.sh
. "$(dirname "$0")/redis_tests.sh"

export SEEDS="${SEEDS:-100}"
redis_tests test_same_replies
