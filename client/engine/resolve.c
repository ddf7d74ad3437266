#include "client/engine/resolve.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/engine/engine_parts.h"

enum { TIMEOUT_MS = 1000 }; /* short: who waits does not see meanwhile that its key is free */

/* One that is in the engine's list asks; those who joined it only wait for what it finds. */
struct sherd_resolver {
    struct sherd_resolver *next, **link;
    struct sherd_resolver *joined;
    struct sherd_engine *engine;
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
    return sherd_engine_submit(r->engine, &r->op);
}

static void on_shut(struct sherd_op *op)
{
    struct sherd_resolver *r = op->context;
    struct sherd_engine *e = r->engine;

    /* This is noted here because who asked may have run out of time meanwhile. */
    if (op->outcome == SHERD_CONFLICT)
        sherd_met_stay_away(&e->met, r->id, e->now_us, sherd_engine_random(e));
    if ((op->outcome != SHERD_OK && op->outcome != SHERD_LOST) || look(r) < 0)
        end(r, SHERD_TIMEOUT);
}

/* After this, nothing that the transaction's own client may still send can count any more. */
static int shut(struct sherd_resolver *r)
{
    r->op.kind = r->how == SHERD_ASK_END ? SHERD_OP_SHUT : SHERD_OP_TXN_END;
    r->op.large = sherd_decision_shut_clock(r->id);
    r->op.done = on_shut;
    return sherd_engine_submit(r->engine, &r->op);
}

/* If each key of a transaction asked for itself, their Finishes would outbid each other. That the
 * asking began before is like an answer that comes late: a decision stays true, and "not yet" only
 * costs a round. But who only looks ends nothing: `how` has to match. */
static bool join(struct sherd_resolver *r)
{
    for (struct sherd_resolver *asks = r->engine->resolvers; asks; asks = asks->next) {
        if (asks->how != r->how || memcmp(asks->key, r->key, sizeof(r->key)) != 0) continue;
        r->joined = asks->joined;
        asks->joined = r;
        return true;
    }
    return false;
}

int sherd_resolve(struct sherd_engine *e, struct sherd_ballot id, enum sherd_asking how,
                  sherd_resolve_handler *told, void *context, uint64_t tag)
{
    struct sherd_resolver *r = calloc(1, sizeof(*r));
    int rc;

    if (!r) return -ENOMEM;
    r->engine = e;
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
    r->next = e->resolvers;
    r->link = &e->resolvers;
    if (r->next) r->next->link = &r->next;
    e->resolvers = r;
    return 0;
}

void sherd_resolvers_fini(struct sherd_resolver **first)
{
    for (struct sherd_resolver *r = *first, *next; r; r = next) {
        next = r->next;
        for (struct sherd_resolver *joined; r; r = joined) {
            joined = r->joined;
            free(r);
        }
    }
    *first = NULL;
}
