/* keeper.c - asks the keeper to move its state to etcd. */
#include <bsd/string.h>
#include <sherd/keeper.h>
#include <stdlib.h>

#include "client/api/nodes.h"
#include "coord/wire/message.h"

int sherd_keeper_migrate(struct sherd_client *c, enum sherd_outcome *outcome,
                         char reason[SHERD_KEEPER_REASON_SIZE])
{
    struct sherd_question q = {.node = SHERD_KEEPER, .kind = SHERD_MIGRATE, .want = SHERD_RESULT};
    int rc = sherd_nodes_ask(c, &q, 1);

    strlcpy(reason, q.text ? q.text : "", SHERD_KEEPER_REASON_SIZE);
    free(q.text);
    if (reason[0] != '\0')
        *outcome = SHERD_CONFLICT;
    else
        *outcome = q.reason == SHERD_REASON_STRANGER ? SHERD_NO_QUORUM : q.outcome;
    return rc;
}
