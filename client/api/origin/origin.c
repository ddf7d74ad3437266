#include <errno.h>
#include <sherd/origin.h>

#include "client/api/client.h"
#include "coord/wire/origin.h"

int sherd_refresh_submit(struct sherd_client *c, struct sherd_op *op)
{
    if (sherd_ns_is_reserved(op->ns) || !sherd_client_is_key(op->key)) return -EINVAL;
    op->kind = SHERD_OP_REFRESH;
    return sherd_engine_submit(sherd_client_engine(c), op);
}

int sherd_refresh(struct sherd_client *c, uint32_t ns, struct sherd_bytes key,
                  enum sherd_outcome *outcome)
{
    struct sherd_op op = {.ns = ns, .key = key};
    int rc = sherd_refresh_submit(c, &op);

    if (rc == 0) rc = sherd_client_wait(c, &op);
    if (rc == 0) *outcome = op.outcome;
    return rc;
}

static bool count_key(void *count, const struct sherd_scanned *key)
{
    (void)key;
    ++*(uint64_t *)count;
    return true;
}

int sherd_count_unwritten(struct sherd_client *c, uint32_t ns, uint64_t *count,
                          enum sherd_outcome *outcome)
{
    const struct sherd_scan_options journal = {
        .ns = ns | SHERD_NS_RESERVED,
        .prefix = {SHERD_ORIGIN_JOURNAL, sizeof(SHERD_ORIGIN_JOURNAL) - 1},
    };

    *count = 0;
    return sherd_scan_keys(c, &journal, count_key, count, outcome);
}
