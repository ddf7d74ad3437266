#!/bin/sh
# gateway_redis_clients.sh: unmodified Redis clients, scripts, hashes, and a comparison with Redis.
# shellcheck source=tests/cluster/harness/lib.sh
. "$(dirname "$0")/../../harness/lib.sh"
# shellcheck source=tests/cluster/gateway/gateway.sh
. "$(dirname "$0")/../gateway.sh"
# shellcheck source=tests/cluster/gateway/redis_clients/redis_tests.sh
. "$(dirname "$0")/redis_tests.sh"

redis_tests "$@"
