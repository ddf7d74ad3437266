#include "client/engine/operations/resolvers.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum { TIMEOUT_MS = 1000 }; /* short: who waits does not see meanwhile that its key is free */

/* One that is in the list asks; those who joined it only wait for what it finds. */
struct sherd_resolver {
    struct sherd_resolver *next, **link;
    struct sherd_resolver *joined;
    struct sherd_resolvers *owner;
    struct sherd_op op;
    struct sherd_ballot id;
    enum sherd_asking how;
    sherd_resolve_handler *told;
    void *context;
    uint64_t tag;
    uint8_t key[SHERD_DECISION_KEY_BYTES];
};

static void end(struct sherd_resolver *r, enum sherd_outcome outcome)
{
    *r->link = r->next;
    if (r->next) r->next->link = r->link;
    for (struct sherd_resolver *joined; r; r = joined) {
        joined = r->joined;
        r->told(r->context, r->tag, outcome);
        free(r);
    }
}

static void on_looked(struct sherd_op *op)
{
    end(op->context, sherd_decision_seen(op->outcome, sherd_ballot_of(op->result.version)));
}

static int look(struct sherd_resolver *r)
{
    r->op.kind = SHERD_OP_LOOK;
    r->op.done = on_looked;
    return sherd_waiting_add(r->owner->waiting, &r->op);
}

static void on_shut(struct sherd_op *op)
{
    struct sherd_resolver *r = op->context;

    /* This is noted here because who asked may have run out of time meanwhile. */
    if (op->outcome == SHERD_CONFLICT) sherd_env_builder_stay_away(r->owner->builder, r->id);
    if ((op->outcome != SHERD_OK && op->outcome != SHERD_LOST) || look(r) < 0)
        end(r, SHERD_TIMEOUT);
}

/* After this, nothing that the transaction's own client may still send can count any more. */
static int shut(struct sherd_resolver *r)
{
    r->op.kind = r->how == SHERD_ASK_END ? SHERD_OP_SHUT : SHERD_OP_TXN_END;
    r->op.large = sherd_decision_shut_clock(r->id);
    r->op.done = on_shut;
    return sherd_waiting_add(r->owner->waiting, &r->op);
}

/* If each key of a transaction asked for itself, their Finishes would outbid each other. That the
 * asking began before is like an answer that comes late: a decision stays true, and "not yet" only
 * costs a round. But who only looks ends nothing: `how` has to match. */
static bool join(struct sherd_resolver *r)
{
    for (struct sherd_resolver *asks = r->owner->first; asks; asks = asks->next) {
        if (asks->how != r->how || memcmp(asks->key, r->key, sizeof(r->key)) != 0) continue;
        r->joined = asks->joined;
        asks->joined = r;
        return true;
    }
    return false;
}

int sherd_resolvers_ask(struct sherd_resolvers *resolvers, struct sherd_ballot id,
                        enum sherd_asking how, sherd_resolve_handler *told, void *context,
                        uint64_t tag)
{
    struct sherd_resolver *r = calloc(1, sizeof(*r));
    int rc;

    if (!r) return -ENOMEM;
    r->owner = resolvers;
    r->id = id;
    r->how = how;
    r->told = told;
    r->context = context;
    r->tag = tag;
    r->op.context = r;
    r->op.tell_deletion = true;
    r->op.key = sherd_decision_key(id, r->key);
    r->op.timeout_ms = TIMEOUT_MS;
    if (join(r)) return 0;
    rc = how == SHERD_ASK_ONLY ? look(r) : shut(r);
    if (rc < 0) {
        free(r);
        return rc;
    }
    r->next = resolvers->first;
    r->link = &resolvers->first;
    if (r->next) r->next->link = &r->next;
    resolvers->first = r;
    return 0;
}

void sherd_resolvers_fini(struct sherd_resolvers *resolvers)
{
    for (struct sherd_resolver *r = resolvers->first, *next; r; r = next) {
        next = r->next;
        for (struct sherd_resolver *joined; r; r = joined) {
            joined = r->joined;
            free(r);
        }
    }
    resolvers->first = NULL;
}
